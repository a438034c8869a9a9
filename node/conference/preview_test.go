package conference

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/conference/preview"
)

func (r *rig) serveGlances() {
	r.router.SetPreviews(preview.NewService(nil, func(ctx context.Context, q preview.Query) preview.Answer {
		a, _ := r.rooms.Preview(ctx, q)
		return a
	}))
}

// glance returns the count that the client is told, or else the type or condition of the answer.
func (c *client) glance(attrs string) string {
	id := strconv.FormatInt(time.Now().UnixNano(), 36)
	c.send(`<iq type="get" id="` + id + `" to="focus.example.org" xmlns="jabber:client"><glance xmlns="` + preview.Namespace + `" room="` + testRoom + `" ` + attrs + `/></iq>`)
	wait(2 * preview.Timeout)
	answer := c.last("iq", id)
	if e := answer.Child(preview.Namespace, "glance"); e != nil && e.Attr("count") != "" {
		return e.Attr("count")
	}
	return condition(answer)
}

func TestGlanceIsForThoseWhoCouldWalkIn(t *testing.T) {
	withLogin(t, func(t *testing.T, r *rig, rules *rules) {
		r.serveGlances()
		outsider := r.client()
		want := func(when, asGuest, asHost string) {
			t.Helper()
			if guest, host := outsider.glance(`session-id="forged"`), outsider.glance(`session-id="token of bea"`); guest != asGuest || host != asHost {
				t.Errorf("%s: a guest is told %s and a host %s, want %s and %s", when, guest, host, asGuest, asHost)
			}
		}
		want("no meeting", "result", "result")
		if n := r.rooms.Counts().Rooms; n != 0 || outsider.Person() != "" {
			t.Errorf("a glance has opened %d rooms, and made the client %q", n, outsider.Person())
		}
		host := r.client()
		host.SetPerson("ann")
		host.join()
		r.client().join()
		want("open", "2", "2")
		if got := outsider.glance(`check="AAAAAAAAAAAAAAAAAAAAAA"`); got != "result" {
			t.Errorf("a link with a key is told %s", got)
		}
		rules.private.Store(true)
		want("login", "result", "2")
		rules.private.Store(false)
		host.send(`<iq type="set" id="lobby" to="` + testRoom + `" xmlns="jabber:client"><query xmlns="http://jabber.org/protocol/muc#owner">` +
			`<x xmlns="jabber:x:data" type="submit"><field var="muc#roomconfig_membersonly"><value>true</value></field></x></query></iq>`)
		want("lobby", "result", "2")
		host.lock("secret")
		want("password", "result", "result")
	})
}
