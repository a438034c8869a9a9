package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Ports holds the results of the peers' probes of this node's ports. A node cannot see its own firewall.
type Ports struct {
	Alone        bool   // there is no peer
	Seeds        string // the --join addresses, if a node answers there but this one has not joined it
	ProbeErr     string // why no peer reported a result
	All          []Port
	LocalAddrs   []netip.Addr // of this machine
	ObservedAddr netip.Addr   // the address from which a peer sees this node
	Observer     string       // that peer
}

// Port is the result for one port.
type Port struct {
	Name      string // such as "media"; ports with the same name are reported together
	Protocol  string // "UDP" or "TCP"
	Flag      string
	Addr      netip.AddrPort
	ReachedBy []string
	MissedBy  []string
	Err       string // from the first peer that missed it
	OtherHost bool   // another host refused or answered, although this node listens there
}

func (p Port) closed() bool { return len(p.ReachedBy) == 0 && len(p.MissedBy) > 0 }

func (p Port) String() string { return fmt.Sprintf("%s port %d", p.Protocol, p.Addr.Port()) }

// portImpact is what users notice when a port is unreachable.
var portImpact = map[string]string{
	"media":      "participants at this node have no audio and video, except through TURN",
	"turn":       "participants whose network blocks UDP have no audio and video: TURN is unreachable",
	"http":       "the page does not load",
	"https":      "the page does not load",
	"dns":        "this node answers no DNS queries for the domain",
	"mesh":       "other nodes may consider this one dead",
	"mesh links": "meetings do not reach participants at other nodes",
}

func checkPorts(_ time.Time, f Facts) []Check {
	p := f.Ports
	switch {
	case p.Alone && p.Seeds != "":
		return []Check{p.checkJoin(f)}
	case p.Alone:
		return []Check{{Status: OK, Text: "there is no other node to probe the ports"}}
	case p.ProbeErr != "" && len(unreachableGossip(f)) > 0:
		return []Check{{Status: Warn, Text: "no other node could probe the ports: they gossip at addresses that this node cannot reach (see below)"}}
	case p.ProbeErr != "":
		return []Check{{Status: Warn, Text: "no other node could probe the ports: " + p.ProbeErr, Remedy: "open their --mesh ports for TCP; run atoll doctor there for details"}}
	}
	if f.Machine.Clone.IsValid() { // the peers talk to the clone
		p.All = slices.DeleteFunc(slices.Clone(p.All), func(one Port) bool { return one.closed() && strings.HasPrefix(one.Name, "mesh") })
	}
	var all []Check
	for _, address := range p.addresses() {
		if closed, none := p.closedAt(address); none {
			all = append(all, p.explainUnreachable(f, address))
		} else {
			for _, group := range groupByImpact(closed) {
				all = append(all, p.explainClosed(f, group))
			}
		}
	}
	for _, one := range p.All {
		switch {
		case one.closed():
		case len(one.MissedBy) > 0:
			all = append(all, Check{
				Status: Warn, Text: fmt.Sprintf("%s %s %v: %s it, %s not: %s", one.Name, one.Protocol, one.Addr, withVerb(one.ReachedBy, "reaches", "reach"), withVerb(one.MissedBy, "does", "do"), one.Err),
				Remedy: fmt.Sprintf("open %v to all sources, in the firewalls of this machine and its provider", one),
			})
		default:
			all = append(all, Check{Status: OK, Text: fmt.Sprintf("%s %s %v: %s it", one.Name, one.Protocol, one.Addr, withVerb(one.ReachedBy, "reaches", "reach"))})
		}
	}
	return all
}

// withVerb joins node names and appends the singular or plural verb.
func withVerb(nodes []string, singular, plural string) string {
	if len(nodes) == 1 {
		plural = singular
	}
	return strings.Join(nodes, ", ") + " " + plural
}

// checkJoin explains why a node has not joined its cluster.
func (p Ports) checkJoin(f Facts) Check {
	switch {
	case slices.ContainsFunc(f.Clocks, func(c Clock) bool { return c.Offset.Abs() >= clockFail }):
		return Check{Status: OK, Text: "this node has not joined the cluster because of its clock"}
	case f.AdvertiseSet && p.ObservedAddr.IsValid() && !slices.Contains(f.Addresses, p.ObservedAddr):
		return Check{
			Status: Fail, Text: fmt.Sprintf("this node has not joined the cluster: it advertises %v, but %s, which answers at %s, sees it at %v", f.Addresses[0], p.Observer, p.Seeds, p.ObservedAddr),
			Remedy: fmt.Sprintf("set --advertise %v instead", p.ObservedAddr),
		}
	}
	return Check{
		Status: Fail, Text: fmt.Sprintf("this node has not joined the cluster, although %s answers at %s", p.Observer, p.Seeds),
		Remedy: "check the logs of both nodes; TCP and UDP must pass between their --mesh ports in both directions",
	}
}

