package conference

import (
	"testing"
	"time"
)

// TestSuspendedParticipantStaysUntilItsStreamEnds: a participant without socket and media stays exactly as long as its
// stream can be resumed.
func TestSuspendedParticipantStaysUntilItsStreamEnds(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b, c := r.client(), r.client(), r.client()
		a.join()
		b.join()
		c.join()
		r.router.Suspended(b)
		wait(30 * time.Second)
		r.transport(b).to.Closed(errNoPorts) // the edge reports this after 30 s of silence
		wait(29 * time.Second)
		if n := a.unavailable(b); n != 0 || b.ended != "" {
			t.Errorf("while its session lives: seen leaving %d times, stream %q", n, b.ended)
		}
		r.router.Closed(b, false)
		wait(time.Second)
		if n := a.unavailable(b); n != 1 {
			t.Errorf("after its session ended: seen leaving %d times", n)
		}
	})
}

// TestResumedParticipantIsReinvited: a client that resumes in time is still an occupant, and gets a new session if its
// transport failed in the meantime.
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
			t.Errorf("while suspended: %d offers", n)
		}
		r.router.Resumed(b)
		wait(time.Minute)
		if a.unavailable(b) != 0 || b.jingles("session-initiate") != 2 {
			t.Errorf("after resuming: seen leaving %d times, %d offers", a.unavailable(b), b.jingles("session-initiate"))
		}
	})
}

// TestClosedStreamRemovesItsOccupant also checks that the room ends with its last occupant.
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
			t.Errorf("after the last: %+v, %d transports", c, r.openTransports())
		}
	})
}
