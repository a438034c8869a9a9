package exchange

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	receivingInterval = 2 * time.Second
	receivingLifetime = 3 * receivingInterval
)

// receiving records which nodes of this region have receivers that are no occupants. The roster does not show them.
type receiving struct {
	told  map[identity.Name]time.Time // when this node last said that it has
	heard map[identity.Name]time.Time
}

func (x *Exchange) hasReceivers() bool { return len(x.room.Receivers) > 0 }

// announceReceiving tells the holders of this region, unless they have heard it recently.
func (x *Exchange) announceReceiving(now time.Time) {
	if !x.hasReceivers() {
		x.withdrawReceiving()
		return
	}
	told := x.receiving.told
	maps.DeleteFunc(told, func(_ identity.Name, at time.Time) bool { return now.Sub(at) >= receivingInterval })
	var due []identity.Name
	x.mesh.Plan(x.room.JID, func(n route.Network) {
		for _, node := range x.room.Peers.Holders {
			if told[node].IsZero() && n.SameRegion(x.self, node) && n.Node(node).Version >= wire.ReceivingVersion {
				due = append(due, node)
			}
		}
	})
	for _, node := range due {
		told[node] = now
		x.mesh.Send(node, wire.Receiving{Room: x.room.JID, On: true})
	}
}

func (x *Exchange) withdrawReceiving() {
	for node := range x.receiving.told {
		x.mesh.Send(node, wire.Receiving{Room: x.room.JID})
	}
	clear(x.receiving.told)
}

func (x *Exchange) handleReceiving(now time.Time, from identity.Name, f wire.Receiving) {
	if f.On {
		x.receiving.heard[from] = now
		return
	}
	delete(x.receiving.heard, from)
	x.routing.invalidate()
}

// holders returns the nodes that can pass the room's media on, and how many at their end have no occupants.
func (x *Exchange) holders(now time.Time) (nodes []identity.Name, unoccupied int) {
	nodes = slices.DeleteFunc(x.room.Roster.OccupiedNodes(), func(node identity.Name) bool {
		return x.routing.avoids(now, node)
	})
	occupied := nodes
	if x.hasReceivers() && !slices.Contains(occupied, x.self) {
		nodes = append(nodes, x.self)
	}
	for node, at := range x.receiving.heard {
		switch {
		case now.Sub(at) >= receivingLifetime:
			delete(x.receiving.heard, node)
		case !slices.Contains(occupied, node) && !x.routing.avoids(now, node):
			nodes = append(nodes, node)
		}
	}
	return nodes, len(nodes) - len(occupied)
}
