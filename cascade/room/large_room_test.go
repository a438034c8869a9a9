package room

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// largeRoom delivers messages after 100 ms, and counts the copies of the room state.
type largeRoom struct {
	*harness
	names  []identity.Name
	states int
}

func newLargeRoom(t *testing.T) *largeRoom {
	r := &largeRoom{names: []identity.Name{alpha, bravo}}
	for i := range manyPeers {
		r.names = append(r.names, identity.Name(fmt.Sprintf("nodeaaaaa%c", 'a'+i)))
	}
	r.harness = newHarness(t, r.names...)
	for range 50 {
		r.step()
	}
	r.states = 0
	return r
}

func isState(e envelope) bool {
	_, ok := e.message.(State)
	return ok
}

func (r *largeRoom) step() {
	arriving := r.inboxes
	r.inboxes = map[identity.Name][]envelope{}
	r.now = r.now.Add(100 * time.Millisecond)
	for _, name := range r.names {
		for _, e := range arriving[name] {
			if isState(e) {
				r.states++
			}
			effects, err := r.rooms[name].Receive(r.now, e.from, e.message)
			if err != nil {
				r.Fatal(err)
			}
			r.apply(name, effects)
		}
		r.apply(name, r.rooms[name].Tick(r.now))
	}
}

func TestCommitsInFlightCostALargeRoomNoState(t *testing.T) {
	r := newLargeRoom(t)
	for i := range 60 {
		r.write(alpha, "subject", fmt.Sprint(i))
		if shards := r.inboxes[bravo][len(r.inboxes[bravo])-1].message.(Commit).Shards; len(shards) > 0 {
			t.Fatalf("a commit without a restriction names %d shards", len(shards))
		}
		r.step()
	}
	if r.states > 0 {
		t.Errorf("%d copies of the room state, although nothing was lost", r.states)
	}
}

func TestLargeRoomRepairsALostCommit(t *testing.T) {
	r := newLargeRoom(t)
	r.write(alpha, "subject", "lost")
	r.inboxes[bravo] = nil
	for range 30 {
		r.step()
	}
	if got := r.rooms[bravo].Value("subject"); got != "lost" {
		t.Errorf("the subject is %q after 3 s", got)
	}
}

func TestLargeRoomSendsItsRestrictionsBeforeOccupants(t *testing.T) {
	r := newLargeRoom(t)
	r.join(alpha, "00000001")
	r.write(alpha, "password", "secret")
	effects, err := r.rooms[alpha].Receive(r.now, delta, Digest{Mine: ShardVersion{Incarnation: 1}})
	r.apply(alpha, effects)
	if err != nil || !slices.ContainsFunc(r.inboxes[delta], isState) {
		t.Errorf("a new peer gets %v, error %v", r.inboxes[delta], err)
	}
}
