package conference

import (
	"testing"
	"time"
)

func TestLoneParticipantIsNotInvited(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		wait(time.Minute)
		if n := a.jingles("session-initiate"); n != 0 {
			t.Errorf("alone: %d offers", n)
		}
		b.join()
		if a.jingles("session-initiate") != 1 || b.jingles("session-initiate") != 1 || r.openTransports() != 2 {
			t.Errorf("together: %d and %d offers, %d transports", a.jingles("session-initiate"), b.jingles("session-initiate"), r.openTransports())
		}
	})
}

// TestLoneSessionTimesOut: the session of a participant who is left alone ends after 20 s, and a new one starts at the
// next join.
func TestLoneSessionTimesOut(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		b.send(`<presence type="unavailable" to="` + testRoom + `/` + string(b.id) + `" xmlns="jabber:client"/>`)
		wait(loneSessionTimeout - time.Millisecond)
		if n := a.jingles("session-terminate"); n != 0 {
			t.Errorf("before 20 s: %d session-terminates", n)
		}
		wait(time.Millisecond)
		if n := a.jingles("session-terminate"); n != 1 || r.openTransports() != 0 {
			t.Errorf("after 20 s: %d session-terminates, %d transports", n, r.openTransports())
		}
		c := r.client()
		c.join()
		if n := a.jingles("session-initiate"); n != 2 || a.sids[0] == a.sids[1] {
			t.Errorf("after a new join: %d offers, sids %v", n, a.sids)
		}
	})
}

// TestJoinCancelsTheLoneSessionTimeout: the session continues if somebody joins in time.
func TestJoinCancelsTheLoneSessionTimeout(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b, c := r.client(), r.client(), r.client()
		a.join()
		b.join()
		b.send(`<presence type="unavailable" to="` + testRoom + `/` + string(b.id) + `" xmlns="jabber:client"/>`)
		wait(10 * time.Second)
		c.join()
		wait(time.Minute)
		if a.jingles("session-terminate") != 0 || a.jingles("session-initiate") != 1 {
			t.Errorf("%d session-terminates, %d offers", a.jingles("session-terminate"), a.jingles("session-initiate"))
		}
	})
}

// TestRestart: a client that requests a restart gets a new session. One that only terminates does not.
func TestRestart(t *testing.T) {
	for name, want := range map[string]int{`<bridge-session restart="true" xmlns="http://jitsi.org/protocol/focus"/>`: 2, ``: 1} {
		inBubble(t, func(t *testing.T, r *rig) {
			a, b := r.client(), r.client()
			a.join()
			b.join()
			a.send(`<iq type="set" id="t" to="` + testFocus + `" xmlns="jabber:client"><jingle action="session-terminate" sid="` + a.sids[0] +
				`" xmlns="urn:xmpp:jingle:1"><reason><success/></reason>` + name + `</jingle></iq>`)
			wait(time.Minute)
			if n := a.jingles("session-initiate"); n != want || r.openTransports() != want {
				t.Errorf("%q: %d offers, %d transports, want %d of each", name, n, r.openTransports(), want)
			}
		})
	}
}

func TestFailedTransportIsReplaced(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		b.join()
		r.transport(a).to.Closed(errNoPorts)
		wait(reinviteDelay - time.Millisecond)
		if n := a.jingles("session-initiate"); n != 1 {
			t.Errorf("%d offers to a client that may be leaving", n)
		}
		wait(time.Millisecond)
		if n := a.jingles("session-initiate") + b.jingles("session-initiate"); n != 3 || r.openTransports() != 2 {
			t.Errorf("%d offers, %d transports; want 3 and 2", n, r.openTransports())
		}
	})
}

func TestNoOfferWithoutATransport(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		r.fail = errNoPorts
		a, b := r.client(), r.client()
		a.join()
		b.join()
		if n := a.jingles("session-initiate"); n != 0 {
			t.Errorf("%d offers without a transport", n)
		}
	})
}
