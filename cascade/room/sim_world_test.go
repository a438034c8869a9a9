package room

import (
	"cmp"
	"container/heap"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// world simulates a few nodes, one room that they may hold, and the network between them. It is deterministic for a
// seed.
//
// Messages between two nodes keep their order and are lost only when their route fails. A route is the direct link or
// two links over a third node. Nodes learn with a delay which nodes are reachable and which hold the room.
type world struct {
	rand        *rand.Rand
	now         time.Duration
	nodes       []*node
	queue       events
	count       int
	brokenLinks map[[2]int]bool
	// since is when two nodes' unbroken connectivity began, or -1 while they have no route.
	since map[[2]int]time.Duration
	last  map[[2]int]time.Duration // arrival time of the last message in each direction
	// sendsEnd makes nodes answer a digest for a room that they do not hold with an End.
	sendsEnd bool
	// syncedClocks removes the skew and rounds delays to 100 ms, so that timestamps often collide.
	syncedClocks bool
	failures     []string

	commits   map[Dot]Commit
	locks     map[Dot]*lock
	clients   map[occupancy]*client
	ids       int
	keepRooms bool // no node leaves the room
	stats     map[string]int
}

// node is one process, running or crashed.
type node struct {
	world          *world
	index          int
	name           identity.Name
	skew           time.Duration
	alive          bool
	generation     int
	released       bool // it left the room cleanly
	omitsSums      bool // its digests carry no context checksums
	incarnation    uint64
	room           *Replica
	clients        map[EndpointID]*client
	reach          map[identity.Name]bool
	leases         map[identity.Name]time.Duration // when the directory last saw each lease
	publishedState []State                         // the room state in the node's lease
	trace          *trace
	todo           []func()
}

// client is a participant that really exists, whatever the replicas show.
type client struct {
	id          EndpointID
	joined      Time
	epoch       Epoch
	since       Context // context of the room state when it joined
	said        int
	moved       bool
	duplicateID bool // another client with its id joined elsewhere at the same time
	// recoveredAt is when it resumed after its node crashed.
	recoveredAt time.Duration
}

type lock struct {
	dot   Dot
	key   string
	in    map[occupancy]bool // the occupancies that predate the lock and may stay
	first bool               // it replaced no other lock
}

type occupancy struct {
	id     EndpointID
	joined Time
}

type event struct {
	at    time.Duration
	order int
	do    func()
}

type events []event

func (e events) Len() int { return len(e) }
func (e events) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(e[i].at, e[j].at), cmp.Compare(e[i].order, e[j].order)) < 0
}
func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)   { *e = append(*e, x.(event)) }
func (e *events) Pop() any {
	last := (*e)[len(*e)-1]
	*e = (*e)[:len(*e)-1]
	return last
}

var epoch = time.Date(2026, 8, 1, 12, 0, 0, 0, time.UTC)

