package route

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

var start = time.Date(2026, 8, 1, 12, 0, 0, 0, time.UTC)

// node returns the name of the i-th node.
func node(i int) identity.Name {
	return identity.Name(strings.Repeat(string(rune('a'+i)), 10))
}

func source(i int) room.SourceName { return room.SourceName(fmt.Sprintf("0000000%x-v0", i)) }

const (
	step  = 20 * time.Millisecond
	fresh = 100 * time.Millisecond // a source counts as flowing for this long after a packet
)

type pair [2]int // lower first

func between(i, j int) pair { return pair{min(i, j), max(i, j)} }

// cable is the network path between two nodes.
type cable struct {
	delay      time.Duration
	cut        bool // nothing passes; connections stay
	connection int  // counts connects and disconnects; odd while connected
}

// packet is a frame in flight, or held while the cable is cut.
type packet struct {
	from, to, connection int
	at                   time.Time
	frame                wire.Frame
}

// site is one node of a mesh.
type site struct {
	table    *Table
	planner  *Planner
	subs     *Subscriptions
	serving  *Serving
	local    map[room.SourceName]int // demand of its own clients
	relay    map[identity.Name]map[room.SourceName]Demand
	seen     map[int]view // by node
	received map[room.SourceName]map[int]time.Time
	lastID   uint32
	stale    bool // it has subscribed since its last Recheck
}

// view is a node's view of one link, and the time when it notices a change.
type view struct {
	connection int
	alive      bool
	stale      time.Time
}

// mesh simulates a few nodes in one room.
type mesh struct {
	now     time.Time
	sites   []*site
	cables  map[pair]*cable
	packets []packet
	origin  map[room.SourceName]int
	muted   map[room.SourceName]bool
	late    func() time.Duration // the delay until a node notices a change of a cable
	regions map[identity.Name]string
	faults  []string
	used    map[[2]uint32]bool
}

func newMesh(nodes, sources int, late func() time.Duration) *mesh {
	m := &mesh{
		now: start, cables: make(map[pair]*cable), origin: make(map[room.SourceName]int),
		muted: make(map[room.SourceName]bool), late: late, used: make(map[[2]uint32]bool),
	}
	for i := range nodes {
		s := &site{
			table: NewTable(node(i)), planner: NewPlanner(node(i), "r"),
			serving: NewServing(node(i), "r"), local: make(map[room.SourceName]int),
			relay: make(map[identity.Name]map[room.SourceName]Demand), seen: make(map[int]view),
			received: make(map[room.SourceName]map[int]time.Time),
		}
		s.subs = NewSubscriptions(s.serving, func() uint32 { s.lastID++; return s.lastID })
		m.sites = append(m.sites, s)
		for j := range i {
			m.cables[pair{j, i}] = &cable{delay: time.Duration(20+10*i+15*j) * time.Millisecond, connection: 1}
		}
	}
	for i := range sources {
		m.origin[source(i)] = i % nodes
	}
	return m
}

func (m *mesh) fault(format string, args ...any) {
	m.faults = append(m.faults, m.now.Sub(start).String()+": "+fmt.Sprintf(format, args...))
}

func index(n identity.Name) int { return int(n[0] - 'a') }

func (m *mesh) cable(i, j int) *cable { return m.cables[between(i, j)] }

// connected reports whether media passes between two nodes.
func (m *mesh) connected(i, j int) bool {
	if i == j {
		return false
	}
	c := m.cable(i, j)
	return !c.cut && c.connection%2 == 1
}

// kill closes a connection and drops its frames in flight. mend opens a new one.
func (m *mesh) kill(i, j int) {
	if c := m.cable(i, j); c.connection%2 == 1 {
		c.connection++
		c.cut = true
	}
}

func (m *mesh) mend(i, j int) {
	c := m.cable(i, j)
	c.cut = false
	c.connection += (c.connection + 1) % 2
}

