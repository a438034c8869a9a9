//go:build lab && long && linux

package lab_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// channelBlocker is a reverse proxy without a route for /colibri-ws, on the machine of its client.
type channelBlocker struct {
	node    atomic.Pointer[lab.Member] // where new requests go
	blocked atomic.Int32
}

const blockerOrigin = "http://127.0.0.1:9001"

func (m *mesh) blockChannels(home string, node *lab.Member) *channelBlocker {
	m.Helper()
	b, host := &channelBlocker{}, m.lab.Client(lab.Home(home))
	b.node.Store(node)
	listener, err := host.Listen(strings.TrimPrefix(blockerOrigin, "http://"))
	if err != nil {
		m.Fatal(err)
	}
	m.Cleanup(func() { _ = listener.Close() })
	routes := http.NewServeMux()
	routes.Handle("/", &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", r.In.Host },
		Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return host.Dial(ctx, network, strings.TrimPrefix(b.node.Load().Origin(), "http://"))
		}},
	})
	routes.HandleFunc("/colibri-ws/", func(w http.ResponseWriter, r *http.Request) {
		b.blocked.Add(1)
		http.NotFound(w, r)
	})
	go func() { _ = http.Serve(listener, routes) }()
	return b
}

// stockEvents counts the events of that name that a stock client has noted.
func stockEvents(what string) string {
	return fmt.Sprintf("stock.events.filter((e) => e.what === %q).length", what)
}

// awaitChannels waits until a stock client has opened n bridge channels, and everybody sees and hears everybody else.
func (m *mesh) awaitChannels(v *visitor, n int, since time.Time) {
	m.Helper()
	defer m.logStockEvents(v, since)
	if err := v.page.Wait(fmt.Sprintf("%s >= %d", stockEvents("channel open"), n), 20*time.Second); err != nil {
		m.Fatal(err)
	}
	for deadline := time.Now().Add(20 * time.Second); !m.haveMedia(m.people, m.people); {
		if time.Now().After(deadline) {
			m.Fatalf("not everybody sees and hears everybody else: %+v", m.judge(time.Second, m.people[:1]))
		}
	}
}

// checkEndpointMessage checks that an endpoint message of one stock client reaches another.
func (m *mesh) checkEndpointMessage(from, to *visitor) {
	m.Helper()
	if err := from.page.Eval(fmt.Sprintf("stock.conference.sendEndpointMessage(%q, { greeting: %q })", to.endpoint, from.endpoint), nil); err != nil {
		m.Fatal(err)
	}
	if err := to.page.Wait(stockEvents("greeted "+from.endpoint)+" > 0", 10*time.Second); err != nil {
		m.Fatal(err)
	}
}

// TestStockClientOverSCTP has lib-jitsi-meet behind a proxy that blocks /colibri-ws meet another at a far node. Then its own node goes away, and a
// third joins.
func TestStockClientOverSCTP(t *testing.T) {
	library := stock(t)
	drain := func(m *mesh, node *lab.Member) {
		out, err := m.lab.Node(node.Region).Run(m.Context(), program(t), "drain", "--deadline", "30s")
		if err != nil {
			m.Fatal(err)
		}
		m.Logf("atoll drain: %s", out)
	}
	for _, c := range []struct {
		name     string
		prefer   bool
		takeAway func(*mesh, *lab.Member)
	}{
		{"fallback, drained", false, drain},
		{"preferred, killed", true, func(_ *mesh, node *lab.Member) { node.Kill() }},
	} {
		t.Run(c.name, func(t *testing.T) {
			link := func(a, b string, delay time.Duration) lab.Link {
				return lab.Link{A: a, B: b, Impairment: wan.Impairment{Delay: delay}}
			}
			m := newMesh(t, lab.Topology{
				Regions: []lab.Region{{Name: "eu"}, {Name: "fr"}, {Name: "us"}},
				Links:   []lab.Link{link("eu", "fr", 5*ms), link("eu", "us", 40*ms), link("fr", "us", 40*ms)},
			})
			for _, region := range []string{"eu", "fr", "us"} {
				if _, err := m.cluster.Start(region, "--origins", strings.Join(append(m.origins, stockOrigin), ","),
					"--client", fmt.Sprintf(`{"bridgeChannel": {"preferSctp": %v}}`, c.prefer && region != "us")); err != nil {
					t.Fatal(err)
				}
			}
			if err := m.cluster.Await(t.Context(), 10*time.Second); err != nil {
				t.Fatal(err)
			}
			eu, fr, us := m.cluster.Member("eu"), m.cluster.Member("fr"), m.cluster.Member("us")
			proxy := m.blockChannels("eu", eu)
			a, b, late := m.visitor(1, "eu", lab.Media{}), m.visitor(2, "us", lab.Media{}), m.latecomer(3, "us", lab.Media{})
			m.enterStock(b, library, us.Origin(), "stock")
			started := time.Now()
			m.enterStock(a, library, blockerOrigin, "stock")
			m.awaitChannels(a, 1, started)
			blocked := proxy.blocked.Load()
			if (blocked == 0) != c.prefer {
				t.Errorf("the proxy refused %d WebSockets", blocked)
			}

			t.Log("ICE restarts in place")
			started = time.Now()
			if err := a.page.Eval("stock.conference.restartJvbIce()", nil); err != nil {
				t.Fatal(err)
			}
			time.Sleep(4 * time.Second) // the old ICE session is closed
			m.checkEndpointMessage(a, b)
			m.awaitChannels(a, 1, started)

			t.Log("the node goes away")
			proxy.node.Store(fr)
			started = time.Now()
			c.takeAway(m, eu)
			m.awaitChannels(a, 2, started)
			if home := m.homeOf(a, "stock"); home != fr {
				t.Errorf("%v is at %s", a, home.Region)
			}

			t.Log("somebody joins")
			started = time.Now()
			m.people = append(m.people, late)
			m.enterStock(late, library, us.Origin(), "stock")
			m.awaitChannels(a, 2, started)
			m.checkEndpointMessage(a, late)
			m.checkEndpointMessage(late, a)
			for v, want := range map[*visitor]int{a: 2, b: 1, late: 1} {
				var opened int
				if err := v.page.Eval(stockEvents("channel open"), &opened); err != nil || opened != want {
					t.Errorf("%v opened %d channels, want %d; %v", v, opened, want, err)
				}
			}
			if n := proxy.blocked.Load() - blocked; n != 0 {
				t.Errorf("%d more WebSockets were tried", n)
			}
		})
	}
}
