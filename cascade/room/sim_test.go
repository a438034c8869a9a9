package room

import (
	"fmt"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/tools/tier"
)

const simSteps = 300

// simulate runs one seed and returns the world with its failures.
func simulate(seed uint64) *world {
	w := newWorld(seed)
	for range simSteps {
		w.step()
		if len(w.failures) > 0 {
			return w
		}
	}
	w.joinWithSameID()
	clear(w.brokenLinks)
	w.updateRoutes()
	w.run(gracePeriod + 10*time.Second)
	w.checkConverged()
	w.checkNoLeaks()
	return w
}

// checkConverged compares all nodes with each other and with the clients that really exist.
func (w *world) checkConverged() {
	if len(w.failures) > 0 {
		return
	}
	var first *node
	truth := map[EndpointID]*node{}
	for _, n := range w.nodes {
		for id := range n.clients {
			truth[id] = n
		}
		if n.room != nil && first == nil {
			first = n
		}
	}
	for _, n := range w.nodes {
		if n.room == nil {
			continue
		}
		members := n.room.Occupants()
		if len(members) != len(truth) {
			w.fail("%s: shows %d, there are %d", n.name, len(members), len(truth))
		}
		for _, m := range members {
			at := truth[m.Endpoint]
			if at == nil || at.name != m.Node {
				w.fail("%s: shows %s at %s, it is at %v", n.name, m.Endpoint, m.Node, at)
			} else if c := at.clients[m.Endpoint]; c.joined != m.Joined || c.epoch != m.Epoch {
				w.fail("%s: shows another occupancy of %s", n.name, m.Endpoint)
			} else if own := at.room.local.occupants[m.Endpoint]; !own.visiblyEqual(m.Occupant) {
				w.fail("%s: has an outdated record of %s: %s", n.name, m.Endpoint, cmp.Diff(own, m.Occupant))
			}
		}
		w.compare(first, n)
		w.checkAdmission(n)
	}
}

func (w *world) compare(a, b *node) {
	if d := cmp.Diff(a.room.Values(), b.room.Values()); d != "" {
		w.fail("room states of %s and %s: %s", a.name, b.name, d)
	}
	if d := cmp.Diff(a.room.Snapshot(), b.room.Snapshot()); d != "" {
		w.fail("registers of %s and %s: %s", a.name, b.name, d)
	}
	if a.room.Sequencer() != b.room.Sequencer() {
		w.fail("sequencer of %s is %s, of %s %s", a.name, a.room.Sequencer(), b.name, b.room.Sequencer())
	}
	if s := w.node(b.room.Sequencer()); s == nil || s.room == nil {
		w.fail("sequencer %q does not hold the room", b.room.Sequencer())
	}
	if n := len(b.room.store.registers[FieldMeeting.Key]); n != 1 {
		w.fail("%s: the room state is that of %d meetings", b.name, n)
	}
	for key, registers := range b.room.store.registers {
		want, got := w.registers(b.room.store.context, key), map[Dot]string{}
		for _, g := range registers {
			got[g.Dot] = g.Value
		}
		if d := cmp.Diff(want, got); d != "" {
			w.fail("%s: registers of %s: %s", b.name, key, d)
		}
	}
	for _, c := range w.commits {
		for _, write := range c.Writes {
			if b.room.store.registers[write.Key] == nil && len(w.registers(b.room.store.context, write.Key)) > 0 {
				w.fail("%s: field %s is lost", b.name, write.Key)
			}
		}
	}
}

// checkAdmission looks for occupants who would not be in the room if every node had known of the locks.
func (w *world) checkAdmission(n *node) {
	for _, key := range []string{keyPassword, keyMembersOnly} {
		for _, g := range n.room.store.registers[key] {
			l := w.locks[g.Dot]
			if l == nil {
				continue
			}
			for id, c := range n.clients {
				_, heardOf := g.Shards[n.name]
				if wasFirst := l.first && !heardOf && c.joined < g.Dot.Term.Since; !wasFirst && !l.admits(c, occupancy{id, c.joined}) {
					w.fail("%s: %s is in without having passed %s=%s (moved %v, joined %v, first %v, written by %s, stays %v, shards %v)", n.name, id, g.Key, g.Value, c.moved, c.joined, l.first, g.Dot.Term.Node, n.room.local.occupants[id].since, g.Shards)
				}
			}
		}
	}
	for _, m := range n.room.Occupants() {
		if kick, ok := n.room.store.kickOf(m.Occupant); ok {
			w.fail("%s: %s was kicked by %s and is there", n.name, m.Endpoint, kick.Actor)
		}
	}
}

// checkNoLeaks removes all clients and checks that no state is left behind.
func (w *world) checkNoLeaks() {
	if len(w.failures) > 0 {
		return
	}
	w.keepRooms = true
	for _, n := range w.nodes {
		for id := range n.clients {
			n.remove(Removal{Endpoint: id, Cause: ByItself})
		}
	}
	w.run(gracePeriod + 10*time.Second)
	for _, n := range w.nodes {
		if n.room == nil {
			continue
		}
		r := n.room
		if len(r.view.entries)+len(r.admissions)+len(r.local.occupants)+len(r.local.moving)+r.local.bytes > 0 {
			w.fail("%s: %d view entries, %d admissions, %d occupants, %d moving, %d bytes leaked", n.name, len(r.view.entries), len(r.admissions), len(r.local.occupants), len(r.local.moving), r.local.bytes)
		}
		for _, p := range r.peers.byName {
			if len(p.shard.occupants)+len(p.shard.moving)+p.shard.bytes+len(p.snapshot.occupants)+len(p.state.registers) > 0 || p.needsReply() {
				w.fail("%s: of %s %d occupants, %d moving, %d bytes leaked", n.name, p.name, len(p.shard.occupants), len(p.shard.moving), p.shard.bytes)
			}
		}
		if len(r.peers.byName) > len(w.nodes)+1 || len(r.peers.knownVersions) > len(w.nodes)+1 {
			w.fail("%s: %d peers, %d known", n.name, len(r.peers.byName), len(r.peers.knownVersions))
		}
	}
}

func (n *node) String() string { return string(n.name) }

// TestSimulation runs random meetings. ATOLL_SEEDS sets their number; ATOLL_SEED runs a single one.
func TestSimulation(t *testing.T) {
	tier.Sim(t)
	if s := os.Getenv("ATOLL_SEED"); s != "" {
		seed, _ := strconv.ParseUint(s, 10, 64)
		for _, line := range simulate(seed).failures {
			t.Error(line)
		}
		return
	}
	seeds := 300
	if testing.Short() {
		seeds = 20
	}
	if s := os.Getenv("ATOLL_SEEDS"); s != "" {
		seeds, _ = strconv.Atoi(s)
	}
	stats := map[string]int{}
	var mu sync.Mutex
	var next, failed atomic.Int64
	var wait sync.WaitGroup
	for range 2 {
		wait.Go(func() {
			for failed.Load() < 3 {
				seed := uint64(next.Add(1) - 1)
				if seed >= uint64(seeds) {
					return
				}
				w := simulate(seed)
				mu.Lock()
				for k, v := range w.stats {
					stats[k] += v
				}
				if len(w.failures) > 0 {
					failed.Add(1)
					t.Errorf("ATOLL_SEED=%d:", seed)
					for _, line := range w.failures {
						t.Error(line)
					}
				}
				mu.Unlock()
			}
		})
	}
	wait.Wait()
	t.Log(seeds, "seeds:", fmt.Sprint(stats))
}
