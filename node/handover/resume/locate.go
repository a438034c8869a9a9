package resume

import (
	"context"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Locate returns the node that holds a BOSH session, and leaves the session there. If that node is dead, the session is
// restored here, as by Fetch.
func (s *Service) Locate(ctx context.Context, sid string) (identity.Name, error) {
	return s.join(ctx, searchKey{token: sid, locates: true})
}

// Reachable reports whether a node is alive, or only pauses.
func (s *Service) Reachable(node identity.Name) bool {
	return isPresent(s.members(), node)
}

// answerLocate answers a node that locates a local session, and reports whether it did. A session that is being
// transferred is still claimed; the request that follows finds it gone, and its sender asks again.
func (s *Service) answerLocate(from identity.Name, f wire.SessionQuery) bool {
	jid, here := s.cfg.Streams.HoldsBOSH(f.Token)
	answer := wire.SessionReply{ID: f.ID, Code: wire.SessionRedirect, At: s.cfg.Self, Parts: 1}
	if !here {
		if other, _ := s.cfg.Streams.Prove(f.Token); other == nil {
			return false
		}
	}
	if !here || !s.areasOf(jid).allow(from) {
		answer.Code = wire.SessionFailed
		answer.At = ""
	}
	s.cfg.Mesh.SendDirect(from, answer)
	return true
}
