package route

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// world gives every node the same view of the links: 2 ms RTT inside a region, 100 ms between regions. The origin is node 0.
type world struct {
	now      time.Time
	nodes    []Node
	links    map[pair]*Link
	holders  []identity.Name
	planners []*Planner

	unoccupied int
}

func newWorld(regions ...string) *world {
	w := &world{now: start, links: make(map[pair]*Link)}
	for i, region := range regions {
		w.nodes = append(w.nodes, Node{Region: region, Linked: true})
		w.holders, w.planners = append(w.holders, node(i)), append(w.planners, NewPlanner(node(i), "r"))
		for j := range i {
			w.links[pair{j, i}] = &Link{MinRTT: 100 * ms, Up: true, Media: true}
			if region == regions[j] {
				w.links[pair{j, i}].MinRTT = 2 * ms
			}
		}
	}
	return w
}

func (w *world) network(self int) Network {
	t := NewTable(node(self))
	for i := range w.nodes {
		rows := make(map[identity.Name]Link)
		for j := range w.nodes {
			if i != j {
				rows[node(j)] = *w.links[between(i, j)]
			}
		}
		if i != self {
			t.Set(w.now, node(i), rows[node(self)])
			t.remote[node(i)] = &linkState{rows: rows}
		}
	}
	return Network{t, func(n identity.Name) Node { return w.nodes[index(n)] }, w.holders, w.unoccupied}
}

func (w *world) route(self int) Route {
	routes := w.planners[self].Routes(w.now, w.network(self), node(0))
	return append(routes, Route{})[0]
}

// changes calls each every second with node 1's route, and returns how often that changed.
func (w *world) changes(d time.Duration, each func(Route)) (n int) {
	current := w.route(1)
	for range d / time.Second {
		each(current)
		w.now = w.now.Add(time.Second)
		if next := w.route(1); next != current {
			current = next
			n++
		}
	}
	return n
}

func TestIngressSharing(t *testing.T) {
	for name, c := range map[string]struct {
		region string
		change func(*world)
		direct int // of three nodes
	}{
		"one region":          {"us", func(*world) {}, 1},
		"the origin's region": {"eu", func(*world) {}, 3},
		"no region":           {"", func(*world) {}, 3},
		"one node far away":   {"us", func(w *world) { w.links[pair{1, 3}].MinRTT, w.links[pair{2, 3}].MinRTT = 70*ms, 70*ms }, 2},
		"the origin far away": {"us", func(w *world) { w.nodes[0].Region = "us" }, 1},
		"all are draining":    {"us", func(w *world) { w.nodes[1].Draining, w.nodes[2].Draining, w.nodes[3].Draining = true, true, true }, 1},
	} {
		w := newWorld("eu", c.region, c.region, c.region)
		c.change(w)
		direct := 0
		for i := 1; i < 4; i++ {
			if r := w.route(i); r.Via == "" {
				direct++
			} else if r.Role != wire.RoleIngress || w.route(index(r.Via)).Via != "" {
				t.Errorf("%s: node %d takes %v", name, i, r)
			}
		}
		if direct != c.direct {
			t.Errorf("%s: %d direct routes, want %d", name, direct, c.direct)
		}
	}
}

