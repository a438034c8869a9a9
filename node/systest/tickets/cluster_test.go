package tickets

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/conference/ticket"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/xmpptest"
)

const (
	roomJID = "reef@conference.localhost"
	nsMUC   = "http://jabber.org/protocol/muc"
)

type machine = testcluster.Machine[*node.Node]

type cluster struct {
	*testcluster.Cluster[*node.Node]
	room    string // as clients call it
	clients []*client
}

func inCluster(t *testing.T, nodes int, test func(t *testing.T, c *cluster), flags ...string) {
	testcluster.Run(t, 15*time.Millisecond, node.StartOn, func(t *testing.T, machines *testcluster.Cluster[*node.Node]) {
		c := &cluster{Cluster: machines, room: roomJID}
		for range nodes {
			c.Add(append([]string{"--admin", "off", "--domain", "localhost", "--region", "r"}, flags...)...)
		}
		defer func() {
			for _, cl := range c.clients {
				cl.hangUp()
			}
		}()
		c.start()
		test(t, c)
	})
}

// start starts the nodes that are down.
func (c *cluster) start() {
	for _, m := range c.Machines {
		if !m.Running() {
			m.Start(c.JoinFlags(m)...)
		}
	}
	time.Sleep(2 * time.Second)
}

// terminate does to all the machines at once what SIGTERM does.
func (c *cluster) terminate(machines ...*machine) {
	testcluster.Together(machines, func(m *machine) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		m.Node.Drain(ctx)
		m.Stop()
	})
	time.Sleep(time.Second)
}

// kill does to all the machines at once what SIGKILL does.
func (c *cluster) kill(machines ...*machine) {
	for _, m := range machines {
		m.Cut(m.Host.Kill)
	}
	testcluster.Together(machines, (*machine).Stop)
	time.Sleep(time.Second)
}

// wait lets time pass while the clients keep their streams alive.
func (c *cluster) wait(d time.Duration, clients ...*client) {
	for range d / (20 * time.Second) {
		time.Sleep(20 * time.Second)
		for _, cl := range clients {
			cl.Send(`<r xmlns="urn:xmpp:sm:3"/>`)
		}
	}
}

func (c *cluster) restart() {
	c.kill(c.Machines...)
	c.start()
}

// client is a page without media.
type client struct {
	c     *cluster
	stock bool // it knows no tickets
	jwt   string
	// hostKey and seat are presented if they are set. A client takes no seat token by itself; see newTab.
	hostKey, seat string
	*xmpptest.Client

	mu        sync.Mutex
	ticket    string
	lastSeat  string
	person    string // its seat, as the others see it
	metadata  string
	viewerKey string
	password  string
	state     string // its role, or why it is not in the room
	roles     map[string]string
	subject   string
	streamKey string // the last that it was told
	wasOwner  bool
	failures  []string // of its requests

	captionerKey string
}

func (c *cluster) client(password string) *client {
	cl := &client{c: c, password: password}
	c.clients = append(c.clients, cl)
	return cl
}

// copy returns another client that has kept the present ticket of cl.
func (cl *client) copy() *client {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	other := cl.c.client("")
	other.ticket = cl.ticket
	return other
}

// newTab returns a client of the same browser, which has the seat token of cl but not its ticket.
func (cl *client) newTab() *client {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	other := cl.c.client("")
	other.seat, other.hostKey, other.jwt = cl.lastSeat, cl.hostKey, cl.jwt
	return other
}

// dial opens a new stream at one of the nodes, and logs in without waiting for the answers.
func (cl *client) dial(at int, query string) {
	url := cl.c.Machines[at%len(cl.c.Machines)].WebSocket() + "?room=reef" + query
	cl.Client = xmpptest.Dial(cl.c.T, url, xmpptest.Options{Dial: cl.c.Outside.DialContext, OnElement: cl.take})
	cl.Send(xmpptest.Open, xmpptest.Anonymous, xmpptest.Open)
}

func (cl *client) hangUp() {
	if cl.Client != nil {
		cl.Abort()
	}
}

// knock asks to join by a new stream, at one of the nodes.
func (cl *client) knock(at int) {
	cl.hangUp()
	cl.state, cl.roles, cl.wasOwner = "", map[string]string{}, false
	cl.dial(at, "&token="+cl.jwt)
	cl.Send(xmpptest.Bind, xmpptest.Enable)
	time.Sleep(100 * time.Millisecond)
	cl.sendJoin()
}

func (cl *client) sendJoin() {
	nick := cl.nick()
	cl.mu.Lock()
	defer cl.mu.Unlock()
	inner := "<password>" + cl.password + "</password>"
	if !cl.stock {
		inner += `<ticket xmlns="` + ticket.Namespace + `" seat="` + cl.seat + `">` + cl.ticket + `</ticket>`
	}
	if cl.hostKey != "" {
		inner += `<host xmlns="urn:atoll:room">` + cl.hostKey + `</host>`
	}
	cl.Send(fmt.Sprintf(`<presence to="%s/%s" xmlns="jabber:client"><x xmlns="%s">%s</x></presence>`, cl.c.room, nick, nsMUC, inner))
}

