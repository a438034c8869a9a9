package phone

import (
	"context"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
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
//
// A PIN does not reveal its room, so the directory cannot help. Instead, a node that has once been asked for a PIN
// lists the last digits of its PINs at three index servers each, chosen by rendezvous hashing. A search asks those
// servers, the holders that they name, and every node that has not lately confirmed that its PINs are listed: one that
// has just started, is of an earlier release, or cannot reach its servers. The index lags by a second, so a search
// that finds nothing also asks the other nodes, within a budget of 100 such requests a second.
type Finder struct {
	Self    identity.Name
	Cluster Cluster
	PINs    pin.Generator
	// Names returns the rooms that this node holds, and that take calls.
	Names func() []string

	index index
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

// reply is one node's answer.
type reply struct {
	finding

	Holders  []identity.Name `json:"holders,omitempty"` // that have listed the PIN's suffix there
	IsListed bool            `json:"listed,omitempty"`  // each of its own PINs is, at some index server
}

func (f *finding) add(other finding) {
	f.Rooms = slices.Compact(slices.Sorted(slices.Values(append(f.Rooms, other.Rooms...))))
	f.Bound = f.Bound || other.Bound
	f.isIncomplete = f.isIncomplete || other.isIncomplete
}

func (f *Finder) find(ctx context.Context, digits string) finding {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	q := question{digits, f.Self}
	alive := f.Cluster.Alive()
	own := f.ask(ctx, member.Member{Name: f.Self, Self: true}, q)
	answers := make(chan reply, len(alive))
	asked := make(map[identity.Name]bool)
	ask := func(names []identity.Name) {
		for _, m := range alive {
			if !m.Self && !asked[m.Name] && slices.Contains(names, m.Name) {
				asked[m.Name] = true
				go func() { answers <- f.ask(ctx, m, q) }()
			}
		}
	}
	servers := directory.Servers(suffixOf(digits), indexServers(alive))
	ask(slices.Concat(servers, own.Holders, f.index.unlisted(time.Now(), alive)))
	all := own.finding
	var enough <-chan time.Time
	for received := 0; ; received++ {
		if received == len(asked) && len(all.Rooms) == 0 && f.index.mayAsk(time.Now(), len(alive)-len(asked)) {
			ask(indexServers(alive))
		}
		if received == len(asked) {
			return all
		}
		if enough == nil && len(all.Rooms) > 0 {
			enough = time.After(collisionTimeout)
		}
		select {
		case one := <-answers:
			all.add(one.finding)
			ask(one.Holders)
		case <-enough:
			return all
		}
	}
}

func (f *Finder) route() rpc.Route[question, reply] {
	return rpc.Route[question, reply]{Path: "/v1/telephone-pins", Peers: f.Cluster, Handler: f.answer}
}

// Serve answers the requests of peers.
func (f *Finder) Serve(mux rpc.Mux) {
	f.indexRoute().Serve(mux)
	f.route().Serve(mux)
}

func (f *Finder) ask(ctx context.Context, node member.Member, q question) reply {
	answer, err := f.route().Ask(ctx, node, q)
	answer.isIncomplete = err != nil
	if err == nil {
		f.index.confirm(time.Now(), node, answer.IsListed)
	}
	return answer
}

func (f *Finder) answer(_ context.Context, from identity.Name, q question) (reply, error) {
	f.index.isUsed.Store(true)
	answer := reply{Holders: f.index.holders(suffixOf(q.PIN)), IsListed: f.index.isListed.Load()}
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
