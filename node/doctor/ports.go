package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Ports is what other nodes found of the ports of this one, which cannot see its own firewall.
type Ports struct {
	Alone        bool   // no other node is there
	Seeds        string // whom this node was to join and did not, though somebody answers there; "": nobody
	ProbeErr     string // why no other node said anything
	All          []Port
	LocalAddrs   []netip.Addr // that the machine has
	ObservedAddr netip.Addr   // where another node sees this one
	Observer     string       // that node
}

// Port is one of them.
type Port struct {
	Name      string // "media"; ports of one name are one to the operator
	Protocol  string // "UDP" or "TCP"
	Flag      string
	Addr      netip.AddrPort
	ReachedBy []string // nodes that reach it
	MissedBy  []string // nodes that do not
	Err       string   // why not, of the first
	OtherHost bool     // somebody else refused or answered: this node listens there
}

func (p Port) closed() bool { return len(p.ReachedBy) == 0 && len(p.MissedBy) > 0 }

func (p Port) String() string { return fmt.Sprintf("%s port %d", p.Protocol, p.Addr.Port()) }

// losses are what people notice of a port that nobody reaches.
var losses = map[string]string{
	"media":      "people at this node have no sound and pictures, or by TURN alone",
	"turn":       "people whose network blocks UDP have no sound and pictures: TURN is out of reach",
	"http":       "the page does not open",
	"https":      "the page does not open",
	"dns":        "this node answers no question for the domain",
	"mesh":       "other nodes may take this one for dead",
	"mesh links": "meetings do not reach people at other nodes",
}

func ports(_ time.Time, f Facts) []Check {
	p := f.Ports
	switch {
	case p.Alone && p.Seeds != "":
		return []Check{p.outside(f)}
	case p.Alone:
		return []Check{{Status: OK, Text: "no other node is there that could try the ports"}}
	case p.ProbeErr != "" && len(astray(f)) > 0:
		return []Check{{Status: Warn, Text: "no other node could try the ports: they gossip at addresses that this node does not reach (below)"}}
	case p.ProbeErr != "":
		return []Check{{Status: Warn, Text: "no other node could try the ports: " + p.ProbeErr, Remedy: "let TCP in at the port of their --mesh; atoll doctor there says more"}}
	}
	if f.Machine.Clone.IsValid() { // the others talk to the copy
		p.All = slices.DeleteFunc(slices.Clone(p.All), func(one Port) bool { return one.closed() && strings.HasPrefix(one.Name, "mesh") })
	}
	var all []Check
	for _, address := range p.addresses() {
		if closed, whole := p.at(address); whole {
			all = append(all, p.unreachable(f, address))
		} else {
			for _, group := range groups(closed) {
				all = append(all, p.closed(f, group))
			}
		}
	}
	for _, one := range p.All {
		switch {
		case one.closed():
		case len(one.MissedBy) > 0:
			all = append(all, Check{
				Status: Warn, Text: fmt.Sprintf("%s %s %v: %s it, %s not: %s", one.Name, one.Protocol, one.Addr, they(one.ReachedBy, "reaches", "reach"), they(one.MissedBy, "does", "do"), one.Err),
				Remedy: fmt.Sprintf("let %v in from everywhere, in the firewall of this machine and in that of its provider", one),
			})
		default:
			all = append(all, Check{Status: OK, Text: fmt.Sprintf("%s %s %v: %s it", one.Name, one.Protocol, one.Addr, they(one.ReachedBy, "reaches", "reach"))})
		}
	}
	return all
}

// they is a sentence about one node or several.
func they(nodes []string, does, do string) string {
	if len(nodes) == 1 {
		do = does
	}
	return strings.Join(nodes, ", ") + " " + do
}

