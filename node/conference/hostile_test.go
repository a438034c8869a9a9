package conference

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// blockLoop blocks a room's loop until release is called. It creates the room if necessary.
func (r *rig) blockLoop(jid string) (release func()) {
	gate := make(chan struct{})
	if err := r.rooms.post(jid, true, func(*Conference, time.Time) { <-gate }); err != nil {
		r.t.Fatal(err)
	}
	return func() { close(gate) }
}

// TestStreamEndsWhileItsJoinIsQueued: no occupant is left behind.
func TestStreamEndsWhileItsJoinIsQueued(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		release := r.blockLoop(testRoom)
		b.send(`<presence to="` + testRoom + `/` + string(b.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
		r.router.Closed(b, false)
		release()
		wait(time.Second)
		if c := r.rooms.Counts(); c.Participants != 1 || a.unavailable(b) != 1 {
			t.Errorf("%d participants, seen leaving %d times", c.Participants, a.unavailable(b))
		}
	})
}

// TestRoomsPerStreamWithQueuedJoins: joins that arrive faster than the rooms answer do not bypass the limit.
func TestRoomsPerStreamWithQueuedJoins(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a := r.client()
		var releases []func()
		for i := range 3 * maxRoomsPerStream {
			room := fmt.Sprintf("r%d@conference.example.org", i)
			releases = append(releases, r.blockLoop(room))
			a.send(`<presence to="` + room + `/` + string(a.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
		}
		for _, release := range releases {
			release()
		}
		wait(time.Second)
		refused := a.count(func(st *stanza.Element) bool { return st.Local == "presence" && st.Attr("type") == "error" })
		if c := r.rooms.Counts(); c.Rooms != maxRoomsPerStream || refused != 2*maxRoomsPerStream {
			t.Errorf("%d rooms, %d joins refused", c.Rooms, refused)
		}
	})
}

// TestFullMailbox: a request is told to retry later. A presence update is dropped silently, because an error would end
// the client's conference.
func TestFullMailbox(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a := r.client()
		a.join()
		release := r.blockLoop(testRoom)
		for r.rooms.post(testRoom, false, func(*Conference, time.Time) {}) == nil {
		}
		a.send(`<presence to="` + testRoom + `/` + string(a.id) + `" xmlns="jabber:client"><nick>a</nick></presence>`)
		a.send(`<iq to="` + testRoom + `" type="get" id="1" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/disco#info"/></iq>`)
		refused := func(name string) int {
			return a.count(func(st *stanza.Element) bool { return st.Local == name && st.Attr("type") == "error" })
		}
		if p, q := refused("presence"), refused("iq"); p != 0 || q != 1 {
			t.Errorf("%d errors to presence and %d to an IQ, want 0 and 1", p, q)
		}
		release()
		wait(time.Second)
	})
}

// TestFullMailboxAcceptsCloseEvents: a mailbox full of client events still takes the closing of a stream and of a
// transport.
func TestFullMailboxAcceptsCloseEvents(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b, d := r.client(), r.client(), r.client()
		a.join()
		b.join()
		d.join()
		offers := d.jingles("session-initiate")
		release := r.blockLoop(testRoom)
		for r.rooms.post(testRoom, false, func(*Conference, time.Time) {}) == nil {
		}
		r.transport(d).to.Closed(errNoPorts)
		r.router.Closed(b, false)
		release()
		wait(time.Second)
		if n := a.unavailable(b); n != 1 {
			t.Errorf("seen leaving %d times", n)
		}
		if n := d.jingles("session-initiate") - offers; n != 1 {
			t.Errorf("a failed transport was replaced %d times", n)
		}
	})
}

// TestRestartsArePaced: every restart is answered, but a client that keeps requesting them cannot keep the room busy.
func TestRestartsArePaced(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		restart := func() {
			a.mu.Lock()
			sid := a.sids[len(a.sids)-1]
			a.mu.Unlock()
			a.send(`<iq type="set" id="t" to="` + testFocus + `" xmlns="jabber:client"><jingle action="session-terminate" sid="` + sid +
				`" xmlns="urn:xmpp:jingle:1"><reason><success/></reason><bridge-session restart="true" xmlns="http://jitsi.org/protocol/focus"/></jingle></iq>`)
			wait(0)
		}
		for range 100 {
			restart()
		}
		if n := a.jingles("session-initiate"); n != inviteBurst {
			t.Errorf("at once: %d offers", n)
		}
		wait(inviteInterval)
		if n := a.jingles("session-initiate"); n != inviteBurst+1 {
			t.Errorf("after %v: %d offers", inviteInterval, n)
		}
		restart()
		wait(inviteBurst * inviteInterval)
		if n := a.jingles("session-initiate"); n != inviteBurst+2 {
			t.Errorf("in the end: %d offers", n)
		}
		for range inviteBurst - 1 { // the rate limit has recovered
			restart()
		}
		if n := a.jingles("session-initiate"); n < 2*inviteBurst {
			t.Errorf("after a pause: %d offers", n)
		}
	})
}

// TestJoinIsRefusedDuringShutdown: a client that rejoins while the node stops does not delay the shutdown.
func TestJoinIsRefusedDuringShutdown(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a := r.client()
		a.join()
		release := r.blockLoop(testRoom)
		closed := make(chan error, 1)
		go func() { closed <- r.rooms.Close(t.Context()) }()
		wait(0)
		a.send(`<presence to="` + testRoom + `/` + string(a.id) + `" type="unavailable" xmlns="jabber:client"/>`)
		a.send(`<presence to="` + testRoom + `/` + string(a.id) + `" xmlns="jabber:client"><x xmlns="http://jabber.org/protocol/muc"/></presence>`)
		release()
		wait(time.Second)
		select {
		case err := <-closed:
			if err != nil {
				t.Error(err)
			}
		default:
			t.Error("the rooms do not close")
			r.router.Closed(a, false)
		}
	})
}
