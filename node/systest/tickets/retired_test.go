package tickets

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const meetingCode = "kdtx-mbqr-wzhn"

func (c *cluster) wantRetired(clients ...*client) {
	c.T.Helper()
	for _, cl := range clients {
		c.want("not-allowed", cl)
		if !strings.Contains(cl.Transcript(), "link_retired") {
			c.T.Errorf("the link is not called retired: %s", cl.Transcript())
		}
	}
}

func TestRetiredLinkAdmitsNoNewcomer(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, c *cluster) {
		c.room = meetingCode + "@conference.localhost"
		room := c.store(0, "", `,"name":"`+meetingCode+`","access":"open"`)
		host := c.holder(room).join(0)
		guest := c.client("").join(1)
		c.rooms(0, http.MethodPatch, "/"+room.ID, room.Keys.Host, `{"name":""}`)
		time.Sleep(time.Second)
		c.wantRetired(c.client("").join(0), c.client("").join(1))
		guest.leave()
		late := c.holder(room).join(1)
		c.want("moderator, moderator, participant", host, late, guest.join(0))
		for _, cl := range []*client{guest, late, host} {
			cl.leave()
		}
		c.want("moderator", host.join(0)) // a reload
		host.leave()
		time.Sleep(2 * time.Minute)
		c.wantRetired(guest.join(1), host.join(0), c.holder(room).join(1))
	})
}

func TestRetiredLinkAwaitsNoHost(t *testing.T) {
	withUsers(t, `{"enter": "everybody"}`, func(t *testing.T, c *cluster) {
		c.room = "kabo-mitu-sela-duno-fapi@conference.localhost"
		guest := c.client("").join(0)
		c.wantRetired(guest, c.user().join(1))
		if answer := guest.ask("c", strings.Replace(conferenceRequest(""), roomJID, c.room, 1)); answer.Attr("type") != "result" {
			t.Errorf("Jitsi's clients would wait for a host: %s", answer.Bytes())
		}
	})
}

func TestOutsiderLearnsNothingOfAName(t *testing.T) {
	withUsers(t, `{"enter": "users"}`, func(t *testing.T, c *cluster) {
		c.store(0, c.user().jwt, "")
		c.want("moderator", c.user().join(0))
		for _, name := range []string{"reef", "free", "kabo-mitu-sela-duno-fapi"} {
			c.room = name + "@conference.localhost"
			cl := c.withToken(`"room":"other"`).join(0)
			cl.Send(`<iq id="d" type="get" to="` + c.room + `" xmlns="jabber:client">` +
				`<query xmlns="http://jabber.org/protocol/disco#info"/></iq>`)
			cl.Await("an answer", func(st *stanza.Element) bool { return st.Attr("id") == "d" })
			if told := cl.Transcript(); !strings.Contains(told, "token_scope") || !strings.Contains(told, "item-not-found") {
				t.Errorf("%s: %s", name, told)
			}
		}
	})
}