// outside says why a node is in no cluster that was to be in one.
func (p Ports) outside(f Facts) Check {
	switch {
	case slices.ContainsFunc(f.Clocks, func(c Clock) bool { return c.Offset.Abs() >= clockFail }):
		return Check{Status: OK, Text: "this node is in no cluster, because of its clock"}
	case f.AdvertiseSet && p.ObservedAddr.IsValid() && !slices.Contains(f.Addresses, p.ObservedAddr):
		return Check{
			Status: Fail, Text: fmt.Sprintf("this node joined nobody: clients and nodes are told %v, and %s, which answers at %s, sees it at %v", f.Addresses[0], p.Observer, p.Seeds, p.ObservedAddr),
			Remedy: fmt.Sprintf("give --advertise %v in its place", p.ObservedAddr),
		}
	}
	return Check{
		Status: Fail, Text: fmt.Sprintf("this node joined nobody, though %s answers at %s", p.Observer, p.Seeds),
		Remedy: "see the log of both; TCP and UDP must pass between their --mesh ports, both ways",
	}
}

// elsewhere reports whether another node sees this one at an address that the machine does not have, and cannot come in.
func (p Ports) elsewhere() bool {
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

// at returns the ports of an address that nobody reaches, and whether this node is not there at all: it has no port there, or the gossip is another
// node's. Links say nothing of that: this node may have made them.
func (p Ports) at(address netip.Addr) (closed []Port, whole bool) {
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

// groups puts the ports together whose loss is one for people: those of one name, and TURN, the way of those who do not reach the media port.
func groups(all []Port) (out [][]Port) {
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

// spots says where ports are: "media UDP 192.0.2.1:10000, turn UDP and TCP 192.0.2.1:3478".
func spots(group []Port) string {
	var texts []string
	for i, one := range group {
		switch {
		case i > 0 && group[i-1].Name == one.Name && group[i-1].Addr == one.Addr: // told with the one before
		case i+1 < len(group) && group[i+1].Name == one.Name && group[i+1].Addr == one.Addr:
			texts = append(texts, fmt.Sprintf("%s %s and %s %v", one.Name, one.Protocol, group[i+1].Protocol, one.Addr))
		default:
			texts = append(texts, fmt.Sprintf("%s %s %v", one.Name, one.Protocol, one.Addr))
		}
	}
	return strings.Join(texts, ", ")
}

// list names ports as a firewall's rules do: "UDP ports 3478, 10000 and TCP port 3478".
func list(ports []Port) string {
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

// unreachable says why nobody reaches any port at an address.
func (p Ports) unreachable(f Facts, address netip.Addr) Check {
	here := slices.DeleteFunc(slices.Clone(p.All), func(one Port) bool { return one.Addr.Addr() != address })
	mine, translated := slices.Contains(p.LocalAddrs, address), p.ObservedAddr.IsValid() && !slices.Contains(p.LocalAddrs, p.ObservedAddr)
	c := Check{Status: Fail}
	switch {
	case !mine && p.ObservedAddr.IsValid() && p.ObservedAddr != address:
		c.Text = fmt.Sprintf("clients and nodes are told %v, and nobody reaches this node there: %s sees it at %v", address, p.Observer, p.ObservedAddr)
		c.Remedy = fmt.Sprintf("give --advertise %v in its place", p.ObservedAddr)
		if f.IsPublic(address) && !f.IsPublic(p.ObservedAddr) { // by another node of the same network, perhaps
			c.Remedy += fmt.Sprintf("; if %v is the router's, forward %s there to this machine instead", address, list(here))
		}
	case mine && !translated && p.ObservedAddr.IsValid() && p.ObservedAddr != address && !f.IsPublic(address) && f.IsPublic(p.ObservedAddr):
		c.Text = fmt.Sprintf("clients and nodes are told %v, which is private, and %s reaches this machine at %v", address, p.Observer, p.ObservedAddr)
		c.Remedy = fmt.Sprintf("give --advertise %v first, and bind no listener to %v", p.ObservedAddr, address)
	case mine && translated:
		c.Text = fmt.Sprintf("this node is behind address translation: clients are told %v, which is private, and %s sees it at %v", address, p.Observer, p.ObservedAddr)
		c.Remedy = fmt.Sprintf("at the router forward %s to %v, and give --advertise %v", list(here), address, p.ObservedAddr)
	case !mine:
		c.Text = fmt.Sprintf("this node is behind address translation, and the router at %v forwards none of its ports", address)
		c.Remedy = fmt.Sprintf("at the router forward %s to %s", list(here), p.machine(address))
	default:
		c.Text = fmt.Sprintf("a firewall closes every port of this node: %s sees it at %v and gets no answer", p.Observer, address)
		c.Remedy = fmt.Sprintf("let %s in, in the firewall of this machine and in that of its provider", list(here))
	}
	return c
}

// machine is where a router has to forward to that has an address.
func (p Ports) machine(address netip.Addr) string {
	for _, ip := range p.LocalAddrs {
		if ip.Is4() == address.Is4() {
			return ip.String()
		}
	}
	return "this machine"
}

// closed says why nobody reaches a port, while others at its address are reached.
func (p Ports) closed(f Facts, group []Port) Check {
	one := group[0]
	loss := losses[one.Name]
	switch {
	case one.Name == "media" && unheard(f) != "":
		loss = unheard(f)
	case one.Name == "media" && len(group) > 1:
		loss = "nobody hears or sees anybody at this node"
	}
	c := Check{Status: Fail, Text: fmt.Sprintf("%s: %s does not reach %s: %s", loss, strings.Join(one.MissedBy, ", "), spots(group), one.Err)}
	switch mine := slices.Contains(p.LocalAddrs, one.Addr.Addr()); {
	case mine:
		c.Remedy = fmt.Sprintf("let %s in (%s), in the firewall of this machine and in that of its provider", list(group), one.Flag)
	case one.OtherHost:
		c.Text += "; the router forwards it to another machine"
		c.Remedy = fmt.Sprintf("at the router forward %s to %s (%s)", list(group), p.machine(one.Addr.Addr()), one.Flag)
	default:
		c.Remedy = fmt.Sprintf("at the router forward %s to %s (%s), and let it in at every firewall", list(group), p.machine(one.Addr.Addr()), one.Flag)
	}
	return c
}

// enoughVain is how many sessions must fail in a row before more than one client's network is suspected.
const enoughVain = 3

// unheard says who has no sound and pictures, or had none; "" when nobody is known of.
func unheard(f Facts) string {
	switch {
	case f.WithoutMedia > 0:
		return fmt.Sprintf("%d of %d participants here have no sound and pictures", f.WithoutMedia, f.Participants)
	case f.FailedSessions >= enoughVain:
		return fmt.Sprintf("the last %d who came had no sound and pictures", f.FailedSessions)
	}
	return ""
}

// media says what the ports leave open: people can be without sound and pictures though the port is reached, or nobody could try it.
func media(_ time.Time, f Facts) []Check {
	c := Check{Status: Fail, Text: unheard(f)}
	if c.Text == "" || slices.ContainsFunc(f.Ports.All, func(p Port) bool { return p.Name == "media" && p.closed() }) {
		return nil
	}
	if f.WithoutMedia == 0 {
		c.Status = Warn
	}
	c.Remedy = "open the port of --media for UDP from everywhere, in the firewall of the machine and in that of the provider; see that clients are told the right address (below), else give --advertise"
	for _, p := range f.Ports.All {
		if p.Name == "media" && len(p.ReachedBy) > 0 {
			c.Text += fmt.Sprintf(", though %s reaches the media port: their networks block UDP, or a firewall lets only some in", strings.Join(p.ReachedBy, ", "))
			c.Remedy = fmt.Sprintf("let %v in from everywhere; keep --turn on, and --https, by which TURN passes networks without UDP", p)
		}
	}
	return []Check{c}
}
