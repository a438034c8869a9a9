package diagnosis

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/reach"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

const (
	clockTimeout  = 4 * time.Second
	maxClockPeers = 8
)

func (c *Collector) ports(ctx context.Context) (f doctor.Ports) {
	if c.Mesh == nil {
		return doctor.Ports{Alone: true}
	}
	reports, err := c.CheckPorts(ctx)
	switch {
	case errors.Is(err, member.ErrNoSeeds) && len(c.Join) == 0:
		f.Alone = true
	case errors.Is(err, member.ErrNoSeeds):
		f.Seeds = strings.Join(c.Join, ", ")
		if answer, err := c.Cluster.QuerySeeds(ctx); err != nil {
			f.ProbeErr = err.Error()
		} else {
			f.Alone = true
			f.Observer = string(answer.From)
			f.ObservedAddr = answer.ClientAddr
		}
	case err != nil:
		f.ProbeErr = err.Error()
	}
	machine := c.Addresses.Machine()
	f.LocalAddrs = slices.Concat(machine.Usable(), machine.Assigned())
	if len(reports) == 0 {
		return f
	}
	f.Observer = string(reports[0].Peer)
	f.ObservedAddr = reports[0].Seen
	for _, r := range reports[0].Results {
		f.All = append(f.All, doctor.Port{Name: r.Name, Protocol: r.Protocol, Flag: r.Flag, Addr: r.Probe.Addr})
	}
	for _, report := range reports {
		for i, r := range report.Results { // every peer probed the same ports
			port := &f.All[i]
			if r.Err == "" {
				port.ReachedBy = append(port.ReachedBy, string(report.Peer))
				continue
			}
			port.MissedBy = append(port.MissedBy, string(report.Peer))
			port.Err = r.Err
			port.OtherHost = strings.Contains(r.Err, "refused") || r.Err == reach.ErrOtherHost.Error()
		}
	}
	return f
}

func (c *Collector) links() (links []doctor.Link) {
	if c.Mesh == nil {
		return nil
	}
	for _, l := range c.Mesh.Links() {
		if l.Alive {
			link := doctor.Link{Node: string(l.Name), Up: l.Control && l.Media, DownReason: l.DownReason, Loss: l.Loss}
			if shed := c.Mesh.Shed(l.Name); l.Carrier.Repairing {
				link.Carrier = &doctor.Carrier{
					Estimate: l.Carrier.Estimate, LossBeforeRepair: l.Carrier.BeforeRepair, LossAfterRepair: l.Carrier.AfterRepair,
					ShedLayers: shed.Layers, ShedSources: shed.Sources, ShedBitrate: shed.Bitrate,
				}
			}
			links = append(links, link)
		}
	}
	return links
}

func (c *Collector) refusals() (all []string) {
	if c.Mesh == nil {
		return nil
	}
	for _, refusal := range c.Mesh.Refused() {
		all = append(all, refusal.Error())
	}
	return all
}

func (c *Collector) clocks(ctx context.Context) []doctor.Clock {
	ctx, cancel := context.WithTimeout(ctx, clockTimeout)
	defer cancel()
	peers := slices.DeleteFunc(c.Cluster.Alive(), func(m member.Member) bool { return m.Self })
	if len(peers) == 0 && len(c.Join) > 0 { // nodes whose clocks differ too much do not admit each other
		return []doctor.Clock{c.seedClock(ctx)}
	}
	clocks := make([]doctor.Clock, min(len(peers), maxClockPeers))
	var queries sync.WaitGroup
	for i := range clocks {
		queries.Go(func() {
			sentAt := time.Now()
			answer, err := c.Cluster.Query(ctx, peers[i].Addr)
			if err != nil {
				clocks[i] = doctor.Clock{Node: string(peers[i].Name), Err: err.Error()}
				return
			}
			clocks[i] = compareClock(string(peers[i].Name), sentAt, answer)
		})
	}
	queries.Wait()
	return clocks
}

func (c *Collector) seedClock(ctx context.Context) doctor.Clock {
	sentAt := time.Now()
	answer, err := c.Cluster.QuerySeeds(ctx)
	if err != nil {
		return doctor.Clock{Node: strings.Join(c.Join, ", "), Err: err.Error()}
	}
	return compareClock(string(answer.From), sentAt, answer)
}

// compareClock estimates a peer's clock offset. The peer read its clock at some point of the round trip, so the tolerance is half the RTT.
func compareClock(node string, sentAt time.Time, answer member.Response) doctor.Clock {
	tolerance := answer.Received.Sub(sentAt) / 2
	return doctor.Clock{Node: node, Tolerance: tolerance, Offset: time.UnixMilli(answer.Clock).Sub(sentAt.Add(tolerance))}
}

// advertised describes the names and addresses that clients and peers are given.
func (c *Collector) advertised() doctor.Advertised {
	f := doctor.Advertised{Site: c.Sites.Own(), HasPeers: len(c.Cluster.Alive()) > 1}
	if c.TURN.Plain != 0 {
		f.TURN = c.Addresses.Plan().TURN
		f.TURNS = c.Sites.TURNS(f.Site, c.TURN.TLS)
	}
	if c.Mesh == nil {
		return f
	}
	members := c.Mesh.Members()
	for _, l := range c.Mesh.Links() {
		for _, m := range members {
			if m.Name == l.Name && l.Alive && !address.Public(m.Addr.Addr()) && address.Public(l.Addr.Addr()) {
				f.Mismatches = append(f.Mismatches, doctor.AddressMismatch{
					Node: string(m.Name), Gossip: m.Addr.Addr(), Link: l.Addr.Addr().Unmap(), Dead: m.State == member.Dead,
				})
			}
		}
	}
	return f
}

// Regions describes the region bindings in force and what each member gossips about them.
func Regions(policy *binding.Policy, members []member.Member) (f doctor.Regions) {
	for _, rule := range policy.Rules() {
		if !slices.ContainsFunc(f.Rules, func(r doctor.Binding) bool { return r.Pattern == rule.Pattern }) {
			f.Rules = append(f.Rules, doctor.Binding{Pattern: rule.Pattern, Regions: policy.AreaOfPattern(rule.Pattern).Regions})
		}
	}
	for _, m := range members {
		if m.Self {
			f.Digest = m.Bindings
		}
		f.Nodes = append(f.Nodes, doctor.RegionNode{
			Name: string(m.Name), Region: m.Region, Digest: m.Bindings,
			Gone: m.State == member.Dead || m.State == member.Left, Accepting: m.State == member.Alive && !m.Drain,
		})
	}
	return f
}
