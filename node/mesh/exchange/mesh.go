package exchange

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// Mesh carries the frames of an exchange.
type Mesh interface {
	part.Links
	// Misbehaved records that a node broke the protocol.
	Misbehaved(node identity.Name, err error)
	// Plan calls plan with the cluster as the room sees it. Plan must not call the mesh.
	Plan(room string, plan func(route.Network))
	// Direct reports whether the link to a node is up.
	Direct(node identity.Name) bool
}

// Datagrams carries the packets of an exchange.
type Datagrams interface {
	// Budget returns the bandwidth estimate of the link to a node, and whether the link has shown a limit.
	Budget(peer identity.Name) (bitrate int, limited bool)
	// Allocate grants the steps that fit into a room's share of that estimate.
	Allocate(now time.Time, peer identity.Name, budget int, room string, steps []shed.Step)
	// LimitedVia and AllocateVia do the same for the link from a third node to a peer.
	LimitedVia(now time.Time, via, peer identity.Name) bool
	AllocateVia(now time.Time, via, peer identity.Name, room string, steps []shed.Step)

	NextSub() uint32
	AddMediaSink(peer identity.Name, sub uint32, to mesh.Sink)
	RemoveMediaSink(peer identity.Name, sub uint32)
	AddFeedbackSink(peer identity.Name, sub uint32, to mesh.Sink)
	RemoveFeedbackSink(peer identity.Name, sub uint32)
	SendMedia(peer identity.Name, sub uint32, encoding int, class link.Class, packet []byte)
	SendFeedback(peer identity.Name, sub uint32, encoding int, compound []byte)
	// Prime prepares the links to a peer through a third node for media.
	Prime(via, peer identity.Name)
	SendVia(via, peer identity.Name, f wire.Flow, class link.Class, packet []byte)
}
