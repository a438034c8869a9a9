package conference

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// blockLoop stops the loop of a room, which it makes when there is none, until the function that it returns is called.
func (r *rig) blockLoop(jid string) (release func()) {
	gate := make(chan struct{})
	if err := r.rooms.post(jid, true, func(*Conference, time.Time) { <-gate }); err != nil {
		r.t.Fatal(err)
	}
	return func() { close(gate) }
}

// TestVanishedBeforeTheJoinWasSeen: the stream ends while its join still waits for the loop. Nobody stays behind.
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

// TestRoomsPerStreamAtOnce: joins that come faster than the rooms answer do not get around the bound.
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

// TestFullMailbox: whoever asks is told to come later. New presence is lost without a word: an error would end the client's conference.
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
			t.Errorf("%d errors to presence and %d to a question, want 0 and 1", p, q)
		}
		release()
		wait(time.Second)
	})
}

// TestEndsAreNeverLost: a mailbox that is full of what clients said still takes the end of a stream and of a leg.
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
			t.Errorf("a dead leg was replaced %d times", n)
		}
	})
}

// TestRestartsArePaced: every restart is answered, but a client that asks for one after the other does not keep the room
// busy.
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
		for range inviteBurst - 1 { // the pace is forgotten
			restart()
		}
		if n := a.jingles("session-initiate"); n < 2*inviteBurst {
			t.Errorf("after a rest: %d offers", n)
		}
	})
}

// TestNobodyJoinsWhenClosing: a client that comes back while the node stops does not keep it.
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
