package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// Mesh connects a conference to the other nodes.
type Mesh interface {
	exchange.Mesh
	// Enter looks a room up in the cluster. The answer, and every frame for the room until Leave, goes to r.
	Enter(name string, r mesh.Room)
	// Leave reverses Enter.
	Leave(name string, r mesh.Room)
	// Hold registers the room and its state in the directory.
	Hold(name string, incarnation uint64, state []byte, urgent bool)
	// Reachable returns the other nodes that a room reaches now.
	Reachable(name string) []identity.Name
	// SendCheckpoint tells the other nodes how a meeting stands.
	SendCheckpoint(wire.Checkpoint)
	// ConfirmCheckpoint does so only if no other node reports the same.
	ConfirmCheckpoint(wire.Checkpoint)
	// View returns this node's view of the cluster and of some links.
	View(links ...route.Edge) mesh.View
}

// noMesh is the Mesh and the Datagrams of a standalone node.
type noMesh struct{}

func (*noMesh) Enter(_ string, r mesh.Room)                              { r.Claimed(directory.Absent, nil) }
func (*noMesh) Leave(string, mesh.Room)                                  {}
func (*noMesh) Misbehaved(identity.Name, error)                          {}
func (*noMesh) Hold(string, uint64, []byte, bool)                        {}
func (*noMesh) ConfirmCheckpoint(wire.Checkpoint)                        {}
func (*noMesh) SendCheckpoint(wire.Checkpoint)                           {}
func (*noMesh) Send(identity.Name, wire.Frame) bool                      { return false }
func (*noMesh) Reachable(string) []identity.Name                         { return nil }
func (*noMesh) Direct(identity.Name) bool                                { return false }
func (*noMesh) IsMember(identity.Name) bool                              { return false }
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

func (*noMesh) Budget(identity.Name) (int, bool)                            { return 0, false }
func (*noMesh) Allocate(time.Time, identity.Name, int, string, []shed.Step) {}

func (*noMesh) LimitedVia(_ time.Time, _, _ identity.Name) bool                      { return false }
func (*noMesh) AllocateVia(_ time.Time, _, _ identity.Name, _ string, _ []shed.Step) {}

func (*noMesh) View(...route.Edge) mesh.View { return mesh.View{} }
