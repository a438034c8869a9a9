package resume

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/standby"
)

// Every change of a standby costs the client an ICE restart, so the changes that can wait are limited.
const (
	maxImprovementsPerRound = 100
	improvementInterval     = 30 * time.Second // per session
)

// placementRound is one round's check of the standbys against the cluster.
type placementRound struct {
	now          time.Time
	placement    standby.Placement
	improvements int
}

// needsNewStandby reports whether a record that has a standby is to be pushed elsewhere, or whole. The caller holds s.mu.
func (s *Service) needsNewStandby(r *placementRound, p *standbyRecord) bool {
	if r.placement.Standby(p.address, p.standby, p.areas.allow) != p.standby {
		return true
	}
	m, _ := r.placement.Candidate(p.standby)
	switch {
	case p.started != 0 && p.started != m.Started: // frames are lost with the link, and records with the process
		s.dropStandby(r.now, p)
		return true
	case !m.Alive:
		return false
	}
	p.started = m.Started
	p.better = ""
	if r.improvements < maxImprovementsPerRound && r.now.Sub(p.improvedAt) >= improvementInterval {
		p.better = r.placement.Better(p.address, p.standby, p.areas.allow)
	}
	if p.better == "" {
		return false
	}
	r.improvements++
	return true
}

// chooseStandby returns the node that a client's record is to be at, and whether frames can be sent to it.
func (s *Service) chooseStandby(jid, address string, areas areas, placement standby.Placement) (to identity.Name, linked bool) {
	var current, better identity.Name
	s.mu.Lock()
	if p := s.records[jid]; p != nil && p.address == address {
		current, better = p.standby, p.better
	}
	s.mu.Unlock()
	canImprove := better != "" && placement.Standby(address, better, areas.allow) == better
	if canImprove && s.cfg.Mesh.Linked(better) && !s.isCongested(better) {
		return better, true
	}
	to = placement.Standby(address, current, areas.allow)
	// The link to a standby that pauses keeps its frames.
	return to, to != "" && (s.cfg.Mesh.Linked(to) || to == current)
}

// setStandby records where the following frames go. The caller holds s.mu.
func (s *Service) setStandby(now time.Time, p *standbyRecord, to identity.Name, placement standby.Placement) {
	if to == p.standby {
		return
	}
	if to == p.better {
		p.improvedAt = now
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

// StandbyOf returns the standby of a local client, given by its full JID. Before the client is in a room, that is the node that would be
// chosen now. It is "" if there is none.
func (s *Service) StandbyOf(jid string) identity.Name {
	sess := s.cfg.Streams.Session(jid)
	if sess == nil {
		return ""
	}
	var current identity.Name
	s.mu.Lock()
	if p := s.records[jid]; p != nil {
		current = p.standby
	}
	s.mu.Unlock()
	members, _ := s.cfg.Mesh.StandbyMembers()
	return standby.NewPlacement(s.cfg.Self, members).Standby(sess.TokenAddress(), current, s.areasOf(jid).allow)
}
