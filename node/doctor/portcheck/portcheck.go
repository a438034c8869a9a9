// Package portcheck asks peers to probe this node's ports, because a node cannot see its own firewall. It is the requesting side of
// node/address/reach: it chooses the ports and the peers, and logs the result once after startup. [Serve] is the other side.
package portcheck

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/reach"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

const (
	// startupDelay precedes the first check, so that heartbeats have been exchanged by then.
	startupDelay    = 3 * time.Second
	retryInterval   = 10 * time.Second
	probeTimeout    = 6 * time.Second
	maxQueriedPeers = 3
)

// Cluster is this node's view of its peers.
type Cluster interface {
	rpc.Doer
	Peers() []member.Member
	GossipAddr() netip.AddrPort
	Query(ctx context.Context, at netip.AddrPort) (member.Response, error)
}

// Addresses are those that the node advertises.
type Addresses interface {
	Plan() address.Plan
	Public() []netip.Addr
}

// Edge creates the ICE session against which a peer probes the media port.
type Edge interface {
	NewICESession(local edge.Credentials, standby bool) (*edge.ICESession, error)
}

// Checker has ports probed. It keeps no state between checks, and is safe for concurrent use.
type Checker struct {
	Name      identity.Name
	Domain    string
	Listeners Listeners
	Addresses Addresses
	Cluster   Cluster
	Edge      Edge
	Log       *slog.Logger
}

// Report is what one peer found.
type Report struct {
	Peer    identity.Name
	Seen    netip.Addr // the address at which the peer sees this node
	Results []Result
}

// Result is the outcome of one probe.
type Result struct {
	Port

	Err string // empty if the port was reached
}

// Check asks a few peers to probe all ports, and returns the reports of those that answer. Without peers the error is [member.ErrNoSeeds].
func (c *Checker) Check(ctx context.Context) ([]Report, error) {
	peers := c.choosePeers()
	if len(peers) == 0 {
		return nil, member.ErrNoSeeds
	}
	reports, errs := make([]Report, len(peers)), make([]error, len(peers))
	var requests sync.WaitGroup
	for i, peer := range peers {
		requests.Go(func() { reports[i], errs[i] = c.request(ctx, peer, c.ports()) })
	}
	requests.Wait()
	reports = slices.DeleteFunc(reports, func(r Report) bool { return r.Peer == "" })
	if len(reports) > 0 {
		return reports, nil
	}
	return nil, errors.Join(errs...)
}

// Reached asks one peer to run some probes, and returns the addresses of those that succeeded.
func (c *Checker) Reached(ctx context.Context, peer member.Member, probes []reach.Probe) (reached []netip.AddrPort, err error) {
	ports := make([]Port, len(probes))
	for i, probe := range probes {
		ports[i].Probe = probe
	}
	report, err := c.request(ctx, peer, ports)
	for _, r := range report.Results {
		if r.Err == "" {
			reached = append(reached, r.Probe.Addr)
		}
	}
	return reached, err
}

// choosePeers returns a few random peers. Those on other machines come first, because their probes cross the firewall. While no peer sends
// heartbeats it chooses among those known from gossip: the link port may be closed, or all of them may be down.
func (c *Checker) choosePeers() []member.Member {
	peers := c.Cluster.Peers()
	if alive := slices.DeleteFunc(slices.Clone(peers), func(m member.Member) bool { return m.State != member.Alive }); len(alive) > 0 {
		peers = alive
	}
	peers = slices.DeleteFunc(peers, func(m member.Member) bool { return m.State == member.Left })
	rand.Shuffle(len(peers), func(i, j int) { peers[i], peers[j] = peers[j], peers[i] })
	own := c.Cluster.GossipAddr().Addr()
	rank := func(m member.Member) int {
		if m.Addr.Addr() == own {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(peers, func(a, b member.Member) int { return rank(a) - rank(b) })
	return peers[:min(len(peers), maxQueriedPeers)]
}

func (c *Checker) request(ctx context.Context, peer member.Member, ports []Port) (Report, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	task := reach.Request{From: c.Name}
	for _, port := range ports {
		probe := port.Probe
		if probe.Kind == reach.ICE {
			ice, err := c.Edge.NewICESession(edge.Credentials{}, true)
			if err != nil {
				return Report{}, err
			}
			defer ice.Close()
			probe.Ufrag = ice.LocalCredentials().Ufrag
			probe.Pwd = ice.LocalCredentials().Pwd
		}
		task.Probes = append(task.Probes, probe)
	}
	answer, err := c.Cluster.Query(ctx, peer.Addr)
	if err != nil {
		return Report{}, err
	}
	response, err := route{Path: routePath, Peers: c.Cluster}.Ask(ctx, answer.Member(), task)
	if err != nil {
		return Report{}, err
	}
	if len(response.Results) != len(ports) {
		return Report{}, fmt.Errorf("ask %s: the answer has no probe results", peer.Name)
	}
	report := Report{Peer: answer.From, Seen: answer.ClientAddr}
	for i, port := range ports {
		report.Results = append(report.Results, Result{Port: port, Err: response.Results[i].Error})
	}
	return report, nil
}

// LogOnce logs one line per port as soon as a peer has reported. It returns then, or when ctx ends.
func (c *Checker) LogOnce(ctx context.Context) {
	for delay := startupDelay; ; delay = retryInterval {
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return
		}
		reports, err := c.Check(ctx)
		if err == nil {
			c.logReport(reports[0])
			return
		}
		if !errors.Is(err, member.ErrNoSeeds) {
			c.Log.Debug("no peer reports which ports are reachable", "error", err)
		}
	}
}

func (c *Checker) logReport(report Report) {
	for _, r := range report.Results {
		if r.Err == "" {
			c.Log.Info("another node reaches this port", "port", r.Name+" "+r.Protocol, "addr", r.Probe.Addr.String(), "by", string(report.Peer))
		} else {
			c.Log.Warn("another node cannot reach this port; is it open in the firewall, and is the address right (--advertise)?",
				"port", r.Name+" "+r.Protocol, "flag", r.Flag, "addr", r.Probe.Addr.String(), "by", string(report.Peer), "error", r.Err)
		}
	}
}
