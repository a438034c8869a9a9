package operations

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// inRegion runs a test on three nodes of one region, 2 ms apart.
func inRegion(t *testing.T, test func(*testing.T, *cluster), flags ...string) {
	t.Parallel()
	testcluster.Run(t, time.Millisecond, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		w := &cluster{Cluster: c, receiver: newReceiver(t, c.Network.Host("127.0.3.1"))}
		w.a = w.start("eu", flags...)
		w.b = w.start("eu", flags...)
		w.c = w.start("eu", flags...)
		defer w.close()
		time.Sleep(5 * time.Second)
		test(t, w)
	})
}

// resolving is a network in which every name leads to one node.
type resolving struct {
	participant.Network
	to *server
}

func (r resolving) Dial(ctx context.Context, network, _ string) (net.Conn, error) {
	return r.Network.Dial(ctx, network, r.to.Addr()+":8080")
}

// tapped is a network that counts the reads which contain a text.
type tapped struct {
	participant.Network
	text string
	seen atomic.Int32
}

func (t *tapped) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := t.Network.Dial(ctx, network, address)
	return tappedConn{conn, t}, err
}

type tappedConn struct {
	net.Conn
	tap *tapped
}

func (c tappedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if strings.Contains(string(b[:n]), c.tap.text) {
		c.tap.seen.Add(1)
	}
	return n, err
}

func (w *cluster) nearest(at *server, path string) (n web.Nearest) {
	_, body := w.Fetch(http.MethodGet, at.URL(path), "")
	w.must(json.Unmarshal([]byte(body), &n))
	return n
}

// wantIssuer checks which node has made a session's id.
func (w *cluster) wantIssuer(what, id string, want *server) {
	w.T.Helper()
	name := w.nearest(want, "/api/v1/nearest").Node
	if !strings.HasPrefix(id, name) {
		w.T.Errorf("%s: got %.40q, want a session at %s (%s)", what, id, want.Name, name)
	}
}

// wantBOSH opens a stream that joins nothing. host is "" for the node's own name.
func (w *cluster) wantBOSH(at *server, host, path string, want *server) {
	w.T.Helper()
	const create = `<body xmlns='http://jabber.org/protocol/httpbind' rid='1' to='localhost' wait='60' hold='1'/>`
	_, body := w.Fetch(http.MethodPost, at.URL(path), create, "Host", host)
	_, sid, _ := strings.Cut(body, `sid="`)
	w.wantIssuer(host+path, sid, want)
	time.Sleep(100 * time.Millisecond)
}

func TestStreamsGoToTheirRoomsNode(t *testing.T) {
	inRegion(t, func(t *testing.T, w *cluster) {
		for i, home := range w.Machines { // the same name in three tenants
			tenant, other := fmt.Sprint("/t", i), w.Machines[(i+1)%3]
			w.wantBOSH(home, "", tenant+"/http-bind?room=r", home)
			w.wantBOSH(other, "localhost", tenant+"/http-bind?room=R", home)
			w.wantBOSH(other, "", tenant+"/http-bind?room=r&gather=1", home)
			w.wantBOSH(other, "", tenant+"/http-bind?room=r", other)
			w.wantBOSH(other, "localhost", tenant+"/http-bind?room=r&gather=0", other)
			w.wantBOSH(other, "localhost", tenant+"/http-bind", other)
			w.wantBOSH(other, "198.51.100.7", tenant+"/http-bind?room=r&gather=1", other)

			nearest := w.nearest(other, tenant+"/api/v1/nearest?room=r")
			w.wantIssuer("home", nearest.Home, home)
			w.wantIssuer("the first candidate", nearest.Candidates[0].Node, home)
			response, page := w.Fetch(http.MethodGet, other.URL(tenant+"/R"), "")
			policy := response.Header.Get("Content-Security-Policy")
			if !strings.Contains(page, `/config.js?room=r"`) || !strings.Contains(policy, home.URL("")) {
				t.Errorf("the room's page is %s with %s", page, policy)
			}
		}

		w.join(w.a, "board")
		w.join(w.a, "board")
		w.wantBOSH(w.b, "", "/http-bind?room=board", w.a)
		w.b.Isolated.Store(true)
		w.wantBOSH(w.b, "localhost", "/http-bind?room=board", w.b)

		w.Fetch(http.MethodPost, w.a.AdminURL("/api/v1/settings/apply"), `{"settings":"gather: off"}`,
			"Content-Type", "application/json")
		time.Sleep(2 * time.Second)
		w.wantBOSH(w.c, "localhost", "/http-bind?room=board", w.c)
		w.wantBOSH(w.c, "", "/http-bind?room=board&gather=1", w.c)
		if w.nearest(w.c, "/api/v1/nearest?room=board").Home != "" {
			t.Error("pages are still led to the room's node")
		}
	})
}

