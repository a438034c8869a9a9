package operations

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// cluster has the nodes a and b in the region eu, and c in us. The room "board" is bound to eu.
type cluster struct {
	t        *testing.T
	network  *simnet.Network
	a, b, c  *server
	outside  *simnet.Host // of the operator and the clients
	receiver *receiver
	clients  []*client
	encoders int
	flags    []string // of all nodes
	secret   string

	secretFile string
}

type server struct {
	*node.Node
	host     *simnet.Host
	isolated atomic.Bool // it cannot connect to the HTTP ports of its peers
}

// firewall is a server's network.
type firewall struct {
	simnet.Sockets
	isolated *atomic.Bool
}

func (f firewall) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if f.isolated.Load() && strings.HasSuffix(address, ":8080") {
		return nil, syscall.ECONNREFUSED
	}
	return f.Sockets.DialContext(ctx, network, address)
}

func (s *server) socket() string { return fmt.Sprintf("ws://%s:8080/xmpp-websocket", s.host.Addr()) }

func (s *server) stop() error { return s.Stop(context.Background()) }

// crash cuts the node off without a word.
func (s *server) crash() {
	s.host.Close()
	_ = s.stop()
}

func inCluster(t *testing.T, test func(*testing.T, *cluster), flags ...string) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &cluster{t: t, network: simnet.New(1), flags: flags}
		w.network.SetDefault(simnet.Link{Delay: 20 * time.Millisecond})
		w.outside, w.receiver = w.network.Host("127.0.2.1"), newReceiver(t, w.network.Host("127.0.3.1"))
		w.secret = identity.NewSecret().Reveal()
		w.setSecrets(w.secret)
		w.a, w.b, w.c = w.start("127.0.1.1", "eu"), w.start("127.0.1.2", "eu"), w.start("127.0.1.3", "us")
		defer w.close()
		time.Sleep(5 * time.Second)
		test(t, w)
	})
}

func (w *cluster) start(ip, region string) *server {
	flags := strings.Fields(strings.ReplaceAll(
		"--http IP:8080 --node-url http://IP:8080 --media IP:10000 --mesh IP:7946 --admin IP:9090 --turn off --domain localhost "+
			`--join 127.0.1.1:7946 --regions {"rooms":{"name":"board","region":"eu"}} --webhook-url http://127.0.3.1/hook`, "IP", ip))
	environ := []string{"ATOLL_SECRET_FILE=" + w.secretFile, "ATOLL_WEBHOOK_SECRET=whsec_" + base64.StdEncoding.EncodeToString([]byte(webhookKey))}
	cfg, err := config.Load(slices.Concat(flags, []string{"--region", region, "--data", w.t.TempDir()}, w.flags), environ)
	if err != nil {
		w.t.Fatal(err)
	}
	s := &server{host: w.network.Host(ip)}
	if s.Node, err = node.StartOn(firewall{simnet.Sockets{Host: s.host}, &s.isolated}, cfg, slog.New(slog.DiscardHandler)); err != nil {
		w.t.Fatal(err)
	}
	return s
}

func (w *cluster) close() {
	for _, c := range w.clients {
		c.Abort()
	}
	for _, s := range []*server{w.a, w.b, w.c} {
		if err := s.stop(); err != nil {
			w.t.Error(err)
		}
	}
	w.receiver.close()
	w.network.Close()
	time.Sleep(3 * time.Minute) // libraries and tickets end their goroutines by timers
}

// admin sends a request such as "GET /metrics" to a node's admin API, and returns the status and the body without indentation.
func (w *cluster) admin(at *server, request string) (int, string) {
	w.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(w.t.Context(), method, fmt.Sprintf("http://%s:9090%s", at.host.Addr(), path), nil)
	if err != nil {
		w.t.Fatal(err)
	}
	response, err := (&http.Transport{DialContext: w.outside.DialContext, DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		w.t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		w.t.Fatal(err)
	}
	return response.StatusCode, strings.Join(strings.Fields(string(body)), " ")
}

func (w *cluster) wantAdmin(at *server, request string, status int, text string) {
	w.t.Helper()
	if got, body := w.admin(at, request); got != status || !strings.Contains(body, text) {
		w.t.Errorf("%s: got %d %.500s, want %d %s", request, got, body, status, text)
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
	c.Participant, err = participant.Join(w.t.Context(), participant.Config{
		URL: at.socket(), Domain: "localhost", Room: room, Name: "Ann Example", Ticket: &ticket, SignallingOnly: true, Network: sockets{w.outside}, OnStanza: c.record,
		FollowMoves: true,
	})
	if err == nil {
		w.clients = append(w.clients, c)
		time.Sleep(time.Second)
	}
	return c, err
}

func (w *cluster) join(at *server, room string) *client {
	w.t.Helper()
	c, err := w.tryJoin(at, room, "")
	if err != nil {
		w.t.Fatal(err)
	}
	return c
}

type sockets struct{ *simnet.Host }

func (s sockets) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return s.DialContext(ctx, network, address)
}

func (s sockets) ListenPacket(address string) (net.PacketConn, error) {
	return simnet.Sockets{Host: s.Host}.ListenPacket("udp", address)
}