func (cl *client) join(at int) *client {
	cl.knock(at)
	time.Sleep(500 * time.Millisecond)
	return cl
}

func (cl *client) resume(at int) {
	cl.hangUp()
	session := cl.Session()
	cl.dial(at, "&previd="+session.Token)
	cl.Resume(session)
	time.Sleep(1100 * time.Millisecond)
}

func (cl *client) leave() {
	cl.Send(fmt.Sprintf(`<presence to="%s/%s" type="unavailable" xmlns="jabber:client"/>`, cl.c.room, cl.nick()))
	time.Sleep(500 * time.Millisecond)
	cl.hangUp()
}

func (cl *client) nick() string { return cl.Session().JID[:8] }

func (cl *client) take(stream *xmpptest.Client, st *stanza.Element) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	refusal := st.Child("*", "error")
	switch st.Local {
	case "iq":
		if refusal != nil {
			cl.failures = append(cl.failures, refusal.Children[0].Local)
		}
	case "message":
		if e := st.Child(ticket.Namespace, "ticket"); e != nil && st.Attr("from") == cl.c.room {
			cl.ticket, cl.lastSeat = e.Text, e.Attr("seat")
		} else if e := st.Child("*", "subject"); e != nil {
			cl.subject = e.Text
		} else if e := st.Child("*", "json-message"); e != nil {
			var status struct {
				StreamKey, ViewerKey string
				Key                  string
				Metadata             json.RawMessage
			}
			_ = json.Unmarshal([]byte(e.Text), &status)
			cl.streamKey, cl.viewerKey = cmp.Or(status.StreamKey, cl.streamKey), cmp.Or(status.ViewerKey, cl.viewerKey)
			cl.captionerKey = cmp.Or(status.Key, cl.captionerKey)
			cl.metadata = cmp.Or(string(status.Metadata), cl.metadata)
		}
	case "presence":
		if refusal != nil {
			cl.state = refusal.Children[0].Local
			return
		}
		_, nick, _ := strings.Cut(st.Attr("from"), "/")
		x := st.Child(nsMUC+"#user", "x")
		cl.roles[nick] = x.Child("*", "item").Attr("role")
		if nick != stream.Session().JID[:8] {
			return
		}
		cl.state = cl.roles[nick]
		if id := st.Child("*", "occupant-id"); id != nil {
			cl.person = id.Attr("id")
		}
		cl.wasOwner = cl.wasOwner || x.Child("*", "item").Attr("affiliation") == "owner"
		if st.Attr("type") == "unavailable" {
			cl.state = "status " + x.Child("*", "status").Attr("code")
		}
	}
}

func (cl *client) request(space, inner string) {
	cl.c.T.Helper()
	cl.Send(fmt.Sprintf(`<iq id="r" type="set" to="%s" xmlns="jabber:client"><query xmlns="%s#%s">%s</query></iq>`, cl.c.room, nsMUC, space, inner))
	time.Sleep(500 * time.Millisecond)
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if len(cl.failures) > 0 {
		cl.c.T.Fatalf("%s was answered %v", inner, cl.failures)
	}
}

func (cl *client) configure(field, value string) {
	cl.c.T.Helper()
	cl.request("owner", `<x xmlns="jabber:x:data" type="submit"><field var="muc#roomconfig_`+field+`"><value>`+value+`</value></field></x>`)
}

func (cl *client) lock(password string) {
	cl.c.T.Helper()
	cl.configure("roomsecret", password)
}

// set gives another client a role or an affiliation.
func (cl *client) set(other *client, attribute, value string) {
	cl.c.T.Helper()
	cl.request("admin", fmt.Sprintf(`<item nick="%s" %s="%s"/>`, other.nick(), attribute, value))
}

// want checks the states of clients, and that those in the room see each other so.
func (c *cluster) want(states string, clients ...*client) {
	c.T.Helper()
	synctest.Wait()
	var got []string
	for i, cl := range clients {
		got = append(got, cl.state)
		for j, other := range clients {
			if seen := cl.roles[other.nick()]; cl.inside() && other.inside() && seen != other.state {
				c.T.Errorf("client %d sees client %d as %q, which is %s", i, j, seen, other.state)
			}
		}
	}
	if got := strings.Join(got, ", "); got != states {
		c.T.Fatalf("got  %s\nwant %s", got, states)
	}
}

func (cl *client) inside() bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.state == "moderator" || cl.state == "participant"
}

func (cl *client) broadcast(action string) {
	cl.Send(`<iq id="b" type="set" to="broadcast.localhost" xmlns="jabber:client"><broadcast xmlns="urn:atoll:broadcast" action="` + action + `"/></iq>`)
	time.Sleep(500 * time.Millisecond)
}

// present repeats the join, with a host key.
func (cl *client) present(hostKey string) {
	cl.Send(fmt.Sprintf(`<presence to="%s/%s" xmlns="jabber:client"><x xmlns="%s"><host xmlns="urn:atoll:room">%s</host></x></presence>`, cl.c.room, cl.nick(), nsMUC, hostKey))
	time.Sleep(500 * time.Millisecond)
}
