package edge

import (
	"net/netip"
	"slices"
	"time"
)

// steerInterval is the minimum time between two updates of the kernel's table. Until an update, any reader handles a new address.
const steerInterval = 100 * time.Millisecond

// steer keeps the kernel sending each client's datagrams to the socket of the shard that owns it, until the edge is closed.
func (e *Edge) steer() {
	for {
		select {
		case <-e.resteer:
		case <-e.stop:
			return
		}
		e.updateSteering()
		select {
		case <-time.After(steerInterval):
		case <-e.stop:
			return
		}
	}
}

func (e *Edge) updateSteering() {
	owners, used := make(map[netip.AddrPort]int), make([]bool, len(e.shards))
	e.mu.RLock()
	for at, pair := range e.pairs {
		owner := pair.session.shard
		if t := pair.session.owner.Load(); t != nil {
			owner = t.shard
		}
		owners[at.Remote], used[owner.index] = owner.index, true
	}
	e.mu.RUnlock()
	if !slices.Contains(used[1:], true) && !slices.ContainsFunc(e.shards[1:], func(s *shard) bool { return s.steered.Load() }) {
		return // everything still arrives at the first socket
	}
	for i, s := range e.shards {
		if used[i] && !s.steered.Swap(true) {
			signal(s.needed)
		}
	}
	if err := e.sock.Steer(owners); err != nil {
		e.log.Warn("cannot steer clients to their shards", "err", err)
		return
	}
	for i, s := range e.shards {
		s.steered.Store(used[i])
	}
}
