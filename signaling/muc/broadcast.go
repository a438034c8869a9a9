package muc

import "github.com/atoll-mesh/atoll/signaling/module"

// SetViewers sets the size of the audience at all nodes, which joiners are told.
func (r *Room) SetViewers(n int) { r.viewers = n }

// AnnounceViewers tells the local occupants the size of the audience, if the room is being broadcast.
func (r *Room) AnnounceViewers() []Effect {
	if !module.CurrentBroadcast(r.state.values).On {
		return nil
	}
	m, notice := module.ViewersNotice(r.viewers)
	return r.notify(nil, m, notice)
}
