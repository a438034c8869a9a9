package resume

import (
	"context"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Locate returns the node that holds a BOSH session, and leaves the session there. If that node is dead, the session is
// restored at its standby, or else here.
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

// restoreLocated continues a dead holder's BOSH session here, where its meeting goes, and then answers the node that
// locates it. It reports whether it does.
func (s *Service) restoreLocated(from identity.Name, t session.Token, f wire.SessionQuery) bool {
	members := s.members()
	declines := slices.ContainsFunc(members, func(m standby.Member) bool { return m.Name == s.cfg.Self && m.Draining })
	s.mu.Lock()
	holder, _, authentic := s.store.Find(t)
	isUnclaimed := authentic && s.redirects.Lookup(t.Address) == "" && !s.isSought(t)
	s.mu.Unlock()
	if declines || !isUnclaimed || isPresent(members, holder) {
		return false
	}
	return s.spawn(func() {
		if _, err := s.Locate(s.ctx, f.Token); err != nil || !s.answerLocate(from, f) {
			s.sendBusy(from, f.ID)
		}
	})
}
