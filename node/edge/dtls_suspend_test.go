package edge

import (
	"bytes"
	"errors"
	"runtime"
	"testing"
	"time"
)

// joinSuspended returns a transport whose client has sent media and whose association is suspended.
func joinSuspended(t *testing.T, e *Edge) (*Transport, *recorder, *client) {
	t.Helper()
	tr, r, c := join(t, e)
	c.sendRTP(1, 1)
	r.wait("media", func() bool { return len(r.rtp[1]) > 0 })
	eventually(t, "the association's goroutines end", func() bool {
		stacks := make([]byte, 1<<20)
		stacks = stacks[:runtime.Stack(stacks, true)]
		ours := bytes.Count(stacks, []byte("edge.(*association).run("))
		both := bytes.Count(stacks, []byte("dtls/v3.(*handshakeFSM).Run(")) // includes the client's
		return ours == 0 && both <= 1
	})
	return tr, r, c
}

func (a *association) suspended() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.conn == nil && a.savedState != nil
}

// wakeAndWait waits until the transport's association is suspended, wakes it, and returns once pion has resumed it.
func wakeAndWait(t *testing.T, tr *Transport) {
	t.Helper()
	eventually(t, "the association is suspended", tr.dtls.suspended)
	tr.dtls.wake()
	eventually(t, "the association is resumed", func() bool {
		tr.dtls.mu.Lock()
		defer tr.dtls.mu.Unlock()
		return tr.dtls.handshakeDone
	})
}

func TestAssociationIsSuspendedAfterHandshake(t *testing.T) {
	e := listen(t)
	tr, r, c := join(t, e)
	eventually(t, "the association is suspended", tr.dtls.suspended)
	c.sendRTP(1, 1)
	r.wait("media while suspended", func() bool { return len(r.rtp[1]) > 0 })
	tr.tick(time.Now().Add(2 * idleTimeout))
	tr.dtls.mu.Lock()
	if tr.dtls.lastFlight != nil {
		t.Error("the last flight is kept after media arrived")
	}
	tr.dtls.mu.Unlock()
	c.dtls.Close()
	r.wait("closed", func() bool { return r.reason != nil })
}

func TestSuspendedAssociationRetransmitsLostFlight(t *testing.T) {
	e := listen(t)
	r, c := newRecorder(t), newClient(t)
	tr := openTransport(t, e, r)
	invite(t, tr, c)
	lost := 0
	c.dropRecord = func(record []byte) bool {
		if record[0] != recordChangeCipherSpec || lost == 3 {
			return false
		}
		eventually(t, "the association is suspended", tr.dtls.suspended)
		lost++
		return true
	}
	if err := c.dial(tr, e.Candidates()); err != nil {
		t.Fatal(err)
	}
	if lost != 3 || !tr.dtls.suspended() {
		t.Errorf("%d flights were lost, suspended: %v", lost, tr.dtls.suspended())
	}
	c.sendRTP(1, 1)
	r.wait("media", func() bool { return len(r.rtp[1]) > 0 })
	c.dtls.Close()
	r.wantClosed(errPeerClosed)
}

// An on-path attacker can forge handshake records.
func TestFlightRetransmissionsAreLimited(t *testing.T) {
	e := listen(t)
	tr, _, _ := join(t, e)
	eventually(t, "the association is suspended", tr.dtls.suspended)
	before := e.Stats().DTLSDropped
	for range maxFlightRetransmits + 5 {
		tr.dtls.handleDatagram([]byte{recordHandshake, 0xfe, 0xfd, 0, 0, 0, 0, 0, 0, 0, 9, 0, 1, 1})
	}
	if n := e.Stats().DTLSDropped - before; n < 5 || n >= maxFlightRetransmits || !tr.dtls.suspended() { // a slow client may have retransmitted its own flight
		t.Errorf("%d of %d were dropped, suspended: %v", n, maxFlightRetransmits+5, tr.dtls.suspended())
	}
}

func TestResumedAssociationWithoutMediaIsSuspendedWhenIdle(t *testing.T) {
	e := listen(t)
	tr, r, c := join(t, e)
	wakeAndWait(t, tr)
	tr.dtls.lastRecord.Store(e.instant(time.Now()))
	tr.tick(time.Now().Add(idleTimeoutNoMedia / 2))
	if tr.dtls.suspended() {
		t.Error("the association was suspended too early")
	}
	tr.tick(time.Now().Add(2 * idleTimeoutNoMedia))
	if !tr.dtls.suspended() {
		t.Error("the association was not suspended")
	}
	c.sendRTP(1, 1)
	r.wait("media", func() bool { return len(r.rtp[1]) > 0 })
	c.dtls.Close()
	r.wait("closed", func() bool { return r.reason != nil })
}

func TestSuspendedAssociationReceivesCloseNotify(t *testing.T) {
	e := listen(t)
	_, r, c := joinSuspended(t, e)
	c.dtls.Close()
	r.wantClosed(errPeerClosed)
}

func TestSuspendedAssociationSendsCloseNotify(t *testing.T) {
	e := listen(t)
	tr, _, c := joinSuspended(t, e)
	tr.Close()
	c.wantCloseNotify()
}

