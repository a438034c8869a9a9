package address

import (
	"net/netip"
	"slices"
)

// maxCandidates bounds the addresses that are found out for ICE. Browsers check at most some hundred pairs, and a hand-over carries 32.
const maxCandidates = 16

// Config is what the operator has set.
type Config struct {
	Advertise []netip.AddrPort // port 0: that of the media socket
	// Media, TURN, HTTPS and Mesh are the addresses that listeners are bound to; the zero value stands for all.
	Media, TURN, HTTPS, Mesh netip.Addr
}

// Observed is what the node has learnt from others.
type Observed struct {
	Public []netip.Addr // that a NAT translates to the machine
	Domain []netip.Addr // that the domain resolves to
	Gossip netip.Addr   // by [Joined] or [Elect]; the zero value: no preference
}

// Plan is what others are told, each list with the best first.
type Plan struct {
	Media []netip.AddrPort // ICE candidates; port 0: that of the media socket
	TURN  []netip.Addr     // of TURN and STUN URLs
	HTTPS []netip.Addr     // where the listener is reached, for DNS; nil: at every address that is told
	Mesh  []netip.Addr     // of links; gossip is at the first
}

// Equal reports whether two plans tell the same.
func (p Plan) Equal(o Plan) bool {
	return slices.Equal(p.Media, o.Media) && slices.Equal(p.TURN, o.TURN) && slices.Equal(p.HTTPS, o.HTTPS) && slices.Equal(p.Mesh, o.Mesh)
}

// Serving returns those of the node's addresses in DNS at which browsers get the page, and those of its name server if it would have none.
func (p Plan) Serving(all, nameServer []netip.Addr) []netip.Addr {
	if p.HTTPS == nil {
		return all
	}
	serving := slices.Clone(ForDNS(p.HTTPS))
	if slices.ContainsFunc(serving, func(ip netip.Addr) bool { return slices.Contains(nameServer, ip) }) {
		return serving
	}
	return appendNew(serving, nameServer...)
}

// Decide returns what a node on a machine tells others.
func Decide(cfg Config, m Machine, seen Observed) Plan {
	d := decision{cfg, m, seen}
	forClients := m.Usable(slices.Concat([]netip.Addr{cfg.HTTPS, cfg.TURN}, d.named())...)
	p := Plan{Media: cfg.Advertise}
	if len(p.Media) == 0 {
		for _, ip := range Limit(d.listener(cfg.Media, forClients), maxCandidates, func(ip netip.Addr) netip.Addr { return ip }) {
			p.Media = append(p.Media, netip.AddrPortFrom(ip, 0))
		}
	}
	media := IPs(p.Media)
	p.TURN = ForTURN(media)
	if exclusive(cfg.TURN) {
		p.TURN = ForTURN(d.listener(cfg.TURN, nil))
	}
	// A proxy on the same machine may stand between a public address and a listener at a private one.
	if exclusive(cfg.HTTPS) && (Public(cfg.HTTPS) || !slices.ContainsFunc(forClients, Public)) {
		p.HTTPS = d.listener(cfg.HTTPS, nil)
	}
	p.Mesh = d.listener(cfg.Mesh, m.Usable())
	if exclusive(cfg.Mesh) {
		p.Mesh = appendNew(p.Mesh, cfg.Mesh)
	}
	if i := slices.Index(p.Mesh, seen.Gossip); i > 0 {
		p.Mesh = slices.Concat(p.Mesh[i:i+1], p.Mesh[:i], p.Mesh[i+1:])
	}
	return p
}

// exclusive reports whether a listener is reached at one address alone. One on loopback may have a proxy in front, at any address.
func exclusive(bound netip.Addr) bool { return bound.IsValid() && !bound.IsLoopback() }

type decision struct {
	cfg     Config
	machine Machine
	seen    Observed
}

// named returns the machine's addresses that the domain resolves to, in an order that does not turn with the records.
func (d decision) named() []netip.Addr {
	return slices.DeleteFunc(d.machine.Assigned(), func(ip netip.Addr) bool { return !slices.Contains(d.seen.Domain, ip) })
}

// listener returns the addresses at which others reach a listener. One that is bound to none is at all the usable ones.
func (d decision) listener(bound netip.Addr, usable []netip.Addr) []netip.Addr {
	if advertised := IPs(d.cfg.Advertise); len(advertised) > 0 {
		if !exclusive(bound) {
			return advertised
		}
		if leading := d.leadingTo(bound, advertised); len(leading) > 0 {
			return leading
		}
		return []netip.Addr{bound}
	}
	switch {
	case !bound.IsValid():
		return appendNew(slices.Clone(d.seen.Public), usable...)
	case bound.IsLoopback(), Public(bound), slices.ContainsFunc(d.machine, func(a Address) bool { return a.IP == bound && a.Tunnel() }):
		return []netip.Addr{bound}
	}
	return appendNew(d.leadingTo(bound, d.seen.Public), bound)
}

// leadingTo returns those of some addresses that can lead to a bound listener: its own, and those that a NAT has in place of the machine.
func (d decision) leadingTo(bound netip.Addr, all []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(all), func(ip netip.Addr) bool {
		return ip != bound && (ip.Is4() != bound.Is4() || d.machine.Has(ip))
	})
}
