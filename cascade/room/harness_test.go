package room

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	alpha = identity.Name("alphaaaaaa")
	bravo = identity.Name("bravoaaaaa")
	delta = identity.Name("deltaaaaaa")
)

// harness holds a few replicas, whose messages the test delivers itself.
type harness struct {
	*testing.T
	now     time.Time
	rooms   map[identity.Name]*Replica
	inboxes map[identity.Name][]envelope // by receiver
	// partitioned drops every message that is sent.
	partitioned bool
	digests     []Digest                   // every digest that was sent
	effects     map[identity.Name][]Effect // all effects except Send
}

type envelope struct {
	from    identity.Name
	message Message
}

func newHarness(t *testing.T, names ...identity.Name) *harness {
	b := &harness{T: t, now: epoch, rooms: map[identity.Name]*Replica{}, inboxes: map[identity.Name][]envelope{}, effects: map[identity.Name][]Effect{}}
	for _, name := range names {
		b.rooms[name] = NewReplica(Config{Schema: testSchema, Self: name, Room: "room", Incarnation: uint64(At(b.now))})
	}
	for _, name := range names {
		b.apply(name, b.rooms[name].SetReachable(b.now, names))
		b.apply(name, b.rooms[name].SetPeers(b.now, names))
	}
	b.apply(names[0], b.rooms[names[0]].Create(b.now, "meeting"))
	b.settle()
	b.take()
	return b
}

func (b *harness) apply(name identity.Name, effects []Effect) {
	for _, e := range effects {
		if s, ok := e.(Send); !ok {
			b.effects[name] = append(b.effects[name], e)
		} else if !b.partitioned {
			if d, ok := s.Message.(Digest); ok {
				b.digests = append(b.digests, d)
			}
			b.inboxes[s.To] = append(b.inboxes[s.To], envelope{name, cloneMessage(s.Message)})
		}
	}
}

// settle delivers all messages and runs the timers, for three seconds.
func (b *harness) settle() {
	b.Helper()
	for range 30 {
		for _, name := range []identity.Name{alpha, bravo, delta} {
			b.deliver(name)
		}
		b.now = b.now.Add(100 * time.Millisecond)
	}
}

// deliver delivers a node's messages and runs its timers.
func (b *harness) deliver(name identity.Name) {
	b.Helper()
	r := b.rooms[name]
	for len(b.inboxes[name]) > 0 {
		l := b.inboxes[name][0]
		b.inboxes[name] = b.inboxes[name][1:]
		if r == nil {
			continue
		}
		effects, err := r.Receive(b.now, l.from, l.message)
		if err != nil {
			b.Errorf("%s rejects %+v: %v", name, l.message, err)
		}
		b.apply(name, effects)
	}
	if r != nil {
		b.apply(name, r.Tick(b.now))
	}
}

// runFor calls settle until at least d has passed.
func (b *harness) runFor(d time.Duration) {
	b.Helper()
	for end := b.now.Add(d); b.now.Before(end); {
		b.settle()
	}
}

// sleep advances the time and drops all messages.
func (b *harness) sleep(d time.Duration) {
	for end := b.now.Add(d); b.now.Before(end); b.now = b.now.Add(100 * time.Millisecond) {
		for name, r := range b.rooms {
			b.apply(name, r.Tick(b.now))
		}
	}
	clear(b.inboxes)
}

// take returns the effects since the last call.
func (b *harness) take() map[identity.Name][]Effect {
	e := b.effects
	b.effects = map[identity.Name][]Effect{}
	return e
}

// want compares a node's effects with their descriptions.
func (b *harness) want(name identity.Name, effects []Effect, want ...string) {
	b.Helper()
	var got []string
	for _, e := range effects {
		got = append(got, describe(e))
	}
	if d := cmp.Diff(want, got); d != "" {
		b.Errorf("effects at %s (-want +got):\n%s", name, d)
	}
}

// occupantEffects drops the effects that concern the room state and the sequencer.
func occupantEffects(effects []Effect) []Effect {
	return slices.DeleteFunc(effects, func(e Effect) bool {
		switch e.(type) {
		case StateChanged, SequencerChanged:
			return true
		}
		return false
	})
}

func describe(e Effect) string {
	switch e := e.(type) {
	case Appeared:
		return fmt.Sprintf("appeared %s %s", e.Node, e.Endpoint)
	case Changed:
		return fmt.Sprintf("changed %s %s", e.Node, e.Endpoint)
	case Vanished:
		return fmt.Sprintf("vanished %s %s %d%s", e.Node, e.Endpoint, e.Cause, e.Reason)
	case Groupchat:
		return fmt.Sprintf("heard %s %s", e.From, e.ID)
	case StateChanged:
		return fmt.Sprintf("state %v", e.Keys)
	case Readmit:
		return fmt.Sprintf("readmit %s %s", e.Endpoint, e.Key)
	case Evict:
		return fmt.Sprintf("evict %s %d%s", e.Endpoint, e.Cause, e.Reason)
	case Stale:
		return fmt.Sprintf("stale %s %s", e.Node, e.Endpoint)
	case SequencerChanged:
		return fmt.Sprintf("sequencer %s", e.Node)
	}
	return fmt.Sprintf("%T", e)
}

func (b *harness) join(name identity.Name, id EndpointID) {
	b.apply(name, b.rooms[name].Put(b.now, Occupant{Endpoint: id, JID: "user@" + string(id)}))
}

func (b *harness) write(name identity.Name, key, value string) {
	b.Helper()
	effects, err := b.rooms[name].Write(b.now, []Write{{key, value}})
	if err != nil {
		b.Fatalf("%s may not write: %v", name, err)
	}
	b.apply(name, effects)
}

// partition makes alpha and bravo unreachable for each other.
func (b *harness) partition() {
	b.partitioned = true
	b.apply(alpha, b.rooms[alpha].SetReachable(b.now, nil))
	b.apply(bravo, b.rooms[bravo].SetReachable(b.now, nil))
}

func (b *harness) heal() {
	b.partitioned = false
	for _, pair := range [][2]identity.Name{{alpha, bravo}, {bravo, alpha}} {
		b.apply(pair[0], b.rooms[pair[0]].SetReachable(b.now, []identity.Name{pair[1]}))
		b.apply(pair[0], b.rooms[pair[0]].LinkUp(b.now, pair[1]))
	}
	b.settle()
}
