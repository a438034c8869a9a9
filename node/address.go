package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/internal/address"
	"github.com/atoll-mesh/atoll/node/internal/netif"
	"github.com/atoll-mesh/atoll/node/mesh"
)

const (
	// addressBeat is how often a node looks which addresses its machine has.
	addressBeat = 2 * time.Second
	// publicBeat is how often it asks for the public address of a machine that has none of its own: nothing here changes with that. Until
	// somebody knows it, it asks at first sooner.
	publicBeat, firstBeat = time.Minute, 5 * time.Second
)

// addressing is what package address decides by, beside the public addresses.
type addressing struct {
	config address.Config // set at the start

	mu      sync.Mutex
	tracker address.Tracker
	machine address.Machine
	domain  []netip.Addr
	gossip  netip.Addr
	public  []netip.Addr  // that plan was made with
	plan    *address.Plan // nil when something else has changed since
}

func (a *addressing) current() address.Machine {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.machine
}

// update takes the machine as it is now, and reports whether the node waits for an address to return.
func (a *addressing) update(now time.Time, m address.Machine) (waiting bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if m, waiting = a.tracker.Update(now, m); !slices.Equal(m, a.machine) {
		a.machine, a.plan = m, nil
	}
	return waiting
}

func (a *addressing) setDomain(all []netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(all, a.domain) {
		a.domain, a.plan = all, nil
	}
}

func (a *addressing) setGossip(ip netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.gossip, a.plan = ip, nil
}

// plan returns what others are to be told now.
func (n *Node) plan() address.Plan {
	a, public := &n.addressing, n.public.get()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.plan == nil || !slices.Equal(public, a.public) {
		plan := address.Decide(a.config, a.machine, address.Observed{Public: public, Domain: a.domain, Gossip: a.gossip})
		a.plan, a.public = &plan, public
	}
	return *a.plan
}

// findAddresses reads the machine and the settings at the start. A node that is told all its addresses starts without the former.
func (n *Node) findAddresses() error {
	n.addressing.config = address.Config{
		Advertise: n.cfg.Advertise, Media: boundTo(n.cfg.Media), TURN: boundTo(n.cfg.TURN), HTTPS: boundTo(n.cfg.HTTPS), Mesh: boundTo(n.cfg.Mesh),
	}
	m, err := netif.Read()
	n.addressing.update(time.Now(), m)
	if err != nil && len(n.plan().Media) == 0 {
		return fmt.Errorf("%w; give --advertise", err)
	}
	return nil
}

// boundTo returns the address that a listener is bound to, the zero value for all. It resolves a name as net.Listen does, which reports the error.
func boundTo(listener config.Addr) netip.Addr {
	if listener.Off {
		return netip.Addr{}
	}
	at, err := net.ResolveTCPAddr("tcp", listener.String())
	if err != nil || at.IP.IsUnspecified() {
		return netip.Addr{}
	}
	return at.AddrPort().Addr().Unmap().WithZone("")
}

// own returns the machine's addresses that count, the best first.
func (n *Node) own() []netip.Addr { return n.addressing.current().Usable() }

// deafAt returns what lists the machine's addresses at which a listener takes nothing.
func (n *Node) deafAt(bound netip.Addr) func() []netip.Addr {
	return func() []netip.Addr {
		if !bound.IsValid() {
			return nil
		}
		return n.addressing.current().Assigned()
	}
}

// advertised returns the addresses that clients are told, in the form that the edge takes.
func (n *Node) advertised() (all []string) {
	for _, a := range n.plan().Media {
		if a.Port() == 0 {
			all = append(all, a.Addr().String())
		} else {
			all = append(all, a.String())
		}
	}
	return all
}

// publicAddresses are those at which others see a machine that has none of its own.
type publicAddresses struct {
	mu  sync.Mutex
	all []netip.Addr
}

func (p *publicAddresses) get() []netip.Addr {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.all)
}

// set reports whether they are others than before.
func (p *publicAddresses) set(all []netip.Addr) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	changed := !slices.Equal(p.all, all)
	p.all = all
	return changed
}

// followAddresses has everybody told where the machine is, until the node stops: it may get another address, or its first.
func (n *Node) followAddresses() {
	ticker := time.NewTicker(addressBeat)
	defer ticker.Stop()
	ctx, cancel := n.whileRunning()
	defer cancel()
	asked, pause := time.Now(), firstBeat
	var told address.Plan
	var gone []netip.Addr // since the last beat
	fetch := func() {}
	tell := func() {
		plan := n.plan()
		if plan.Equal(told) {
			return
		}
		told = plan
		if n.tellAddresses() { // one search is enough
			fetch()
			var search context.Context
			search, fetch = context.WithCancel(ctx)
			n.serving.Go(func() { n.fetchStranded(search) })
		}
	}
	for {
		select {
		case <-ticker.C:
		case <-n.stopping:
			return
		}
		before := n.addressing.current()
		machine, err := netif.Read()
		if err != nil {
			n.log.Debug("follow the machine's addresses", "error", err)
			machine = before
		}
		if waiting := n.addressing.update(time.Now(), machine); waiting {
			continue
		}
		if gone = missing(gone, machine.Assigned()); len(gone) > 0 { // by now names lead to the new ones
			for _, door := range n.doors {
				door.ResetConns(gone)
			}
		}
		gone = nil
		moved := false
		if !slices.Equal(before, machine) {
			gone, moved = missing(before.Assigned(), machine.Assigned()), !slices.Equal(before.Usable(), machine.Usable())
		}
		tell()
		if moved || time.Since(asked) >= pause {
			asked, pause = time.Now(), min(2*pause, publicBeat)
			if n.public.set(n.findPublic(ctx)) {
				n.log.Info("the public address is another", "addresses", n.public.get())
				tell()
			}
		}
	}
}

// missing returns the addresses that a machine had and has no more.
func missing(before, now []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(before), func(ip netip.Addr) bool { return ip.IsLoopback() || slices.Contains(now, ip) })
}

// tellAddresses tells clients, relays and other nodes where the node is now, and reports whether new clients are told something else.
func (n *Node) tellAddresses() (changed bool) {
	changed, err := n.edge.SetAdvertised(n.advertised())
	if err != nil {
		n.log.Warn("clients cannot be told this node's addresses", "error", err)
		return false
	}
	media := n.mediaAddresses()
	if changed {
		n.log.Info("clients are told other addresses", "addresses", media)
	}
	if n.relay != nil {
		n.relay.SetAddresses(n.relayAddresses(), n.addressing.current().BehindNAT(media, n.edge.Addr()))
	}
	if n.mesh == nil {
		return changed
	}
	place, err := n.place()
	if err == nil {
		err = n.mesh.SetPlace(place)
	}
	if err != nil {
		n.log.Warn("other nodes cannot be told this one's addresses", "error", err)
	}
	return changed
}

// place is where the node is for others.
func (n *Node) place() (mesh.Place, error) {
	addresses, media := n.plan().Mesh, n.mediaAddresses()
	if len(addresses) == 0 {
		return mesh.Place{}, errors.New("this machine has no address")
	}
	return mesh.Place{Advertise: addresses, Media: media, DNSAt: n.nameServer(media)}, nil
}
