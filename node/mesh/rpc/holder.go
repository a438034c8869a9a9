package rpc

import (
	"context"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// Members tells which nodes are alive, and which rooms they may carry.
type Members interface {
	Alive() []member.Member
	Policy() *binding.Policy
}

// Lookup describes the search for a node that holds a room.
type Lookup[A any] struct {
	Room    string // bare JID
	Self    identity.Name
	Members Members
	// Inspect returns whether a reply ends the search, or else the nodes that it points to.
	Inspect func(Reply[A]) (hints []identity.Name, found bool)

	First     identity.Name // a likely holder, which is asked before this node; may be empty
	MaxPeers  int           // how many peers are asked at most; 0 for no limit
	OneServer bool          // the first directory server that answers speaks for all
}

// AskHolder asks one node after another until one has the answer: this node, and then the room's directory servers. It
// follows each hint at once, asks no node twice, and asks no peer that may not carry the room. It takes no lease.
func (r Route[Q, A]) AskHolder(ctx context.Context, l Lookup[A], request Q) (answer A, found bool) {
	area := l.Members.Policy().Area(l.Room)
	unasked := make(map[identity.Name]member.Member)
	for _, m := range l.Members.Alive() {
		if area.Has(m.Name) {
			unasked[m.Name] = m
		}
	}
	servers := directory.Servers(l.Room, slices.Sorted(maps.Keys(unasked)))
	unasked[l.Self] = member.Member{Name: l.Self, Self: true}

	queue := append([]identity.Name{l.First, l.Self}, servers...)
	for peers := 0; len(queue) > 0 && ctx.Err() == nil; {
		node, ok := unasked[queue[0]]
		queue = queue[1:]
		if !ok {
			continue
		}
		delete(unasked, node.Name)
		if !node.Self {
			peers++
		}
		if l.MaxPeers > 0 && peers > l.MaxPeers {
			break
		}
		reply := r.reply(ctx, node, request)
		hints, found := l.Inspect(reply)
		if found {
			return reply.Answer, true
		}
		if l.OneServer && reply.Status == StatusOK && slices.Contains(servers, node.Name) {
			queue = nil
		}
		queue = slices.Concat(hints, queue)
	}
	return answer, false
}
