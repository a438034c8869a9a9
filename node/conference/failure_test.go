package conference

import (
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// terminate ends the client's last media session with a reason, as Jitsi's client does.
func (c *client) terminate(reason string) {
	c.mu.Lock()
	sid := c.sids[len(c.sids)-1]
	c.mu.Unlock()
	c.send(`<iq type="set" id="end" to="` + testFocus + `" xmlns="jabber:client"><jingle action="session-terminate" sid="` + sid + `" xmlns="urn:xmpp:jingle:1"><reason><` +
		reason + `/></reason></jingle></iq>`)
	synctest.Wait()
}

// TestWithoutMedia: a participant whose media does not connect is counted after ten seconds, until it connects or is
// alone.
func TestWithoutMedia(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		wait(time.Minute)
		if got := r.rooms.WithoutMedia(); got != 0 {
			t.Errorf("%d lone participants count as without media", got)
		}
		b.join()
		r.neverConnect(b)
		wait(mediaConnectTimeout - time.Second)
		if got := r.rooms.WithoutMedia(); got != 0 {
			t.Errorf("%d count as without media before the timeout", got)
		}
		wait(2 * time.Second)
		if got := r.rooms.WithoutMedia(); got != 1 {
			t.Errorf("%d count as without media, want 1", got)
		}
		b.terminate("connectivity-error")
		if got := r.rooms.WithoutMedia(); got != 1 {
			t.Errorf("%d count as without media after the client has given up", got)
		}
		if got := r.rooms.Failures(); got != (Failures{Unreachable: 1}) || r.rooms.UnreachableStreak() != 1 {
			t.Errorf("failures %v, unreachable streak %d", got, r.rooms.UnreachableStreak())
		}
		a.send(`<presence type="unavailable" to="` + testRoom + `/` + string(a.id) + `" xmlns="jabber:client"/>`)
		wait(time.Second)
		if got := r.rooms.WithoutMedia(); got != 0 {
			t.Errorf("%d count as without media although alone", got)
		}
	})
}

// TestFailures distinguishes the causes of a failed session from each other, and from a client that leaves.
func TestFailures(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(r *rig, c *client)
		want Failures
	}{
		"the client leaves": {func(_ *rig, c *client) { c.terminate("success") }, Failures{}},
		"a page closes its media, and leaves": {func(r *rig, c *client) {
			r.transport(c).to.Connected()
			r.transport(c).to.Closed(errors.New("close notify"))
			wait(reinviteDelay / 2)
			r.router.Closed(c, true)
		}, Failures{}},
		"media broke":           {func(r *rig, c *client) { r.transport(c).to.Connected(); r.transport(c).to.Closed(errors.New("silent")) }, Failures{Broken: 1}},
		"no media ever arrived": {func(r *rig, c *client) { r.transport(c).to.Closed(errors.New("silent")) }, Failures{Unreachable: 1}},
		"the device sleeps":     {func(r *rig, c *client) { r.router.Suspended(c); r.transport(c).to.Closed(errors.New("silent")) }, Failures{}},
		"the client reports that ICE never connected": {func(_ *rig, c *client) { c.terminate("connectivity-error") }, Failures{Unreachable: 1}},
		"the client reports that ICE failed later":    {func(r *rig, c *client) { r.transport(c).to.Connected(); c.terminate("connectivity-error") }, Failures{Broken: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, r *rig) {
				a, b := r.client(), r.client()
				a.join()
				b.join()
				wait(time.Second)
				c.end(r, b)
				wait(2 * reinviteDelay)
				if got := r.rooms.UnreachableStreak(); got != int(c.want[Unreachable]) {
					t.Errorf("unreachable streak %d", got)
				}
				if got := r.rooms.Failures(); got != c.want {
					t.Errorf("%v, want %v", got, c.want)
				}
			})
		})
	}
}

// TestLateAccept: an answer that waited in the mailbox until its transport had expired is not the client's fault, unlike an invalid one.
func TestLateAccept(t *testing.T) {
	for name, c := range map[string]struct {
		err      error
		restarts bool
		offers   int
		want     Failures
	}{
		"expired":                              {err: net.ErrClosed, offers: 2, want: Failures{Unreachable: 1}},
		"expired, and the client has given up": {err: net.ErrClosed, restarts: true, offers: 2, want: Failures{Unreachable: 1}},
		"invalid":                              {err: errors.New("no fingerprint"), offers: 1, want: Failures{Refused: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, r *rig) {
				a, b := r.client(), r.client()
				b.ignoresOffers.Store(true)
				a.join()
				b.join()
				wait(30 * time.Second)
				first := r.transport(b)
				first.mu.Lock()
				first.setRemoteErr = c.err
				first.mu.Unlock()
				b.ignoresOffers.Store(false)
				b.acceptLastOffer()
				if c.restarts {
					b.requestNewSession()
				}
				first.to.Closed(errors.New("silent"))
				wait(2 * reinviteDelay)
				if got := b.jingles("session-initiate"); got != c.offers || r.openTransports() != c.offers {
					t.Errorf("%d offers and %d transports in the room, want %d", got, r.openTransports(), c.offers)
				}
				if got := r.rooms.Failures(); got != c.want {
					t.Errorf("%v, want %v", got, c.want)
				}
			})
		})
	}
}

// neverConnect disconnects a transport with an event, as the room has one when it opens a real transport.
func (r *rig) neverConnect(c *client) {
	transport := r.transport(c)
	_ = r.rooms.post(testRoom, false, func(*Conference, time.Time) { transport.disconnected.Store(true) })
}
