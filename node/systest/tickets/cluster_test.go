package tickets

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/conference/ticket"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const (
	roomJID = "reef@conference.localhost"
	nsMUC   = "http://jabber.org/protocol/muc"
)

// cluster is whole nodes in virtual time.
type cluster struct {
	t        *testing.T
	network  *simnet.Network
	outside  *simnet.Host // of all clients
	secret   string
	flags    []string // of every node, beside the addresses
	room     string   // as clients call it
	machines []*machine
	clients  []*client
}

type machine struct {
	host    *simnet.Host
	data    string
	process *process // nil while it is down
}

// process is one run of a node. A killed one still shuts down, to end its goroutines, but reaches nobody.
type process struct {
	simnet.Sockets
	node   *node.Node
	killed atomic.Bool
}

func (p *process) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if p.killed.Load() {
		return nil, net.ErrClosed
	}
	return p.Sockets.DialContext(ctx, network, address)
}

func inCluster(t *testing.T, nodes int, test func(t *testing.T, c *cluster), flags ...string) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, network: simnet.New(1), secret: identity.NewSecret().Reveal(), flags: flags, room: roomJID}
		c.network.SetDefault(simnet.Link{Delay: 15 * time.Millisecond})
		c.outside = c.network.Host("127.0.2.1")
		for i := range nodes {
			c.machines = append(c.machines, &machine{host: c.network.Host(fmt.Sprintf("127.0.1.%d", i+1)), data: t.TempDir()})
		}
		defer func() {
			for _, cl := range c.clients {
				cl.hangUp()
			}
			for _, m := range c.machines {
				c.stop(m)
			}
			c.network.Close()
			time.Sleep(time.Minute) // libraries end their goroutines by timers
		}()
		c.start()
		test(t, c)
	})
}

// start starts the nodes that are down.
func (c *cluster) start() {
	for _, m := range c.machines {
		if m.process != nil {
			continue
		}
		ip := m.host.Addr().String()
		flags := []string{
			"--http", ip + ":8080", "--node-url", "http://" + ip + ":8080", "--media", ip + ":10000", "--mesh", ip + ":7946",
			"--admin", "off", "--turn", "off", "--domain", "localhost", "--https", "off", "--region", "r", "--data", m.data,
		}
		for _, other := range c.machines {
			if other != m {
				flags = append(flags, "--join", other.host.Addr().String()+":7946")
			}
		}
		cfg, err := config.Load(append(flags, c.flags...), []string{"ATOLL_SECRET=" + c.secret})
		if err != nil {
			c.t.Fatal(err)
		}
		m.host.Open()
		p := &process{Sockets: simnet.Sockets{Host: m.host}}
		if p.node, err = node.StartOn(p, cfg, slog.New(slog.DiscardHandler)); err != nil {
			c.t.Fatal(err)
		}
		m.process = p
	}
	time.Sleep(2 * time.Second)
}

func (c *cluster) stop(m *machine) {
	if p := m.process; p != nil {
		m.process = nil
		if err := p.node.Stop(context.Background()); err != nil && !p.killed.Load() {
			c.t.Error(err)
		}
	}
}

// terminate does to all the machines at once what SIGTERM does.
func (c *cluster) terminate(machines ...*machine) {
	var stopping sync.WaitGroup
	for _, m := range machines {
		stopping.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			m.process.node.Drain(ctx)
			c.stop(m)
		})
	}
	stopping.Wait()
	time.Sleep(time.Second)
}

// kill does to all the machines at once what SIGKILL does.
func (c *cluster) kill(machines ...*machine) {
	for _, m := range machines {
		m.process.killed.Store(true)
		m.host.Kill()
	}
	var stopping sync.WaitGroup
	for _, m := range machines {
		stopping.Go(func() { c.stop(m) })
	}
	stopping.Wait()
	time.Sleep(time.Second)
}

