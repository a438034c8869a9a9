package node

import (
	"context"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// The node probes three addresses: its own, a peer's, and that of a STUN server that answers everybody. Only one of the gossip and media ports is
// at these addresses, as behind a firewall that opens just one.
func TestNodeRecognizesItsOwnAddress(t *testing.T) {
	t.Parallel()
	here := netip.MustParseAddr("127.0.0.15")
	for open, closed := range map[string]string{"--mesh": "--media", "--media": "--mesh"} {
		t.Run(open, func(t *testing.T) {
			t.Parallel()
			_, port, _ := net.SplitHostPort(freeport.At(t, here))
			_, other, _ := net.SplitHostPort(freeport.At(t, here))
			secret := identity.NewSecret().Reveal()
			first, _ := startNode(t, "--secret", secret, open, "127.0.0.15:"+port, closed, "127.0.0.25:"+other)
			startNode(t, "--secret", secret, open, "127.0.0.16:"+port, closed, "127.0.0.26:"+other)
			serveSTUN(t, "127.0.0.17:"+port)
			if got := first.discovery.AnswersAt(t.Context(), parseAll("127.0.0.16 127.0.0.17 ::ffff:127.0.0.15")); !slices.Equal(got, []netip.Addr{here}) {
				t.Errorf("the node finds itself at %v", got)
			}
		})
	}
}

// serveSTUN answers every binding request at an address.
func serveSTUN(t *testing.T, address string) {
	t.Helper()
	conn, err := net.ListenPacket("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		b := make([]byte, 1500)
		for {
			k, from, err := conn.ReadFrom(b)
			if err != nil {
				return
			}
			if m := (&stun.Message{Raw: b[:k]}); m.Decode() == nil {
				_, _ = conn.WriteTo(stun.MustBuild(stun.NewTransactionIDSetter(m.TransactionID), stun.BindingSuccess, stun.Fingerprint).Raw, from)
			}
		}
	}()
}

// inNamespaceEnv is set when the test runs in its own network namespace.
const inNamespaceEnv = "ATOLL_TEST_ALONE"

// inNetworkNamespace reports whether the test runs in its own network namespace. If not, it runs the test in one, and the caller should return.
func inNetworkNamespace(t *testing.T) bool {
	t.Helper()
	if os.Getenv(inNamespaceEnv) != "" {
		return true
	}
	if out, err := exec.CommandContext(t.Context(), "unshare", "-rn", "ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		t.Skipf("no network namespace: %v %s", err, out)
	}
	c := exec.CommandContext(t.Context(), "unshare", "-rn", os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.v")
	c.Env = append(os.Environ(), inNamespaceEnv+"=1")
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

// runCommand runs a command that configures the test's network.
func runCommand(ctx context.Context, t *testing.T, command string) {
	t.Helper()
	args := strings.Fields(command)
	if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v %s", command, err, out)
	}
}

// setUpNAT translates 198.51.100.7 to the machine's address, 10.0.0.5. Packets that match the nft expression are dropped unless they were
// translated.
func setUpNAT(ctx context.Context, t *testing.T, match string) {
	t.Helper()
	for _, command := range []string{
		"ip link set lo up", "ip addr add 10.0.0.5/32 dev lo", "ip route add 198.51.100.0/24 dev lo",
		"nft add table ip t", "nft add chain ip t nat { type nat hook output priority -100 ; }", "nft add rule ip t nat ip daddr 198.51.100.7 dnat to 10.0.0.5",
		"nft add chain ip t out { type filter hook output priority 0 ; }", "nft add rule ip t out " + match + " ct status & dnat != dnat drop",
	} {
		runCommand(ctx, t, command)
	}
}

// Clients reach the machine only at a NAT address that the node does not know.
func TestMediaUsesTheDialedAddress(t *testing.T) {
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip(err)
	}
	if !inNetworkNamespace(t) {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	setUpNAT(ctx, t, "meta l4proto udp")
	startNode(t, "--http", ":8080", "--media", ":0")
	const url = "ws://198.51.100.7:8080/xmpp-websocket"
	a, b := join(ctx, t, url, "a", 1000), join(ctx, t, url, "b", 2000)
	a.publish(ctx, t)
	b.publish(ctx, t)
	awaitMedia(ctx, t, "media", a, b)
}

// Clients reach the TURN server only at a NAT address that the node does not know.
func TestTURNIsOfferedAtTheDialedAddress(t *testing.T) {
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip(err)
	}
	if !inNetworkNamespace(t) {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	setUpNAT(ctx, t, "th dport 3478")
	startNode(t, "--http", ":8080", "--media", ":0", "--turn", ":3478", "--turn-peers", "10.0.0.0/8")
	peer := echoPeer(t, "10.0.0.5:0").LocalAddr()
	for dialed, want := range map[string][]string{"198.51.100.7": {"udp", "tcp"}, "10.0.0.5": nil} {
		s := participant.NewStream("ws://"+dialed+":8080/xmpp-websocket", "localhost", func([]byte, *stanza.Element) {}, nil)
		if err := s.Connect(ctx); err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		answer, err := s.Request(ctx, "localhost", "get", `<services xmlns="urn:xmpp:extdisco:2" type="turn"/>`)
		if err != nil {
			t.Fatal(err)
		}
		var transports []string
		for _, e := range answer.Child("urn:xmpp:extdisco:2", "services").Children {
			if e.Attr("host") != "198.51.100.7" {
				continue
			}
			transports = append(transports, e.Attr("transport"))
			one := domain.Service{Type: "turn", Host: e.Attr("host"), Port: 3478, Transport: e.Attr("transport"), Username: e.Attr("username"), Password: e.Attr("password")}
			if back, err := echoViaRelay(one, nil, peer); err != nil || back != "hello" {
				t.Errorf("over %s: %q, %v", one.Transport, back, err)
			}
		}
		if !slices.Equal(transports, want) {
			t.Errorf("a client that dialed %s is offered 198.51.100.7 over %q, want %q", dialed, transports, want)
		}
	}
}

// The machine gets a new address. Its clients reconnect by name, as after any lost WebSocket, and receive each other's media again.
func TestMeetingSurvivesAnAddressChange(t *testing.T) {
	if !inNetworkNamespace(t) {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	runCommand(ctx, t, "ip link set lo up")
	runCommand(ctx, t, "ip addr add 192.0.2.50/32 dev lo")
	const port = "8080" // the namespace has no other listeners
	n, _ := startNode(t, "--http", ":"+port, "--media", ":0", "--mesh", ":0")
	at := func(ip string) string { return "ws://" + net.JoinHostPort(ip, port) + "/xmpp-websocket" }
	a, b := join(ctx, t, at("192.0.2.50"), "a", 1000), join(ctx, t, at("192.0.2.50"), "b", 2000)
	a.publish(ctx, t)
	b.publish(ctx, t)
	awaitMedia(ctx, t, "media before", a, b)

	runCommand(ctx, t, "ip addr add 192.0.2.60/32 dev lo")
	runCommand(ctx, t, "ip addr del 192.0.2.50/32 dev lo")
	soon, stop := context.WithTimeout(ctx, 15*time.Second) // without the node's reset it takes a minute
	defer stop()
	eventually(soon, t, "WebSockets at the old address are reset", func() bool {
		return !slices.ContainsFunc(n.rooms.Participants(ctx), func(who conference.ParticipantStatus) bool { return !who.Suspended })
	})
	for _, g := range []*client{a, b} {
		g.Stream().Cut()
		if err := g.Stream().Resume(ctx, at("192.0.2.60")); err != nil {
			t.Fatal(err)
		}
	}
	a.republish(ctx, t)
	b.republish(ctx, t)
	packetCount := func(g *client) (all int) { // the streams of the previous session have ended
		for _, s := range g.recorder.streams() {
			all += s.received
		}
		return all
	}
	for _, g := range []*client{a, b} {
		before := packetCount(g)
		eventually(ctx, t, "media at the new address", func() bool { return packetCount(g) > before+100 })
	}
	if got := n.media.CandidateAddresses(); len(got) != 1 || got[0].Addr().String() != "192.0.2.60" {
		t.Errorf("the candidates are %v", got)
	}
}

// The second node has its media port at the first node's address, where the gossip port is not its own.
func TestPeerVerifiesAnAddress(t *testing.T) {
	t.Parallel()
	one, two := netip.MustParseAddr("127.0.0.35"), netip.MustParseAddr("127.0.0.36")
	_, port, _ := net.SplitHostPort(freeport.At(t, one))
	secret := identity.NewSecret().Reveal()
	first, _ := startNode(t, "--secret", secret, "--mesh", "127.0.0.35:"+port, "--media", "127.0.0.35:0")
	second, _ := startNode(t, "--secret", secret, "--mesh", "127.0.0.36:"+port, "--media", "127.0.0.35:0", "--join", "127.0.0.35:"+port)
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	eventually(ctx, t, "both know each other", func() bool { return len(first.cluster.Peers()) == 1 && len(second.cluster.Peers()) == 1 })
	if !first.discovery.ReachedBy(ctx, first.cluster.Peers()[0], one) {
		t.Error("the first is not reached at its address")
	}
	if second.discovery.ReachedBy(ctx, second.cluster.Peers()[0], two) {
		t.Error("the second is reached at an address without its media port")
	}
	// On a busy machine the first may count as dead for a moment.
	eventually(ctx, t, "the second finds only its own address", func() bool {
		return slices.Equal(second.discovery.AnswersAt(ctx, []netip.Addr{one, two}), []netip.Addr{two})
	})
}
