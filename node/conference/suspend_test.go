package conference

import (
	"testing"
	"time"
)

// TestSilent: whose socket is lost and whose media is silent stays for as long as its stream waits for it, and no longer.
func TestSuspendedParticipantStaysUntilItsStreamEnds(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b, c := r.client(), r.client(), r.client()
		a.join()
		b.join()
		c.join()
		r.router.Suspended(b)
		wait(30 * time.Second)
		r.transport(b).to.Closed(errNoPorts) // the edge says so after 30 s of silence
		wait(29 * time.Second)
		if n := a.unavailable(b); n != 0 || b.ended != "" {
			t.Errorf("its session lives: seen leaving %d times, stream %q", n, b.ended)
		}
		r.router.Closed(b, false)
		wait(time.Second)
		if n := a.unavailable(b); n != 1 {
			t.Errorf("its session is over: seen leaving %d times", n)
		}
	})
}

// TestBackInTime: who resumes before is still there, and is invited again when its leg died meanwhile.
func TestResumedParticipantIsReinvited(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		r.router.Suspended(b)
		wait(10 * time.Second)
		r.transport(b).to.Closed(errNoPorts)
		wait(10 * time.Second)
		if n := b.jingles("session-initiate"); n != 1 {
			t.Errorf("while away: %d offers", n)
		}
		r.router.Resumed(b)
		wait(time.Minute)
		if a.unavailable(b) != 0 || b.jingles("session-initiate") != 2 {
			t.Errorf("back: seen leaving %d times, %d offers", a.unavailable(b), b.jingles("session-initiate"))
		}
	})
}

// TestClosed: a stream that is over takes its occupant along, and the last one the room.
func TestClosedStreamRemovesItsOccupant(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		r.router.Closed(b, true)
		wait(time.Second)
		if n := a.unavailable(b); n != 1 {
			t.Errorf("seen leaving %d times", n)
		}
		r.router.Closed(a, false)
		wait(time.Second)
		if c := r.rooms.Counts(); c != (Counts{}) || r.openTransports() != 0 {
			t.Errorf("after the last: %+v, %d legs", c, r.openTransports())
		}
	})
}