func (m *mesh) run(d time.Duration) {
	for end := m.now.Add(d); m.now.Before(end); {
		m.now = m.now.Add(step)
		m.watch()
		m.deliver()
		m.media()
		for i, s := range m.sites {
			if next := s.subs.Next(); !next.IsZero() && !next.After(m.now) {
				m.send(i, s.subs.Tick(m.now))
				if next := s.subs.Next(); !next.IsZero() && !next.After(m.now) {
					m.fault("node %d has a timer that Tick did not handle", i)
				}
			}
			for _, a := range s.table.Announce(m.now) {
				for _, n := range a.To {
					m.send(i, []Send{{n, a.Frame}})
				}
			}
			if m.now.Sub(start)%time.Second == 0 { // as a room does
				m.reroute(i)
			}
			m.want(i)
			if s.stale {
				m.recheck(i)
			}
		}
		m.checkLoops()
	}
}

// checkLoops follows every subscription that both of its ends know of.
func (m *mesh) checkLoops() {
	var follow func(source room.SourceName, trail []int)
	follow = func(source room.SourceName, trail []int) {
		at := trail[len(trail)-1]
		for to, demands := range m.sites[at].relay {
			switch _, taken := m.sites[index(to)].subs.Source(node(at), demands[source].Sub); {
			case !taken:
			case slices.Contains(trail, index(to)):
				m.fault("%s loops: %v, then %d", source, trail, index(to))
			default:
				follow(source, append(trail, index(to)))
			}
		}
	}
	for source := range m.origin {
		for i := range m.sites {
			follow(source, []int{i})
		}
	}
}

// justified reports whether a path is direct, or has a reason not to be.
func (m *mesh) justified(path []identity.Name) bool {
	origin, via, self := path[0], path[len(path)-2], path[len(path)-1]
	if via == origin || !m.connected(index(origin), index(self)) || m.regions[self] != "" && m.regions[self] == m.regions[via] {
		return true
	}
	table := m.sites[index(self)].table
	return table.through(via, origin).cost() < table.quality(self, origin).cost()
}

// watch lets nodes notice link changes after a delay.
func (m *mesh) watch() {
	for i, s := range m.sites {
		for j := range m.sites {
			if i == j {
				continue
			}
			c, v := m.cable(i, j), s.seen[j]
			if v.connection == c.connection && v.alive == !c.cut {
				v.stale = time.Time{}
			} else if v.stale.IsZero() {
				v.stale = m.now.Add(m.late())
			}
			s.seen[j] = v
			if !v.stale.IsZero() && !m.now.Before(v.stale) {
				m.see(i, j)
			}
		}
	}
}

func (m *mesh) see(i, j int) {
	s, c := m.sites[i], m.cable(i, j)
	was := s.seen[j]
	s.seen[j] = view{connection: c.connection, alive: !c.cut}
	if was.connection%2 == 1 && was.connection != c.connection {
		s.table.Set(m.now, node(j), Link{})
		s.table.Unlinked(m.now, node(j))
		m.send(i, s.subs.PeerGone(m.now, node(j)))
		m.applyDemands(i, s.serving.PeerGone(node(j)))
	}
	if c.connection%2 == 1 && was.connection != c.connection {
		s.table.Linked(node(j), wire.Version)
	}
	s.table.Set(m.now, node(j), Link{RTT: 2 * c.delay, Up: m.connected(i, j)})
	m.reroute(i)
}

func (m *mesh) reroute(i int) {
	s := m.sites[i]
	n := Network{Table: s.table, Node: func(name identity.Name) Node {
		return Node{Region: m.regions[name], Linked: true}
	}}
	for j := range m.sites {
		n.Holders = append(n.Holders, node(j))
	}
	plans := make(map[identity.Name][]Route)
	for _, origin := range n.Holders {
		if origin != node(i) {
			plans[origin] = s.planner.Routes(m.now, n, origin)
		}
	}
	m.send(i, s.subs.Reroute(m.now, func(origin identity.Name) []Route { return plans[origin] }))
	m.recheck(i)
}

func (m *mesh) recheck(i int) {
	m.sites[i].stale = false
	sends, demands := m.sites[i].subs.Recheck()
	m.send(i, sends)
	m.applyDemands(i, demands)
}

