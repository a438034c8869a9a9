package portcheck

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/reach"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/tools/testrpc"
)

// fakeNode has peers that reach every port but 443, unless they are named "silent" or "terse". Nothing is really probed.
type fakeNode struct {
	peers  []member.Member
	public []netip.Addr
	onAsk  func(reach.Request)
}

func (n *fakeNode) Peers() []member.Member   { return slices.Clone(n.peers) }
func (n *fakeNode) Public() []netip.Addr     { return n.public }
func (*fakeNode) GossipAddr() netip.AddrPort { return netip.MustParseAddrPort("10.0.0.1:7946") }

func (n *fakeNode) Plan() address.Plan {
	return address.Plan{Mesh: []netip.Addr{n.GossipAddr().Addr()}, Media: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.1:0")}}
}

func (n *fakeNode) Query(_ context.Context, at netip.AddrPort) (member.Response, error) {
	return member.Response{From: n.peers[at.Port()].Name}, nil
}

func (n *fakeNode) Do(peer member.Member, req *http.Request) (*http.Response, error) {
	return testrpc.Peers(n.respond).Do(peer, req)
}

func (n *fakeNode) respond(ctx context.Context, peer member.Member, encoded []byte) ([]byte, error) {
	var request reach.Request
	if err := json.Unmarshal(encoded, &request); err != nil {
		return nil, err
	}
	n.onAsk(request)
	switch peer.Name {
	case "silent":
		<-ctx.Done()
		return nil, ctx.Err()
	case "terse":
		return []byte("{}"), nil
	}
	results := make([]reach.Result, len(request.Probes))
	for i, p := range request.Probes {
		if p.Addr.Port() == 443 {
			results[i].Error = "closed"
		}
	}
	return json.Marshal(reach.Response{Results: results})
}

func newChecker(peers string) (*Checker, *fakeNode) {
	n := &fakeNode{onAsk: func(reach.Request) {}}
	for i, name := range strings.Fields(peers) {
		ip, state := netip.MustParseAddr("10.0.0.2"), member.Alive
		switch name {
		case "local":
			ip = n.GossipAddr().Addr()
		case "dead":
			state = member.Dead
		case "left":
			state = member.Left
		}
		n.peers = append(n.peers, member.Member{Name: identity.Name(name), Addr: netip.AddrPortFrom(ip, uint16(i)), State: state})
	}
	return &Checker{Addresses: n, Cluster: n, Listeners: Listeners{HTTP: Listener{Port: 80}, HTTPS: Listener{Port: 443}}}, n
}

func TestThreePeersAreAskedPreferringLiveOnesOnOtherMachines(t *testing.T) {
	for peers, want := range map[string]string{
		strings.Repeat("local ", 50) + "far far": "[far far local] <nil>",
		"dead local":                             "[local] <nil>",
		"dead left":                              "[dead] <nil>",
		"terse far":                              "[far] <nil>",
		"terse":                                  "[] ask terse: the answer has no probe results",
		"left":                                   "[] " + member.ErrNoSeeds.Error(),
	} {
		c, _ := newChecker(peers)
		reports, err := c.Check(t.Context())
		var names []identity.Name
		for _, r := range reports {
			names = append(names, r.Peer)
		}
		if got := fmt.Sprint(names, err); got != want {
			t.Errorf("%s: got %q, want %q", peers, got, want)
		}
	}
}

func TestPortsAreProbedWhereTheirUsersReachThem(t *testing.T) {
	for public, turn := range map[int]string{0: "10.0.0.9:3478", 1: "192.0.2.1:3478"} {
		c, n := newChecker("")
		n.public = make([]netip.Addr, public)
		c.Listeners = Listeners{
			HTTP: Listener{"127.0.0.1", 80}, HTTPS: Listener{"::", 443}, Media: Listener{"", 10000}, TURN: Listener{"10.0.0.9", 3478},
			XMPP: Listener{"", 5222},
			DNS:  []Listener{{}, {"name", 53}, {"", 53}}, Gossip: Listener{"", 7946}, Links: Listener{"", 7947},
		}
		var got []string
		for _, p := range c.ports() {
			got = append(got, fmt.Sprint(p.Flag, " ", p.Protocol, " ", p.Probe.Addr))
		}
		want := []string{
			"--https TCP 192.0.2.1:443", "--media UDP 192.0.2.1:10000", "--turn UDP " + turn, "--turn TCP " + turn, "--xmpp TCP 192.0.2.1:5222",
			"--dns UDP 192.0.2.1:53", "--dns TCP 192.0.2.1:53", "--mesh TCP 10.0.0.1:7946", "--mesh UDP 10.0.0.1:7946", "--mesh UDP 10.0.0.1:7947",
		}
		if !slices.Equal(got, want) {
			t.Errorf("with %d public addresses: got %q, want %q", public, got, want)
		}
	}
}

func TestICESessionLastsAsLongAsItsProbe(t *testing.T) {
	e, err := edge.Listen(edge.Config{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = e.Close() }()
	c, n := newChecker("far")
	c.Edge = e
	var probed edge.Credentials
	var during error
	n.onAsk = func(r reach.Request) {
		probed.Ufrag = r.Probes[0].Ufrag
		_, during = e.NewICESession(probed, true)
	}
	got, err := c.Reached(t.Context(), n.peers[0], []reach.Probe{{Kind: reach.ICE, Addr: e.Addr()}, {Addr: netip.MustParseAddrPort("192.0.2.1:443")}})
	if err != nil || !slices.Equal(got, []netip.AddrPort{e.Addr()}) {
		t.Errorf("got %v, %v; want %v", got, err, e.Addr())
	}
	if _, after := e.NewICESession(probed, true); during == nil || after != nil {
		t.Errorf("got %v and then %v, want the username fragment in use and then free", during, after)
	}
}

func TestStartupCheckIsRepeatedUntilAPeerReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, n := newChecker("silent")
		var log bytes.Buffer
		c.Log = slog.New(slog.NewTextHandler(&log, nil))
		start := time.Now()
		var got []float64
		n.onAsk = func(reach.Request) {
			got = append(got, time.Since(start).Seconds())
			n.peers[0].Name = "far"
		}
		c.LogOnce(t.Context())
		if want := []float64{3, 3 + 6 + 10}; !slices.Equal(got, want) {
			t.Errorf("asked after %v s, want %v", got, want)
		}
		if text := log.String(); strings.Count(text, "\n") != 2 || !strings.Contains(text, "flag=--https addr=192.0.2.1:443 by=far error=closed") {
			t.Errorf("got %q, want one line per port, and a warning about 443", text)
		}
	})
}
