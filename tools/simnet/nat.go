package simnet

import (
	"net/netip"
	"time"
)

// Behaviour is what a mapping or a filter of a NAT depends on (RFC 4787 4.1, 5).
type Behaviour uint8

// The behaviours of RFC 4787.
const (
	EndpointIndependent Behaviour = iota
	AddressDependent
	AddressAndPortDependent
)

// NATConfig configures a [NAT]. The zero value is the most permissive: a full-cone NAT.
type NATConfig struct {
	// Mapping determines which packets from one internal address share an external port.
	Mapping Behaviour
	// Filtering determines who may send to a mapped port: anybody, or only previous destinations.
	Filtering Behaviour
	// Timeout is how long a mapping lives after the last packet from inside; 0 means 2 minutes.
	Timeout time.Duration
	// Hairpin lets hosts inside reach each other by the public address.
	Hairpin bool
}

// NAT translates datagrams and streams between its hosts and the outer network. External ports count up from 20000.
type NAT struct {
	net     *Network
	cfg     NATConfig
	outer   *realm
	inner   realm
	public  netip.Addr
	next    uint16
	inside  map[mappingKey]*mapping
	outside map[endpoint]*mapping // by outside port
}

const firstPort = 20000

// endpoint is a UDP or TCP address.
type endpoint struct {
	stream bool
	addr   netip.AddrPort
}

// mappingKey identifies a mapping from inside. to is the destination, masked by the mapping behaviour.
type mappingKey struct {
	from endpoint
	to   netip.AddrPort
}

type mapping struct {
	key    mappingKey
	port   endpoint
	used   time.Time
	sentTo map[netip.AddrPort]bool // destinations, masked by the filtering behaviour
}

// NAT adds a NAT with a public address.
func (n *Network) NAT(address string, cfg NATConfig) *NAT {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.nat(&n.public, address, cfg)
}

// NAT adds a NAT behind this one.
func (t *NAT) NAT(address string, cfg NATConfig) *NAT {
	t.net.mu.Lock()
	defer t.net.mu.Unlock()
	return t.net.nat(&t.inner, address, cfg)
}

func (n *Network) nat(outer *realm, address string, cfg NATConfig) *NAT {
	if cfg.Timeout == 0 {
		cfg.Timeout = 2 * time.Minute
	}
	t := &NAT{
		net: n, cfg: cfg, outer: outer, next: firstPort,
		inside: make(map[mappingKey]*mapping), outside: make(map[endpoint]*mapping),
	}
	t.inner = realm{sites: make(map[netip.Addr]Site), nat: t}
	t.public = outer.assign(t, []string{address})[0]
	return t
}

// Host adds a host behind the NAT. Its addresses need to be unique there only.
func (t *NAT) Host(addresses ...string) *Host {
	t.net.mu.Lock()
	defer t.net.mu.Unlock()
	return t.net.host(&t.inner, addresses)
}

// Addr returns the public address.
func (t *NAT) Addr() netip.Addr { return t.public }

func (t *NAT) name() string {
	if t.outer.nat != nil {
		return t.outer.nat.name() + "/" + t.public.String()
	}
	return t.public.String()
}

// mask returns the part of an address that b depends on.
func (b Behaviour) mask(a netip.AddrPort) netip.AddrPort {
	switch b {
	case EndpointIndependent:
		return netip.AddrPort{}
	case AddressDependent:
		return netip.AddrPortFrom(a.Addr(), 0)
	}
	return a
}

// outbound rewrites a packet's source address.
func (t *NAT) outbound(p *packet) {
	stream, now := p.segment != nil, time.Now()
	key := mappingKey{endpoint{stream, p.src}, t.cfg.Mapping.mask(p.dst)}
	m := t.inside[key]
	if m == nil || t.expired(m, now) {
		if m != nil {
			t.remove(m)
		}
		m = &mapping{key: key, port: t.allocatePort(stream, now), sentTo: make(map[netip.AddrPort]bool)}
		t.inside[key], t.outside[m.port] = m, m
	}
	m.used = now
	m.sentTo[t.cfg.Filtering.mask(p.dst)] = true
	p.src = m.port.addr
}

func (t *NAT) expired(m *mapping, now time.Time) bool { return now.Sub(m.used) >= t.cfg.Timeout }

func (t *NAT) remove(m *mapping) {
	delete(t.inside, m.key)
	delete(t.outside, m.port)
}

// allocatePort returns the next external port without a live mapping. If all are in use, it evicts one.
func (t *NAT) allocatePort(stream bool, now time.Time) endpoint {
	for tries := 0; ; tries++ {
		e := endpoint{stream, netip.AddrPortFrom(t.public, t.next)}
		if t.next++; t.next == 0 {
			t.next = firstPort
		}
		old := t.outside[e]
		if old == nil {
			return e
		}
		if t.expired(old, now) || tries > 1<<16-firstPort {
			t.remove(old)
			return e
		}
	}
}

func (t *NAT) arrive(p *packet, dir *direction) {
	m := t.outside[endpoint{p.segment != nil, p.dst}]
	if m == nil || t.expired(m, time.Now()) || !m.sentTo[t.cfg.Filtering.mask(p.src)] {
		p.drop(&dir.stats.Filtered)
		return
	}
	p.dst = m.key.from.addr
	to := t.inner.sites[p.dst.Addr()]
	if to == nil {
		p.drop(&dir.stats.Discarded)
		return
	}
	to.arrive(p, dir)
}