func (m *mesh) send(i int, sends []Send) {
	for _, e := range sends {
		j := index(e.To)
		if f, ok := e.Frame.(wire.Subscribe); ok {
			m.sites[i].stale = true
			if m.used[[2]uint32{uint32(i), f.Sub}] {
				m.fault("node %d reuses subscription ID %d", i, f.Sub)
			}
			m.used[[2]uint32{uint32(i), f.Sub}] = true
			if n := len(slices.Compact(slices.Sorted(slices.Values(f.Path)))); n != len(f.Path) || n > 3 {
				m.fault("path %q", f.Path)
			}
		}
		if connection := m.sites[i].seen[j].connection; connection%2 == 1 {
			m.packets = append(m.packets, packet{i, j, connection, m.now.Add(m.cable(i, j).delay), e.Frame})
		}
	}
}

func (m *mesh) deliver() {
	packets := m.packets
	m.packets = nil
	var held []packet
	waits := make(map[[2]int]bool) // frames keep their order
	for _, p := range packets {
		c := m.cable(p.from, p.to)
		switch way := [2]int{p.from, p.to}; {
		case p.connection != c.connection: // lost with its connection
		case c.cut || waits[way] || p.at.After(m.now):
			waits[way] = true
			held = append(held, p)
		default:
			if m.sites[p.to].seen[p.from].connection != p.connection {
				m.see(p.to, p.from) // a connection is reported before its first frame
			}
			m.handle(p.to, p.from, p.frame)
		}
	}
	m.packets = append(held, m.packets...)
}

func (m *mesh) handle(i, from int, f wire.Frame) {
	s, n := m.sites[i], node(from)
	var err error
	switch f := f.(type) {
	case wire.LinkChanges:
		err = s.table.LearnChanges(n, f)
		m.reroute(i)
	case wire.LinkState:
		err = s.table.Learn(m.now, n, f)
		m.reroute(i)
	case wire.Subscribe:
		var answer wire.Subscribed
		var demands []Demand
		answer, demands, err = s.serving.Subscribe(m.now, n, f, func(source room.SourceName) (identity.Name, bool) {
			at, ok := m.origin[source]
			return node(at), ok
		}, s.subs.Admit)
		m.send(i, []Send{{n, answer}})
		m.applyDemands(i, demands)
	case wire.Routed:
		err = s.subs.HandleRouted(n, f)
	case wire.Update:
		m.applyDemands(i, s.serving.Update(n, f))
	case wire.Unsubscribe:
		m.applyDemands(i, s.serving.Unsubscribe(n, f))
	case wire.Subscribed:
		var sends []Send
		sends, err = s.subs.HandleSubscribed(m.now, n, f)
		m.send(i, sends)
	}
	if err != nil {
		m.fault("node %d from %d: %v", i, from, err)
	}
	m.want(i)
}

// applyDemands records what the node's SFU would be told.
func (m *mesh) applyDemands(i int, demands []Demand) {
	s := m.sites[i]
	for _, p := range demands {
		if s.relay[p.Node] == nil {
			s.relay[p.Node] = make(map[room.SourceName]Demand)
		}
		if len(p.Heights) == 0 {
			delete(s.relay[p.Node], p.Source)
		} else {
			s.relay[p.Node][p.Source] = p
		}
	}
	m.want(i)
}

// wanted returns the heights at which a node must subscribe to a source.
func (m *mesh) wanted(i int, source room.SourceName) []int {
	var heights []int
	if height := m.sites[i].local[source]; height > 0 {
		heights = h(height)
	}
	for _, sources := range m.sites[i].relay {
		heights = union(heights, sources[source].Heights)
	}
	return heights
}

func (m *mesh) want(i int) {
	s := m.sites[i]
	for _, source := range m.sources() {
		at, ok := m.origin[source]
		if !ok {
			m.send(i, s.subs.Remove(source))
			continue
		}
		m.send(i, s.subs.SetDemand(m.now, source, node(at), m.wanted(i, source)))
	}
}

