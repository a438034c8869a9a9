//go:build long && linux

package spool

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/atoll-mesh/atoll/node/record/webm"
)

// By the end of a meeting, a busy machine has dropped most of the file from its page cache.
func TestFinishOfAnHourReadsLittleFromTheDisk(t *testing.T) {
	s := open(t.TempDir())
	part := must(s.Create(id, "room"))
	w, frame := webm.NewWriter(time.Unix(1798332060, 0)), make([]byte, 4000)
	for n := 0; w.Duration() < time.Hour; n++ {
		if n%2 == 0 {
			w.Video(w.Duration(), frame, n%500 == 0)
		}
		w.Audio(frame[:160])
		if err := part.Write(w.Take(), nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(part.Sync(), unix.Fadvise(int(part.video.Fd()), 0, 0, unix.FADV_DONTNEED), part.Close(true)); err != nil {
		t.Fatal(err)
	}

	blocksRead := func() int64 {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			t.Fatal(err)
		}
		return usage.Inblock
	}
	before, start := blocksRead(), time.Now()
	err := s.Finish(s.Copies(id)[0].Record)
	read, file := (blocksRead()-before)*512, s.Copies(id)[0]
	t.Logf("%d MB are finished in %v, by reading %d MB", file.Bytes/1e6, time.Since(start), read/1e6)
	if err != nil || file.Duration() != time.Hour || read > file.Bytes/30 {
		t.Errorf("the file has %v: %v", file.Duration(), err)
	}
}
