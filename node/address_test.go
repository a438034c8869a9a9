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

// TestWhoIsAtAnAddress asks the addresses of a domain with two nodes and a STUN server that answers everybody. The nodes' port of gossip or that of
// media is there, the other one elsewhere: firewalls let in what they want.
func TestWhoIsAtAnAddress(t *testing.T) {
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
			anybody(t, "127.0.0.17:"+port)
			if got := first.discovery.AnswersAt(t.Context(), parseAll("127.0.0.16 127.0.0.17 ::ffff:127.0.0.15")); !slices.Equal(got, []netip.Addr{here}) {
				t.Errorf("it is at %v", got)
			}
		})
	}
}

// anybody answers every binding request at an address, as a STUN server does.
func anybody(t *testing.T, address string) {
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

// alone says that the test runs in a network of its own.
const alone = "ATOLL_TEST_ALONE"

// inNetwork reports whether the test runs in a network of its own. Else it runs it there, and that is all there is to do.
func inNetwork(t *testing.T) bool {
	t.Helper()
	if os.Getenv(alone) != "" {
		return true
	}
	if out, err := exec.CommandContext(t.Context(), "unshare", "-rn", "ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		t.Skipf("no network of its own: %v %s", err, out)
	}
	c := exec.CommandContext(t.Context(), "unshare", "-rn", os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.v")
	c.Env = append(os.Environ(), alone+"=1")
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

// set changes the network of the test.
func set(ctx context.Context, t *testing.T, command string) {
	t.Helper()
	args := strings.Fields(command)
	if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v %s", command, err, out)
	}
}

// translate has the network of the test lead 198.51.100.7 to the machine, which is at 10.0.0.5. What a rule of nft names is dropped when it goes to any
// other address.
func translate(ctx context.Context, t *testing.T, only string) {
	t.Helper()
	for _, command := range []string{
		"ip link set lo up", "ip addr add 10.0.0.5/32 dev lo", "ip route add 198.51.100.0/24 dev lo",
		"nft add table ip t", "nft add chain ip t nat { type nat hook output priority -100 ; }", "nft add rule ip t nat ip daddr 198.51.100.7 dnat to 10.0.0.5",
		"nft add chain ip t out { type filter hook output priority 0 ; }", "nft add rule ip t out " + only + " ct status & dnat != dnat drop",
	} {
		set(ctx, t, command)
	}
}

// TestMediaComesByTheAddressThatWasUsed: clients know the machine by an address that is translated, of which it knows nothing, and reach it by no
// other.
func TestMediaComesByTheAddressThatWasUsed(t *testing.T) {
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip(err)
	}
	if !inNetwork(t) {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	translate(ctx, t, "meta l4proto udp")
	startNode(t, "--http", ":8080", "--media", ":0")
	const url = "ws://198.51.100.7:8080/xmpp-websocket"
	a, b := join(ctx, t, url, "a", 1000), join(ctx, t, url, "b", 2000)
	a.talk(ctx, t)
	b.talk(ctx, t)
	flows(ctx, t, "media", a, b)
}

// TestRelaysAreToldByTheAddressThatWasUsed: the client of such a machine reaches its relay by no other address either.
func TestRelaysAreToldByTheAddressThatWasUsed(t *testing.T) {
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip(err)
	}
	if !inNetwork(t) {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	translate(ctx, t, "th dport 3478")
	startNode(t, "--http", ":8080", "--media", ":0", "--turn", ":3478", "--turn-peers", "10.0.0.0/8")
	peer := echoPeer(t, "10.0.0.5:0").LocalAddr()
	for used, want := range map[string][]string{"198.51.100.7": {"udp", "tcp"}, "10.0.0.5": nil} {
		s := participant.NewStream("ws://"+used+":8080/xmpp-websocket", "localhost", func([]byte, *stanza.Element) {}, nil)
		if err := s.Connect(ctx); err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		answer, err := s.Request(ctx, "localhost", "get", `<services xmlns="urn:xmpp:extdisco:2" type="turn"/>`)
		if err != nil {
			t.Fatal(err)
		}
		var ways []string
		for _, e := range answer.Child("urn:xmpp:extdisco:2", "services").Children {
			if e.Attr("host") != "198.51.100.7" {
				continue
			}
			ways = append(ways, e.Attr("transport"))
			one := domain.Service{Type: "turn", Host: e.Attr("host"), Port: 3478, Transport: e.Attr("transport"), Username: e.Attr("username"), Password: e.Attr("password")}
			if back, err := relayedEcho(one, nil, peer); err != nil || back != "hello" {
				t.Errorf("over %s: %q, %v", one.Transport, back, err)
			}
		}
		if !slices.Equal(ways, want) {
			t.Errorf("a client that used %s is told of 198.51.100.7 over %q, want %q", used, ways, want)
		}
	}
}

// TestAMeetingGoesOnAtANewAddress: the machine of a node gets another address. Its clients come back by its name, as they do after any loss of
// their sockets, and hear each other again.
func TestAMeetingGoesOnAtANewAddress(t *testing.T) {
	if !inNetwork(t) {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	set(ctx, t, "ip link set lo up")
	set(ctx, t, "ip addr add 192.0.2.50/32 dev lo")
	const port = "8080" // nobody else is here
	n, _ := startNode(t, "--http", ":"+port, "--media", ":0", "--mesh", ":0")
	at := func(ip string) string { return "ws://" + net.JoinHostPort(ip, port) + "/xmpp-websocket" }
	a, b := join(ctx, t, at("192.0.2.50"), "a", 1000), join(ctx, t, at("192.0.2.50"), "b", 2000)
	a.talk(ctx, t)
	b.talk(ctx, t)
	flows(ctx, t, "media before", a, b)

	set(ctx, t, "ip addr add 192.0.2.60/32 dev lo")
	set(ctx, t, "ip addr del 192.0.2.50/32 dev lo")
	soon, stop := context.WithTimeout(ctx, 15*time.Second) // a minute without the node's doing
	defer stop()
	eventually(soon, t, "sockets at the old address are given up", func() bool {
		return !slices.ContainsFunc(n.rooms.Participants(ctx), func(who conference.ParticipantStatus) bool { return !who.Suspended })
	})
	for _, g := range []*guest{a, b} {
		g.Stream().Cut()
		if err := g.Stream().Resume(ctx, at("192.0.2.60")); err != nil {
			t.Fatal(err)
		}
	}
	a.talkAnew(ctx, t)
	b.talkAnew(ctx, t)
	heard := func(g *guest) (all int) { // the streams of the session before have ended
		for _, s := range g.ear.streams() {
			all += s.received
		}
		return all
	}
	for _, g := range []*guest{a, b} {
		before := heard(g)
		eventually(ctx, t, "media at the new address", func() bool { return heard(g) > before+100 })
	}
	if got := n.media.CandidateAddresses(); len(got) != 1 || got[0].Addr().String() != "192.0.2.60" {
		t.Errorf("clients are told %v", got)
	}
}

// TestAnotherNodeTriesAnAddress has two nodes, of which the second has its media at the address of the first: gossip there is not its own.
func TestAnotherNodeTriesAnAddress(t *testing.T) {
	t.Parallel()
	one, two := netip.MustParseAddr("127.0.0.35"), netip.MustParseAddr("127.0.0.36")
	_, port, _ := net.SplitHostPort(freeport.At(t, one))
	secret := identity.NewSecret().Reveal()
	first, _ := startNode(t, "--secret", secret, "--mesh", "127.0.0.35:"+port, "--media", "127.0.0.35:0")
	second, _ := startNode(t, "--secret", secret, "--mesh", "127.0.0.36:"+port, "--media", "127.0.0.35:0", "--join", "127.0.0.35:"+port)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	eventually(ctx, t, "both know each other", func() bool { return len(first.cluster.Peers()) == 1 && len(second.cluster.Peers()) == 1 })
	if !first.discovery.ReachedBy(ctx, first.cluster.Peers()[0], one) {
		t.Error("the first is not reached at its address")
	}
	if second.discovery.ReachedBy(ctx, second.cluster.Peers()[0], two) {
		t.Error("the second is reached where its media is not")
	}
	// On a busy machine the first may count as dead for a moment.
	eventually(ctx, t, "the second is at its own address alone", func() bool {
		return slices.Equal(second.discovery.AnswersAt(ctx, []netip.Addr{one, two}), []netip.Addr{two})
	})
}
