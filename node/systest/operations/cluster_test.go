package operations

import (
	"encoding/base64"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// cluster has the nodes a and b in the region eu, and c in us. The room "board" is bound to eu.
type cluster struct {
	*testcluster.Cluster[*node.Node]
	a, b, c  *server
	receiver *receiver
	clients  []*client
	encoders int
}

type server = testcluster.Machine[*node.Node]

func inCluster(t *testing.T, test func(*testing.T, *cluster), flags ...string) {
	t.Parallel()
	testcluster.Run(t, 20*time.Millisecond, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		w := &cluster{Cluster: c, receiver: newReceiver(t, c.Network.Host("127.0.3.1"))}
		w.a, w.b, w.c = w.start("eu", flags...), w.start("eu", flags...), w.start("us", flags...)
		defer w.close()
		time.Sleep(5 * time.Second)
		test(t, w)
	})
}

func (w *cluster) start(region string, flags ...string) *server {
	s := w.Add("--domain", "localhost", "--region", region, "--join", "127.0.1.1:7946",
		"--regions", `{"rooms":{"name":"board","region":"eu"}}`, "--webhook-url", "http://127.0.3.1/hook")
	s.Env = append(s.Env, "ATOLL_WEBHOOK_SECRET=whsec_"+base64.StdEncoding.EncodeToString([]byte(webhookKey)))
	s.WriteSecrets(w.Secret)
	return s.Start(flags...)
}

func (w *cluster) close() {
	for _, c := range w.clients {
		c.Abort()
	}
	for _, s := range w.Machines {
		s.Stop()
	}
	w.receiver.close()
}

// admin sends a request such as "GET /metrics" to a node's admin API, and returns the status and the body without indentation.
func (w *cluster) admin(at *server, request string) (int, string) {
	w.T.Helper()
	method, path, _ := strings.Cut(request, " ")
	response, body := w.Fetch(method, at.AdminURL(path), "")
	return response.StatusCode, strings.Join(strings.Fields(body), " ")
}

func (w *cluster) wantAdmin(at *server, request string, status int, text string) {
	w.T.Helper()
	if got, body := w.admin(at, request); got != status || !strings.Contains(body, text) {
		w.T.Errorf("%s: got %d %.500s, want %d %s", request, got, body, status, text)
	}
}

// client is a participant without media that holds tickets.
type client struct {
	*participant.Participant

	mu          sync.Mutex
	ticket      string
	unavailable string // its own unavailable presence
}

func (c *client) record(raw []byte, st *stanza.Element) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ticket := st.Child("urn:atoll:ticket", "ticket"); ticket != nil {
		c.ticket = ticket.Text
	}
	if st.Attr("type") == "unavailable" && strings.Contains(string(raw), `"110"`) {
		c.unavailable = string(raw)
	}
}

func (c *client) last() (ticket, unavailable string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ticket, c.unavailable
}

func (w *cluster) tryJoin(at *server, room, ticket string) (*client, error) {
	c := new(client)
	var err error
	c.Participant, err = participant.Join(w.T.Context(), participant.Config{
		URL: at.WebSocket(), Domain: "localhost", Room: room, Name: "Ann Example", Ticket: &ticket, SignallingOnly: true, Network: w.sockets(), OnStanza: c.record,
		FollowMoves: true,
	})
	if err == nil {
		w.clients = append(w.clients, c)
		time.Sleep(time.Second)
	}
	return c, err
}

func (w *cluster) join(at *server, room string) *client {
	w.T.Helper()
	c, err := w.tryJoin(at, room, "")
	if err != nil {
		w.T.Fatal(err)
	}
	return c
}

func (w *cluster) sockets() participant.Network { return testcluster.ClientNetwork{Host: w.Outside} }