// behindClosedNAT reports whether a peer sees this node at an address that the machine does not have, and some port is
// unreachable.
func (p Ports) behindClosedNAT() bool {
	return p.ObservedAddr.IsValid() && !slices.Contains(p.LocalAddrs, p.ObservedAddr) && slices.ContainsFunc(p.All, Port.closed)
}

func (p Ports) addresses() (all []netip.Addr) {
	for _, one := range p.All {
		if ip := one.Addr.Addr(); !slices.Contains(all, ip) {
			all = append(all, ip)
		}
	}
	return all
}

// closedAt returns the unreachable ports of an address, and whether this node is not reachable there at all: no port is
// open, or another node's gossip answers. Links are no evidence, because this node may have dialed them.
func (p Ports) closedAt(address netip.Addr) (closed []Port, none bool) {
	reached, another := 0, false
	for _, one := range p.All {
		switch {
		case one.Addr.Addr() != address:
		case one.closed():
			closed = append(closed, one)
			another = another || one.Name == "mesh" && one.Protocol == "TCP" && one.OtherHost
		case one.Name != "mesh links":
			reached++
		}
	}
	return closed, another || reached == 0 && len(closed) > 2
}

// groupByImpact groups the ports whose failure is one problem for users: those with the same name, and media with TURN,
// its fallback.
func groupByImpact(all []Port) (out [][]Port) {
	for _, one := range all {
		if i := slices.IndexFunc(out, func(group []Port) bool {
			return group[0].Name == one.Name || group[0].Name == "media" && one.Name == "turn" && group[0].OtherHost == one.OtherHost
		}); i >= 0 {
			out[i] = append(out[i], one)
		} else {
			out = append(out, []Port{one})
		}
	}
	return out
}

// describePorts lists ports with their addresses: "media UDP 192.0.2.1:10000, turn UDP and TCP 192.0.2.1:3478".
func describePorts(group []Port) string {
	var texts []string
	for i, one := range group {
		switch {
		case i > 0 && group[i-1].Name == one.Name && group[i-1].Addr == one.Addr: // listed with the previous one
		case i+1 < len(group) && group[i+1].Name == one.Name && group[i+1].Addr == one.Addr:
			texts = append(texts, fmt.Sprintf("%s %s and %s %v", one.Name, one.Protocol, group[i+1].Protocol, one.Addr))
		default:
			texts = append(texts, fmt.Sprintf("%s %s %v", one.Name, one.Protocol, one.Addr))
		}
	}
	return strings.Join(texts, ", ")
}

// firewallList lists ports as firewall rules do: "UDP ports 3478, 10000 and TCP port 3478".
func firewallList(ports []Port) string {
	var texts []string
	for _, protocol := range []string{"UDP", "TCP"} {
		var numbers []int
		for _, one := range ports {
			if one.Protocol == protocol {
				numbers = append(numbers, int(one.Addr.Port()))
			}
		}
		slices.Sort(numbers)
		switch text := strings.Trim(strings.ReplaceAll(fmt.Sprint(numbers), " ", ", "), "[]"); len(numbers) {
		case 0:
		case 1:
			texts = append(texts, protocol+" port "+text)
		default:
			texts = append(texts, protocol+" ports "+text)
		}
	}
	return strings.Join(texts, " and ")
}