// sources returns all sources, those that have ended too.
func (m *mesh) sources() []room.SourceName {
	all := maps.Clone(m.origin)
	for source := range m.muted {
		all[source] = 0
	}
	return slices.Sorted(maps.Keys(all))
}

// has reports whether packets of a source are at a node.
func (m *mesh) has(i int, source room.SourceName) bool {
	if at, ok := m.origin[source]; ok && at == i {
		return !m.muted[source]
	}
	for _, at := range m.sites[i].received[source] {
		if m.now.Sub(at) < fresh {
			return true
		}
	}
	return false
}

// media delivers one packet for every subscription.
func (m *mesh) media() {
	type hop struct {
		from, to int
		Demand
	}
	var hops []hop
	for i, s := range m.sites {
		for _, n := range slices.Sorted(maps.Keys(s.relay)) {
			for _, source := range slices.Sorted(maps.Keys(s.relay[n])) {
				if m.connected(i, index(n)) && m.has(i, source) {
					hops = append(hops, hop{i, index(n), s.relay[n][source]})
				}
			}
		}
	}
	for _, h := range hops {
		s := m.sites[h.to]
		if source, ok := s.subs.Source(node(h.from), h.Sub); ok {
			if source != h.Source {
				m.fault("node %d mistakes %s for %s", h.to, h.Source, source)
			}
			if s.received[source] == nil {
				s.received[source] = make(map[int]time.Time)
			}
			s.received[source][h.from] = m.now
			s.subs.OnFirstPacket(m.now, h.Sub)
		}
	}
}

// settled returns the invariant violations of a mesh that has had time to converge.
func (m *mesh) settled() []string {
	for i, s := range m.sites {
		upstreams := make(map[room.SourceName]Upstream)
		for _, u := range s.subs.Upstreams() {
			upstreams[u.Source] = u
		}
		for _, source := range m.sources() {
			var senders []int
			for j, other := range m.sites {
				if other.relay[node(i)][source].Sub > 0 && m.connected(j, i) { // over a cut cable, Unsubscribe has not arrived yet
					senders = append(senders, j)
				}
			}
			u, subscribed := upstreams[source]
			at, known := m.origin[source]
			heights := m.wanted(i, source)
			switch {
			case !known || at == i || len(heights) == 0:
				if subscribed || len(senders) > 0 {
					m.fault("node %d subscribes to %s without demand: %v, sent by %v", i, source, u, senders)
				}
				continue
			case !m.reachable(at, i):
				continue
			case !subscribed:
				m.fault("node %d does not subscribe to %s", i, source)
				continue
			}
			if !slices.Equal(u.Heights, heights) {
				m.fault("node %d subscribes to %s with heights %d, want %d", i, source, u.Heights, heights)
			}
			if u.Path[0] != node(at) || u.Path[len(u.Path)-1] != node(i) || !m.justified(u.Path) {
				m.fault("node %d receives %s over %q", i, source, u.Path)
			}
			for k := range u.Path[1:] {
				if !m.connected(index(u.Path[k]), index(u.Path[k+1])) {
					m.fault("node %d receives %s over the dead path %q", i, source, u.Path)
				}
			}
			from := index(u.Path[len(u.Path)-2])
			if !slices.Equal(senders, []int{from}) {
				m.fault("node %d receives %s over %q, but it is sent by %v", i, source, u.Path, senders)
			} else if p := m.sites[from].relay[node(i)][source]; !slices.Equal(p.Heights, heights) || !reflect.DeepEqual(p, m.sites[from].serving.demand(node(i), source)) {
				m.fault("node %d subscribes to %s and is served %+v", i, source, p)
			}
			if !m.muted[source] && !m.has(i, source) {
				m.fault("%s does not reach node %d over %q", source, i, u.Path)
			}
		}
	}
	return m.faults
}

// reachable reports whether two nodes are connected directly or through one other.
func (m *mesh) reachable(i, j int) bool {
	if m.connected(i, j) {
		return true
	}
	for r := range m.sites {
		if r != i && r != j && m.connected(i, r) && m.connected(r, j) {
			return true
		}
	}
	return false
}
