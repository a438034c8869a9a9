package edge

import (
	"sync"
	"testing"
	"time"
)

// inTurn queues the functions on a mutex so that they acquire it back to back, in order.
func inTurn(mu *sync.Mutex, all ...func()) {
	var group sync.WaitGroup
	mu.Lock()
	for _, do := range all {
		group.Go(do)
		time.Sleep(10 * time.Millisecond)
	}
	mu.Unlock()
	mu.Lock() // the first waiter fails after a long wait, which puts the mutex in starvation mode: FIFO hand-off
	time.Sleep(10 * time.Millisecond)
	mu.Unlock()
	group.Wait()
}

// Two ICE sessions each deliver a record to a suspended association: it resumes from its state and does not start a new
// handshake.
func TestTwoRecordsWakeAnAssociationOnce(t *testing.T) {
	e := listen(t)
	tr, _, _ := joinSuspended(t, e)
	a := tr.dtls
	inTurn(&a.mu, a.wake, a.startHandshake)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.resumingFrom == nil && !a.handshakeDone {
		t.Error("the association started a second handshake")
	}
}

// The transport is exported while a record wakes its association: the DTLS state is exported too.
func TestExportDuringWakeKeepsDTLSState(t *testing.T) {
	e := listen(t)
	tr, _, _ := joinSuspended(t, e)
	var state []byte
	inTurn(&tr.dtls.mu, tr.dtls.wake, func() { state, _ = tr.dtls.export() })
	if len(state) == 0 {
		t.Error("no DTLS state was exported")
	}
}

// The transport is closed while a record wakes its association: the client gets close_notify.
func TestCloseDuringWakeSendsCloseNotify(t *testing.T) {
	e := listen(t)
	tr, _, c := joinSuspended(t, e)
	inTurn(&tr.dtls.mu, tr.dtls.wake, tr.Close)
	c.wantCloseNotify()
}
