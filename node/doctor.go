package node

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/doctor/reach"
	"github.com/atoll-mesh/atoll/node/internal/address"
	"github.com/atoll-mesh/atoll/node/internal/cluster"
	"github.com/atoll-mesh/atoll/node/internal/proxy"
	"github.com/atoll-mesh/atoll/node/web"
)

const (
	// examination bounds what the doctor asks of others.
	examination = 9 * time.Second
	lookupTime  = 4 * time.Second
	clockTime   = 4 * time.Second
	mostClocks  = 8
)

// examine finds out how the node is.
func (n *Node) examine(ctx context.Context) doctor.Report {
	ctx, cancel := context.WithTimeout(ctx, examination)
	defer cancel()
	f := doctor.Facts{Domain: n.cfg.Domain, Node: string(n.name), AdvertiseSet: len(n.cfg.Advertise) > 0, IsPublic: address.Public, NoPage: !web.HasPage()}
	for _, c := range n.edge.Candidates() {
		f.Addresses = append(f.Addresses, c.Addr.Addr())
	}
	var wait sync.WaitGroup // each fills in fields of its own
	wait.Go(func() { n.portFacts(ctx, &f) })
	wait.Go(func() { f.Clocks = n.clockFacts(ctx) })
	wait.Go(func() { f.DNS = n.dnsFacts(ctx) })
	wait.Go(func() { f.Login = n.loginFacts(ctx) })
	wait.Go(func() { f.Proxy.Probes = n.visits(ctx) })
	for _, one := range []struct {
		sign proxy.Observation
		into *doctor.Incident
	}{{n.signs.RedirectLoop(), &f.Proxy.RedirectLoop}, {n.signs.UntrustedProxy(), &f.Proxy.UntrustedForwarder}, {n.signs.RejectedOrigin(), &f.Proxy.RefusedOrigin}} {
		*one.into = doctor.Incident{At: one.sign.At, From: one.sign.From, URL: one.sign.URL}
	}
	f.Proxy.LastTLS = n.signs.LastTLS()
	f.Proxy.ChannelBlocked = n.channels.LastBlocked()
	f.Regions = regions{n}.facts()
	f.Machine = n.machineFacts()
	f.Advertised = n.toldFacts()
	f.Certificate, f.ACME = n.certs.Facts()
	f.Participants, f.WithoutMedia, f.FailedSessions = n.rooms.Counts().Participants, n.rooms.WithoutMedia(), n.rooms.UnreachableStreak()
	wait.Wait()
	return doctor.Examine(time.Now(), f)
}

func (n *Node) machineFacts() doctor.Machine {
	s := n.machine.State()
	m := doctor.Machine{FilesExhausted: s.FilesExhausted, ClockStepped: s.ClockStepped, ClockStep: s.ClockStep}
	if s.DiskErr != nil {
		m.DiskErr = s.DiskErr.Error()
	}
	if n.mesh != nil {
		m.Clone = n.mesh.Copy()
	}
	return m
}

func (n *Node) portFacts(ctx context.Context, f *doctor.Facts) {
	if n.mesh == nil {
		f.Ports.Alone = true
		return
	}
	opinions, err := n.ports.Check(ctx)
	switch {
	case errors.Is(err, member.ErrNobody):
		f.Ports.Alone = true
		if len(n.cfg.Join) == 0 {
			break
		}
		f.Ports.Seeds = strings.Join(n.cfg.Join, ", ")
		if answer, err := n.cluster.QuerySeeds(ctx); err != nil {
			f.Ports.Alone, f.Ports.ProbeErr = false, err.Error()
		} else {
			f.Ports.Observer, f.Ports.ObservedAddr = string(answer.From), answer.You
		}
	case err != nil:
		f.Ports.ProbeErr = err.Error()
	}
	for _, l := range n.mesh.Links() {
		if l.Alive && l.Wanted {
			f.Links = append(f.Links, doctor.Link{
				Node: string(l.Name), Up: l.Control && l.Media, DownReason: l.Lacks, Loss: l.Loss,
				Carrier: (*doctor.Carrier)(carrierStatus(l.Carrier, n.mesh.Shed(l.Name))),
			})
		}
	}
	f.Ports.LocalAddrs = slices.Concat(n.addresses.Machine().Usable(), n.addresses.Machine().Assigned())
	for k, o := range opinions {
		if k == 0 {
			f.Ports.Observer, f.Ports.ObservedAddr = string(o.Peer), o.Seen
		}
		for i, r := range o.Results { // all were asked for the same ones
			if k == 0 {
				f.Ports.All = append(f.Ports.All, doctor.Port{Name: r.Name, Protocol: r.Protocol, Flag: r.Flag, Addr: r.Probe.Addr})
			}
			p := &f.Ports.All[i]
			if r.Err == "" {
				p.ReachedBy = append(p.ReachedBy, string(o.Peer))
				continue
			}
			p.MissedBy, p.Err, p.OtherHost = append(p.MissedBy, string(o.Peer)), r.Err, strings.Contains(r.Err, "refused") || r.Err == reach.ErrOtherHost.Error()
		}
	}
}

