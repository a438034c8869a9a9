package edge

import (
	"net/netip"
	"time"
)

// Remote returns the IP address to which the transport sends, which is a TURN server's for a relayed client. It is invalid if there is none.
func (t *Transport) Remote() netip.Addr { return t.RemoteAddr().Addr() }

// RemoteAddr is [Transport.Remote] with the port.
func (t *Transport) RemoteAddr() netip.AddrPort {
	s := t.ICESession()
	if s == nil {
		return netip.AddrPort{}
	}
	return s.RemoteAddr()
}

// RemoteAddr returns the address to which the session sends. It is invalid if there is none.
func (s *ICESession) RemoteAddr() netip.AddrPort {
	s.mu.Lock()
	defer s.mu.Unlock()
	pair, _ := s.agent.SendPair(time.Now())
	return netip.AddrPortFrom(pair.Remote.Addr().Unmap(), pair.Remote.Port())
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