// explainUnreachable explains why no port at an address is reachable.
func (p Ports) explainUnreachable(f Facts, address netip.Addr) Check {
	here := slices.DeleteFunc(slices.Clone(p.All), func(one Port) bool { return one.Addr.Addr() != address })
	local, translated := slices.Contains(p.LocalAddrs, address), p.ObservedAddr.IsValid() && !slices.Contains(p.LocalAddrs, p.ObservedAddr)
	c := Check{Status: Fail}
	switch {
	case !local && p.ObservedAddr.IsValid() && p.ObservedAddr != address:
		c.Text = fmt.Sprintf("this node advertises %v, but is unreachable there: %s sees it at %v", address, p.Observer, p.ObservedAddr)
		c.Remedy = fmt.Sprintf("set --advertise %v instead", p.ObservedAddr)
		if f.IsPublic(address) && !f.IsPublic(p.ObservedAddr) { // the observer may be on the same network
			c.Remedy += fmt.Sprintf("; if %v is the router's, forward %s there to this machine instead", address, firewallList(here))
		}
	case local && !translated && p.ObservedAddr.IsValid() && p.ObservedAddr != address && !f.IsPublic(address) && f.IsPublic(p.ObservedAddr):
		c.Text = fmt.Sprintf("this node advertises %v, which is private, but %s reaches this machine at %v", address, p.Observer, p.ObservedAddr)
		c.Remedy = fmt.Sprintf("set --advertise %v first, and bind no listener to %v", p.ObservedAddr, address)
	case local && translated:
		c.Text = fmt.Sprintf("this node is behind NAT: it advertises %v, which is private, and %s sees it at %v", address, p.Observer, p.ObservedAddr)
		c.Remedy = fmt.Sprintf("at the router forward %s to %v, and set --advertise %v", firewallList(here), address, p.ObservedAddr)
	case !local:
		c.Text = fmt.Sprintf("this node is behind NAT, and the router at %v forwards none of its ports", address)
		c.Remedy = fmt.Sprintf("at the router forward %s to %s", firewallList(here), p.forwardTarget(address))
	default:
		c.Text = fmt.Sprintf("a firewall blocks every port of this node: %s sees it at %v and gets no answer", p.Observer, address)
		c.Remedy = fmt.Sprintf("open %s in the firewalls of this machine and its provider", firewallList(here))
	}
	return c
}

// forwardTarget returns where the router with the given address must forward to.
func (p Ports) forwardTarget(address netip.Addr) string {
	for _, ip := range p.LocalAddrs {
		if ip.Is4() == address.Is4() {
			return ip.String()
		}
	}
	return "this machine"
}

// explainClosed explains why a group of ports is unreachable while others at its address are open.
func (p Ports) explainClosed(f Facts, group []Port) Check {
	one := group[0]
	impact := portImpact[one.Name]
	switch {
	case one.Name == "media" && mediaOutage(f) != "":
		impact = mediaOutage(f)
	case one.Name == "media" && len(group) > 1:
		impact = "nobody at this node has audio or video"
	}
	c := Check{Status: Fail, Text: fmt.Sprintf("%s: %s does not reach %s: %s", impact, strings.Join(one.MissedBy, ", "), describePorts(group), one.Err)}
	switch local := slices.Contains(p.LocalAddrs, one.Addr.Addr()); {
	case local:
		c.Remedy = fmt.Sprintf("open %s (%s) in the firewalls of this machine and its provider", firewallList(group), one.Flag)
	case one.OtherHost:
		c.Text += "; the router forwards it to another machine"
		c.Remedy = fmt.Sprintf("at the router forward %s to %s (%s)", firewallList(group), p.forwardTarget(one.Addr.Addr()), one.Flag)
	default:
		c.Remedy = fmt.Sprintf("at the router forward %s to %s (%s), and open it in every firewall", firewallList(group), p.forwardTarget(one.Addr.Addr()), one.Flag)
	}
	return c
}

// minFailedSessions is how many sessions must fail in a row before more than one client's network is suspected.
const minFailedSessions = 3

// mediaOutage describes who has or had no audio and video, or returns "" if nobody is known.
func mediaOutage(f Facts) string {
	switch {
	case f.WithoutMedia > 0:
		return fmt.Sprintf("%d of %d participants here have no audio and video", f.WithoutMedia, f.Participants)
	case f.FailedSessions >= minFailedSessions:
		return fmt.Sprintf("the last %d participants had no audio and video", f.FailedSessions)
	}
	return ""
}

// checkMedia covers what the port checks miss: participants can lack media although the port is reachable, or no peer
// could probe it.
func checkMedia(_ time.Time, f Facts) []Check {
	c := Check{Status: Fail, Text: mediaOutage(f)}
	if c.Text == "" || slices.ContainsFunc(f.Ports.All, func(p Port) bool { return p.Name == "media" && p.closed() }) {
		return nil
	}
	if f.WithoutMedia == 0 {
		c.Status = Warn
	}
	c.Remedy = "open the UDP port of --media to all sources, in the firewalls of this machine and its provider; check the advertised address (see below), and set --advertise if it is wrong"
	for _, p := range f.Ports.All {
		if p.Name == "media" && len(p.ReachedBy) > 0 {
			c.Text += fmt.Sprintf(", although %s reaches the media port: their networks block UDP, or a firewall admits only some sources", strings.Join(p.ReachedBy, ", "))
			c.Remedy = fmt.Sprintf("open %v to all sources; keep --turn on, and also --https, which carries TURN through networks without UDP", p)
		}
	}
	return []Check{c}
}
