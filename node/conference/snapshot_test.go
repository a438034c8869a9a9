package conference

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// TestSnapshot: every resumable participant has a record, with media if it has any, and no client notices.
func TestSnapshot(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b, c := r.client(), r.client(), r.client()
		a.join()
		got := make(map[string]*session.Participant)
		take := func() {
			clear(got)
			r.rooms.Snapshot(true, nil, func(p *session.Participant, _ session.Protector) { got[p.Stream.JID] = p })
			synctest.Wait()
		}
		take()
		if len(got) != 1 || got[a.jid].Media.Profile != 0 || got[a.jid].Occupancy.Nick != string(a.id) {
			t.Errorf("one participant: %+v", got)
		}
		b.join()
		c.ignoresSuspend = true // its stream has no resumption
		c.join()
		take()
		if len(got) != 2 || got[a.jid].Media.Profile == 0 || got[b.jid].Room != testRoom || got[b.jid].Epoch != 1 || !got[b.jid].Jingle.Active {
			t.Errorf("three participants: %+v", got)
		}
		if len(r.rooms.RoomsOf(a.jid)) != 1 || len(r.rooms.RoomsOf("nobody")) != 0 {
			t.Error("RoomsOf is wrong")
		}
		if n := a.unavailable(b) + b.unavailable(a); n != 0 {
			t.Errorf("%d departures", n)
		}
	})
}

func TestSnapshotSkipsUnchangedRooms(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a := r.client()
		a.join()
		records := func(all bool, also ...string) (n int) {
			r.rooms.Snapshot(all, also, func(*session.Participant, session.Protector) { n++ })
			synctest.Wait()
			return n
		}
		time.Sleep(time.Minute)
		records(false)
		time.Sleep(10 * time.Minute)
		if n := records(false); n != 0 {
			t.Errorf("%d records although nothing has happened", n)
		}
		if n := records(false, a.jid); n != 1 {
			t.Errorf("%d records for the requested client", n)
		}
		if n := records(true); n != 1 {
			t.Errorf("%d records for all rooms", n)
		}
		a.chat("hello")
		if n := records(false); n != 1 {
			t.Errorf("%d records after a message", n)
		}
		b := r.client()
		b.join()
		records(false)
		time.Sleep(maxRecordAge)
		if n := records(false); n != 2 {
			t.Errorf("%d records for two participants with active media", n)
		}
		a.leave()
		b.leave()
		time.Sleep(time.Minute)
		if n := len(r.rooms.changed.take()); n != 0 {
			t.Errorf("%d rooms are remembered after their end", n)
		}
	})
}

// TestMoveWithoutMedia: a lone participant can be handed over too. The new node invites it once it has company and has
// resumed.
func TestMoveWithoutMedia(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		other := newRig(t, "other", nil, nil)
		defer func() { _ = other.rooms.Close(t.Context()) }()
		a, b := r.client(), other.client()
		a.join()
		released, err := r.rooms.HandOver(t.Context(), testRoom, a.id, "other")
		if err != nil || released.Transport != nil {
			t.Fatalf("release: %v", err)
		}
		b.join()
		a.rig = other
		other.mustAdopt(Arrival{Participant: released.Participant, Session: a})
		synctest.Wait()
		if n := a.jingles("session-initiate"); n != 0 {
			t.Errorf("invited %d times without a socket", n)
		}
		other.router.Resumed(a)
		synctest.Wait()
		if n := a.jingles("session-initiate"); n != 1 {
			t.Errorf("invited %d times", n)
		}
		if n := b.jingles("session-initiate"); n != 1 {
			t.Errorf("the other participant was invited %d times", n)
		}
	})
}
