// Package namecheck checks where the DNS names of the cluster's nodes point, so that clients are given only names that work. It resolves the domain
// and each live node's name, and node/address judges the answers.
package namecheck

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
)

const checkInterval = 2 * time.Second

// Addresses are the node's own addresses.
type Addresses interface {
	Config() address.Config
	Machine() address.Machine
	SetDomainAddresses([]netip.Addr)
}

// Config describes this node.
type Config struct {
	Name      identity.Name
	Domain    string
	NodeURL   string // of --node-url, or empty
	HTTPSPort uint16 // of the listener; 0 if it is off
	HasTURNS  bool   // the node serves TURN over TLS
	Addresses Addresses
	// Alive returns the live members, including this node.
	Alive func() []member.Member
	// Certificate returns the certificate of the HTTPS listener, or nil without one.
	Certificate func() *tls.Certificate
}

// Checker knows where the names of the nodes point. Until the first check, every verdict is [address.Unknown].
type Checker struct {
	cfg      Config
	verdicts atomic.Pointer[map[identity.Name]address.Verdict]
}

// NewChecker returns a checker that has not resolved any name yet.
func NewChecker(cfg Config) *Checker { return &Checker{cfg: cfg} }

// Site returns a member as clients find it by name.
func (c *Checker) Site(m member.Member) address.Site {
	site := address.Site{Node: string(m.Name), Domain: c.cfg.Domain, URL: m.URL}
	if verdicts := c.verdicts.Load(); verdicts != nil {
		site.Verdict = (*verdicts)[m.Name]
	}
	return site
}

// Own returns the site of this node.
func (c *Checker) Own() address.Site {
	return c.Site(member.Member{Name: c.cfg.Name, Meta: member.Meta{URL: c.cfg.NodeURL}})
}

// SocketURL returns the scheme and host of this node's WebSockets, or "" if it has no name that clients can use.
func (c *Checker) SocketURL() string {
	site := c.Own()
	return site.Socket(c.cfg.HTTPSPort, c.certificateCovers(site))
}

// TURNS returns the names and ports at which clients reach TURN over TLS of a node that listens on a port.
func (c *Checker) TURNS(site address.Site, port uint16) []address.HostPort {
	return site.TURNS(port, c.certificateCovers(site))
}

// certificateCovers returns a function that reports whether a node's certificate is valid for a host. Gossip does not carry that, so a peer's
// certificate is assumed to resemble this node's and to cover the peer's --node-url.
func (c *Checker) certificateCovers(site address.Site) func(host string) bool {
	return func(host string) bool {
		if site.Node != string(c.cfg.Name) && host == site.Host() {
			if site.URL != "" {
				return true
			}
			host = address.Site{Node: string(c.cfg.Name), Domain: c.cfg.Domain}.Host()
		}
		certificate := c.cfg.Certificate()
		return certificate == nil || certificate.Leaf == nil || certificate.Leaf.VerifyHostname(host) == nil
	}
}

// Run checks the names with the system resolver until ctx ends. It returns at once on a node that is bound to loopback, which clients find
// without DNS.
func (c *Checker) Run(ctx context.Context) {
	if c.cfg.Addresses.Config().Media.IsLoopback() {
		return
	}
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	cache := NewCache(net.DefaultResolver.LookupNetIP)
	for {
		c.Check(ctx, cache)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// Check resolves the names through a cache and replaces the verdicts.
func (c *Checker) Check(ctx context.Context, cache *Cache) {
	alive := c.cfg.Alive()
	clusterServesDNS := slices.ContainsFunc(alive, func(m member.Member) bool { return m.DNS })
	cache.refresh(ctx, time.Now(), c.hostsInUse(alive))
	domain := cache.entries[c.cfg.Domain].Lookup
	if !clusterServesDNS { // the cluster's own answers would confirm themselves
		c.cfg.Addresses.SetDomainAddresses(domain.Addresses)
	}
	var clusterIPs []netip.Addr
	for _, m := range alive {
		clusterIPs = append(clusterIPs, cluster.IPs(m.Meta)...)
	}
	verdicts := make(map[identity.Name]address.Verdict, len(alive))
	for _, m := range alive {
		evidence := address.Evidence{
			Name: cache.entries[c.Site(m).Host()].Lookup, Domain: domain,
			Own: cluster.IPs(m.Meta), Others: clusterIPs, Served: clusterServesDNS && m.URL == "",
		}
		if m.Self {
			evidence.Own = append(evidence.Own, c.cfg.Addresses.Machine().Assigned()...)
		}
		verdicts[m.Name] = address.Judge(evidence)
	}
	c.verdicts.Store(&verdicts)
}

// hostsInUse returns the names whose records affect what clients are given.
func (c *Checker) hostsInUse(alive []member.Member) (hosts []string) {
	switch {
	case len(alive) > 1, c.cfg.HasTURNS:
		for _, m := range alive {
			hosts = append(hosts, c.Site(m).Host())
		}
	case len(c.cfg.Addresses.Config().Advertise) > 0 || len(c.cfg.Addresses.Machine().Usable()) < 2:
		return nil
	}
	return append(hosts, c.cfg.Domain)
}
