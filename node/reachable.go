package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor/reach"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/internal/address"
	"github.com/atoll-mesh/atoll/node/mesh"
)

const (
	// firstReach is when a node asks whether its ports can be reached: heartbeats have found their way by then.
	firstReach = 3 * time.Second
	// againReach is when it asks again because nobody could tell.
	againReach = 10 * time.Second
	reachTime  = 6 * time.Second
	mostAsked  = 3
)

// port is one port of this node as another one may reach it.
type port struct {
	name     string // as an operator calls it
	protocol string // UDP or TCP
	flag     string
	probe    reach.Probe
}

// owners say how others find out whether a port is this node's.
var owners = map[string]reach.Owner{"http TCP": reach.OwnerHTTP, "https TCP": reach.OwnerHTTPS, "mesh TCP": reach.OwnerGossip}

// opinion is what another node found of this one.
type opinion struct {
	by    identity.Name
	seen  netip.Addr // where it sees this one
	ports []reached
}

// reached is what another node says of a port.
type reached struct {
	port
	err string // "": it can be reached
}

// ports returns the ports that others have to reach. Those that listen on loopback only are left out, unless the whole node does.
func (n *Node) ports() []port {
	plan := n.plan()
	if len(plan.Mesh) == 0 || len(plan.Media) == 0 {
		return nil
	}
	at := func(name, host string, number uint16) (netip.AddrPort, bool) {
		told := plan.Mesh[0]
		if !strings.HasPrefix(name, "mesh") && !plan.Media[0].Addr().IsLoopback() {
			told = plan.Media[0].Addr()
		}
		ip, err := netip.ParseAddr(host)
		switch {
		case host == "" || err == nil && ip.IsUnspecified():
			ip = told
		case err != nil:
			return netip.AddrPort{}, false
		case ip.IsLoopback() && !told.IsLoopback():
			return netip.AddrPort{}, false
		case len(n.public.get()) > 0 && !address.Public(ip):
			ip = told
		}
		return netip.AddrPortFrom(ip.Unmap(), number), true
	}
	var all []port
	add := func(name, protocol, flag string, kind reach.Kind, host string, number uint16) {
		if addr, ok := at(name, host, number); ok && number != 0 {
			all = append(all, port{name, protocol, flag, reach.Probe{Kind: kind, Addr: addr, Name: n.cfg.Domain, Owner: owners[name+" "+protocol]}})
		}
	}
	for _, l := range n.opened.all() {
		host := map[string]config.Addr{"http": n.cfg.HTTP, "https": n.cfg.HTTPS}[l.name].Host
		if bound, err := netip.ParseAddrPort(l.listener.Addr().String()); err == nil && !l.admin {
			add(l.name, "TCP", "--"+l.name, reach.TCP, host, bound.Port())
		}
	}
	media := n.edge.Addr().Port()
	if a := n.cfg.Advertise; len(a) > 0 && a[0].Port() != 0 {
		media = a[0].Port()
	}
	add("media", "UDP", "--media", reach.ICE, n.cfg.Media.Host, media)
	if clear, _ := n.opened.turnPorts(); clear != 0 {
		add("turn", "UDP", "--turn", reach.STUN, n.cfg.TURN.Host, clear)
		add("turn", "TCP", "--turn", reach.TCP, n.cfg.TURN.Host, clear)
	}
	for i, a := range n.cfg.DNS {
		add("dns", "UDP", "--dns", reach.DNS, a.Host, n.dns.Addrs()[i].Port())
		add("dns", "TCP", "--dns", reach.TCP, a.Host, n.dns.Addrs()[i].Port())
	}
	gossip := n.mesh.Addr().Port()
	add("mesh", "TCP", "--mesh", reach.TCP, n.cfg.Mesh.Host, gossip)
	add("mesh", "UDP", "--mesh", reach.Gossip, n.cfg.Mesh.Host, gossip)
	add("mesh links", "UDP", "--mesh", reach.Link, n.cfg.Mesh.Host, n.mesh.LinkPort())
	return all
}

// askReach has some other nodes try all ports, and returns what each of those found that answer.
func (n *Node) askReach(ctx context.Context) ([]opinion, error) {
	others := n.askable()
	if len(others) == 0 {
		return nil, member.ErrNobody
	}
	found, errs := make([]opinion, len(others)), make([]error, len(others))
	var asking sync.WaitGroup
	for i, one := range others {
		asking.Go(func() { found[i], errs[i] = n.askReachOf(ctx, one, n.ports()) })
	}
	asking.Wait()
	found = slices.DeleteFunc(found, func(o opinion) bool { return o.by == "" })
	if len(found) > 0 {
		return found, nil
	}
	return nil, errors.Join(errs...)
}