func TestUnlikeNodesAreNotGathered(t *testing.T) {
	inRegion(t, func(_ *testing.T, w *cluster) {
		strict := w.start("eu", "--lobby", "board")
		time.Sleep(5 * time.Second)
		w.join(w.a, "board")
		w.join(strict, "other")
		time.Sleep(2 * time.Second)
		w.wantBOSH(w.b, "localhost", "/http-bind?room=board", w.a)
		w.wantBOSH(strict, "localhost", "/http-bind?room=board", strict)
		if w.nearest(w.a, "/api/v1/nearest?room=other").Home == w.nearest(strict, "/api/v1/nearest").Node {
			w.T.Error("clients are led to a node with rules of its own")
		}
	})
}

func TestForwardedClientMeets(t *testing.T) {
	inRegion(t, func(t *testing.T, w *cluster) {
		w.present(w.a, "demo", "")
		holder := strings.Replace(w.a.URL(""), "http", "ws", 1)
		network := &tapped{Network: resolving{w.sockets(), w.b}, text: `url="` + holder + `"`}
		guest, err := participant.Join(t.Context(), participant.Config{
			URL: "ws://meet.localhost/xmpp-websocket?room=demo", Domain: "localhost", Room: "demo", Name: "Ben",
			Network: network, SSRCs: participant.SSRCs{Audio: micSSRC},
		})
		w.must(err)
		defer guest.Abort()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		w.must(guest.AwaitMedia(ctx))
		if network.seen.Load() == 0 {
			t.Error("the offer does not say where to resume")
		}
		time.Sleep(3 * time.Second) // longer than the peer has for its answer
		w.must(guest.RequestVideo(180, nil))
		w.must(guest.Err())
		w.wantAdmin(w.a, "GET /metrics", http.StatusOK, "atoll_participants 2")

		w.admin(w.b, "POST /api/v1/drain")
		w.wantBOSH(w.b, "localhost", "/http-bind?room=demo", w.a)
	})
}

func TestViewersGatherAndSpill(t *testing.T) {
	inRegion(t, func(t *testing.T, w *cluster) {
		host := w.present(w.a, "demo", "")
		host.ask("start")
		defer host.send(new(atomic.Bool))()
		first := w.watch(whepURL(w.b, "demo?gather=1"), "")
		w.wantIssuer("the first viewer", path.Base(first.location), w.a)
		if first.frames.Load() == 0 {
			t.Error("the viewer gets no video")
		}

		testcluster.Together(make([]int, 5), func(int) { // faster than the nodes tell each other
			response, body := w.Fetch(http.MethodPost, whepURL(w.b, "demo"), first.offer,
				"Content-Type", "application/sdp", "Host", "localhost", "Origin", "http://localhost")
			if response.StatusCode != http.StatusCreated || len(response.Header["Access-Control-Allow-Origin"]) != 1 {
				t.Errorf("got %d %v %.80s", response.StatusCode, response.Header, body)
			}
		})
		first.wantRefusal(whepURL(w.b, "demo"), "", http.StatusServiceUnavailable, "")

		w.Fetch(http.MethodDelete, first.location, "")
		time.Sleep(2 * time.Second)
		w.wantIssuer("a viewer at a full node", path.Base(w.watch(whepURL(w.c, "demo"), "").location), w.a)
	}, "--max-viewers", "2")
}