// wait lets time pass while the clients keep their streams alive.
func (c *cluster) wait(d time.Duration, clients ...*client) {
	for range d / (20 * time.Second) {
		time.Sleep(20 * time.Second)
		for _, cl := range clients {
			cl.send(`<r xmlns="urn:xmpp:sm:3"/>`)
		}
	}
}

func (c *cluster) restart() {
	c.kill(c.machines...)
	c.start()
}

// client is a page without media.
type client struct {
	c     *cluster
	stock bool // it knows no tickets
	jwt   string
	ws    *websocket.Conn
	read  chan struct{} // closed when the socket has ended

	mu        sync.Mutex
	ticket    string
	password  string
	jid       string
	token     string // resumes the stream
	handled   int
	state     string // its role, or why it is not in the room
	roles     map[string]string
	subject   string
	streamKey string // the last that it was told
	wasOwner  bool
	failures  []string // of its requests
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

func (cl *client) dial(at int, query string, first ...string) {
	cl.hangUp()
	transport := &http.Transport{DialContext: cl.c.outside.DialContext}
	defer transport.CloseIdleConnections()
	url := fmt.Sprintf("ws://%s:8080/xmpp-websocket?room=reef%s", cl.c.machines[at%len(cl.c.machines)].host.Addr(), query)
	ws, _, err := websocket.Dial(context.Background(), url, &websocket.DialOptions{HTTPClient: &http.Client{Transport: transport}, Subprotocols: []string{"xmpp"}})
	if err != nil {
		cl.c.t.Fatal(err)
	}
	ws.SetReadLimit(1 << 20)
	cl.ws, cl.read = ws, make(chan struct{})
	go func() {
		defer close(cl.read)
		for {
			_, raw, err := ws.Read(context.Background())
			if err != nil {
				return
			}
			if st, err := stanza.Parse(raw, stanza.Limits{}); err == nil {
				cl.take(st)
			}
		}
	}()
	open := `<open xmlns="urn:ietf:params:xml:ns:xmpp-framing" to="localhost" version="1.0"/>`
	for _, text := range append([]string{open, `<auth xmlns="urn:ietf:params:xml:ns:xmpp-sasl" mechanism="ANONYMOUS"/>`, open}, first...) {
		cl.send(text)
	}
	time.Sleep(100 * time.Millisecond)
}

func (cl *client) hangUp() {
	if cl.ws != nil {
		_ = cl.ws.CloseNow()
		<-cl.read
		cl.ws = nil
	}
}

func (cl *client) send(text string) {
	_ = cl.ws.Write(context.Background(), websocket.MessageText, []byte(text))
}

// knock asks to join by a new stream, at one of the nodes.
func (cl *client) knock(at int) {
	cl.hangUp()
	cl.state, cl.handled, cl.roles, cl.wasOwner = "", -1, map[string]string{}, false
	cl.dial(at, "&token="+cl.jwt, `<iq id="bind" type="set" xmlns="jabber:client"><bind xmlns="urn:ietf:params:xml:ns:xmpp-bind"/></iq>`, `<enable resume="true" xmlns="urn:xmpp:sm:3"/>`)
	nick := cl.nick()
	cl.mu.Lock()
	defer cl.mu.Unlock()
	inner := "<password>" + cl.password + "</password>"
	if !cl.stock {
		inner += `<ticket xmlns="` + ticket.Namespace + `">` + cl.ticket + `</ticket>`
	}
	cl.send(fmt.Sprintf(`<presence to="%s/%s" xmlns="jabber:client"><x xmlns="%s">%s</x></presence>`, cl.c.room, nick, nsMUC, inner))
}

func (cl *client) join(at int) *client {
	cl.knock(at)
	time.Sleep(500 * time.Millisecond)
	return cl
}

func (cl *client) resume(at int) {
	cl.hangUp()
	cl.dial(at, "&previd="+cl.token, fmt.Sprintf(`<resume h="%d" previd="%s" xmlns="urn:xmpp:sm:3"/>`, cl.handled, cl.token))
	time.Sleep(time.Second)
}

func (cl *client) leave() {
	cl.send(fmt.Sprintf(`<presence to="%s/%s" type="unavailable" xmlns="jabber:client"/>`, cl.c.room, cl.nick()))
	time.Sleep(500 * time.Millisecond)
	cl.hangUp()
}

func (cl *client) nick() string {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.jid[:8]
}

func (cl *client) take(st *stanza.Element) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if slices.Contains([]string{"iq", "message", "presence"}, st.Local) {
		cl.handled++
	}
	refusal := st.Child("*", "error")
	switch st.Local {
	case "enabled":
		cl.token = st.Attr("id")
	case "r":
		cl.send(fmt.Sprintf(`<a h="%d" xmlns="urn:xmpp:sm:3"/>`, cl.handled))
	case "iq":
		if bind := st.Child("*", "bind"); bind != nil {
			cl.jid = bind.Child("*", "jid").Text
		} else if refusal != nil {
			cl.failures = append(cl.failures, refusal.Children[0].Local)
		}
	case "message":
		if e := st.Child(ticket.Namespace, "ticket"); e != nil && st.Attr("from") == cl.c.room {
			cl.ticket = e.Text
		} else if e := st.Child("*", "subject"); e != nil {
			cl.subject = e.Text
		} else if e := st.Child("*", "json-message"); e != nil {
			var status struct{ StreamKey string }
			_ = json.Unmarshal([]byte(e.Text), &status)
			cl.streamKey = cmp.Or(status.StreamKey, cl.streamKey)
		}
	case "presence":
		if refusal != nil {
			cl.state = refusal.Children[0].Local
			return
		}
		_, nick, _ := strings.Cut(st.Attr("from"), "/")
		x := st.Child(nsMUC+"#user", "x")
		cl.roles[nick] = x.Child("*", "item").Attr("role")
		if nick != cl.jid[:8] {
			return
		}
		cl.state = cl.roles[nick]
		cl.wasOwner = cl.wasOwner || x.Child("*", "item").Attr("affiliation") == "owner"
		if st.Attr("type") == "unavailable" {
			cl.state = "status " + x.Child("*", "status").Attr("code")
		}
	}
}

