package conference

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// remoteTransport describes a transport at another node.
var remoteTransport = focus.Transport{Ufrag: "u", Pwd: "p"}

// requestNewSession terminates the client's last session with a restart request, as browsers do after a connection
// failure.
func (c *client) requestNewSession() {
	c.mu.Lock()
	sid := c.sids[len(c.sids)-1]
	c.mu.Unlock()
	c.send(`<iq type="set" id="over" to="` + testFocus + `" xmlns="jabber:client"><jingle action="session-terminate" sid="` + sid +
		`" xmlns="urn:xmpp:jingle:1"><reason><connectivity-error/></reason><bridge-session restart="true" xmlns="http://jitsi.org/protocol/focus"/></jingle></iq>`)
}

// TestNoAnswerToRestart: a client that answers an ICE restart by requesting a new session, or not at all, gets a new
// session.
func TestNoAnswerToRestart(t *testing.T) {
	tier.Sim(t)
	for name, ends := range map[string]bool{"it asks for a new session": true, "it does not answer": false} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, r *rig) {
				a, b := r.client(), r.client()
				a.join()
				b.join()
				wait(time.Second)
				transport := r.transport(b)
				if err := r.rooms.Restart(t.Context(), testRoom, b.id, "node", remoteTransport, func(Answer) {}); err != nil {
					t.Fatal(err)
				}
				wait(200 * time.Millisecond)
				if ends {
					b.requestNewSession()
				}
				wait(2 * time.Second)
				if err := r.rooms.RestartMedia(t.Context(), testRoom, b.id, transport); err != nil { // as handover does
					t.Fatal(err)
				}
				wait(time.Hour)
				if n := b.jingles("session-initiate"); n != 2 {
					t.Errorf("%d offers, want 2", n)
				}
			})
		})
	}
}

// TestReinvitedHereAfterAFailedMove: a client that was invited to another node and did not get there is invited here
// again, whatever it answered.
func TestReinvitedHereAfterAFailedMove(t *testing.T) {
	for name, c := range map[string]struct {
		deaf, ends bool
		within     time.Duration
	}{
		"it accepts":         {within: leaveTimeout},
		"it does not answer": {deaf: true, within: leaveTimeout},
		"it gives up there":  {ends: true, within: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, r *rig) {
				a, b := r.client(), r.client()
				a.join()
				b.join()
				wait(time.Second)
				b.ignoresOffers.Store(c.deaf)
				if err := r.rooms.Reinvite(t.Context(), testRoom, b.id, "node", remoteTransport, func(Answer) {}); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				r.client().join() // a join in the meantime changes nothing
				if n := b.jingles("session-initiate"); n != 2 {
					t.Errorf("%d offers, want 2", n)
				}
				b.ignoresOffers.Store(false)
				if c.ends {
					b.requestNewSession()
				}
				wait(c.within)
				if n := b.jingles("session-initiate"); n != 3 || r.transport(b).isClosed() {
					t.Errorf("%d offers, want 3, and an open transport for the last", n)
				}
			})
		})
	}
}

// TestOfferWithoutAnswer: an offer that is not accepted within a minute is repeated, as long as the client is an
// occupant.
func TestOfferWithoutAnswer(t *testing.T) {
	tier.Sim(t)
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		b.ignoresOffers.Store(true)
		a.join()
		b.join()
		wait(time.Minute + time.Second)
		if n := b.jingles("session-initiate"); n != 2 {
			t.Errorf("%d offers after a minute, want 2", n)
		}
		b.ignoresOffers.Store(false)
		wait(time.Minute)
		if n := b.jingles("session-initiate"); n != 3 || r.openTransports() != 2 {
			t.Errorf("%d offers and %d transports, want 3 and 2", n, r.openTransports())
		}
		wait(time.Hour)
		if n := b.jingles("session-initiate"); n != 3 {
			t.Errorf("%d offers after it has accepted, want 3", n)
		}
	})
}

// TestRejoinStartsANewSession: an occupant without a session gets one by joining again. One that has a session keeps
// it: some clients send the join element in every presence.
func TestRejoinStartsANewSession(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		wait(time.Second)
		b.send(`<iq type="set" id="over" to="` + testFocus + `" xmlns="jabber:client"><jingle action="session-terminate" sid="` + b.sids[0] +
			`" xmlns="urn:xmpp:jingle:1"><reason><success/></reason></jingle></iq>`)
		wait(time.Minute)
		if n := b.jingles("session-initiate"); n != 1 {
			t.Errorf("%d offers before it joins again, want 1", n)
		}
		for range 3 {
			b.join()
			wait(time.Second)
			if n := b.jingles("session-initiate"); n != 2 || r.openTransports() != 2 || a.unavailable(b) != 0 {
				t.Errorf("%d offers, %d transports, left %d times; want 2, 2, 0", n, r.openTransports(), a.unavailable(b))
			}
		}
	})
}
