package conference

import (
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/replication"
)

// registration is the room's entry in the directory: that this node holds it, and a copy of its state.
type registration struct {
	*core
	confirmations *replication.Confirmations

	held   bool // the directory lists this node
	urgent bool // its copy lacks a change that must survive this node
	// interrupted is a meeting that has made way for the current one. It travels with the directory's copy, so that every
	// node of the room has it.
	interrupted *room.State
}

func (r *registration) register() {
	copies := []room.State{r.Replica.Snapshot()}
	if r.interrupted != nil {
		copies = append(copies, *r.interrupted)
	}
	state := wire.AppendRoomState(nil, copies)
	if len(state) == 0 { // too large together
		state = wire.AppendRoomState(nil, copies[:1])
	}
	r.confirmations.Copied(wire.RoomStateSum(state))
	r.cfg.Mesh.Hold(r.JID, r.Replica.Version().Incarnation, state, r.urgent)
	r.held = true
	r.urgent = false
}
