package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// roomState keeps the MUC, the replica and the directory in agreement about the room state and the local occupants.
type roomState struct {
	*env
	muc      *muc.Room
	replica  *room.Replica
	roster   *roster
	effects  effectSink
	expected interface{ count() int }
	standby  interface{ pushRecords(time.Time, *participant) }

	changes uint64
}

// version grows with every change of the room state.
func (s *roomState) version() uint64 { return s.changes }

// register tells the directory that this node holds the room, and gives it the room state.
func (s *roomState) register() {
	if len(s.roster.local)+s.expected.count() == 0 {
		return
	}
	s.cfg.Mesh.Hold(s.jid, s.replica.Version().Incarnation, wire.AppendHeader(nil, []room.State{s.replica.Snapshot()}))
}

// updateSequencer tells the MUC whether this node decides about the room state.
func (s *roomState) updateSequencer() { s.muc.SetSequencer(s.replica.Sequencer() == s.self) }

// syncMUC copies the replica's room state to the MUC.
func (s *roomState) syncMUC(now time.Time) {
	s.effects.applyMUC(now, s.muc.SetState(now, s.replica.Values()))
}

// write replicates the MUC's changes and reports whether the replica accepted them.
func (s *roomState) write(now time.Time, fields []room.Write) bool {
	effects, err := s.replica.Write(now, fields)
	if err != nil {
		s.log.Warn("write room state", "error", err)
	}
	s.effects.applyReplica(now, effects)
	return err == nil
}

// changed applies a change of the replica's room state.
func (s *roomState) changed(now time.Time, keys []string) {
	s.changes++
	s.syncMUC(now)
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