func (cl *client) request(space, inner string) {
	cl.c.t.Helper()
	cl.send(fmt.Sprintf(`<iq id="r" type="set" to="%s" xmlns="jabber:client"><query xmlns="%s#%s">%s</query></iq>`, cl.c.room, nsMUC, space, inner))
	time.Sleep(500 * time.Millisecond)
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if len(cl.failures) > 0 {
		cl.c.t.Fatalf("%s was answered %v", inner, cl.failures)
	}
}

func (cl *client) configure(field, value string) {
	cl.c.t.Helper()
	cl.request("owner", `<x xmlns="jabber:x:data" type="submit"><field var="muc#roomconfig_`+field+`"><value>`+value+`</value></field></x>`)
}

func (cl *client) lock(password string) {
	cl.c.t.Helper()
	cl.configure("roomsecret", password)
}

// set gives another client a role or an affiliation.
func (cl *client) set(other *client, attribute, value string) {
	cl.c.t.Helper()
	cl.request("admin", fmt.Sprintf(`<item nick="%s" %s="%s"/>`, other.nick(), attribute, value))
}

// want checks the states of clients, and that those in the room see each other so.
func (c *cluster) want(states string, clients ...*client) {
	c.t.Helper()
	synctest.Wait()
	var got []string
	for i, cl := range clients {
		got = append(got, cl.state)
		for j, other := range clients {
			if seen := cl.roles[other.nick()]; cl.inside() && other.inside() && seen != other.state {
				c.t.Errorf("client %d sees client %d as %q, which is %s", i, j, seen, other.state)
			}
		}
	}
	if got := strings.Join(got, ", "); got != states {
		c.t.Fatalf("got  %s\nwant %s", got, states)
	}
}

func (cl *client) inside() bool { return cl.state == "moderator" || cl.state == "participant" }