func TestSuspendedAssociationMoves(t *testing.T) {
	a, b := listen(t), listen(t)
	tr, _, c := joinSuspended(t, a)
	session := tr.ICESession()
	rb := newRecorder(t)
	moved := importTransport(t, b, exportEncoded(t, tr), rb)
	moved.SetPipe(session)
	session.Redirect(func(protected []byte) { moved.Deliver(protected) })
	c.sendRTP(1, 2)
	rb.wait("media", func() bool { return len(rb.rtp[1]) > 0 })
	eventually(t, "the association is suspended", func() bool { moved.dtls.suspend(); return moved.dtls.suspended() })
	c.dtls.Close()
	rb.wait("closed", func() bool { return rb.reason != nil })
}

// halfResume puts a suspended association in the state where pion has been given its state but has not run yet.
func halfResume(t *testing.T, a *association) (state []byte) {
	t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.records = newRecordConn(a.transport.sendRecord)
	conn, err := resumeConn(a.savedState, a.records, a.transport.edge.dtlsOptions)
	if err != nil {
		t.Fatal(err)
	}
	a.conn, a.resumingFrom, a.savedState, a.handshakeDone = conn, a.savedState, nil, false
	return bytes.Clone(a.resumingFrom)
}

func TestResumingAssociationSendsCloseNotify(t *testing.T) {
	e := listen(t)
	tr, _, c := joinSuspended(t, e)
	halfResume(t, tr.dtls)
	tr.Close()
	c.wantCloseNotify()
}

func TestResumingAssociationMoves(t *testing.T) {
	a, b := listen(t), listen(t)
	tr, _, c := joinSuspended(t, a)
	state := halfResume(t, tr.dtls)
	session := tr.ICESession()
	m := exportEncoded(t, tr)
	if !bytes.Equal(m.DTLS, state) {
		t.Errorf("the exported state differs: %d bytes", len(m.DTLS))
	}
	moved := importTransport(t, b, m, newRecorder(t))
	moved.SetPipe(session)
	moved.Close()
	c.wantCloseNotify()
}

// An association that cannot be suspended yet is tried again.
func TestSuspensionWaitsForHandshake(t *testing.T) {
	e := listen(t)
	tr, r, c := join(t, e)
	c.sendRTP(1, 1)
	r.wait("media", func() bool { return len(r.rtp[1]) > 0 })
	wakeAndWait(t, tr)
	through := func(yes bool) {
		tr.dtls.mu.Lock()
		defer tr.dtls.mu.Unlock()
		tr.dtls.handshakeDone = yes
	}
	through(false)
	tr.tick(time.Now().Add(2 * idleTimeout))
	if tr.dtls.suspended() {
		t.Error("the association was suspended while pion was resuming it")
	}
	through(true)
	tr.tick(time.Now().Add(2*idleTimeout + idleCheckInterval))
	if !tr.dtls.suspended() {
		t.Error("the association was not suspended")
	}
}

// An alert that pion has read prevents suspension.
func TestAlertPreventsSuspension(t *testing.T) {
	e := listen(t)
	tr, r, c := join(t, e)
	wakeAndWait(t, tr)
	records := tr.dtls.records
	records.put([]byte{recordAlert}) // pion ignores this record
	eventually(t, "pion reads the alert", func() bool {
		records.mu.Lock()
		defer records.mu.Unlock()
		return records.alertRead
	})
	tr.dtls.suspend()
	if tr.dtls.suspended() {
		t.Error("the association was suspended after an alert")
	}
	c.dtls.Close()
	r.wait("closed", func() bool { return r.reason != nil })
}

// A close_notify that pion has not read at suspension wakes the association again.
func TestUnreadRecordWakesAssociation(t *testing.T) {
	e := listen(t)
	tr, r, c := join(t, e)
	wakeAndWait(t, tr)
	records := tr.dtls.records
	records.disconnect() // pion reads nothing more
	c.dtls.Close()
	eventually(t, "close_notify is queued", func() bool {
		records.mu.Lock()
		defer records.mu.Unlock()
		return len(records.queue) > 0
	})
	tr.dtls.suspend()
	r.wait("closed", func() bool { return errors.Is(r.reason, errPeerClosed) })
}

// The client of a transport whose media has moved to another node gets no close_notify, whether or not the association
// is suspended.
func TestAbandonSendsNoCloseNotify(t *testing.T) {
	e := listen(t)
	sleeping, _, one := joinSuspended(t, e)
	busy, _, two := join(t, e)
	wakeAndWait(t, busy)
	silent, _, three := join(t, e)
	last, _, other := join(t, e)
	sleeping.Abandon()
	busy.Abandon()
	silent.tick(time.Now().Add(silenceTimeout + time.Second)) // the node hung
	last.Close()
	select {
	case <-other.closed:
	case <-time.After(testTimeout):
		t.Fatal("the client of a closed transport got no close_notify")
	}
	for i, c := range []*client{one, two, three} {
		select {
		case <-c.closed:
			t.Errorf("client %d got close_notify", i+1)
		default:
		}
	}
}
