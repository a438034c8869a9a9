package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/internal/shed"
	"github.com/atoll-mesh/atoll/node/mesh"
)

// Mesh is the way to the other nodes.
type Mesh interface {
	// Enter asks the cluster for a room; r gets the answer and whatever comes for the room until Leave.
	Enter(name string, r mesh.Room)
	// Leave ends Enter of the same room.
	Leave(name string, r mesh.Room)
	// Misbehaved notes that a node sent what it may not.
	Misbehaved(node identity.Name, what error)
	// Hold registers the room, with its header, for those who ask.
	Hold(name string, incarnation uint64, header []byte)
	// Send sends a frame that is about the room, and reports whether it is on its way.
	Send(to identity.Name, f wire.Frame) bool
	// Plan calls plan with the cluster as the room sees it. Plan must not call the mesh.
	Plan(room string, plan func(route.Network))
	// Direct reports whether the link to a node is up.
	Direct(node identity.Name) bool
	RTT(peer identity.Name) time.Duration

	// PeerVersion returns the newest wire version of a node.
	PeerVersion(peer identity.Name) int
	// Budget returns the bitrate that the link to a node carries, and whether it has shown a limit.
	Budget(peer identity.Name) (bitrate int, limited bool)
	// Allocate grants the steps that fit into a room's share of that.
	Allocate(now time.Time, peer identity.Name, budget int, room string, steps []shed.Step)
	// LimitedVia and AllocateVia do the same for the link from a third node to a peer.
	LimitedVia(now time.Time, via, peer identity.Name) bool
	AllocateVia(now time.Time, via, peer identity.Name, room string, steps []shed.Step)

	// View returns what is known of the cluster.
	View() mesh.View

	NextSub() uint32
	Receive(peer identity.Name, sub uint32, to mesh.Sink)
	Ignore(peer identity.Name, sub uint32)
	Serve(peer identity.Name, sub uint32, to mesh.Sink)
	Refuse(peer identity.Name, sub uint32)
	SendMedia(peer identity.Name, sub uint32, encoding int, class link.Class, packet []byte)
	SendFeedback(peer identity.Name, sub uint32, encoding int, compound []byte)
	// Prime gets the links to a peer through a third node ready for media.
	Prime(via, peer identity.Name)
	SendVia(via, peer identity.Name, f wire.Flow, class link.Class, packet []byte)
}

// noMesh is the mesh of a node without one.
type noMesh struct{}

func (*noMesh) Enter(_ string, r mesh.Room)                              { r.Claimed(false, nil) }
func (*noMesh) Leave(string, mesh.Room)                                  {}
func (*noMesh) Misbehaved(identity.Name, error)                          {}
func (*noMesh) Hold(string, uint64, []byte)                              {}
func (*noMesh) Send(identity.Name, wire.Frame) bool                      { return false }
func (*noMesh) Direct(identity.Name) bool                                { return false }
func (*noMesh) RTT(identity.Name) time.Duration                          { return 0 }
func (*noMesh) NextSub() uint32                                          { return 0 }
func (*noMesh) Receive(identity.Name, uint32, mesh.Sink)                 {}
func (*noMesh) Ignore(identity.Name, uint32)                             {}
func (*noMesh) Serve(identity.Name, uint32, mesh.Sink)                   {}
func (*noMesh) Refuse(identity.Name, uint32)                             {}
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

// meshRoom is the conference as the mesh calls it: everything becomes a letter.
type meshRoom struct{ c *Conference }

func (p meshRoom) Claimed(known bool, header []byte) {
	p.c.mailbox.add(func(c *Conference, now time.Time) { c.claimed(now, known, header) })
}

func (p meshRoom) Holders(nodes []identity.Name) {
	p.c.mailbox.add(func(c *Conference, now time.Time) { c.holders(now, nodes) })
}

func (p meshRoom) Reachable(nodes []identity.Name) {
	p.c.mailbox.add(func(c *Conference, now time.Time) { c.reachable(now, nodes) })
}

func (p meshRoom) Linked(node identity.Name) {
	p.c.mailbox.add(func(c *Conference, now time.Time) { c.linked(now, node) })
}

func (p meshRoom) Unlinked(node identity.Name) {
	p.c.mailbox.add(func(c *Conference, now time.Time) { c.unlinked(now, node) })
}

// Frame drops what a loop that stands still cannot take: replicas repair themselves.
func (p meshRoom) Frame(from identity.Name, f wire.Frame) {
	p.c.mailbox.put(func(c *Conference, now time.Time) { c.frame(now, from, f) })
}
