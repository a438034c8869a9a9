package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// remote is a participant that another node serves.
type remote struct {
	node     identity.Name
	occupant room.Occupant
	media    *sfu.Remote
	away     bool // see [roster.IsAway]
	chatOnly bool
}

func (r *remote) member() room.Member { return room.Member{Node: r.node, Occupant: r.occupant} }

func mucRemote(o room.Occupant) muc.Remote {
	return muc.Remote{Nick: string(o.Endpoint), JID: o.JID, Joined: o.Joined, Presence: o.Presence}
}

// remotes mirrors the other nodes' occupants from the replica into the roster, the MUC and the SFU.
type remotes struct {
	*core
	jingle   *jingle
	standby  *standby
	exchange *exchange.Exchange
}

func (rs *remotes) add(now time.Time, m room.Member) {
	o := m.Occupant
	switch {
	case rs.roster.local[o.Endpoint] != nil:
		return
	case rs.roster.remote[o.Endpoint] != nil: // it was handed over from here
		rs.update(now, m)
		return
	}
	rs.exchange.StopLingering(o.Endpoint) // subscriptions from before it was local feed an SFU participant that is gone
	r := &remote{node: m.Node, occupant: o}
	rs.list(r)
	rs.Effects.ApplyMUC(now, rs.MUC.Appear(now, mucRemote(o)))
	rs.syncPlace(r)
	r.media = rs.SFU.JoinRemote(now, o.Endpoint, rs.exchange.Feedback())
	r.media.SetRTT(rs.Peers.RTT(m.Node))
	rs.syncSources(now, r)
	rs.jingle.recount(now)
	rs.standby.pushRecords(now, nil)
}

// addIfMoved adds an endpoint that is no longer local, if the replica has it at another node.
func (rs *remotes) addIfMoved(now time.Time, id room.EndpointID) {
	if m, ok := rs.Replica.Occupant(id); ok && m.Node != rs.Self {
		rs.add(now, m)
	}
}

func (rs *remotes) update(now time.Time, m room.Member) {
	o := m.Occupant
	r := rs.roster.remote[o.Endpoint]
	if r == nil {
		rs.add(now, m)
		return
	}
	moved := r.node != m.Node
	r.node = m.Node
	r.occupant = o
	rs.channelAccess.setNode(o.Endpoint, m.Node)
	rs.Effects.ApplyMUC(now, rs.MUC.Change(now, mucRemote(o)))
	rs.syncSources(now, r)
	if rs.syncPlace(r) {
		rs.jingle.recount(now)
	}
	if moved { // its sequence numbers continue, and the old node's packets are accepted until the new node sends
		r.media.SetRTT(rs.Peers.RTT(m.Node))
		rs.exchange.ParticipantMoved(now, o.Endpoint, m.Node)
	}
}

// syncPlace reports whether r has left for a breakout room, or has come back.
func (rs *remotes) syncPlace(r *remote) (changed bool) {
	o, _ := rs.MUC.Occupant(string(r.occupant.Endpoint))
	changed = r.away != (o.Place != "")
	r.away = o.Place != ""
	r.chatOnly = o.ChatOnly
	return changed
}

func (rs *remotes) remove(now time.Time, removal room.Removal) {
	r := rs.roster.remote[removal.Endpoint]
	if r == nil { // one message may say both that it moved away from here and that it left
		rs.Effects.ApplyMUC(now, rs.MUC.Vanish(now, removal))
		return
	}
	rs.unlist(removal.Endpoint)
	r.occupant.Sources = nil
	rs.syncSources(now, r)
	rs.Effects.ApplySFU(now, rs.SFU.Leave(now, removal.Endpoint))
	rs.Effects.ApplyMUC(now, rs.MUC.Vanish(now, removal))
	rs.jingle.recount(now)
}

// list enters r into the roster without telling the engines.
func (rs *remotes) list(r *remote) {
	rs.roster.remote[r.occupant.Endpoint] = r
	rs.channelAccess.setNode(r.occupant.Endpoint, r.node)
}

// unlist reverses list.
func (rs *remotes) unlist(id room.EndpointID) {
	delete(rs.roster.remote, id)
	rs.channelAccess.setNode(id, "")
}

// syncSources gives r's current sources to the SFU, and unsubscribes from those that it no longer has.
func (rs *remotes) syncSources(now time.Time, r *remote) {
	rs.Effects.ApplySFU(now, rs.SFU.SetSources(now, r.occupant.Endpoint, r.occupant.Sources))
	for _, s := range r.occupant.Sources {
		if s.Name.Kind() == room.Video {
			rs.Effects.ApplySFU(now, rs.SFU.SetVideoType(now, s.Name, s.VideoType, s.Muted))
		}
	}
	rs.exchange.RetainSources(r.occupant.Endpoint, r.occupant.Sources)
}

func (rs *remotes) updateRTTs() {
	for _, r := range rs.roster.remote {
		r.media.SetRTT(rs.Peers.RTT(r.node))
	}
}

// sendDirected forwards a stanza that is addressed to one remote occupant.
func (rs *remotes) sendDirected(now time.Time, e muc.DirectedToRemote) {
	r := rs.roster.remote[room.EndpointID(e.To.Nick)]
	sent := r != nil && rs.Peers.Send(r.node, wire.DirectedStanza{
		Room: rs.JID, From: room.EndpointID(e.From.Nick), To: r.occupant.Endpoint,
		Name: e.Name, Type: e.Type, ID: e.ID, Lang: e.Lang, Inner: e.Inner,
	})
	if !sent {
		rs.Effects.ApplyMUC(now, rs.MUC.FailDirected(e))
	}
}

// sendTombstones tells a node that occupants have left.
func (rs *remotes) sendTombstones(node identity.Name, all ...room.Tombstone) {
	for _, t := range all {
		rs.Peers.Send(node, wire.Departed{Room: rs.JID, Endpoint: t.Endpoint, Epoch: t.Epoch, Joined: t.Joined, Expires: room.At(t.Expires)})
	}
}

func (rs *remotes) handleTombstone(now time.Time, f wire.Departed) {
	t := room.Tombstone{Endpoint: f.Endpoint, Epoch: f.Epoch, Joined: f.Joined, Expires: f.Expires.Clock()}
	rs.Effects.ApplyReplica(now, rs.Replica.ApplyTombstone(now, t))
}
