//go:build !race

package edge

import (
	"testing"
	"time"
)

func TestSendingDoesNotAllocate(t *testing.T) {
	e := listen(t)
	tr, _, _ := connectDirectly(t, e, forwarder{})
	seq := uint16(0)
	once := func() {
		seq++
		if err := tr.SendRTP(packet(tr.Buffer(), 1, seq)); err != nil {
			t.Fatal(err)
		}
	}
	once()
	if n := allocations(1000, once); n != 0 {
		t.Errorf("%v allocations per packet", n)
	}
	compound := report(1)
	if n := allocations(1000, func() { tr.SendRTCP(compound) }); n != 0 {
		t.Errorf("%v allocations per report", n)
	}
}

func TestReceivingDoesNotAllocate(t *testing.T) {
	for _, rtcp := range []bool{false, true} {
		receiveWithoutAllocating(t, rtcp)
	}
}

func receiveWithoutAllocating(t *testing.T, rtcp bool) {
	t.Helper()
	e := listen(t)
	_, conn, up := connectDirectly(t, e, forwarder{})
	var protected [][]byte
	for i := range 5 * 1100 { // for every attempt of allocations
		b, err := up.EncryptRTP(nil, packet(nil, 1, uint16(i)), nil)
		if rtcp {
			b, err = up.EncryptRTCP(nil, report(1), nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		protected = append(protected, b)
	}
	i := 0
	hundred := func() {
		for range 100 {
			conn.Write(protected[i])
			i++
		}
		for e.Stats().Received < uint64(i) {
			time.Sleep(50 * time.Microsecond)
		}
	}
	// AllocsPerRun makes one extra warm-up run, and rounds down.
	if n := allocations(10, hundred); n != 0 {
		t.Errorf("RTCP %v: %v allocations in 100 packets", rtcp, n)
	}
}

// allocations returns the minimum of several testing.AllocsPerRun results, because the garbage collector sometimes
// empties the buffer pool, and goroutines of earlier tests may still be running.
func allocations(runs int, f func()) float64 {
	fewest := testing.AllocsPerRun(runs, f)
	for i := 0; i < 4 && fewest > 0; i++ {
		fewest = min(fewest, testing.AllocsPerRun(runs, f))
	}
	return fewest
}
