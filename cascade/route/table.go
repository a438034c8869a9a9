package route

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	announceInterval    = 2 * time.Second
	minAnnounceInterval = 100 * time.Millisecond
	rttChangeRatio      = 10 // a tenth of the RTT
	minRTTChange        = time.Millisecond
	linkStateTimeout    = 10 * time.Second
	downPeerTimeout     = 5 * time.Second
	downLinkTimeout     = time.Minute

	maxRows       = 512
	maxNodes      = 512 // whose link state is stored
	maxRelayRanks = 512
	maxRTT        = time.Minute
	maxLoss       = 1000
)

// Link is one node's measurement of its link to another.
type Link struct {
	RTT    time.Duration
	Loss   uint16 // permille
	Up     bool
	MinRTT time.Duration // of the last 10 s; 0: unknown
	Media  bool          // a media connection is open
}

// Edge is a link of From, as From measures it.
type Edge struct {
	From, To identity.Name
	Link
}

// Table holds a node's own links and the link state that other nodes have announced.
type Table struct {
	self       identity.Name
	own        map[identity.Name]*ownLink
	remote     map[identity.Name]*linkState
	relayRanks map[identity.Name][]identity.Name // by target, see rankRelays
	reachable  []identity.Name                   // the result of Reachable; nil: stale

	seq         uint64
	announcedAt time.Time
	changedAt   time.Time // first significant change since announcedAt; zero if there is none
}

type ownLink struct {
	Link
	announced Link
	since     time.Time // last change of Up
	updatedAt time.Time
}

type linkState struct {
	seq  uint64
	at   time.Time
	rows map[identity.Name]Link
}

// NewTable returns the empty table of a node.
func NewTable(self identity.Name) *Table {
	return &Table{
		self:       self,
		own:        make(map[identity.Name]*ownLink),
		remote:     make(map[identity.Name]*linkState),
		relayRanks: make(map[identity.Name][]identity.Name),
	}
}

// Set updates this node's link to a peer. A link that is down is forgotten after a minute without an update.
func (t *Table) Set(now time.Time, peer identity.Name, l Link) {
	if peer == t.self {
		return
	}
	o := t.own[peer]
	if o == nil {
		o = &ownLink{since: now}
		t.own[peer] = o
	}
	if l.Up != o.Up {
		o.since = now
		t.reachable = nil
		if remote := t.remote[peer]; l.Up && remote != nil {
			remote.seq = 0 // the peer may have restarted with its clock set back
		}
	}
	if l.Up {
		delete(t.relayRanks, peer)
	}
	o.Link = l
	o.updatedAt = now
	if t.changedAt.IsZero() && isSignificant(o.announced, l) {
		t.changedAt = now
	}
}

// isSignificant reports whether l differs enough from the announced link to be announced at once.
func isSignificant(announced, l Link) bool {
	if l.Up != announced.Up || l.Up && l.Media != announced.Media {
		return true
	}
	change := (l.baseRTT() - announced.baseRTT()).Abs()
	return l.Up && change > announced.baseRTT()/rttChangeRatio && change > minRTTChange
}

// Learn stores another node's link state. It returns an error for an invalid frame, and ignores a stale one.
func (t *Table) Learn(now time.Time, from identity.Name, f wire.LinkState) error {
	t.expire(now)
	if from == t.self {
		return fmt.Errorf("link state claims to come from this node")
	}
	if len(f.Rows) > maxRows {
		return fmt.Errorf("link state from %s: %d rows, at most %d are allowed", from, len(f.Rows), maxRows)
	}
	rows := make(map[identity.Name]Link, len(f.Rows))
	for _, r := range f.Rows {
		switch _, duplicate := rows[r.Node]; {
		case r.Node == from:
			return fmt.Errorf("link state from %s: link to itself", from)
		case duplicate:
			return fmt.Errorf("link state from %s: duplicate link to %s", from, r.Node)
		case r.RTT < 0 || r.RTT > maxRTT || r.Loss > maxLoss:
			return fmt.Errorf("link state from %s: invalid RTT %v or loss %d permille", from, r.RTT, r.Loss)
		}
		if _, err := identity.ParseName(string(r.Node)); err != nil {
			return fmt.Errorf("link state from %s: %w", from, err)
		}
		rows[r.Node] = Link{r.RTT, r.Loss, r.Up, r.MinRTT, r.Media}
	}
	remote := t.remote[from]
	if remote == nil {
		if len(t.remote) >= maxNodes {
			return fmt.Errorf("link state from %s: the table is full with %d nodes", from, len(t.remote))
		}
		remote = &linkState{}
		t.remote[from] = remote
	} else if f.Seq <= remote.seq {
		return nil
	}
	if !maps.EqualFunc(remote.rows, rows, func(a, b Link) bool { return a.Up == b.Up }) {
		t.reachable = nil
	}
	*remote = linkState{f.Seq, now, rows}
	return nil
}

