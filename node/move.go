package node

import (
	"context"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/handover"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

// wireMover makes what moves participants to other nodes and takes theirs.
func (n *Node) wireMover() {
	if n.mesh == nil {
		return
	}
	n.mover = handover.New(handover.Config{
		Mesh: n.mesh, Edge: n.edge, Rooms: n.rooms, Self: n.name, SocketURL: n.sites.SocketURL, Log: n.log,
		PinSessions: n.cfg.Handover == config.HandoverOff,
		Import: func(value session.Stream, dead bool) (handover.Stream, error) {
			s, err := n.streams.Arrive(value, dead)
			if err != nil {
				return nil, err
			}
			return s, nil
		},
		OnDeparture: func(stream session.Stream, endpoint room.EndpointID, to identity.Name) {
			n.resume.NoteDeparture(stream, endpoint, to)
		},
		IsExpected: func(token string) bool { return n.resume != nil && n.resume.IsExpected(token) },
	})
}

// renew returns what restarts ICE for participants, nil when nothing moves them.
func (n *Node) renew() func(jid string, endpoint room.EndpointID) {
	if n.mesh == nil {
		return nil
	}
	return func(jid string, endpoint room.EndpointID) { n.mover.RestartICE(jid, endpoint) }
}

// moveAway moves a participant to another node.
func (n *Node) moveAway(ctx context.Context, who conference.ParticipantStatus, to identity.Name) (plan.Outcome, error) {
	way := plan.ICERestart
	switch {
	case who.Suspended: // nobody can be told anything
		way = plan.NoMedia
	case n.cfg.Handover == config.HandoverOff:
		way = plan.Reinvite
	}
	return n.mover.Move(ctx, who.Room, who.Endpoint, to, way)
}
