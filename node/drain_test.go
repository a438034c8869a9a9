package node

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address/netif"
	"github.com/atoll-mesh/atoll/node/web/listeners"
	"github.com/atoll-mesh/atoll/node/web/streamproxy"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testhttp"
)

// The drained node has four participants: two that follow an ICE restart, one that does not support it and is re-invited, and one without media. No
// client sees another leave, and all receive each other's media afterwards.
func TestDrain(t *testing.T) { inSimulation(t, testDrain) }

func testDrain(ctx context.Context, t *testing.T, sim *simulation) {
	nodes := sim.startLinked(ctx, 2)
	first, second := nodes[0], nodes[1]
	departures := make(chan string, 16)
	watch := func(c *participant.Config) { c.OnRaw = reportDepartures(departures) }
	a := sim.join(ctx, first, "a", 1000, watch)
	b := sim.join(ctx, first, "b", 2000, watch)
	old := sim.join(ctx, first, "old", 3000, watch, func(c *participant.Config) { c.NoICERestart = true })
	quiet := sim.join(ctx, first, "quiet", 4000, watch, func(c *participant.Config) { c.SignallingOnly = true })
	for _, g := range []*client{a, b, old} {
		g.publish(ctx, t)
	}
	for _, g := range []*client{a, b, old} {
		eventually(ctx, t, "media before the drain", g.received(4, 30))
	}
	for _, g := range []*client{a, b, old} {
		g.recorder.takeLongestGap()
	}
	all := []*client{a, b, old, quiet}
	followed := make(chan error, len(all))
	for _, g := range all {
		go func() { followed <- g.Follow(ctx, second.url()) }()
	}
	result := first.Drain(ctx)
	if result.Moved != 2 || result.Invited != 1 || result.Without != 1 || result.Left != 0 {
		t.Errorf("drained %+v, want 2 moved, 1 re-invited, 1 without media", result)
	}
	if err := first.Wait(ctx); err != nil {
		t.Error(err)
	}
	sim.Machines[0].Stop()
	for range all {
		if err := <-followed; err != nil {
			t.Error(err)
		}
	}
	for _, g := range []*client{a, b} {
		if s := g.State(); s.Ended != "" {
			t.Errorf("the session of a moved participant has ended: %q", s.Ended)
		}
	}
	t.Logf("longest media gaps of the moved participants: %v and %v", a.recorder.takeLongestGap(), b.recorder.takeLongestGap())
	old.republish(ctx, t)
	for _, g := range []*client{a, b, old} {
		before := g.recorder.streams()
		eventually(ctx, t, "media after the drain", func() bool {
			n := 0
			for ssrc, s := range g.recorder.streams() {
				if s.received > before[ssrc].received+30 {
					n++
				}
			}
			return n >= 4
		})
	}
	gap := old.recorder.takeLongestGap()
	t.Logf("longest media gap of the re-invited participant: %v", gap)
	if gap > time.Second {
		t.Errorf("the re-invited participant received nothing for %v", gap)
	}
	a.Chat("here")
	for _, g := range all {
		if err := g.Await(ctx, "chat after the drain", hasChat("here")); err != nil {
			t.Error(err)
		}
		if n := len(g.State().Occupants); n != 5 {
			t.Errorf("%d occupants, want 4 and the focus", n)
		}
	}
	select {
	case who := <-departures:
		t.Errorf("%s was seen to leave", who)
	default:
	}
	for _, g := range all {
		if g.stop != nil {
			g.stop()
			g.done.Wait()
		}
	}
	for _, g := range all {
		g.Leave()
	}
}

// A client that reaches a draining node by the domain is served by a peer, also when it resumes. A client that uses the node's own name is refused.
func TestDrainingNodeForwardsLateClients(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	first, second := startTwo(ctx, t)
	own := first.url()
	domain := strings.Replace(own, "127.0.0.1", "localhost", 1)
	moved := join(ctx, t, own, "moved", 1000, func(c *participant.Config) { c.SignallingOnly = true })
	defer moved.Abort()
	resumed := make(chan error, 1)
	go func() { resumed <- moved.Follow(ctx, domain) }()
	first.Drain(ctx)
	if err := <-resumed; err != nil {
		t.Errorf("the moved participant cannot resume: %v", err)
	}
	if _, err := participant.Join(ctx, participant.Config{URL: own, Domain: "localhost", Room: "late", Name: "own"}); err == nil {
		t.Error("a new client joined by the draining node's own name")
	}
	late, err := participant.Join(ctx, participant.Config{URL: domain, Domain: "localhost", Room: "late", Name: "late", SignallingOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer late.Abort()
	if here, there := first.rooms.Counts().Participants, second.rooms.Counts().Participants; here != 0 || there != 2 {
		t.Errorf("%d at the drained node, %d at the other", here, there)
	}
}

// The nodes have no DNS names of their own, and self-signed certificates or none.
func TestForwardingNeedsNoNodeNames(t *testing.T) {
	for name, c := range map[string]struct {
		scheme string
		flags  []string
	}{
		"TLS":                  {"https", []string{"--http", "off", "--https", "127.0.0.1:0", "--turn", "off"}},
		"TLS shared with TURN": {"https", []string{"--http", "off", "--https", "127.0.0.1:0", "--turn", "127.0.0.1:0"}},
		"plain HTTP":           {"http", []string{"--http", "127.0.0.1:0", "--turn", "off"}},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
			defer cancel()
			flags := append(c.flags, "--secret", identity.NewSecret().Reveal())
			first := startUnnamedNode(t, flags...)
			second := startUnnamedNode(t, append(flags, "--join", first.mesh.Addr().String())...)
			awaitLinked(ctx, t, first, second)
			first.Drain(ctx)
			at := first.listeners.Addr(listeners.Name(c.scheme)).String()
			late, err := participant.Join(ctx, participant.Config{
				URL: strings.Replace(c.scheme, "http", "ws", 1) + "://" + at + "/xmpp-websocket", Domain: "localhost", Room: "late", Name: "late", SignallingOnly: true,
			})
			if err != nil {
				t.Fatal(err)
			}
			defer late.Abort()
			if there := second.rooms.Counts().Participants; there != 1 {
				t.Errorf("%d at the other node", there)
			}
			asked := strings.NewReader(`{"room": "late@conference.localhost"}`)
			request := testhttp.Request(ctx, t, http.MethodPost, c.scheme+"://"+at+"/conference-request/v1", asked)
			request.Header.Set("Content-Type", "application/json")
			client := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
			defer client.CloseIdleConnections()
			response, answer := testhttp.Fetch(t, client.RoundTrip, request)
			if response.StatusCode != http.StatusOK || !strings.Contains(answer, `"ready":true`) {
				t.Errorf("the conference request: %s %s", response.Status, answer)
			}
		})
	}
}