// Announce returns the link state and its recipients if an announcement is due, and then considers it sent.
func (t *Table) Announce(now time.Time) (wire.LinkState, []identity.Name, bool) {
	t.expire(now)
	to := t.up()
	if due := t.nextAnnouncement(); len(to) == 0 || now.Before(due) {
		return wire.LinkState{}, nil, false
	}
	t.seq = max(t.seq+1, uint64(max(now.UnixMilli(), 0)))
	t.announcedAt = now
	t.changedAt = time.Time{}
	state := wire.LinkState{Seq: t.seq}
	for _, name := range slices.Sorted(maps.Keys(t.own)) {
		o := t.own[name]
		o.announced = o.Link
		if o.Up || len(t.own) <= maxRows {
			state.Rows = append(state.Rows, wire.LinkRow{
				Node: name, RTT: min(max(o.RTT, 0), maxRTT), Loss: min(o.Loss, maxLoss), Up: o.Up,
				MinRTT: min(max(o.MinRTT, 0), maxRTT), Media: o.Media,
			})
		}
	}
	state.Rows = state.Rows[:min(len(state.Rows), maxRows)]
	return state, to, true
}

func (t *Table) nextAnnouncement() time.Time {
	if t.changedAt.IsZero() {
		return t.announcedAt.Add(announceInterval)
	}
	if soonest := t.announcedAt.Add(minAnnounceInterval); soonest.After(t.changedAt) {
		return soonest
	}
	return t.changedAt
}

// Next returns when to call Announce or when link state expires, whichever is earlier. It returns the zero time if no timer is set.
func (t *Table) Next() time.Time {
	var next time.Time
	if len(t.up()) > 0 {
		next = t.nextAnnouncement()
	}
	for name, remote := range t.remote {
		next = earliest(next, t.expiry(name, remote))
	}
	return next
}

// expiry returns when a node's link state expires.
func (t *Table) expiry(name identity.Name, remote *linkState) time.Time {
	end := remote.at.Add(linkStateTimeout)
	if o := t.own[name]; o != nil && !o.Up {
		end = earliest(end, o.since.Add(downPeerTimeout))
	}
	return end
}

func (t *Table) expire(now time.Time) {
	for name, remote := range t.remote {
		if !now.Before(t.expiry(name, remote)) {
			delete(t.remote, name)
			t.reachable = nil
		}
	}
	for name, o := range t.own {
		if !o.Up && now.Sub(o.updatedAt) >= downLinkTimeout {
			delete(t.own, name)
		}
	}
}

// up returns the peers whose link is up, sorted.
func (t *Table) up() []identity.Name {
	var names []identity.Name
	for name, o := range t.own {
		if o.Up {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Own returns this node's link to a peer.
func (t *Table) Own(peer identity.Name) Link { return t.link(t.self, peer) }

// Loss returns the share of packets that a link loses, as its sending node has measured it.
func (t *Table) Loss(from, to identity.Name) float64 { return float64(t.link(from, to).Loss) / maxLoss }

// Up reports whether this node's link to a peer is up.
func (t *Table) Up(peer identity.Name) bool {
	o := t.own[peer]
	return o != nil && o.Up
}

// Reachable returns the nodes that can be reached directly or over one relay, sorted. The caller must not change the result.
func (t *Table) Reachable(now time.Time) []identity.Name {
	t.expire(now)
	if t.reachable != nil {
		return t.reachable
	}
	reached := make(map[identity.Name]bool, len(t.own))
	for _, relay := range t.up() {
		reached[relay] = true
		if remote := t.remote[relay]; remote != nil {
			for name, l := range remote.rows {
				if l.Up && name != t.self {
					reached[name] = true
				}
			}
		}
	}
	t.reachable = slices.Clip(slices.Sorted(maps.Keys(reached)))
	return t.reachable
}

// ReachableStale reports whether a link has gone up or down, or was forgotten, since the last call of Reachable.
func (t *Table) ReachableStale() bool { return t.reachable == nil }

// Links returns all known links, sorted, this node's first.
func (t *Table) Links(now time.Time) []Edge {
	t.expire(now)
	var edges []Edge
	for _, to := range slices.Sorted(maps.Keys(t.own)) {
		edges = append(edges, Edge{t.self, to, t.own[to].Link})
	}
	for _, from := range slices.Sorted(maps.Keys(t.remote)) {
		rows := t.remote[from].rows
		for _, to := range slices.Sorted(maps.Keys(rows)) {
			edges = append(edges, Edge{from, to, rows[to]})
		}
	}
	return edges
}

// earliest returns the earlier of two times, ignoring a zero time.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
