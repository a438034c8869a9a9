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

// generation is the time for which the node has one address, with a memberlist of its own: memberlist cannot change the address that it was made
// with, and has every answer sent there. What the one of an earlier era still says does not count.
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

// rejoinGrace is how long members of an earlier era count as alive that were not met in this one.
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

// NotifyUpdate has nothing to tell: NotifyAlive was asked about the same metadata.
func (e *generation) NotifyUpdate(*memberlist.Node) {}

// FinalAdvertiseAddr returns the address of the era.
func (e *generation) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return e.addr.Addr().AsSlice(), int(e.addr.Port()), nil
}

// Shutdown leaves the sockets open: the next era goes on with them.
func (e *generation) Shutdown() error { return nil }

// startGeneration has gossip go on from the address that the table has.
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

// Move says that the node is at another address from now on, and what else it says of itself. Others take it for the same node.
func (l *List) Move(ip netip.Addr, m Meta) error {
	l.closeMu.Lock()
	defer l.closeMu.Unlock()
	if l.left || l.closed {
		return nil
	}
	if ip.Unmap() == l.Addr().Addr() {
		return l.Update(m)
	}
	known := alivePeers(l.Members())
	if err := l.table.move(netip.AddrPortFrom(ip.Unmap(), l.Addr().Port()), m); err != nil {
		return fmt.Errorf("move to %v: %w", ip, err)
	}
	if err := l.startGeneration(); err != nil {
		return fmt.Errorf("move to %v: %w", ip, err)
	}
	l.log.Info("the node's address changed", slog.String("addr", l.Addr().String()))
	targets := make([]target, 0, len(known))
	for _, m := range known {
		targets = append(targets, target{addr: m.Addr})
	}
	l.done.Go(func() { l.exchangeState(targets, map[netip.AddrPort]time.Time{}) })
	return nil
}
