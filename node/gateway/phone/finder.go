package phone

import (
	"context"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

const (
	findTimeout = 3 * time.Second
	// collisionTimeout is how long slower nodes may still object to a room that has been found. A dead node must not keep callers out.
	collisionTimeout = 500 * time.Millisecond
)

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	Alive() []member.Member
	Policy() *binding.Policy
}

// Finder finds the room of a PIN among those that any node holds.
type Finder struct {
	Self    identity.Name
	Cluster Cluster
	PINs    pin.Generator
	// Names returns the rooms that this node holds, and that take calls.
	Names func() []string
}

type question struct {
	PIN   string        `json:"pin"`
	Asker identity.Name `json:"asker"` // only sent: the certificate names the caller
}

// finding is what one node or all know of a PIN.
type finding struct {
	Rooms []string `json:"rooms,omitempty"`
	// Bound says that a room has the PIN which the asker may not carry.
	Bound bool `json:"bound,omitempty"`

	isIncomplete bool // a node has not answered
}

func (f *finding) add(other finding) {
	f.Rooms = slices.Compact(slices.Sorted(slices.Values(append(f.Rooms, other.Rooms...))))
	f.Bound = f.Bound || other.Bound
	f.isIncomplete = f.isIncomplete || other.isIncomplete
}

func (f Finder) find(ctx context.Context, digits string) finding {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	q := question{digits, f.Self}
	peers := slices.DeleteFunc(slices.Clone(f.Cluster.Alive()), func(m member.Member) bool { return m.Self })
	answers := make(chan finding, len(peers))
	for _, peer := range peers {
		go func() { answers <- f.ask(ctx, peer, q) }()
	}
	all := f.ask(ctx, member.Member{Name: f.Self, Self: true}, q)
	var enough <-chan time.Time
	for range peers {
		if enough == nil && len(all.Rooms) > 0 {
			enough = time.After(collisionTimeout)
		}
		select {
		case one := <-answers:
			all.add(one)
		case <-enough:
			return all
		}
	}
	return all
}

func (f Finder) route() rpc.Route[question, finding] {
	return rpc.Route[question, finding]{Path: "/v1/telephone-pins", Peers: f.Cluster, Handler: f.answer}
}

// Serve answers the requests of peers.
func (f Finder) Serve(mux rpc.Mux) { f.route().Serve(mux) }

func (f Finder) ask(ctx context.Context, node member.Member, q question) finding {
	answer, err := f.route().Ask(ctx, node, q)
	answer.isIncomplete = err != nil
	return answer
}

func (f Finder) answer(_ context.Context, from identity.Name, q question) (finding, error) {
	var answer finding
	now := time.Now()
	for _, name := range f.Names() {
		switch {
		case !f.PINs.Opens(now, q.PIN, name):
		case f.Cluster.Policy().Area(name).Has(from):
			answer.Rooms = append(answer.Rooms, name)
		default:
			answer.Bound = true
		}
	}
	return answer, nil
}
