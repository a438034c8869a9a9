package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// Mesh connects a conference to the other nodes.
type Mesh interface {
	// Enter looks a room up in the cluster. The answer, and every frame for the room until Leave, goes to r.
	Enter(name string, r mesh.Room)
	// Leave reverses Enter.
	Leave(name string, r mesh.Room)
	// Misbehaved records that a node broke the protocol.
	Misbehaved(node identity.Name, err error)
	// Hold registers the room and its state in the directory.
	Hold(name string, incarnation uint64, state []byte, urgent bool)
	// SendCheckpoint tells the other nodes how a meeting stands.
	SendCheckpoint(wire.Checkpoint)
	// Send sends a frame about the room, and reports whether it was queued.
	Send(to identity.Name, f wire.Frame) bool
	// Plan calls plan with the cluster as the room sees it. Plan must not call the mesh.
	Plan(room string, plan func(route.Network))
	// Direct reports whether the link to a node is up.
	Direct(node identity.Name) bool
	RTT(peer identity.Name) time.Duration

	// PeerVersion returns the newest wire version of a node.
	PeerVersion(peer identity.Name) int
	// Budget returns the bandwidth estimate of the link to a node, and whether the link has shown a limit.
	Budget(peer identity.Name) (bitrate int, limited bool)
	// Allocate grants the steps that fit into a room's share of that estimate.
	Allocate(now time.Time, peer identity.Name, budget int, room string, steps []shed.Step)
	// LimitedVia and AllocateVia do the same for the link from a third node to a peer.
	LimitedVia(now time.Time, via, peer identity.Name) bool
	AllocateVia(now time.Time, via, peer identity.Name, room string, steps []shed.Step)

	// View returns this node's view of the cluster.
	View() mesh.View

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

// noMesh is the Mesh of a standalone node.
type noMesh struct{}

func (*noMesh) Enter(_ string, r mesh.Room)                              { r.Claimed(directory.Absent, nil) }
func (*noMesh) Leave(string, mesh.Room)                                  {}
func (*noMesh) Misbehaved(identity.Name, error)                          {}
func (*noMesh) Hold(string, uint64, []byte, bool)                        {}
func (*noMesh) SendCheckpoint(wire.Checkpoint)                           {}
func (*noMesh) Send(identity.Name, wire.Frame) bool                      { return false }
func (*noMesh) Direct(identity.Name) bool                                { return false }
func (*noMesh) RTT(identity.Name) time.Duration                          { return 0 }
func (*noMesh) NextSub() uint32                                          { return 0 }
func (*noMesh) AddMediaSink(identity.Name, uint32, mesh.Sink)            {}
func (*noMesh) RemoveMediaSink(identity.Name, uint32)                    {}
func (*noMesh) AddFeedbackSink(identity.Name, uint32, mesh.Sink)         {}
func (*noMesh) RemoveFeedbackSink(identity.Name, uint32)                 {}
func (*noMesh) SendFeedback(identity.Name, uint32, int, []byte)          {}
func (*noMesh) SendMedia(identity.Name, uint32, int, link.Class, []byte) {}
func (*noMesh) Plan(string, func(route.Network))                         {}

func (*noMesh) Prime(_, _ identity.Name) {}

func (*noMesh) SendVia(_, _ identity.Name, _ wire.Flow, _ link.Class, _ []byte) {}

func (*noMesh) PeerVersion(identity.Name) int                               { return 0 }
func (*noMesh) Budget(identity.Name) (int, bool)                            { return 0, false }
func (*noMesh) Allocate(time.Time, identity.Name, int, string, []shed.Step) {}

func (*noMesh) LimitedVia(_ time.Time, _, _ identity.Name) bool                      { return false }
func (*noMesh) AllocateVia(_ time.Time, _, _ identity.Name, _ string, _ []shed.Step) {}

func (*noMesh) View() mesh.View { return mesh.View{} }
