package resume

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// offsiteCopy tracks a local session's copy in another region. The zero value is no copy.
type offsiteCopy struct {
	node       identity.Name
	standby    identity.Name // as the node was last told
	replicator *standby.Replicator
	postponed  bool // the copy is outdated, and must not be refreshed
}

// pushOffsite sends a record's changes to its meeting's off-site node. The caller holds s.mu.
func (s *Service) pushOffsite(now time.Time, p *standbyRecord, value *session.Participant, round *pushRound) {
	to := s.meetingOf(value.Room).offsite
	if to != p.offsite.node || !p.areas.allow(to) {
		s.dropOffsite(p)
	}
	if to == "" || !p.areas.allow(to) {
		return
	}
	if p.offsite.node == "" {
		p.offsite = offsiteCopy{node: to, replicator: standby.NewReplicator(p.token)}
	}
	p.offsite.postponed = s.isCongested(to)
	if !p.offsite.postponed {
		round.buffer = session.AppendRest(round.buffer[:0], standby.OffsiteValue(value))
		s.sendOffsite(p, p.offsite.replicator.Push(now, round.prefix(value), round.buffer)...)
		clear(round.buffer)
	}
}

// refreshOffsite keeps a copy from expiring, and reports whether it is current and at the node. The caller holds s.mu.
func (s *Service) refreshOffsite(now time.Time, p *standbyRecord, node identity.Name) bool {
	c := &p.offsite
	if c.node != node || c.postponed {
		return false
	}
	isDue := node != "" && (c.replicator.Due(now) || c.standby != p.standby)
	if isDue && !s.isCongested(node) {
		s.sendOffsite(p, c.replicator.Refresh(now)...)
	}
	return true
}

// dropOffsite deletes a copy. A node that misses this lets it expire. The caller holds s.mu.
func (s *Service) dropOffsite(p *standbyRecord) {
	if p.offsite.node != "" {
		s.sendOffsite(p, wire.StandbyDelete{Token: p.token})
		p.offsite.replicator.Wipe()
		p.offsite = offsiteCopy{}
	}
}

// sendOffsite leaves a lost frame to the replicator, which misses its acknowledgement.
func (s *Service) sendOffsite(p *standbyRecord, frames ...wire.Frame) {
	for _, f := range frames {
		p.offsite.standby = p.standby
		s.cfg.Mesh.SendDirect(p.offsite.node, wire.Offsite{Standby: p.standby, Frame: encodeOffsite(f)})
	}
}

func encodeOffsite(f wire.Frame) []byte { return wire.Append(nil, f, wire.OffsiteVersion) }

func (s *Service) handleOffsite(from identity.Name, f wire.Offsite) {
	inner, err := wire.Parse(f.Frame, wire.OffsiteVersion)
	if err != nil {
		s.cfg.Log.Debug("cannot read an off-site frame", "peer", string(from), "error", err)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if ack, ok := inner.(wire.StandbyAck); ok {
		if p := s.recordsByToken[ack.Token]; p != nil && p.offsite.node == from {
			p.offsite.replicator.HandleAck(ack.Sum)
		}
		return
	}
	if reply := s.offsite.Handle(time.Now(), from, f.Standby, inner); reply != nil {
		s.cfg.Mesh.SendDirect(from, wire.Offsite{Frame: encodeOffsite(reply)})
	}
	if record, ok := inner.(wire.StandbyRecord); ok {
		t, _ := session.ParseToken(record.Token)
		s.noteRoom(s.offsite.Store, t)
	}
}
