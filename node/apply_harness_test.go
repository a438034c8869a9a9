package node

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// liveCluster is whole nodes in virtual time, which start with the default settings.
type liveCluster struct {
	t       *testing.T
	secret  string
	outside *simnet.Host
	nodes   []*Node
	hosts   []*simnet.Host
	clients []*participant.Participant
}

// inLiveCluster runs a test with a node in each of the regions.
func inLiveCluster(t *testing.T, regions string, test func(*testing.T, *liveCluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := simnet.New(1)
		network.SetDefault(simnet.Link{Delay: 20 * time.Millisecond})
		c := &liveCluster{t: t, secret: identity.NewSecret().Reveal(), outside: network.Host("127.0.2.1")}
		defer func() {
			for _, p := range c.clients {
				p.Abort()
			}
			for _, n := range c.nodes {
				_ = n.Stop(context.Background())
			}
			network.Close()
			time.Sleep(3 * time.Minute) // libraries end their goroutines by timers
		}()
		for i, region := range strings.Fields(regions) {
			ip := fmt.Sprint("127.0.1.", i+1)
			flags := strings.ReplaceAll("--http IP:8080 --node-url http://IP:8080 --media IP:10000 --mesh IP:7946 --admin off --turn off", "IP", ip)
			if i > 0 {
				flags += " --join 127.0.1.1:7946"
			}
			host := network.Host(ip)
			n, err := StartOn(simnet.Sockets{Host: host}, *c.load(flags + " --region " + region), slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			c.nodes, c.hosts = append(c.nodes, n), append(c.hosts, host)
		}
		time.Sleep(5 * time.Second)
		test(t, c)
	})
}

func (c *liveCluster) load(flags string) *config.Config {
	c.t.Helper()
	cfg, err := config.Load(strings.Fields(flags), []string{"ATOLL_SECRET=" + c.secret, "ATOLL_DATA=" + c.t.TempDir(), "ATOLL_REGION=eu"})
	if err != nil {
		c.t.Fatal(err)
	}
	return &cfg
}

// set gives the nodes new settings, one after the other.
func (c *liveCluster) set(flags string) {
	c.t.Helper()
	c.apply(c.load(flags), c.nodes...)
}

func (c *liveCluster) apply(next *config.Config, nodes ...*Node) {
	c.t.Helper()
	for _, n := range nodes {
		if err := n.apply(next); err != nil {
			c.t.Fatal(err)
		}
		time.Sleep(300 * time.Millisecond)
	}
}

func (c *liveCluster) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return c.outside.DialContext(ctx, network, address)
}

func (c *liveCluster) Addr() netip.Addr { return c.outside.Addr() }

func (c *liveCluster) ListenPacket(address string) (net.PacketConn, error) {
	return simnet.Sockets{Host: c.outside}.ListenPacket("udp", address)
}

// join enters a room at a node, or expects the refusal if that is not "".
func (c *liveCluster) join(at int, room, refusal string) *participant.Participant {
	c.t.Helper()
	p, err := participant.Join(c.t.Context(), participant.Config{URL: c.nodes[at].url(), Domain: "localhost", Room: room, Name: "Ann", SignallingOnly: true, Network: c})
	if err == nil {
		c.clients = append(c.clients, p)
		time.Sleep(time.Second)
	}
	if (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
		c.t.Fatalf("join %s at node %d: got %v, want %q", room, at, err, refusal)
	}
	return p
}

// meet starts a meeting with media at the first two nodes.
func (c *liveCluster) meet() (a, b *client, stop func()) {
	ctx, simulated := c.t.Context(), func(cfg *participant.Config) { cfg.Network = c }
	a, b = join(ctx, c.t, c.nodes[0].url(), "a", 1000, simulated), join(ctx, c.t, c.nodes[1].url(), "b", 2000, simulated)
	c.clients = append(c.clients, a.Participant, b.Participant)
	a.publish(ctx, c.t)
	time.Sleep(2 * time.Second)
	b.recorder.takeLongestGap()
	return a, b, a.stop
}

func (c *liveCluster) wantTogether(a, b *participant.Participant) {
	c.t.Helper()
	text := time.Now().String()
	a.Chat(text)
	time.Sleep(time.Second)
	if !a.InRoom() || !b.InRoom() || !hasChat(text)(b.State()) {
		c.t.Errorf("the meeting is interrupted: %+v, %+v", a.State(), b.State())
	}
}

// shows checks whether the first node's answer for a public path, or for /metrics, contains a text.
func (c *liveCluster) shows(path, text string, want bool) {
	c.t.Helper()
	var h http.Handler = c.nodes[0].public
	if path == "/metrics" {
		h = admin.NewHandler(c.nodes[0].admin)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(c.t.Context(), http.MethodGet, "http://localhost"+path, nil))
	if got := strings.Join(strings.Fields(fmt.Sprint(w.Header(), w.Body)), " "); w.Code != http.StatusOK || strings.Contains(got, text) != want {
		c.t.Errorf("%s contains %q: want %v, got %d %.2000s", path, text, want, w.Code, got)
	}
}
