package edge

import (
	"net/netip"
	"time"
)

// Remote returns the IP address to which the transport sends, which is a TURN server's for a relayed client. It is invalid if there is none.
func (t *Transport) Remote() netip.Addr {
	s := t.ICESession()
	if s == nil {
		return netip.Addr{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	pair, _ := s.agent.SendPair(time.Now())
	return pair.Remote.Addr().Unmap()
}

// Remotes returns the [Transport.Remote] of every transport.
func (e *Edge) Remotes() (all []netip.Addr) {
	for _, s := range e.shards {
		for _, t := range s.members.Load().transports {
			all = append(all, t.Remote())
		}
	}
	return all
}