// A forwarded connection succeeds only if the intended peer answers.
func TestUpstreamAuthenticatesThePeer(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	flags := []string{"--http", "off", "--https", "127.0.0.1:0", "--turn", "off", "--secret", identity.NewSecret().Reveal()}
	n := startUnnamedNode(t, flags...)
	other := startUnnamedNode(t, append(flags, "--join", n.mesh.Addr().String())...)
	for _, name := range []identity.Name{other.name, n.name, "aaaaaaaaaa"} {
		c, err := streamproxy.Upstream{Addr: other.listeners.Addr(listeners.HTTPS).String(), TLS: n.mesh.ClientTLS(name)}.Dial(ctx, member.Sockets{})
		if (err == nil) != (name == other.name) {
			t.Errorf("%s at the port of %s: %v", name, other.name, err)
		}
		if err == nil {
			_ = c.Close()
		}
	}
}

// A node trusts what a peer says about a forwarded client, whether or not it knows the peer's address. It does not trust other senders at that
// address.
func TestOnlySignedClientHeadersAreTrusted(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	machine, err := netif.Read()
	if err != nil {
		t.Fatal(err)
	}
	here := machine.Usable()[0]
	if here.IsLoopback() {
		t.Skip("loopback is always trusted, and this machine has no other address")
	}
	at := netip.AddrPortFrom(here, 0).String()
	flags := []string{"--http", at, "--mesh", at, "--turn", "off", "--secret", identity.NewSecret().Reveal()}
	first, alone := startUnnamedNode(t, flags...), startUnnamedNode(t, flags...)
	second := startUnnamedNode(t, append(flags, "--join", first.mesh.Addr().String())...)
	awaitLinked(ctx, t, first, second)
	for name, n := range map[string]*Node{"of the same cluster": second, "without peers": alone} {
		to := n.listeners.Addr(listeners.HTTP).String()
		client := httptest.NewRequestWithContext(ctx, http.MethodGet, "https://meet.example.org/config.js", nil)
		client.Header.Set("X-Forwarded-Prefix", "/site")
		forwarded := httptest.NewRecorder()
		first.streamProxy.Forward([]streamproxy.Upstream{{Addr: to}}, forwarded, client)
		if !strings.Contains(forwarded.Body.String(), `"wss://meet.example.org/site/xmpp-websocket"`) {
			t.Errorf("a node %s answers a forwarded client with: %s", name, forwarded.Body)
		}
		request := testhttp.Request(ctx, t, http.MethodGet, "http://"+to+"/config.js", nil)
		request.Header.Set("X-Forwarded-Host", "forged.example.org")
		_, answer := testhttp.Fetch(t, (&http.Transport{DisableKeepAlives: true}).RoundTrip, request)
		if !strings.Contains(answer, `"ws://`+to+`/xmpp-websocket"`) {
			t.Errorf("a node %s answers an unsigned request from a peer's address with: %s", name, answer)
		}
	}
}

// A node without peers cannot move its participants, and returns at once.
func TestDrainWithoutPeers(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	n, url := startNode(t)
	a := join(ctx, t, url, "a", 1000)
	defer a.Abort()
	if result := n.Drain(ctx); result.Left != 1 || ctx.Err() != nil {
		t.Errorf("drained %+v, want one left, at once", result)
	}
	if _, err := participant.Join(ctx, participant.Config{URL: url, Domain: "localhost", Room: "late", Name: "late"}); err == nil {
		t.Error("a new client joined a draining node")
	}
}

// reportDepartures reports every unavailable presence that a client receives.
func reportDepartures(seen chan<- string) func(bool, []byte) {
	return func(sent bool, raw []byte) {
		if sent || !strings.HasPrefix(string(raw), "<presence") {
			return
		}
		if st, err := stanza.Parse(raw, stanza.Limits{}); err == nil && st.Attr("type") == "unavailable" {
			select {
			case seen <- st.Attr("from"):
			default:
			}
		}
	}
}

// A participant without a media session has resumed at a peer, and left nothing to wait for.
func TestEmptyNodeDrainsAtOnce(t *testing.T) { inSimulation(t, testEmptyNodeDrainsAtOnce) }

func testEmptyNodeDrainsAtOnce(ctx context.Context, t *testing.T, sim *simulation) {
	nodes := sim.startLinked(ctx, 3)
	alone := sim.join(ctx, nodes[0], "alone", 1000)
	defer alone.Leave()
	resumeAt(ctx, t, alone, nodes[1])
	deadline, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if result := nodes[0].Drain(deadline); deadline.Err() != nil {
		t.Errorf("the drain ran into its deadline: %+v", result)
	}
}
