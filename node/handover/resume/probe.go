package resume

import (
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
	flight *flight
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
	mesh, f := p.s.cfg.Mesh, p.flight
	for n, since := range p.unsent {
		switch {
		case mesh.RequestLink(n) && mesh.SendDirect(n, wire.SessionProbe{ID: f.probeID, Token: f.key.token}):
			delete(p.unsent, n)
		case now.Sub(since) >= linkTimeout:
			delete(p.unsent, n)
			p.s.mu.Lock()
			f.search.HandleProbeReply(n, wire.SessionUnknown, "")
			p.s.mu.Unlock()
		}
	}
}

// handleProbe tells a node whether to query this one.
func (s *Service) handleProbe(from identity.Name, f wire.SessionProbe) {
	reply := wire.SessionReply{ID: f.ID, Code: wire.SessionUnknown, Parts: 1}
	if t, ok := session.ParseToken(f.Token); ok {
		reply.Code, reply.At = s.whereabouts(t)
	}
	s.cfg.Mesh.SendDirect(from, reply)
}

// whereabouts looks at the record, the session and the redirect in the order in which one becomes the next, so that it misses none.
func (s *Service) whereabouts(t session.Token) (wire.SessionCode, identity.Name) {
	s.mu.Lock()
	_, known, proven := s.keeper.Find(t)
	s.mu.Unlock()
	token := t.String()
	if !known {
		_, proven = s.cfg.Streams.HoldsBOSH(token)
	}
	if !known && !proven {
		sess, exists := s.cfg.Streams.Prove(token)
		known, proven = exists, sess != nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch to := s.trail.Lookup(t.Address); {
	case proven || s.transferring[token] != nil:
		return wire.SessionRedirect, s.cfg.Self
	case known:
		s.stats.Refused++
		return wire.SessionRefused, ""
	case to != "":
		return wire.SessionRedirect, to
	}
	return wire.SessionUnknown, ""
}
