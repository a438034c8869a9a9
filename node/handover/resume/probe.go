package resume

import (
	"cmp"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// linkTimeout is how long a search waits for the link to a node that it wants to probe. Without one the node could deliver nothing.
const linkTimeout = 5 * time.Second

// prober sends the probes of one search.
type prober struct {
	s      *Service
	search *search
	unsent map[identity.Name]time.Time // since when
}

// send probes the nodes that are due, and those that had no link before.
func (p *prober) send(now time.Time, due []identity.Name) {
	for _, n := range due {
		if p.unsent == nil {
			p.unsent = make(map[identity.Name]time.Time)
		}
		if _, waits := p.unsent[n]; !waits {
			p.unsent[n] = now
		}
	}
	mesh, sr := p.s.cfg.Mesh, p.search
	for n, since := range p.unsent {
		switch {
		case mesh.Linked(n) && mesh.SendDirect(n, wire.SessionProbe{ID: sr.probeID, Address: sr.token.Address}):
			delete(p.unsent, n)
		case now.Sub(since) >= linkTimeout:
			delete(p.unsent, n)
			p.s.mu.Lock()
			sr.engine.HandleProbeReply(n, wire.SessionUnknown, "")
			p.s.mu.Unlock()
		}
	}
}

// handleProbe tells a node whether to query this one.
func (s *Service) handleProbe(from identity.Name, f wire.SessionProbe) {
	if f.Routing && s.cfg.Streams.HasAddress(f.Address) {
		s.cfg.Mesh.SendDirect(from, wire.SessionReply{ID: f.ID, Code: s.routingCode(f.Address), Parts: 1})
		return
	}
	reply := wire.SessionReply{ID: f.ID, Code: wire.SessionUnknown, At: s.knownLocation(f.Address), Parts: 1}
	if reply.At != "" {
		reply.Code = wire.SessionRedirect
	}
	s.cfg.Mesh.SendDirect(from, reply)
}

// knownLocation returns the node to query for a session, or "". It checks the record, the session and the redirect in
// the order in which one becomes the next, so that it misses none.
func (s *Service) knownLocation(address string) identity.Name {
	s.mu.Lock()
	_, here, _ := s.store.Find(session.Token{Address: address})
	s.mu.Unlock()
	here = here || s.cfg.Streams.HasAddress(address)
	s.mu.Lock()
	defer s.mu.Unlock()
	for token := range s.transferring {
		t, _ := session.ParseToken(token)
		here = here || t.Address == address
	}
	if here {
		return s.cfg.Self
	}
	holder, _, _ := s.offsite.Find(session.Token{Address: address})
	return cmp.Or(s.redirects.Lookup(address), holder)
}
