package phone

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// FinderPath is the RPC route of a [Finder].
const FinderPath = "/v1/telephone-pins"

const (
	findTimeout = 3 * time.Second
	// collisionTimeout is how long slower nodes may still object to a room that has been found. A dead node must not keep callers out.
	collisionTimeout = 500 * time.Millisecond
)

// Cluster is this node's view of the cluster, with the route [FinderPath].
type Cluster interface {
	Alive() []member.Member
	Policy() *binding.Policy
	Ask(ctx context.Context, peer member.Member, request []byte) ([]byte, error)
}

// Finder finds the room of a PIN among those that any node holds.
type Finder struct {
	Self    identity.Name
	Cluster Cluster
	PINs    pin.Generator
	// Names returns the rooms that this node holds.
	Names func() []string
}

type question struct {
	PIN   string        `json:"pin"`
	Asker identity.Name `json:"asker"`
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
	f.Bound, f.isIncomplete = f.Bound || other.Bound, f.isIncomplete || other.isIncomplete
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
	all := f.answer(q)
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

// ask counts a node of an older release as one that does not answer.
func (f Finder) ask(ctx context.Context, peer member.Member, q question) (answer finding) {
	request, _ := json.Marshal(q) // cannot fail: only strings
	if text, err := f.Cluster.Ask(ctx, peer, request); err != nil || json.Unmarshal(text, &answer) != nil {
		return finding{isIncomplete: true}
	}
	return answer
}

func (f Finder) answer(q question) (answer finding) {
	now := time.Now()
	for _, name := range f.Names() {
		switch {
		case !f.PINs.Opens(now, q.PIN, name):
		case f.Cluster.Policy().Area(name).Has(q.Asker):
			answer.Rooms = append(answer.Rooms, name)
		default:
			answer.Bound = true
		}
	}
	return answer
}

// Handle answers a peer's request.
func (f Finder) Handle(request []byte) ([]byte, bool) {
	var q question
	if json.Unmarshal(request, &q) != nil {
		return nil, false
	}
	response, err := json.Marshal(f.answer(q))
	return response, err == nil
}