func newWorld(seed uint64) *world {
	w := &world{
		rand: rand.New(rand.NewPCG(seed, 4)), brokenLinks: map[[2]int]bool{}, since: map[[2]int]time.Duration{}, last: map[[2]int]time.Duration{},
		commits: map[Dot]Commit{}, locks: map[Dot]*lock{}, clients: map[occupancy]*client{}, stats: map[string]int{},
	}
	w.sendsEnd = w.rand.IntN(3) > 0
	w.syncedClocks = w.rand.IntN(3) == 0
	for i := range 4 + w.rand.IntN(2) {
		n := &node{world: w, index: i, name: identity.Name(fmt.Sprintf("%c%c%c%c%c%c%c%c%c2", 'a'+i, 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'))}
		if !w.syncedClocks {
			n.skew = w.randomSkew()
		}
		w.nodes = append(w.nodes, n)
		n.start()
	}
	w.updateRoutes()
	for _, n := range w.nodes {
		n.updateReachable()
		n.refreshDirectory()
	}
	return w
}

func (w *world) randomSkew() time.Duration {
	return time.Duration(w.rand.Int64N(int64(58*time.Second))) - 29*time.Second
}

func (w *world) between(a, b time.Duration) time.Duration {
	d := a + time.Duration(w.rand.Int64N(int64(b-a)))
	if w.syncedClocks {
		return d.Round(100 * time.Millisecond)
	}
	return d
}

func (w *world) after(d time.Duration, do func()) {
	w.count++
	heap.Push(&w.queue, event{w.now + d, w.count, do})
}

func (w *world) fail(format string, args ...any) {
	if len(w.failures) < 10 {
		w.failures = append(w.failures, fmt.Sprintf("%8.3fs: ", w.now.Seconds())+fmt.Sprintf(format, args...))
	}
}

// run advances the time by d.
func (w *world) run(d time.Duration) {
	end := w.now + d
	for len(w.failures) == 0 {
		at := end
		var due *node
		for _, n := range w.nodes {
			if n.room == nil {
				continue
			}
			if next := n.room.Next(); !next.IsZero() {
				if t := max(next.Sub(epoch)-n.skew, w.now); t < at {
					at, due = t, n
				}
			}
		}
		if len(w.queue) > 0 && w.queue[0].at <= at {
			e := heap.Pop(&w.queue).(event)
			w.now = max(w.now, e.at)
			e.do()
			continue
		}
		w.now = at
		if due == nil {
			return
		}
		before := due.room.Next()
		due.do(func() []Effect { return due.room.Tick(due.clock()) })
		if due.room != nil && due.room.Next().Equal(before) && !before.After(due.clock()) {
			w.fail("%s: a tick at %v leaves a timer due", due.name, before)
		}
	}
}

func pair(i, j int) [2]int { return [2]int{min(i, j), max(i, j)} }

func (w *world) direct(i, j int) bool {
	return w.nodes[i].alive && w.nodes[j].alive && !w.brokenLinks[pair(i, j)]
}

// route returns the links from one node to another.
func (w *world) route(i, j int) (links [][2]int, ok bool) {
	if w.direct(i, j) {
		return [][2]int{pair(i, j)}, true
	}
	for k := range w.nodes {
		if k != i && k != j && w.direct(i, k) && w.direct(k, j) {
			return [][2]int{pair(i, k), pair(k, j)}, true
		}
	}
	return nil, false
}

// updateRoutes recomputes the routes after a network change and schedules when the nodes learn of it.
func (w *world) updateRoutes() {
	for i := range w.nodes {
		for j := range i {
			_, ok := w.route(i, j)
			since, had := w.since[pair(i, j)]
			had = had && since >= 0
			switch {
			case ok && !had:
				w.since[pair(i, j)] = w.now
			case !ok:
				w.since[pair(i, j)] = -1
			}
			if ok {
				a, b := w.nodes[i], w.nodes[j]
				w.after(w.between(10*time.Millisecond, 600*time.Millisecond), func() { a.linkUp(b.name) })
				w.after(w.between(10*time.Millisecond, 600*time.Millisecond), func() { b.linkUp(a.name) })
			}
		}
	}
	for _, n := range w.nodes {
		w.after(w.between(100*time.Millisecond, 2*time.Second), n.updateReachable)
	}
}

func (w *world) node(name identity.Name) *node {
	for _, n := range w.nodes {
		if n.name == name {
			return n
		}
	}
	return nil
}

// send schedules the delivery of a message, if there is a route.
func (w *world) send(from *node, to identity.Name, m Message) {
	n := w.node(to)
	if n == nil {
		return
	}
	if d, ok := m.(Digest); ok && (from.omitsSums || n.omitsSums) {
		d.Sum = 0
		m = d
	}
	links, ok := w.route(from.index, n.index)
	if !ok {
		return
	}
	d := [2]int{from.index, n.index}
	at := max(w.now+time.Duration(len(links))*w.between(time.Millisecond, 200*time.Millisecond), w.last[d])
	w.last[d] = at
	m = cloneMessage(m)
	fromLife, toLife := from.generation, n.generation
	w.after(at-w.now, func() {
		for _, l := range links {
			if !w.direct(l[0], l[1]) || w.lossyUntil(l) > w.now {
				return
			}
		}
		if from.generation == fromLife && n.generation == toLife {
			n.receive(from.name, m)
		}
	})
}

// lossyUntil returns until when messages on a link are lost.
func (w *world) lossyUntil(l [2]int) time.Duration { return w.last[[2]int{-1 - l[0], -1 - l[1]}] }

// flap breaks a link for a moment.
func (w *world) flap(i, j int) {
	w.last[[2]int{-1 - min(i, j), -1 - max(i, j)}] = w.now + w.between(0, 300*time.Millisecond)
	w.after(300*time.Millisecond, w.updateRoutes)
}

func (n *node) clock() time.Time { return epoch.Add(n.world.now + n.skew) }

// start starts the process with empty memory.
func (n *node) start() {
	n.alive, n.clients, n.leases, n.reach = true, map[EndpointID]*client{}, map[identity.Name]time.Duration{}, nil
	n.generation++
	n.omitsSums = n.world.rand.IntN(4) == 0
	n.room = nil
	if !n.world.syncedClocks {
		n.incarnation = 0
	}
}

// crash kills the process.
func (n *node) crash() {
	n.alive, n.room, n.clients, n.todo = false, nil, nil, nil
	n.generation++
	n.world.updateRoutes()
}

// updateReachable tells the node which nodes are reachable.
func (n *node) updateReachable() {
	n.reach = map[identity.Name]bool{}
	for _, o := range n.world.nodes {
		if _, ok := n.world.route(n.index, o.index); ok && o != n {
			n.reach[o.name] = true
		}
	}
	if n.room != nil {
		n.do(func() []Effect {
			return n.room.SetReachable(n.clock(), slices.Collect(maps.Keys(n.reach)))
		})
	}
}

// refreshDirectory periodically tells the node which nodes hold the room.
func (n *node) refreshDirectory() {
	w := n.world
	w.after(w.between(300*time.Millisecond, 1500*time.Millisecond), n.refreshDirectory)
	if !n.alive {
		return
	}
	for _, o := range w.nodes {
		_, ok := w.route(n.index, o.index)
		switch {
		case o == n:
		case ok && o.room != nil:
			n.leases[o.name] = w.now
		case ok && o.released || w.now-n.leases[o.name] > 30*time.Second:
			delete(n.leases, o.name)
		}
	}
	if n.room == nil {
		return
	}
	n.do(func() []Effect { return n.room.SetPeers(n.clock(), n.holders()) })
	n.publishedState = []State{n.room.Snapshot()}
}

// holders always includes an unreachable observer, to which every commit is addressed.
func (n *node) holders() []identity.Name { return append(slices.Sorted(maps.Keys(n.leases)), observer) }

const observer = "observer22"

func (n *node) linkUp(name identity.Name) {
	if n.room != nil {
		n.do(func() []Effect { return n.room.LinkUp(n.clock(), name) })
	}
}

func (n *node) receive(from identity.Name, m Message) {
	if n.room == nil {
		if _, ok := m.(Digest); ok && n.world.sendsEnd {
			n.world.send(n, from, End{})
		}
		return
	}
	n.do(func() []Effect {
		effects, err := n.room.Receive(n.clock(), from, m)
		if err != nil {
			n.world.fail("%s rejects %T from %s: %v", n.name, m, from, err)
		}
		return effects
	})
}

// openRoom makes the node hold the room. It claims the room at the directory, which does not always answer in time, and
// then adopts the directory's room state or creates a new one.
func (n *node) openRoom() {
	w := n.world
	n.incarnation++
	if !w.syncedClocks {
		n.incarnation = max(uint64(At(n.clock())), n.incarnation)
	}
	n.room = NewReplica(Config{Schema: testSchema, Self: n.name, Room: "room", Incarnation: n.incarnation})
	n.trace, n.released = newTrace(n), false
	room := n.room
	var states []State
	if w.rand.IntN(8) > 0 {
		for _, o := range w.nodes {
			if _, ok := w.route(n.index, o.index); ok && o != n && o.room != nil && (states == nil || w.rand.IntN(2) == 0) {
				states = slices.Concat(states, o.publishedState)
				n.leases[o.name] = w.now
			}
		}
	}
	n.do(func() []Effect { return room.SetReachable(n.clock(), slices.Collect(maps.Keys(n.reach))) })
	n.do(func() []Effect { return room.SetPeers(n.clock(), n.holders()) })
	n.do(func() []Effect { return room.Adopt(n.clock(), states) })
	w.ids++
	meeting := fmt.Sprintf("meeting-%d", w.ids)
	n.do(func() []Effect { return room.Create(n.clock(), meeting) })
	n.publishedState = []State{room.Snapshot()}
}

// leaveLater leaves the room after a delay if the node has no clients in it.
func (n *node) leaveLater() {
	if len(n.clients) > 0 || n.world.keepRooms {
		return
	}
	room, life := n.room, n.generation
	n.world.after(n.world.between(0, 3*time.Second), func() {
		if n.generation == life && n.room == room && room != nil && len(n.clients)+len(room.local.occupants) == 0 && !n.world.keepRooms {
			n.do(func() []Effect { return room.Leave(n.clock()) })
			n.room, n.released = nil, true
		}
	})
}

// do calls the replica and applies the effects.
func (n *node) do(call func() []Effect) {
	if n.room == nil {
		return
	}
	room := n.room
	effects := call()
	n.trace.follow(effects)
	for _, e := range effects {
		switch e := e.(type) {
		case Send:
			if c, ok := e.Message.(Commit); ok && e.To == observer {
				n.checkCommit(c)
			}
			n.world.send(n, e.To, e.Message)
		case Evict:
			n.later(room, func() { n.remove(e.Removal) })
		case MeetingChanged:
			n.later(room, n.admitAgain)
		case Readmit:
			n.checkReadmit(e)
			n.later(room, func() { n.remove(Removal{Endpoint: e.Endpoint, Cause: Failed, Reason: "password"}) })
		}
	}
	if told := slices.ContainsFunc(effects, func(e Effect) bool { _, send := e.(Send); return !send }); told || n.world.rand.IntN(16) == 0 {
		n.trace.check()
	}
	for len(n.todo) > 0 {
		next := n.todo[0]
		n.todo = n.todo[1:]
		next()
	}
}

// admitAgain lets the clients into the meeting that has replaced theirs, unless that is locked.
func (n *node) admitAgain() {
	n.world.stats["meetings replaced"]++
	for _, o := range n.room.local.sorted() {
		if n.room.IsRestricted() {
			n.remove(Removal{Endpoint: o.Endpoint, Cause: Kicked})
		} else {
			n.do(func() []Effect { return n.room.Admit(n.clock(), o.Endpoint) })
		}
	}
}

func (n *node) later(room *Replica, f func()) {
	n.todo = append(n.todo, func() {
		if n.room == room {
			f()
		}
	})
}

func (n *node) remove(why Removal) {
	delete(n.clients, why.Endpoint)
	n.do(func() []Effect { return n.room.Remove(n.clock(), why) })
	n.leaveLater()
}

// cloneMessage returns a deep copy, so that the receiver shares nothing with the sender.
func cloneMessage(m Message) Message {
	switch m := m.(type) {
	case Digest:
		m.Context = maps.Clone(m.Context)
		return m
	case Ops:
		m.Ops = slices.Clone(m.Ops)
		for i, op := range m.Ops {
			if op.Put != nil {
				o := cloneOccupant(*op.Put)
				m.Ops[i].Put = &o
			}
		}
		return m
	case Snapshot:
		m.Occupants = slices.Clone(m.Occupants)
		for i, o := range m.Occupants {
			m.Occupants[i] = cloneOccupant(o)
		}
		return m
	case Commit:
		m.Seen, m.Shards, m.Writes = maps.Clone(m.Seen), maps.Clone(m.Shards), slices.Clone(m.Writes)
		return m
	case State:
		m.Context, m.Registers = maps.Clone(m.Context), slices.Clone(m.Registers)
		for i := range m.Registers {
			m.Registers[i].Shards = maps.Clone(m.Registers[i].Shards)
		}
		return m
	}
	return m
}

func cloneOccupant(o Occupant) Occupant {
	o.Admitted, o.Presence, o.Sources = maps.Clone(o.Admitted), slices.Clone(o.Presence), slices.Clone(o.Sources)
	return o
}
