package member

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/hashicorp/memberlist"
)

// generation is one memberlist instance, for as long as the node keeps an address. Memberlist cannot change the address that it was created
// with, and directs all replies there. Callbacks from an earlier generation are ignored.
type generation struct {
	*table
	*transport

	number uint64
	addr   netip.AddrPort
}

var (
	_ memberlist.AliveDelegate      = (*generation)(nil)
	_ memberlist.EventDelegate      = (*generation)(nil)
	_ memberlist.NodeAwareTransport = (*generation)(nil)
)

// rejoinGrace is how long the members of the previous generation count as alive without being contacted again.
const rejoinGrace = 10 * time.Second

var errOldGeneration = errors.New("the node's address has changed")

// NotifyAlive implements memberlist.AliveDelegate.
func (e *generation) NotifyAlive(node *memberlist.Node) error {
	return e.table.notifyAlive(e.number, node)
}

// NotifyJoin implements memberlist.EventDelegate.
func (e *generation) NotifyJoin(node *memberlist.Node) { e.table.notifyJoin(e.number, node) }

// NotifyLeave implements memberlist.EventDelegate.
func (e *generation) NotifyLeave(node *memberlist.Node) { e.table.notifyLeave(e.number, node) }

// NotifyUpdate does nothing, because NotifyAlive has seen the same metadata.
func (e *generation) NotifyUpdate(*memberlist.Node) {}

// FinalAdvertiseAddr returns the generation's address.
func (e *generation) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return e.addr.Addr().AsSlice(), int(e.addr.Port()), nil
}

// Shutdown leaves the sockets open for the next generation.
func (e *generation) Shutdown() error { return nil }

// startGeneration starts a memberlist instance at the table's address.
func (l *List) startGeneration() error {
	e := &generation{table: l.table, transport: l.transport}
	e.number, e.addr = l.table.nextGeneration(time.Now())
	next, err := memberlist.Create(l.memberlistConfig(e))
	if err != nil {
		return err
	}
	if previous := l.gossip.Swap(next); previous != nil {
		if err := previous.Shutdown(); err != nil {
			l.log.Debug("cannot stop gossip on the previous address", "error", err)
		}
	}
	return nil
}

// Move changes the node's address and metadata. The other members still recognise the node.
func (l *List) Move(ip netip.Addr, m Meta) error {
	l.closeMu.Lock()
	defer l.closeMu.Unlock()
	if l.left || l.closed {
		return nil
	}
	if ip.Unmap() == l.Addr().Addr() {
		return l.Update(m)
	}
	known := l.gossipPeers()
	if err := l.table.move(netip.AddrPortFrom(ip.Unmap(), l.Addr().Port()), m); err != nil {
		return fmt.Errorf("move to %v: %w", ip, err)
	}
	if err := l.regenerate(known); err != nil {
		return fmt.Errorf("move to %v: %w", ip, err)
	}
	l.log.Info("the node's address changed", slog.String("addr", l.Addr().String()))
	return nil
}

// regenerate starts a generation that exchanges state with the known members. It needs closeMu.
func (l *List) regenerate(known []Member) error {
	if err := l.startGeneration(); err != nil {
		return err
	}
	targets := make([]target, 0, len(known))
	for _, m := range known {
		targets = append(targets, target{addr: m.Addr})
	}
	l.done.Go(func() { l.exchangeState(targets, map[netip.AddrPort]time.Time{}) })
	return nil
}
