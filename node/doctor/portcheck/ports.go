package portcheck

import (
	"net/netip"

	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/address/reach"
)

// Listener is the host that the operator configured, with the port that peers have to reach. Port 0 means that the listener is off.
type Listener struct {
	Host string
	Port uint16
}

// Listeners are all public listeners of a node.
type Listeners struct {
	HTTP, HTTPS, Media, TURN, XMPP, Gossip, Links Listener
	DNS                                           []Listener
}

// Port is one port of this node and the probe that checks it.
type Port struct {
	Name     string // as shown to the operator
	Protocol string // UDP or TCP
	Flag     string // that sets it
	Probe    reach.Probe
}

// ports returns the ports that must be reachable. Listeners on loopback are left out, unless the whole node is on loopback.
func (c *Checker) ports() (all []Port) {
	plan := c.Addresses.Plan()
	if len(plan.Mesh) == 0 || len(plan.Media) == 0 {
		return nil
	}
	forPeers, forClients := plan.Mesh[0], plan.Media[0].Addr()
	if forClients.IsLoopback() {
		forClients = forPeers
	}
	add := func(name, protocol, flag string, l Listener, advertised netip.Addr, kind reach.Kind, owner reach.Owner) {
		if ip, ok := c.probeAddress(l.Host, advertised); ok && l.Port != 0 {
			probe := reach.Probe{Kind: kind, Addr: netip.AddrPortFrom(ip.Unmap(), l.Port), Name: c.Domain, Owner: owner}
			all = append(all, Port{Name: name, Protocol: protocol, Flag: flag, Probe: probe})
		}
	}
	l := c.Listeners
	add("http", "TCP", "--http", l.HTTP, forClients, reach.TCP, reach.OwnerHTTP)
	add("https", "TCP", "--https", l.HTTPS, forClients, reach.TCP, reach.OwnerHTTPS)
	add("media", "UDP", "--media", l.Media, forClients, reach.ICE, "")
	add("turn", "UDP", "--turn", l.TURN, forClients, reach.STUN, "")
	add("turn", "TCP", "--turn", l.TURN, forClients, reach.TCP, "")
	add("xmpp", "TCP", "--xmpp", l.XMPP, forClients, reach.TCP, "")
	for _, dns := range l.DNS {
		add("dns", "UDP", "--dns", dns, forClients, reach.DNS, "")
		add("dns", "TCP", "--dns", dns, forClients, reach.TCP, "")
	}
	add("mesh", "TCP", "--mesh", l.Gossip, forPeers, reach.TCP, reach.OwnerGossip)
	add("mesh", "UDP", "--mesh", l.Gossip, forPeers, reach.Gossip, "")
	add("mesh links", "UDP", "--mesh", l.Links, forPeers, reach.Link, "")
	return all
}

// probeAddress returns the address at which a peer should probe a listener on a host.
func (c *Checker) probeAddress(host string, advertised netip.Addr) (netip.Addr, bool) {
	ip, err := netip.ParseAddr(host)
	switch {
	case host == "" || err == nil && ip.IsUnspecified():
		return advertised, true
	case err != nil, ip.IsLoopback() && !advertised.IsLoopback():
		return netip.Addr{}, false
	case len(c.Addresses.Public()) > 0 && !address.Public(ip): // behind a NAT
		return advertised, true
	}
	return ip, true
}
