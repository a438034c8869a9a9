package conference

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// roomState keeps the MUC and the replica in agreement about the room state.
type roomState struct {
	*core
	registration *registration

	refused bool // the replica has refused a write since the last change
}

func (s *roomState) updatesTickets(key string) bool {
	if m := s.cfg.Modules.Owner(key); m != nil {
		return m.UpdatesTickets || slices.Contains(s.cfg.Modules.Schema.Restricting(), key)
	}
	return !strings.HasPrefix(key, room.FieldAffiliation.Key) || s.Replica.Value(key) != "member"
}

// mayAssign implements [muc.Config].MayAssign.
func (s *roomState) mayAssign() bool {
	isRunning := s.gate.IsOpen() && !s.stopping
	return isRunning && !s.refused && s.Replica.MayWrite()
}

// syncMUC copies the replica's room state to the MUC.
func (s *roomState) syncMUC(now time.Time) {
	s.Effects.ApplyMUC(now, s.MUC.SetState(now, s.Replica.Values()))
}

// write replicates the MUC's changes and reports whether the replica accepted them.
func (s *roomState) write(now time.Time, fields []room.Write) bool {
	var all []room.Effect
	defer func() { s.Effects.ApplyReplica(now, all) }() // the MUC must not be given half of its own writes
	for chunk := range slices.Chunk(fields, room.MaxWrites) {
		effects, err := s.Replica.Write(now, chunk)
		if err != nil {
			s.Log.Warn("write room state", "error", err)
			s.refused = true
			return false
		}
		all = append(all, effects...)
	}
	return true
}

// changed applies a change of the replica's room state.
func (s *roomState) changed(now time.Time, keys []string) {
	s.StateVersion++
	s.refused = false
	if slices.ContainsFunc(keys, s.updatesTickets) {
		s.ticketVersion++
		s.registration.urgent = true
	}
	s.syncMUC(now)
}

// applyDestruction ends the meeting if it has been destroyed, which may have happened at another node.
func (s *roomState) applyDestruction(now time.Time, keys []string) {
	if !slices.Contains(keys, room.FieldDestroyed.Key) {
		return
	}
	if d := room.FieldDestroyed.Get(s.Replica); d.At != 0 {
		s.Effects.ApplyMUC(now, s.MUC.Destroyed(now, d.At, d.Reason))
	}
}

// destroy replicates that an owner has destroyed the room.
func (s *roomState) destroy(now time.Time, e muc.Destroy) {
	effects, err := s.Replica.Write(now, []room.Write{room.FieldDestroyed.Set(room.Destruction(e))})
	if err != nil {
		s.Log.Error("write room state", "error", err)
	}
	s.Effects.ApplyReplica(now, effects)
}
