package resume

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

// Every change of a standby costs the client an ICE restart, so the changes that can wait are limited.
const (
	maxImprovementsPerRound = 100
	improvementInterval     = 30 * time.Second // per meeting
)

// meetingStandby is the standby that the local sessions of a room and its breakout rooms share.
type meetingStandby struct {
	name       string
	shares     standby.Shares
	standby    identity.Name // may be empty
	offsite    identity.Name // likewise
	improvedAt time.Time     // when it last changed to a better one
	checkedAt  time.Time     // the last round that met one of its records
}

// meetingOf returns the meeting of a room. The caller holds s.mu.
func (s *Service) meetingOf(jid string) *meetingStandby {
	name := plan.Meeting(jid)
	if s.meetings[name] == nil {
		s.meetings[name] = &meetingStandby{name: name, shares: s.shares}
	}
	return s.meetings[name]
}

func (m *meetingStandby) moveTo(node identity.Name) {
	m.shares.Move(m.standby, node)
	m.standby = node
}

func (m *meetingStandby) choose(placement standby.Placement, areas areas) {
	m.moveTo(placement.Standby(m.name, m.standby, areas.allow))
	m.offsite = placement.Offsite(m.name, m.standby, m.offsite, areas.allow)
}

// check replaces a standby that cannot serve, or is not worth keeping. It does that once in a round.
func (m *meetingStandby) check(r *placementRound, areas areas) {
	if m.checkedAt.Equal(r.now) {
		return
	}
	m.checkedAt = r.now
	m.choose(r.placement, areas)
	if r.now.Sub(m.improvedAt) < improvementInterval {
		return
	}
	if better := r.placement.Better(m.name, m.standby, areas.allow); better != "" {
		m.moveTo(better)
		m.improvedAt = r.now
	}
}

// placement returns a placement that chooses only under s.mu.
func (s *Service) placement(members []standby.Member) standby.Placement {
	return standby.NewPlacement(s.cfg.Self, members, s.shares.Bound(s.cfg.Order))
}

// placementRound is one round's check of the standbys against the cluster.
type placementRound struct {
	now          time.Time
	placement    standby.Placement
	improvements int
}

// needsNewStandby reports whether a record that has a standby is to be pushed elsewhere, or whole. The caller holds s.mu.
func (s *Service) needsNewStandby(r *placementRound, p *standbyRecord, shared identity.Name) bool {
	m, serves := r.placement.Candidate(p.standby)
	switch {
	case !serves || !p.areas.allow(p.standby):
		return true
	case p.started != 0 && p.started != m.Started: // frames are lost with the link, and records with the process
		s.dropStandby(r.now, p)
		return true
	case !m.Alive:
		return false
	}
	p.started = m.Started
	p.better = ""
	if p.standby == shared || r.improvements == maxImprovementsPerRound {
		return false
	}
	p.better = shared
	r.improvements++
	return true
}

// chooseStandby returns the node that a client's record is to be at, and whether frames can be sent to it.
func (s *Service) chooseStandby(
	value *session.Participant, areas areas, placement standby.Placement,
) (to identity.Name, linked bool) {
	var current, better identity.Name
	s.mu.Lock()
	m := s.meetingOf(value.Room)
	m.choose(placement, areas)
	to = m.standby
	if p := s.records[value.Stream.JID]; p != nil && p.token == value.Stream.ResumeToken {
		current, better = p.standby, p.better
	}
	s.mu.Unlock()
	if better != "" && better == to && s.cfg.Mesh.Linked(better) && !s.isCongested(better) {
		return better, true
	}
	if _, serves := placement.Candidate(current); serves && areas.allow(current) {
		to = current
	}
	// The link to a standby that pauses keeps its frames.
	return to, to != "" && (s.cfg.Mesh.Linked(to) || to == current)
}

// setStandby records where the following frames go. The caller holds s.mu.
func (s *Service) setStandby(now time.Time, p *standbyRecord, to identity.Name, placement standby.Placement) {
	if to == p.standby {
		return
	}
	s.dropStandby(now, p)
	m, _ := placement.Candidate(to)
	p.standby = to
	p.started = m.Started
}

// dropStandby leaves a record without a standby. The caller holds s.mu.
func (s *Service) dropStandby(now time.Time, p *standbyRecord) {
	if p.standby != "" {
		s.queueNotice(now, p.standby, p.token, false)
	}
	p.replicator.Wipe()
	p.standby = ""
	p.better = ""
}

// StandbyOf returns the standby of a local client, given by its full JID. Before the client is in a room, that is the likely
// one of the room in its URL. It is "" if there is none.
func (s *Service) StandbyOf(jid string) identity.Name {
	sess := s.cfg.Streams.Session(jid)
	if sess == nil {
		return ""
	}
	var current identity.Name
	name := sess.NamedRoom()
	placement := s.placement(s.members())
	areas := s.areasOf(jid)
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.records[jid]; p != nil {
		name, current = plan.Meeting(p.media.roomJID), p.standby
	} else if m := s.meetings[name]; m != nil {
		current = m.standby
	}
	return placement.Standby(name, current, areas.allow)
}
