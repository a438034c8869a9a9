package simnet

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
)

// Host is a machine with addresses and sockets.
type Host struct {
	net       *Network
	realm     *realm
	addrs     atomic.Pointer[[]netip.Addr]
	closed    bool
	stalled   bool
	held      []func() // deliveries and sends deferred by a stall
	nextPort  uint16   // ephemeral port
	packets   map[netip.AddrPort]*PacketConn
	listeners map[netip.AddrPort]*Listener
	streams   map[connKey]*StreamConn
}

// connKey identifies a stream at one of its ends.
type connKey struct{ local, remote netip.AddrPort }

func (n *Network) host(r *realm, addresses []string) *Host {
	h := &Host{
		net: n, realm: r, nextPort: 49152,
		packets:   make(map[netip.AddrPort]*PacketConn),
		listeners: make(map[netip.AddrPort]*Listener),
		streams:   make(map[connKey]*StreamConn),
	}
	all := r.assign(h, addresses)
	h.addrs.Store(&all)
	n.hosts = append(n.hosts, h)
	return h
}

func (h *Host) name() string {
	if h.realm.nat != nil {
		return h.realm.nat.name() + "/" + h.addresses()[0].String()
	}
	return h.addresses()[0].String()
}

func (h *Host) addresses() []netip.Addr { return *h.addrs.Load() }

// Readdress replaces the host's addresses. Its sockets stay open, but streams on the old addresses receive nothing more.
func (h *Host) Readdress(addresses ...string) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	for _, a := range h.addresses() {
		delete(h.realm.sites, a)
	}
	all := h.realm.assign(h, addresses)
	h.addrs.Store(&all)
}

// Addr returns the first address of the host.
func (h *Host) Addr() netip.Addr { return h.addresses()[0] }

// Close takes the host off the network. Its sockets close without notifying peers, and packets to it are dropped.
func (h *Host) Close() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.close()
}

// Kill ends the process that owns the host's sockets. The machine stays up, resets existing streams and refuses new ones.
func (h *Host) Kill() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.stalled, h.held = false, nil
	for _, c := range h.streams {
		h.sendReset(c.local, c.remote)
	}
	closed := h.closed
	h.close()
	h.closed = closed
}

// Stall defers everything that the host sends and receives until [Host.Wake]. Peers see a suspended process, but the
// host's own timers keep running.
func (h *Host) Stall() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.stalled = true
}

// Wake ends a stall and releases the deferred packets in order.
func (h *Host) Wake() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	held := h.held
	h.stalled, h.held = false, nil
	for _, f := range held {
		f()
	}
}

// Open restarts a closed host, without any sockets.
func (h *Host) Open() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.closed = false
}

func (h *Host) close() {
	h.closed = true
	for _, c := range h.packets {
		c.close()
	}
	for _, l := range h.listeners {
		l.close()
	}
	for _, c := range h.streams {
		c.fail(net.ErrClosed)
	}
}

func (h *Host) send(p *packet) {
	switch {
	case h.closed || h.net.closed:
	case h.stalled:
		h.held = append(h.held, func() { h.send(p) })
	default:
		h.net.send(h, p)
	}
}

func (h *Host) arrive(p *packet, dir *direction) {
	switch {
	case h.closed:
	case h.stalled:
		h.held = append(h.held, func() { h.arrive(p, dir) })
		return
	case p.segment != nil:
		dir.delivered(p)
		h.arriveSegment(p)
		return
	default:
		c := h.packets[p.dst]
		if c == nil {
			c = h.packets[netip.AddrPortFrom(netip.Addr{}, p.dst.Port())]
		}
		if c != nil && c.enqueue(p) {
			dir.delivered(p)
			return
		}
	}
	p.drop(&dir.stats.Discarded)
}

// bind validates a listening address and assigns a port. An address without an IP is the wildcard.
func (h *Host) bind(network, address string, taken func(netip.AddrPort) bool) (netip.AddrPort, error) {
	at, err := h.net.resolve(address)
	switch {
	case h.closed || h.net.closed:
		err = net.ErrClosed
	case err != nil:
	case at.Addr().IsValid() && !slices.Contains(h.addresses(), at.Addr()):
		err = os.NewSyscallError("bind", syscall.EADDRNOTAVAIL)
	case at.Port() == 0:
		at, err = h.ephemeral(at.Addr(), taken)
	case h.overlaps(at, taken):
		err = os.NewSyscallError("bind", syscall.EADDRINUSE)
	}
	if err != nil {
		return at, &net.OpError{Op: "listen", Net: network, Err: fmt.Errorf("%s: %w", address, err)}
	}
	return at, nil
}

func (h *Host) ephemeral(a netip.Addr, taken func(netip.AddrPort) bool) (netip.AddrPort, error) {
	for range 1 << 14 {
		at := netip.AddrPortFrom(a, h.nextPort)
		if h.nextPort++; h.nextPort == 0 {
			h.nextPort = 49152
		}
		if !h.overlaps(at, taken) {
			return at, nil
		}
	}
	return netip.AddrPort{}, os.NewSyscallError("bind", syscall.EADDRINUSE)
}

// overlaps reports whether at conflicts with a bound address, taking wildcards on either side into account.
func (h *Host) overlaps(at netip.AddrPort, taken func(netip.AddrPort) bool) bool {
	if taken(at) || taken(netip.AddrPortFrom(netip.Addr{}, at.Port())) {
		return true
	}
	return !at.Addr().IsValid() && slices.ContainsFunc(h.addresses(), func(a netip.Addr) bool {
		return taken(netip.AddrPortFrom(a, at.Port()))
	})
}

// source returns the address that a packet to dst is sent from by a socket bound to local.
func (h *Host) source(local netip.AddrPort, dst netip.Addr) (netip.AddrPort, error) {
	if local.Addr().IsValid() {
		if local.Addr().Is4() != dst.Is4() {
			return local, os.NewSyscallError("sendto", syscall.EAFNOSUPPORT)
		}
		return local, nil
	}
	for _, a := range h.addresses() {
		if a.Is4() == dst.Is4() {
			return netip.AddrPortFrom(a, local.Port()), nil
		}
	}
	return local, os.NewSyscallError("sendto", syscall.ENETUNREACH)
}

// localAddr returns the address that a socket reports.
func (h *Host) localAddr(local netip.AddrPort) netip.AddrPort {
	if !local.Addr().IsValid() {
		return netip.AddrPortFrom(h.addresses()[0], local.Port())
	}
	return local
}