func (n *Node) clockFacts(ctx context.Context) []doctor.Clock {
	ctx, cancel := context.WithTimeout(ctx, clockTime)
	defer cancel()
	others := slices.DeleteFunc(n.cluster.Alive(), func(m member.Member) bool { return m.Self })
	all := make([]doctor.Clock, min(len(others), mostClocks))
	var wait sync.WaitGroup
	for i := range all {
		wait.Go(func() {
			began := time.Now()
			answer, err := member.Ask(ctx, member.Sockets{}, n.cfg.Secret, others[i].Addr, member.Question{From: n.name})
			if err != nil {
				all[i] = doctor.Clock{Node: string(others[i].Name), Err: err.Error()}
				return
			}
			all[i] = clockOf(string(others[i].Name), began, answer)
		})
	}
	wait.Wait()
	if len(all) == 0 && len(n.cfg.Join) > 0 { // nodes whose clocks differ too much do not let each other in
		return []doctor.Clock{n.seedClock(ctx)}
	}
	return all
}

// seedClock asks one of the nodes that were to be joined.
func (n *Node) seedClock(ctx context.Context) doctor.Clock {
	began := time.Now()
	answer, err := n.cluster.QuerySeeds(ctx)
	if err != nil {
		return doctor.Clock{Node: strings.Join(n.cfg.Join, ", "), Err: err.Error()}
	}
	return clockOf(string(answer.From), began, answer)
}

// clockOf compares clocks: the answer was written at some time between the question and its arrival.
func clockOf(node string, began time.Time, answer member.Answer) doctor.Clock {
	c := doctor.Clock{Node: node, Tolerance: answer.Received.Sub(began) / 2}
	c.Offset = time.UnixMilli(answer.Clock).Sub(began.Add(c.Tolerance))
	return c
}

func (n *Node) dnsFacts(ctx context.Context) doctor.DNS {
	f := doctor.DNS{Serves: n.dns != nil, RecordsErr: n.records.Problem(), SelfTest: map[string]string{}}
	for _, node := range n.zone.Nodes() {
		f.NodeAddresses = append(append(f.NodeAddresses, node.IPv4...), node.IPv6...)
		if len(node.NameServer) > 0 {
			f.Nodes = append(f.Nodes, node.Name+"."+n.cfg.Domain)
		}
	}
	f.DeadNodes = make(map[netip.Addr]string)
	for _, m := range n.cluster.Peers() {
		if m.State != member.Alive {
			for _, ip := range cluster.DNSAddresses(m.Meta) {
				f.DeadNodes[ip] = string(m.Name)
			}
		}
	}
	if n.cfg.Domain == "localhost" {
		return f
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	if n.dns != nil {
		for _, at := range n.dns.Addrs() {
			if f.Port != 53 {
				f.Port = at.Port()
			}
			if ip := at.Addr(); ip.IsUnspecified() {
				at = netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), at.Port())
			}
			for _, network := range []string{"udp", "tcp"} {
				reply, err := dns.Ask(ctx, network, at, n.cfg.Domain, zone.TypeSOA)
				switch {
				case err != nil:
					f.SelfTest[network] = err.Error()
				case !reply.Authoritative:
					f.SelfTest[network] = "somebody else answers at " + at.String()
				}
			}
		}
		servers, err := net.DefaultResolver.LookupNS(ctx, n.cfg.Domain)
		if err != nil {
			f.ServerErr = err.Error()
		}
		for _, s := range servers {
			f.Servers = append(f.Servers, strings.TrimSuffix(s.Host, "."))
		}
	}
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", n.cfg.Domain)
	if err != nil {
		f.LookupErr = err.Error()
	}
	for _, ip := range found {
		f.Addresses = append(f.Addresses, ip.Unmap())
	}
	return f
}

// toldFacts returns what the doctor needs to know of the addresses and names that are told.
func (n *Node) toldFacts() doctor.Advertised {
	f := doctor.Advertised{Site: n.sites.Own(), HasPeers: len(n.cluster.Alive()) > 1}
	if n.relay != nil {
		f.TURN, f.TURNS = n.addresses.Plan().TURN, n.sites.TURNS(f.Site, n.relay.tls)
	}
	if n.mesh == nil {
		return f
	}
	members := n.mesh.Members()
	for _, l := range n.mesh.Links() {
		for _, m := range members {
			if m.Name == l.Name && l.Alive && !address.Public(m.Addr.Addr()) && address.Public(l.Addr.Addr()) {
				f.Mismatches = append(f.Mismatches, doctor.AddressMismatch{Node: string(m.Name), Gossip: m.Addr.Addr(), Link: l.Addr.Addr().Unmap(), Dead: m.State == member.Dead})
			}
		}
	}
	return f
}
