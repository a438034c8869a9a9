package doorbell

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

const roomJID = "hall@conference.localhost"

type (
	cluster = testcluster.Cluster[*node.Node]
	machine = testcluster.Machine[*node.Node]
)

func withTwoNodes(t *testing.T, open feature.Open, test func(t *testing.T, c *cluster, first, second *machine)) {
	testcluster.Run(t, 10*time.Millisecond, node.StartWith(open), func(t *testing.T, c *cluster) {
		first := c.Add().Start()
		second := c.Add()
		second.Start(c.JoinFlags(second)...)
		time.Sleep(5 * time.Second)
		test(t, c, first, second)
	})
}

func join(t *testing.T, c *cluster, at *machine) *xmpptest.Client {
	client := xmpptest.Dial(t, at.WebSocket(), xmpptest.Options{Dial: c.Outside.DialContext}).Authenticate().Bind()
	client.Send(`<presence xmlns="jabber:client" to="` + roomJID + "/" + client.Session().JID[:8] + `">` +
		`<x xmlns="http://jabber.org/protocol/muc"/></presence>`)
	time.Sleep(3 * time.Second)
	return client
}

func switchBell(client *xmpptest.Client, on, answer string) *stanza.Element {
	client.Send(`<iq xmlns="jabber:client" type="set" id="bell" to="` + roomJID + `/focus">` +
		`<doorbell xmlns="` + namespace + `" on="` + on + `"/></iq>`)
	return client.Await("the answer", xmpptest.Answer("bell", answer))
}

func isBell(e *stanza.Element) bool {
	nick := e.Child("*", "nick")
	return e.Local == "presence" && nick != nil && nick.Text == "Doorbell"
}

func wantAdmin(t *testing.T, c *cluster, at *machine, path, want string) {
	t.Helper()
	if _, body := c.Fetch(http.MethodGet, at.AdminURL(path), ""); !strings.Contains(body, want) {
		t.Errorf("%s lacks %q:\n%s", path, want, body)
	}
}

func TestFeatureNeedsOnlyToBeListed(t *testing.T) {
	withTwoNodes(t, Open, func(t *testing.T, c *cluster, first, second *machine) {
		host, guest := join(t, c, first), join(t, c, second)
		switchBell(guest, "true", "error")
		switchBell(host, "true", "result")
		bell := guest.Await("the bell", isBell).Attr("from")

		join(t, c, first)
		join(t, c, second)
		for _, m := range []*machine{first, second} {
			wantAdmin(t, c, m, "/metrics", "\natoll_doorbell_rings_total 2\n")
			wantAdmin(t, c, m, "/api/v1/doctor", "the bell has rung 2 times")
		}

		guest.Send(`<iq xmlns="jabber:client" type="get" id="ping" to="` + bell + `"><ping xmlns="urn:xmpp:ping"/></iq>`)
		guest.Await("a declined request", xmpptest.Answer("ping", "error"))
		switchBell(host, "false", "result")
		guest.Await("the bell's departure", func(e *stanza.Element) bool {
			return e.Attr("from") == bell && e.Attr("type") == "unavailable"
		})
	})
}

func TestFeatureSurvivesItsNodeAndEndsWithItsMeeting(t *testing.T) {
	withTwoNodes(t, Open, func(t *testing.T, c *cluster, first, second *machine) {
		host, guest := join(t, c, first), join(t, c, second)
		switchBell(host, "true", "result")
		former := guest.Await("the bell", isBell).Attr("from")

		first.Kill()
		time.Sleep(2 * time.Minute)
		bell := guest.Await("another bell", func(e *stanza.Element) bool { return isBell(e) && e.Attr("from") != former })
		if !strings.Contains(string(bell.Bytes()), `role="participant"`) {
			t.Errorf("the bell is %s", bell.Bytes())
		}

		guest.Abort()
		time.Sleep(2 * time.Minute)
		wantAdmin(t, c, second, "/metrics", "\natoll_rooms 0\n")
	})
}

func TestFeatureWaitsForTheClusterVersion(t *testing.T) {
	ofNextRelease := func(env *feature.Env) (feature.Feature, error) {
		f, err := Open(env)
		f.Version = wire.Version + 1
		return f, err
	}
	withTwoNodes(t, ofNextRelease, func(t *testing.T, c *cluster, first, _ *machine) {
		host := join(t, c, first)
		reason := switchBell(host, "true", "error").Child("*", "error").Child("*", "text").Text
		if want := fmt.Sprintf("doorbell waits for cluster version %d: upgrade ", wire.Version+1); !strings.HasPrefix(reason, want) {
			t.Errorf("the reason is %q, want %q and the nodes", reason, want)
		}
		wantAdmin(t, c, first, "/api/v1/doctor", reason)
	})
}
