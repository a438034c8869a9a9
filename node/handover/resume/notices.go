package resume

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	maxNotices         = 20_000          // per node: one for every session that this node can have
	maxNoticesPerRound = wire.MaxAdopted // per node
	batchVersion       = 19              // of wire.SessionsAdopted
)

// notice tells a node to delete an outdated record that it may have. A search could otherwise find that record, and repeat the SRTP indices
// of a node that has continued from a newer one.
type notice struct {
	token   string
	adopted bool // the record is a dead holder's, not this node's
	expires time.Time
}

// queueNotice keeps a notice until the node is reachable. The caller holds s.mu.
func (s *Service) queueNotice(now time.Time, to identity.Name, token string, adopted bool) {
	if len(s.notices[to]) < maxNotices {
		s.notices[to] = append(s.notices[to], notice{token, adopted, now.Add(standby.RecordTTL)})
	}
}

// announceAdoption tells the nodes that a dead holder could not tell when it left them for another standby.
func (s *Service) announceAdoption(t session.Token, lender identity.Name) {
	sess, _ := s.cfg.Streams.Prove(t.String())
	if sess == nil {
		return
	}
	now, token, members, areas := time.Now(), t.String(), s.members(), s.areasOf(sess.JID())
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range members {
		if m.Name != s.cfg.Self && m.Name != lender && areas.allow(m.Name) {
			s.queueNotice(now, m.Name, token, true)
		}
	}
}

// handleAdopted deletes the records that the sender has continued from, or has made obsolete.
func (s *Service) handleAdopted(from identity.Name, tokens ...string) {
	members := s.members()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, token := range tokens {
		t, ok := session.ParseToken(token)
		if !ok {
			continue
		}
		s.store.Settle(t, from)
		s.offsite.Supersede(t, from)
		// A live holder may have taken the session over since the notice was sent.
		if holder, known, _ := s.store.Find(t); known && holder != from && !isAlive(members, holder) {
			s.store.Delete(holder, wire.StandbyDelete{Token: token})
		}
	}
}

// sendNotices sends what is queued for the nodes that are alive.
func (s *Service) sendNotices(now time.Time, members []standby.Member) {
	s.mu.Lock()
	for to, queue := range s.notices {
		s.notices[to] = slices.DeleteFunc(queue, func(n notice) bool { return now.After(n.expires) })
		if len(s.notices[to]) == 0 {
			delete(s.notices, to)
		}
	}
	waiting := slices.DeleteFunc(slices.Clone(members), func(m standby.Member) bool { return !m.Alive || s.notices[m.Name] == nil })
	s.mu.Unlock()
	for _, m := range waiting {
		if !s.cfg.Mesh.Linked(m.Name) || s.isCongested(m.Name) {
			continue
		}
		s.mu.Lock()
		queue := s.notices[m.Name]
		count := min(len(queue), maxNoticesPerRound)
		s.notices[m.Name] = queue[count:]
		s.mu.Unlock()
		var adopted []string
		for _, n := range queue[:count] {
			if !n.adopted {
				s.sendDeletion(m.Name, n)
			} else if sess, _ := s.cfg.Streams.Prove(n.token); sess != nil {
				adopted = append(adopted, n.token)
			}
		}
		s.sendAdopted(m, adopted)
	}
}

func (s *Service) sendAdopted(to standby.Member, tokens []string) {
	if len(tokens) > 1 && to.Version >= batchVersion {
		s.cfg.Mesh.SendDirect(to.Name, wire.SessionsAdopted{Tokens: tokens})
		return
	}
	for _, token := range tokens {
		s.cfg.Mesh.SendDirect(to.Name, wire.SessionAdopted{Token: token})
	}
}

func (s *Service) sendDeletion(to identity.Name, n notice) {
	s.mu.Lock()
	p := s.recordsByToken[n.token]
	chosenAgain := p != nil && p.standby == to
	s.mu.Unlock()
	if chosenAgain {
		return
	}
	s.cfg.Mesh.SendDirect(to, wire.StandbyDelete{Token: n.token})
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.recordsByToken[n.token]; p != nil && p.standby == to { // a push may have overtaken the notice
		p.replicator.Wipe()
		p.postponed = true
	}
}
