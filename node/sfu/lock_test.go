package sfu

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

// The node recovers from a panic in a room, after which goroutines that serve all rooms take these locks.
func TestLocksAreReleasedByDefer(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		text := testfile.Read(t, file)
		lines := strings.Split(string(text), "\n")
		for i, line := range lines {
			mutex, locks := strings.CutSuffix(strings.TrimSpace(line), ".Lock()")
			if locks && strings.TrimSpace(lines[i+1]) != "defer "+mutex+".Unlock()" {
				t.Errorf("%s:%d: no deferred Unlock follows", file, i+1)
			}
		}
	}
}

// faultyEgress panics after it has taken ownership of its second packet.
type faultyEgress struct {
	recordingEgress
	taken map[*byte]int
}

func (e *faultyEgress) SendRTP(packets ...[]byte) error {
	for _, b := range packets {
		e.taken[&b[0]]++
	}
	if len(e.taken) == 2 && e.taken[&packets[0][0]] == 1 {
		panic("injected")
	}
	return nil
}

// A sent buffer returns to the edge's pool, where it may be reused for a packet of another room.
func TestNoBufferIsSentTwiceAfterAPanic(t *testing.T) {
	r := newRig(t)
	a, viewer, egress := r.join(1, 1), r.newClient(2), &faultyEgress{taken: map[*byte]int{}}
	viewer.Participant = r.room.Join(r.now, viewer.id, egress)
	r.apply(r.room.SetConstraints(r.now, viewer.id, Constraints{LastN: -1, DefaultHeight: 720, MaxBitrate: 5_000_000}))
	r.wait(time.Second)
	viewer.down.pacer.setRates(1, 0, 0, r.now) // holds the frame until the next tick
	a.sendFrames(true, 0)
	func() {
		defer func() {
			if recover() == nil {
				t.Fatal("no panic")
			}
		}()
		r.wait(100 * time.Millisecond)
	}()
	r.wait(200 * time.Millisecond)
	for _, n := range egress.taken {
		if n != 1 {
			t.Errorf("a buffer was sent %d times", n)
		}
	}
}
