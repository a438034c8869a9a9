package edge

import (
	"testing"
	"time"
	"unsafe"
)

// afterClockStep returns the current time as it would read after the wall clock was stepped by the given seconds. The
// monotonic reading is unchanged.
func afterClockStep(t *testing.T, seconds int64) time.Time {
	t.Helper()
	now := time.Now()
	set := now
	*(*uint64)(unsafe.Pointer(&set)) += uint64(seconds << 30) // the first word of a time.Time with a monotonic reading
	if set.UnixNano()-now.UnixNano() != seconds*int64(time.Second) || set.Sub(now) != 0 {
		t.Fatalf("%v is not %v with the wall clock stepped", set, now)
	}
	return set
}

func TestClockStepDoesNotTimeOutClients(t *testing.T) {
	e := listen(t)
	tr, r, _ := join(t, e)
	tr.tick(afterClockStep(t, 3600))
	r.wait("a tick", func() bool { return r.ticks > 0 })
	if r.reason != nil || !tr.Connected() {
		t.Errorf("a clock step of one hour forward timed the client out: %v", r.reason)
	}
}

func TestClockStepDoesNotStallICE(t *testing.T) {
	e := listen(t)
	tr, _, _ := join(t, e)
	p := tr.ICESession()
	due := e.instant(time.Now()) // due now
	p.due.Store(due)
	p.tick(afterClockStep(t, -3600))
	if p.due.Load() <= due {
		t.Error("a clock step of one hour back delayed the ICE timers")
	}
}

func TestSilentClientTimesOut(t *testing.T) {
	e := listen(t)
	tr, r, _ := join(t, e)
	tr.tick(time.Now().Add(silenceTimeout - time.Second))
	r.wait("a tick", func() bool { return r.ticks > 0 })
	if r.reason != nil {
		t.Fatalf("closed with %v too early", r.reason)
	}
	tr.tick(time.Now().Add(silenceTimeout + time.Second))
	r.wantClosed(errSilenceTimeout)
}

func TestClientThatNeverConnectsTimesOut(t *testing.T) {
	e := listen(t)
	r := newRecorder(t)
	tr := openTransport(t, e, r)
	tr.tick(time.Now().Add(10 * silenceTimeout)) // it has not been invited yet
	if err := tr.SetRemote("ufrag", "pwd", e.Fingerprint()); err != nil {
		t.Fatal(err)
	}
	tr.tick(time.Now().Add(silenceTimeout + time.Second))
	r.wantClosed(errSilenceTimeout)
}

func TestConsentExpiryEndsTransport(t *testing.T) {
	e := listen(t)
	r := newRecorder(t)
	tr := openTransport(t, e, r)
	if err := tr.SetRemote("ufrag", "pwd", e.Fingerprint()); err != nil {
		t.Fatal(err)
	}
	tr.ICESession().tick(time.Now().Add(silenceTimeout))
	r.wantClosed(errConsentExpired)
}