func TestDetourSelection(t *testing.T) {
	outsider := func(w *world, l *Link) { l.Up, w.holders = false, w.holders[:2] }
	for name, c := range map[string]struct {
		change func(w *world, direct *Link)
		want   Route
	}{
		"cut":                 {func(_ *world, l *Link) { l.Up = false }, Route{Via: node(2)}},
		"5 % loss":            {func(_ *world, l *Link) { l.Loss = 50 }, Route{}},
		"10 % loss":           {func(_ *world, l *Link) { l.Loss = 100 }, Route{Via: node(2)}},
		"loss on both routes": {func(w *world, l *Link) { l.Loss, w.links[pair{1, 2}].Loss = 150, 150 }, Route{}},
		"a little slower":     {func(_ *world, l *Link) { l.MinRTT = 250 * ms }, Route{}},
		"much slower":         {func(_ *world, l *Link) { l.MinRTT = 300 * ms }, Route{Via: node(2)}},
		"queuing delay":       {func(_ *world, l *Link) { l.RTT = time.Second }, Route{}},
		"outsider":            {outsider, Route{node(2), wire.RoleTransit}},
		"barred outsider":     {func(w *world, l *Link) { outsider(w, l); w.nodes[2].Forbidden = true }, Route{}},
		"unlinked outsider":   {func(w *world, l *Link) { outsider(w, l); w.links[pair{0, 2}].Media = false }, Route{}},
	} {
		w := newWorld("eu", "us", "ap")
		c.change(w, w.links[pair{0, 1}])
		w.changes(5*time.Second, func(Route) {})
		if got := w.route(1); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// TestRoutesDoNotOscillate counts the route changes in an hour.
func TestRoutesDoNotOscillate(t *testing.T) {
	for name, c := range map[string]struct {
		each func(direct *Link, r Route, random *rand.Rand)
		max  int
	}{
		"RTT around the threshold":  {func(l *Link, _ Route, r *rand.Rand) { l.MinRTT = time.Duration(230+r.IntN(80)) * ms }, 1},
		"loss around the threshold": {func(l *Link, _ Route, r *rand.Rand) { l.Loss = uint16(50 + r.IntN(80)) }, 1},
		"a link that flaps":         {func(l *Link, _ Route, r *rand.Rand) { l.Up = r.IntN(3) > 0 }, 9},
		"loss only while in use": {func(l *Link, r Route, _ *rand.Rand) {
			l.Loss = 0
			if r.Via == "" {
				l.Loss = 200
			}
		}, 2 * (5 + 12)}, // five doublings, then one attempt in five minutes
	} {
		w, random := newWorld("eu", "us", "ap"), rand.New(rand.NewPCG(1, 2))
		n := w.changes(time.Hour, func(r Route) { c.each(w.links[pair{0, 1}], r, random) })
		t.Logf("%s: %d changes", name, n)
		if n == 0 || n > c.max {
			t.Errorf("%s: want 1 to %d changes", name, c.max)
		}
	}
}

func TestBackupStaysOffThePath(t *testing.T) {
	for name, c := range map[string]struct {
		path, downstream, forbidden []identity.Name
		want                        identity.Name
	}{
		"a third region":               {path(0, 1), nil, nil, node(4)},
		"never a possible leaf":        {path(0, 1), nil, path(4, 5), ""},
		"not a subscriber or its leaf": {path(0, 1), path(4), nil, ""},
		"a leaf stays in its region":   {path(0, 1, 2), nil, nil, node(3)},
		"not the relay of its ingress": {path(0, 3, 1, 2), nil, nil, ""},
	} {
		w := newWorld("eu", "us", "us", "us", "ap", "ap")
		for i := range w.nodes {
			w.nodes[i].Forbidden = slices.Contains(c.forbidden, node(i))
		}
		self := index(c.path[len(c.path)-1])
		got := w.planners[self].Backup(w.now, w.network(self), c.path, c.downstream, "")
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestReachableIsNotRecomputedForJitter(t *testing.T) {
	table := NewTable(node(0))
	table.Set(start, node(1), Link{Up: true})
	learn := func(seq uint64, up bool) []identity.Name {
		rows := []wire.LinkRow{{Node: node(2), RTT: time.Duration(seq) * ms, Up: up}}
		if err := table.Learn(start, node(1), wire.LinkState{Seq: seq, Rows: rows}); err != nil {
			t.Fatal(err)
		}
		return table.Reachable(start)
	}
	if a, b := learn(1, true), learn(2, true); &a[0] != &b[0] {
		t.Error("a change of RTT recomputes the list")
	}
	if got := learn(3, false); !slices.Equal(got, path(1)) {
		t.Errorf("after a cut: %v", got)
	}
}

// Node 2 must forward from node 0 to node 1.
func TestTransitNeedsMediaConnections(t *testing.T) {
	noMedia := func(t *Table, from, to int) { t.remote[node(from)].rows[node(to)] = Link{Up: true} }
	for name, c := range map[string]struct {
		change func(*Table)
		want   bool
	}{
		"first leg":    {func(t *Table) { noMedia(t, 0, 2) }, false},
		"second leg":   {func(t *Table) { noMedia(t, 2, 1) }, false},
		"unknown rows": {func(t *Table) { delete(t.remote, node(0)); delete(t.remote[node(2)].rows, node(1)) }, true},
		"stale row":    {func(t *Table) { noMedia(t, 0, 2); t.Set(start, node(0), Link{}) }, true},
	} {
		n := newWorld("eu", "us", "ap").network(1)
		c.change(n.Table)
		if got := n.forwards(node(2), node(0)); got != c.want {
			t.Errorf("%s: forwards = %t", name, got)
		}
	}
}

func TestMediaConnectionIsAnnouncedAtOnce(t *testing.T) {
	table := NewTable(node(0))
	table.Linked(node(1), wire.Version)
	for i, media := range []bool{false, true, false} {
		now := start.Add(time.Duration(i) * 100 * ms)
		table.Set(now, node(1), Link{Up: true, Media: media})
		if len(table.Announce(now)) == 0 {
			t.Errorf("change %d is not announced", i)
		}
	}
}

func TestOnlyImprovementsWaitForTheNextSearch(t *testing.T) {
	w := newWorld(strings.Split("abcdefghijklmnopqrstu", "")...)
	var backup identity.Name
	plan := func(after time.Duration) identity.Name {
		w.now = w.now.Add(after)
		backup = w.planners[1].Backup(w.now, w.network(1), w.holders[:2], nil, backup)
		return backup
	}
	first := plan(0)
	w.route(1)
	w.links[between(0, 1)].Up = false
	if w.route(1).Via == "" {
		t.Error("a failed link waits for its detour")
	}
	w.links[between(0, 20)].MinRTT = ms
	if plan(250*ms) != first || plan(250*ms) != node(20) {
		t.Error("among 20 peers, a better backup must be found after 500 ms")
	}
	w.links[between(0, 20)].Up = false
	if plan(ms) != first {
		t.Error("a failed backup stays")
	}
}

// BenchmarkSteadyPlan is what a room does twice a second for each origin, among 200 nodes in 20 regions.
func BenchmarkSteadyPlan(b *testing.B) {
	regions := make([]string, 200)
	for i := range regions {
		regions[i] = string(rune('a' + i%20))
	}
	w := newWorld(regions...)
	n, nodes := w.network(1), make(map[identity.Name]Node)
	for i, member := range w.nodes {
		nodes[node(i)] = member
	}
	n.Node = func(name identity.Name) Node { return nodes[name] }
	n.Holders = w.holders[:2]
	var backup identity.Name
	for b.Loop() {
		w.planners[1].Routes(w.now, n, node(0))
		backup = w.planners[1].Backup(w.now, n, n.Holders, nil, backup)
		w.now = w.now.Add(500 * ms)
	}
}

func TestIngressWithParticipantsComesFirst(t *testing.T) {
	w := newWorld("eu", "us", "us", "us")
	w.unoccupied = 2
	for _, order := range [][3]int{{1, 2, 3}, {2, 1, 3}, {3, 1, 2}} {
		w.holders = []identity.Name{node(0), node(order[0]), node(order[1]), node(order[2])}
		if got := w.route(order[2]).Via; got != node(order[0]) {
			t.Errorf("the ingress is %q, want %s", got, node(order[0]))
		}
	}
}