// askable returns a few of the other nodes, those elsewhere first: they know more than one on this machine. While no heartbeats come from anybody
// it is those that gossip tells of: the port of links may be closed, or all are gone.
func (n *Node) askable() []member.Member {
	others := n.members()
	if heard := slices.DeleteFunc(slices.Clone(others), func(m member.Member) bool { return m.State != member.Alive }); len(heard) > 0 {
		others = heard
	}
	others = slices.DeleteFunc(others, func(m member.Member) bool { return m.State == member.Left })
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	slices.SortStableFunc(others, func(a, b member.Member) int {
		near := func(m member.Member) int {
			if n.mesh.Addr().Addr() == m.Addr.Addr() {
				return 1
			}
			return 0
		}
		return near(a) - near(b)
	})
	return others[:min(len(others), mostAsked)]
}

// askReachOf has one node try some ports.
func (n *Node) askReachOf(ctx context.Context, one member.Member, ports []port) (opinion, error) {
	ctx, cancel := context.WithTimeout(ctx, reachTime)
	defer cancel()
	task := reach.Request{From: n.name}
	for i := range ports {
		p := &ports[i].probe
		if p.Kind == reach.ICE {
			way, err := n.edge.NewICESession(edge.Credentials{}, true)
			if err != nil {
				return opinion{}, err
			}
			defer way.Close()
			p.Ufrag, p.Pwd = way.LocalCredentials().Ufrag, way.LocalCredentials().Pwd
		}
		task.Probes = append(task.Probes, *p)
	}
	asked, err := json.Marshal(task)
	if err != nil {
		return opinion{}, err
	}
	answer, err := member.Ask(ctx, member.Sockets{}, n.cfg.Secret, one.Addr, member.Question{From: n.name, Task: asked})
	if err != nil {
		return opinion{}, err
	}
	var done reach.Response
	if err := json.Unmarshal(answer.Done, &done); err != nil || len(done.Results) != len(ports) {
		return opinion{}, fmt.Errorf("ask %s: it does not say what it reaches", one.Name)
	}
	all := opinion{by: answer.From, seen: answer.You}
	for i, p := range ports {
		all.ports = append(all.ports, reached{port: p, err: done.Results[i].Error})
	}
	return all, nil
}

// sayReach logs one line for each port, once another node is there to say.
func (n *Node) sayReach() {
	ctx, cancel := n.whileRunning()
	defer cancel()
	for pause := firstReach; ; pause = againReach {
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-n.stopping:
			timer.Stop()
			return
		}
		all, err := n.askReach(ctx)
		if err != nil {
			if !errors.Is(err, member.ErrNobody) {
				n.log.Debug("nobody says which ports can be reached", "error", err)
			}
			continue
		}
		for _, r := range all[0].ports {
			if r.err == "" {
				n.log.Info("another node reaches this port", "port", r.name+" "+r.protocol, "addr", r.probe.Addr.String(), "by", string(all[0].by))
			} else {
				n.log.Warn("another node cannot reach this port; is it open in the firewall, and is the address right (--advertise)?",
					"port", r.name+" "+r.protocol, "flag", r.flag, "addr", r.probe.Addr.String(), "by", string(all[0].by), "error", r.err)
			}
		}
		return
	}
}

// neighbours is the cluster as package reach needs it.
type neighbours struct{ n *Node }

var _ reach.Cluster = neighbours{}

func (c neighbours) member(name identity.Name) (member.Member, *mesh.Mesh, bool) {
	way := c.n.way.Load()
	if way == nil {
		return member.Member{}, nil, false
	}
	for _, m := range way.Members() {
		if m.Name == name && !m.Self {
			return m, way, true
		}
	}
	return member.Member{}, nil, false
}

// Addresses are those that a member says of itself.
func (c neighbours) Addresses(name identity.Name) []netip.Addr {
	m, _, ok := c.member(name)
	if !ok {
		return nil
	}
	all := []netip.Addr{m.Addr.Addr().Unmap()}
	for _, a := range slices.Concat(m.Media, m.Link) {
		all = append(all, a.Addr().Unmap())
	}
	return all
}

// PingGossip asks a member by UDP gossip.
func (c neighbours) PingGossip(name identity.Name) bool {
	m, way, ok := c.member(name)
	return ok && way.Reaches(m)
}

// Identify asks the node whose gossip is at an address for its name.
func (c neighbours) Identify(ctx context.Context, at netip.AddrPort) (identity.Name, error) {
	answer, err := member.Ask(ctx, member.Sockets{}, c.n.cfg.Secret, at, member.Question{From: c.n.name})
	return answer.From, err
}

// LinkUp reports whether heartbeats go both ways.
func (c neighbours) LinkUp(name identity.Name) bool {
	_, way, ok := c.member(name)
	return ok && way.Hears(name)
}
