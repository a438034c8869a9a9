package route

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	linkStateTimeout = 10 * time.Second
	downPeerTimeout  = 5 * time.Second

	maxRows       = 512
	maxNodes      = 512 // whose link state is stored
	maxRelayRanks = 512
	maxRTT        = time.Minute
	maxLoss       = 1000
)

// Link is one node's measurement of its link to another.
type Link struct {
	RTT    time.Duration
	MinRTT time.Duration // of the last 10 s; 0: unknown
	Loss   uint16        // permille
	Up     bool
	Media  bool // a media connection is open
	Busy   bool // media flows; known only of a node's own links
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
	nextExpiry time.Time                         // no link state expires earlier; zero: none expires

	paths        map[identity.Name]paths // by target
	pathChanges  uint64
	pathsChanged bool            // since the last call of Reachable
	reachable    []identity.Name // the sorted keys of paths; nil: stale

	announcer
}

// paths counts the direct link and the relays to a node that are up.
type paths struct {
	count    int
	revision uint64
}

type ownLink struct {
	Link
	since time.Time // last change of Up
}

// NewTable returns the empty table of a node.
func NewTable(self identity.Name) *Table {
	return &Table{
		self:       self,
		own:        make(map[identity.Name]*ownLink),
		remote:     make(map[identity.Name]*linkState),
		relayRanks: make(map[identity.Name][]identity.Name),
		paths:      make(map[identity.Name]paths),
		announcer: announcer{
			versions:  make(map[identity.Name]uint16),
			newcomers: make(map[identity.Name]bool),
			announced: make(map[identity.Name]Link),
		},
	}
}

// Set updates this node's link to a peer.
func (t *Table) Set(now time.Time, peer identity.Name, l Link) {
	if peer == t.self {
		return
	}
	o := t.own[peer]
	if o == nil {
		o = &ownLink{since: now}
		t.own[peer] = o
		t.noteFlip(now, l)
	}
	if l.Up != o.Up {
		o.since = now
		t.countPeer(peer, l.Up)
	}
	if l.Up {
		delete(t.relayRanks, peer)
	}
	o.Link = l
	announced := t.announced[peer]
	if isFlipped(announced, l) {
		t.noteFlip(now, l)
	}
	t.drifted = t.drifted || drift(announced, l) > 1
}

// Remove forgets this node's link to a former member.
func (t *Table) Remove(peer identity.Name) {
	if t.Up(peer) {
		t.countPeer(peer, false)
	}
	delete(t.own, peer)
	t.flipped = true
}

// countPeer adds or subtracts the paths that begin with the link to a peer.
func (t *Table) countPeer(peer identity.Name, up bool) {
	t.countPath(peer, up)
	remote := t.remote[peer]
	if remote == nil {
		return
	}
	for to, l := range remote.rows {
		if l.Up {
			t.countPath(to, up)
		}
	}
}

func (t *Table) countPath(to identity.Name, up bool) {
	if to == t.self {
		return
	}
	before := len(t.paths)
	count := t.paths[to].count
	t.pathChanges++
	switch {
	case up:
		t.paths[to] = paths{count + 1, t.pathChanges}
	case count > 1:
		t.paths[to] = paths{count - 1, t.pathChanges}
	default:
		delete(t.paths, to)
	}
	t.pathsChanged = true
	if len(t.paths) != before {
		t.reachable = nil
	}
}

// isSilent reports whether the link to a peer has been down for so long that its link state is outdated.
func (t *Table) isSilent(now time.Time, peer identity.Name) bool {
	o := t.own[peer]
	return o != nil && !o.Up && now.Sub(o.since) >= downPeerTimeout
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

// Connected reports whether the link to a peer is up, and the peer has announced a working connection to another node.
func (t *Table) Connected(peer, other identity.Name) bool {
	l := t.link(peer, other)
	return l.Up && l.Media && t.Up(peer)
}

// Reachable returns the nodes that can be reached directly or over one relay, sorted. The caller must not change the result.
func (t *Table) Reachable(now time.Time) []identity.Name {
	t.expire(now)
	t.pathsChanged = false
	if t.reachable == nil {
		t.reachable = slices.Clip(slices.Sorted(maps.Keys(t.paths)))
	}
	return t.reachable
}

// ReachableStale reports whether a link has gone up or down, or was forgotten, since the last call of Reachable.
func (t *Table) ReachableStale() bool { return t.pathsChanged }

// Links returns those of the given links that are known, with their measurements.
func (t *Table) Links(now time.Time, links []Edge) (known []Edge) {
	t.expire(now)
	for _, e := range links {
		_, isAnnounced := t.rowsOf(e.From)[e.To]
		isOwn := e.From == t.self && t.own[e.To] != nil
		if isOwn || isAnnounced && !t.isSilent(now, e.From) {
			known = append(known, Edge{e.From, e.To, t.link(e.From, e.To)})
		}
	}
	return known
}

func (t *Table) rowsOf(peer identity.Name) map[identity.Name]Link {
	if remote := t.remote[peer]; remote != nil {
		return remote.rows
	}
	return nil
}

// earliest returns the earlier of two times, ignoring a zero time.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
