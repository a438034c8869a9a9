package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// liveCluster is whole nodes in virtual time, which start with the default settings.
type liveCluster struct {
	*testcluster.Cluster[*Node]
	nodes   []*Node
	clients []*participant.Participant
}

// inLiveCluster runs a test with a node in each of the regions.
func inLiveCluster(t *testing.T, regions string, test func(*testing.T, *liveCluster), flags ...string) {
	t.Parallel()
	testcluster.Run(t, 20*time.Millisecond, StartOn, func(t *testing.T, machines *testcluster.Cluster[*Node]) {
		c := &liveCluster{Cluster: machines}
		defer func() {
			for _, p := range c.clients {
				p.Abort()
			}
		}()
		var join []string
		for _, region := range strings.Fields(regions) {
			m := c.Add(append([]string{"--admin", "off", "--region", region}, flags...)...)
			c.nodes = append(c.nodes, m.Start(join...).Node)
			join = []string{"--join", c.Machines[0].Addr()}
		}
		time.Sleep(5 * time.Second)
		test(t, c)
	})
}

func (c *liveCluster) load(flags string) *config.Config {
	c.T.Helper()
	cfg, err := config.Load(strings.Fields(flags), []string{"ATOLL_SECRET=" + c.Secret, "ATOLL_DATA=" + c.T.TempDir(), "ATOLL_REGION=eu"})
	if err != nil {
		c.T.Fatal(err)
	}
	return &cfg
}

// set gives the nodes new settings, one after the other.
func (c *liveCluster) set(flags string) {
	c.T.Helper()
	c.apply(c.load(flags), c.nodes...)
}

func (c *liveCluster) apply(next *config.Config, nodes ...*Node) {
	c.T.Helper()
	for _, n := range nodes {
		if err := n.apply(next); err != nil {
			c.T.Fatal(err)
		}
		time.Sleep(300 * time.Millisecond)
	}
}

func (c *liveCluster) sockets() participant.Network {
	return testcluster.ClientNetwork{Host: c.Outside}
}

// join enters a room at a node, or expects the refusal if that is not "".
func (c *liveCluster) join(at int, room, refusal string) *participant.Participant {
	c.T.Helper()
	p, err := participant.Join(c.T.Context(), participant.Config{URL: c.nodes[at].url(), Domain: "localhost", Room: room, Name: "Ann", SignallingOnly: true, Network: c.sockets()})
	if err == nil {
		c.clients = append(c.clients, p)
		time.Sleep(time.Second)
	}
	if (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
		c.T.Fatalf("join %s at node %d: got %v, want %q", room, at, err, refusal)
	}
	return p
}

// meet starts a meeting with media at the first two nodes.
func (c *liveCluster) meet() (a, b *client, stop func()) {
	ctx, simulated := c.T.Context(), func(cfg *participant.Config) { cfg.Network = c.sockets() }
	a, b = join(ctx, c.T, c.nodes[0].url(), "a", 1000, simulated), join(ctx, c.T, c.nodes[1].url(), "b", 2000, simulated)
	c.clients = append(c.clients, a.Participant, b.Participant)
	a.publish(ctx, c.T)
	time.Sleep(2 * time.Second)
	b.recorder.takeLongestGap()
	return a, b, a.stop
}

func (c *liveCluster) wantTogether(a, b *participant.Participant) {
	c.T.Helper()
	text := time.Now().String()
	a.Chat(text)
	time.Sleep(time.Second)
	if !a.InRoom() || !b.InRoom() || !hasChat(text)(b.State()) {
		c.T.Errorf("the meeting is interrupted: %+v, %+v", a.State(), b.State())
	}
}

// shows checks whether the first node's answer for a public path, or for /metrics, contains a text.
func (c *liveCluster) shows(path, text string, want bool) {
	c.T.Helper()
	var h http.Handler = c.nodes[0].public
	if path == "/metrics" {
		h = admin.NewHandler(c.nodes[0].admin)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(c.T.Context(), http.MethodGet, "http://localhost"+path, nil))
	if got := strings.Join(strings.Fields(fmt.Sprint(w.Header(), w.Body)), " "); w.Code != http.StatusOK || strings.Contains(got, text) != want {
		c.T.Errorf("%s contains %q: want %v, got %d %.2000s", path, text, want, w.Code, got)
	}
}
