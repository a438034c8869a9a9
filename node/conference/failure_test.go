package conference

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// terminate ends the client's last media session for a reason, as Jitsi's client does it.
func (c *client) terminate(reason string) {
	c.mu.Lock()
	sid := c.sids[len(c.sids)-1]
	c.mu.Unlock()
	c.send(`<iq type="set" id="end" to="` + testFocus + `" xmlns="jabber:client"><jingle action="session-terminate" sid="` + sid + `" xmlns="urn:xmpp:jingle:1"><reason><` +
		reason + `/></reason></jingle></iq>`)
	synctest.Wait()
}

// TestWithoutMedia: whoever has no way for media counts after ten seconds, until it has one or there is nobody to hear.
func TestWithoutMedia(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		a, b := r.client(), r.client()
		a.join()
		wait(time.Minute)
		if got := r.rooms.WithoutMedia(); got != 0 {
			t.Errorf("%d who are alone count", got)
		}
		b.join()
		r.transport(b).disconnected.Store(true)
		wait(mediaConnectTimeout - time.Second)
		if got := r.rooms.WithoutMedia(); got != 0 {
			t.Errorf("%d count before their time", got)
		}
		wait(2 * time.Second)
		if got := r.rooms.WithoutMedia(); got != 1 {
			t.Errorf("%d count, want the one without media", got)
		}
		b.terminate("connectivity-error")
		if got := r.rooms.WithoutMedia(); got != 1 {
			t.Errorf("%d count after the client has given up", got)
		}
		if got := r.rooms.Failures(); got != (Failures{Unreachable: 1}) || r.rooms.UnreachableStreak() != 1 {
			t.Errorf("failures %v, %d in vain", got, r.rooms.UnreachableStreak())
		}
		a.send(`<presence type="unavailable" to="` + testRoom + `/` + string(a.id) + `" xmlns="jabber:client"/>`)
		wait(time.Second)
		if got := r.rooms.WithoutMedia(); got != 0 {
			t.Errorf("%d count and have nobody to hear", got)
		}
	})
}

// TestFailures tells what ended a session from the leaving of a client.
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
		"media broke":             {func(r *rig, c *client) { r.transport(c).to.Connected(); r.transport(c).to.Closed(errors.New("silent")) }, Failures{Broken: 1}},
		"no media ever came":      {func(r *rig, c *client) { r.transport(c).to.Closed(errors.New("silent")) }, Failures{Unreachable: 1}},
		"the device sleeps":       {func(r *rig, c *client) { r.router.Suspended(c); r.transport(c).to.Closed(errors.New("silent")) }, Failures{}},
		"the client gets no way":  {func(_ *rig, c *client) { c.terminate("connectivity-error") }, Failures{Unreachable: 1}},
		"the client lost its way": {func(r *rig, c *client) { r.transport(c).to.Connected(); c.terminate("connectivity-error") }, Failures{Broken: 1}},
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
					t.Errorf("%d in vain", got)
				}
				if got := r.rooms.Failures(); got != c.want {
					t.Errorf("%v, want %v", got, c.want)
				}
			})
		})
	}
}
