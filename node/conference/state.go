package conference

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// roomState keeps the MUC, the replica and the directory in agreement about the room state and the local occupants.
type roomState struct {
	*env
	muc                 *muc.Room
	replica             *room.Replica
	roster              *roster
	effects             effectSink
	expected            interface{ count() int }
	standby             interface{ pushRecords(time.Time, *participant) }
	lobby               interface{ Waiting() int }
	meeting             interface{ copies() []room.State }
	opening             interface{ isOpen() bool }
	sessions            interface{ isStopping() bool }
	confirmations       interface{ copied(sum uint32) }
	recordings, viewers interface {
		stateChanged(time.Time)
		isHolding() bool
	}
	viewerCount interface{ stateChanged(time.Time) }

	changes, weightyChanges uint64
	held                    bool // the directory lists this node
	urgent                  bool // its copy lacks a change that must survive this node
	refused                 bool // the replica has refused a write since the last change
}

// version grows with every change of the room state.
func (s *roomState) version() uint64 { return s.changes }

// weightyVersion grows with every change that must reach the tickets at once: all but votes, admissions and the like.
func (s *roomState) weightyVersion() uint64 { return s.weightyChanges }

func (s *roomState) isWeighty(key string) bool {
	if m := s.cfg.Modules.Owner(key); m != nil {
		return m.Weighty || slices.Contains(s.cfg.Modules.Schema.Restricting(), key)
	}
	return !strings.HasPrefix(key, room.FieldAffiliation.Key) || s.replica.Value(key) != "member"
}

// register tells the directory that this node holds the room, and gives it the room state.
func (s *roomState) register() {
	if !s.held && len(s.roster.local)+s.expected.count()+s.lobby.Waiting() == 0 && !s.recordings.isHolding() && !s.viewers.isHolding() {
		return
	}
	s.hold()
}

// hold registers the room although nobody may be in it yet.
func (s *roomState) hold() {
	copies := s.meeting.copies()
	header := wire.AppendRoomState(nil, copies)
	if len(header) == 0 { // too large together
		header = wire.AppendRoomState(nil, copies[:1])
	}
	s.confirmations.copied(wire.RoomStateSum(header))
	s.cfg.Mesh.Hold(s.jid, s.replica.Version().Incarnation, header, s.urgent)
	s.held, s.urgent = true, false
}

// mayAssign implements [muc.Config].MayAssign.
func (s *roomState) mayAssign() bool {
	return s.opening.isOpen() && !s.sessions.isStopping() && !s.refused && s.replica.MayWrite()
}

// updateSequencer tells the MUC whether this node decides about the room state.
func (s *roomState) updateSequencer() { s.muc.SetSequencer(s.replica.Sequencer() == s.self) }

// syncMUC copies the replica's room state to the MUC.
func (s *roomState) syncMUC(now time.Time) {
	s.effects.applyMUC(now, s.muc.SetState(now, s.replica.Values()))
}

// write replicates the MUC's changes and reports whether the replica accepted them.
func (s *roomState) write(now time.Time, fields []room.Write) bool {
	var all []room.Effect
	defer func() { s.effects.applyReplica(now, all) }() // the MUC must not be given half of its own writes
	for chunk := range slices.Chunk(fields, room.MaxWrites) {
		effects, err := s.replica.Write(now, chunk)
		if err != nil {
			s.log.Warn("write room state", "error", err)
			s.refused = true
			return false
		}
		all = append(all, effects...)
	}
	return true
}

// changed applies a change of the replica's room state.
func (s *roomState) changed(now time.Time, keys []string) {
	s.changes++
	s.refused = false
	if slices.ContainsFunc(keys, s.isWeighty) {
		s.weightyChanges++
		s.urgent = true
	}
	s.syncMUC(now)
	s.recordings.stateChanged(now)
	s.viewers.stateChanged(now)
	s.viewerCount.stateChanged(now)
	if slices.ContainsFunc(s.cfg.Modules.Schema.Restricting(), func(key string) bool { return slices.Contains(keys, key) }) {
		s.standby.pushRecords(now, nil) // with an older record, occupants would face the new restriction after a crash
	}
	if slices.Contains(keys, room.FieldDestroyed.Key) { // it may have been destroyed at another node
		if d := room.FieldDestroyed.Get(s.replica); d.At != 0 {
			s.effects.applyMUC(now, s.muc.Destroyed(now, d.At, d.Reason))
		}
	}
}

// publish replicates p's current presence, sources and epoch.
func (s *roomState) publish(now time.Time, p *participant) {
	o, ok := s.muc.Occupant(string(p.endpoint))
	if !ok {
		return
	}
	admitted := p.admitted
	p.admitted = nil // the replica keeps it from now on
	s.effects.applyReplica(now, s.replica.Put(now, room.Occupant{
		Endpoint: p.endpoint, JID: p.jid, Joined: o.Joined, Epoch: p.epoch, Admitted: admitted, Presence: o.Presence,
		Sources: s.muc.AllowedSources(o.Nick, p.sources),
	}))
}

// admit replicates that a local participant has passed the room's current restrictions.
func (s *roomState) admit(now time.Time, id room.EndpointID) {
	s.effects.applyReplica(now, s.replica.Admit(now, id))
}

// destroy replicates that an owner has destroyed the room.
func (s *roomState) destroy(now time.Time, e muc.Destroy) {
	effects, err := s.replica.Write(now, []room.Write{room.FieldDestroyed.Set(room.Destruction(e))})
	if err != nil {
		s.log.Error("write room state", "error", err)
	}
	s.effects.applyReplica(now, effects)
}
