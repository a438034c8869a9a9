package node

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/internal/listeners"
	"github.com/atoll-mesh/atoll/node/internal/netif"
	"github.com/atoll-mesh/atoll/node/internal/streamproxy"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestDrain drains a node with four participants: two who follow an ICE restart, one who does not know what that is and is
// invited anew, one without media. Nobody leaves in anybody's roster, and everybody hears everybody afterwards.
func TestDrain(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	first, second := startTwo(ctx, t)
	departures := make(chan string, 16)
	watch := func(c *participant.Config) { c.OnRaw = leaves(departures) }
	a := join(ctx, t, first.url(), "a", 1000, watch)
	b := join(ctx, t, first.url(), "b", 2000, watch)
	old := join(ctx, t, first.url(), "old", 3000, watch, func(c *participant.Config) { c.Old = true })
	quiet := join(ctx, t, first.url(), "quiet", 4000, watch, func(c *participant.Config) { c.SignallingOnly = true })
	for _, g := range []*guest{a, b, old} {
		g.talk(ctx, t)
	}
	for _, g := range []*guest{a, b, old} {
		eventually(ctx, t, "media before the drain", g.received(4, 30))
	}
	for _, g := range []*guest{a, b, old} {
		g.ear.silence()
	}
	all := []*guest{a, b, old, quiet}
	followed := make(chan error, len(all))
	for _, g := range all {
		go func() { followed <- g.Follow(ctx, second.url()) }()
	}
	result := first.Drain(ctx)
	if result.Moved != 2 || result.Invited != 1 || result.Without != 1 || result.Left != 0 {
		t.Errorf("drained %+v, want 2 moved, 1 invited anew, 1 without media", result)
	}
	if err := first.Wait(ctx); err != nil {
		t.Error(err)
	}
	if err := first.Stop(ctx); err != nil {
		t.Error(err)
	}
	for range all {
		if err := <-followed; err != nil {
			t.Error(err)
		}
	}
	for _, g := range []*guest{a, b} {
		if s := g.State(); s.Ended != "" {
			t.Errorf("the session of one who moved has ended: %q", s.Ended)
		}
	}
	t.Logf("without a packet, at the longest: %v and %v who moved", a.ear.silence(), b.ear.silence())
	old.talkAnew(ctx, t)
	for _, g := range []*guest{a, b, old} {
		before := g.ear.streams()
		eventually(ctx, t, "media after the drain", func() bool {
			n := 0
			for ssrc, s := range g.ear.streams() {
				if s.received > before[ssrc].received+30 {
					n++
				}
			}
			return n >= 4
		})
	}
	gap := old.ear.silence()
	t.Logf("without a packet, at the longest: %v who was invited anew", gap)
	if gap > 5*time.Second && tier.Long() {
		t.Errorf("who was invited anew heard nothing for %v", gap)
	}
	a.Chat("here")
	for _, g := range all {
		if err := g.Await(ctx, "chat after the drain", said("here")); err != nil {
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

// TestLateComersToADrain: who asks the domain's name and still comes to a node that is drained is served by another, also when it
// resumes there; who asks for that very node is refused.
func TestLateComersToADrain(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	first, second := startTwo(ctx, t)
	own := first.url()
	domain := strings.Replace(own, "127.0.0.1", "localhost", 1)
	moved := join(ctx, t, own, "moved", 1000, func(c *participant.Config) { c.SignallingOnly = true })
	defer moved.Vanish()
	resumed := make(chan error, 1)
	go func() { resumed <- moved.Follow(ctx, domain) }()
	first.Drain(ctx)
	if err := <-resumed; err != nil {
		t.Errorf("who was moved does not find its session: %v", err)
	}
	if _, err := participant.Join(ctx, participant.Config{URL: own, Domain: "localhost", Room: "late", Name: "own"}); err == nil {
		t.Error("somebody new came to the very node that is drained")
	}
	late, err := participant.Join(ctx, participant.Config{URL: domain, Domain: "localhost", Room: "late", Name: "late", SignallingOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer late.Vanish()
	if here, there := first.rooms.Counts().Participants, second.rooms.Counts().Participants; here != 0 || there != 2 {
		t.Errorf("%d at the drained node, %d at the other", here, there)
	}
}

// TestLateComersWithoutNames: the nodes have no names of their own that DNS knows, and certificates of their own making or none.
func TestLateComersWithoutNames(t *testing.T) {
	for name, c := range map[string]struct {
		scheme string
		flags  []string
	}{
		"by TLS":               {"https", []string{"--http", "off", "--https", "127.0.0.1:0", "--turn", "off"}},
		"by TLS, as TURN does": {"https", []string{"--http", "off", "--https", "127.0.0.1:0", "--turn", "127.0.0.1:0"}},
		"in clear":             {"http", []string{"--http", "127.0.0.1:0", "--turn", "off"}},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			flags := append(c.flags, "--secret", identity.NewSecret().Reveal())
			first := startPlain(t, flags...)
			second := startPlain(t, append(flags, "--join", first.mesh.Addr().String())...)
			linked(ctx, t, first, second)
			first.Drain(ctx)
			at := first.listeners.Addr(listeners.Name(c.scheme)).String()
			late, err := participant.Join(ctx, participant.Config{
				URL: strings.Replace(c.scheme, "http", "ws", 1) + "://" + at + "/xmpp-websocket", Domain: "localhost", Room: "late", Name: "late", SignallingOnly: true,
			})
			if err != nil {
				t.Fatal(err)
			}
			defer late.Vanish()
			if there := second.rooms.Counts().Participants; there != 1 {
				t.Errorf("%d at the other node", there)
			}
			asked := strings.NewReader(`{"room": "late@conference.localhost"}`)
			request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.scheme+"://"+at+"/conference-request/v1", asked)
			if err != nil {
				t.Fatal(err)
			}
			request.Header.Set("Content-Type", "application/json")
			client := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
			defer client.CloseIdleConnections()
			response, err := client.RoundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			answer, err := io.ReadAll(response.Body)
			_ = response.Body.Close()
			if err != nil || response.StatusCode != http.StatusOK || !strings.Contains(string(answer), `"ready":true`) {
				t.Errorf("the conference request: %s %s %v", response.Status, answer, err)
			}
		})
	}
}

// TestEntrances: clients go on to the node that is meant, and not in clear over the Internet when they came by TLS.
func TestEntrances(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	flags := []string{"--http", "off", "--https", "127.0.0.1:0", "--turn", "off", "--secret", identity.NewSecret().Reveal()}
	n := startPlain(t, flags...)
	other := startPlain(t, append(flags, "--join", n.mesh.Addr().String())...)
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

// TestMembersPassClientsOn: a node believes what another says of a client that it passes on, whether it knows the other's address or not,
// and nobody else who comes from that address.
func TestMembersPassClientsOn(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	machine, err := netif.Read()
	if err != nil {
		t.Fatal(err)
	}
	here := machine.Usable()[0]
	if here.IsLoopback() {
		t.Skip("loopback is believed anyway, and this machine has no other address")
	}
	at := netip.AddrPortFrom(here, 0).String()
	flags := []string{"--http", at, "--mesh", at, "--turn", "off", "--secret", identity.NewSecret().Reveal()}
	first, alone := startPlain(t, flags...), startPlain(t, flags...)
	second := startPlain(t, append(flags, "--join", first.mesh.Addr().String())...)
	linked(ctx, t, first, second)
	for name, n := range map[string]*Node{"of the same cluster": second, "that knows no other": alone} {
		to := n.listeners.Addr(listeners.HTTP).String()
		client := httptest.NewRequestWithContext(ctx, http.MethodGet, "https://meet.example.org/config.js", nil)
		client.Header.Set("X-Forwarded-Prefix", "/site")
		told := httptest.NewRecorder()
		first.streamProxy.Forward([]streamproxy.Upstream{{Addr: to}}, told, client)
		if !strings.Contains(told.Body.String(), `"wss://meet.example.org/site/xmpp-websocket"`) {
			t.Errorf("a node %s tells a client that was passed on: %s", name, told.Body)
		}
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+to+"/config.js", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("X-Forwarded-Host", "forged.example.org")
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if err != nil || !strings.Contains(string(answer), `"ws://`+to+`/xmpp-websocket"`) {
			t.Errorf("a node %s tells somebody at the address of another: %s %v", name, answer, err)
		}
	}
}

// TestDrainAlone: a node without others has nobody to give anybody to.
func TestDrainAlone(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	n, url := startNode(t)
	a := join(ctx, t, url, "a", 1000)
	defer a.Vanish()
	if result := n.Drain(ctx); result.Left != 1 || ctx.Err() != nil {
		t.Errorf("drained %+v, want one left, at once", result)
	}
	if _, err := participant.Join(ctx, participant.Config{URL: url, Domain: "localhost", Room: "late", Name: "late"}); err == nil {
		t.Error("somebody new came to a node that is drained")
	}
}

// leaves tells of everybody whom a client is told to have left.
func leaves(seen chan<- string) func(bool, []byte) {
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

// TestEmptyNodeDrainsAtOnce: somebody without a media session has resumed elsewhere, and left nothing to wait for.
func TestEmptyNodeDrainsAtOnce(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	nodes := startThree(ctx, t)
	alone := join(ctx, t, nodes[0].url(), "alone", 1000)
	defer alone.Leave()
	resumeAt(ctx, t, alone, nodes[1])
	deadline, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if result := nodes[0].Drain(deadline); deadline.Err() != nil {
		t.Errorf("the drain ran into its deadline: %+v", result)
	}
}
