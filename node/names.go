package node

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/internal/address"
)

const (
	// lookupLifetime is how long what the resolver said of a name counts.
	lookupLifetime = 30 * time.Second
	maxLookups     = 8 // at once
)

// names is where the names of the cluster's nodes lead. The zero value knows of none.
type names struct {
	verdicts atomic.Pointer[map[identity.Name]address.Verdict]
	lookups  map[string]lookup // by host; followNames owns it
}

type lookup struct {
	address.Lookup

	at time.Time
}

// site returns a member as clients find it by name.
func (n *Node) site(m member.Member) address.Site {
	s := address.Site{Node: string(m.Name), Domain: n.cfg.Domain, URL: m.URL}
	if verdicts := n.names.verdicts.Load(); verdicts != nil {
		s.Verdict = (*verdicts)[m.Name]
	}
	return s
}

func (n *Node) ownSite() address.Site {
	self := member.Member{Name: n.name}
	if n.cfg.NodeURL != nil {
		self.URL = n.cfg.NodeURL.String()
	}
	return n.site(self)
}

// socketURL is scheme and host of this node's own WebSockets, "" when it has no name that clients can use.
func (n *Node) socketURL() string {
	site := n.ownSite()
	return site.Socket(uint16(tcpPort(n.opened.https)), n.covers(site))
}

// covers returns what reports whether the certificate of a node is for a host. Gossip does not say: another node's is taken to be like the
// own one, and to cover what its operator named.
func (n *Node) covers(site address.Site) func(host string) bool {
	return func(host string) bool {
		if site.Node != string(n.name) && host == site.Host() {
			if site.URL != "" {
				return true
			}
			host = address.Site{Node: string(n.name), Domain: n.cfg.Domain}.Host()
		}
		if n.certs == nil {
			return true
		}
		leaf := n.certs.Current().Leaf
		return leaf == nil || leaf.VerifyHostname(host) == nil
	}
}

// followNames looks up the domain and the names of the living nodes, until the node stops.
func (n *Node) followNames() {
	if _, sockets := n.network.(member.Sockets); !sockets || n.addressing.config.Media.IsLoopback() {
		return // the machine's resolver knows nothing of a simulated network, and nobody needs DNS to find loopback
	}
	ctx, cancel := n.whileRunning()
	defer cancel()
	ticker := time.NewTicker(addressBeat)
	defer ticker.Stop()
	for {
		n.judgeNames(ctx, net.DefaultResolver.LookupNetIP)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// namesInUse returns the names on which it depends what clients are told.
func (n *Node) namesInUse(living []member.Member) (hosts []string) {
	switch {
	case len(living) > 1, n.relay != nil && n.relay.tls != 0:
		for _, m := range living {
			hosts = append(hosts, n.site(m).Host())
		}
	case len(n.cfg.Advertise) > 0 || len(n.own()) < 2:
		return nil
	}
	return append(hosts, n.cfg.Domain)
}

type resolver func(ctx context.Context, network, host string) ([]netip.Addr, error)

func (n *Node) judgeNames(ctx context.Context, resolve resolver) {
	living := n.living()
	served := slices.ContainsFunc(living, func(m member.Member) bool { return m.DNS })
	n.names.refresh(ctx, time.Now(), n.namesInUse(living), resolve)
	domain := n.names.lookups[n.cfg.Domain].Lookup
	if !served { // its own answers would prove themselves
		n.addressing.setDomain(domain.Addresses)
	}
	var everybody []netip.Addr
	for _, m := range living {
		everybody = append(everybody, address.IPs(slices.Concat(m.Media, m.Link))...)
	}
	verdicts := make(map[identity.Name]address.Verdict, len(living))
	for _, m := range living {
		e := address.Evidence{
			Name: n.names.lookups[n.site(m).Host()].Lookup, Domain: domain,
			Own: address.IPs(slices.Concat(m.Media, m.Link)), Others: everybody, Served: served && m.URL == "",
		}
		if m.Self {
			e.Own = append(e.Own, n.addressing.current().Assigned()...)
		}
		verdicts[m.Name] = address.Judge(e)
	}
	n.names.verdicts.Store(&verdicts)
}

// refresh looks up those of the hosts whose answer is old, and forgets all others. A resolver that fails leaves the last answer as it is.
func (s *names) refresh(ctx context.Context, now time.Time, hosts []string, resolve resolver) {
	hosts = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(hosts))), func(host string) bool { return host == "" || host == "localhost" })
	found := make([]lookup, len(hosts))
	slots := make(chan struct{}, maxLookups)
	var all sync.WaitGroup
	for i, host := range hosts {
		last := s.lookups[host]
		if found[i] = last; now.Sub(last.at) < lookupLifetime {
			continue
		}
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			found[i] = lookup{lookUp(ctx, host, resolve), now}
			if found[i].Failed && !last.at.IsZero() {
				found[i].Lookup = last.Lookup
			}
		})
	}
	all.Wait()
	s.lookups = make(map[string]lookup, len(hosts))
	for i, host := range hosts {
		s.lookups[host] = found[i]
	}
}

func lookUp(ctx context.Context, host string, resolve resolver) (l address.Lookup) {
	ctx, cancel := context.WithTimeout(ctx, recordTime)
	defer cancel()
	found, err := resolve(ctx, "ip", host)
	for _, ip := range found {
		l.Addresses = append(l.Addresses, ip.Unmap())
	}
	var refusal *net.DNSError
	l.NotFound = errors.As(err, &refusal) && refusal.IsNotFound
	l.Failed = err != nil && !l.NotFound
	return l
}

// toldFacts returns what the doctor needs to know of the addresses and names that are told.
func (n *Node) toldFacts() doctor.Advertised {
	f := doctor.Advertised{Site: n.ownSite(), HasPeers: len(n.living()) > 1}
	if n.relay != nil {
		f.TURN, f.TURNS = n.plan().TURN, f.Site.TURNS(n.relay.tls, n.covers(f.Site))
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
