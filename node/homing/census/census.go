// Package census lets the nodes of one named region tell each other which rooms they hold or expect, so that each can
// place a client without asking. A room is a keyed hash of its name and the weight of its clients (geo/place).
//
// A node counts its clients 25 ms after one arrives, and once a second. It sends what has changed to the linked nodes
// of its region, and everything on a new link. A peer's report ends with its link. Nodes before wire version 19 are
// told nothing and report nothing. A node that has nobody to tell does not count.
//
// The pool of a node is itself and the peers that report and are at most 5 ms away.
package census

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/geo/place"
)

const (
	firstVersion  = 19
	countInterval = time.Second
	batchDelay    = 25 * time.Millisecond
	maxPoolRTT    = 5 * time.Millisecond
	// forecastStep keeps a fading forecast from causing a frame every second.
	forecastStep = 4
)

// Mesh reaches the other nodes.
type Mesh interface {
	SendDirect(to identity.Name, f wire.Frame) bool
	Links() []link.Report
}

// Count is the clients of this node. With the zero value, the node takes no part.
type Count struct {
	Cores     int
	Rooms     map[uint64]int // the weight of all clients
	Joined    int            // the weight of those that are in their rooms
	NoViewers bool
}

// Census is what a node knows of its region's rooms. It is safe for concurrent use.
type Census struct {
	self     identity.Name
	region   string
	arrivals chan struct{}
	forecast place.Forecast // belongs to Run

	mu    sync.Mutex
	own   report
	peers map[identity.Name]*peer
}

type peer struct {
	report
	isNear    bool
	isCurrent bool // it has been sent the whole report
}

// New returns the census of a node without peers.
func New(self identity.Name, region string) *Census {
	return &Census{self: self, region: region, arrivals: make(chan struct{}, 1), peers: make(map[identity.Name]*peer)}
}

// Linked takes a new link.
func (c *Census) Linked(name identity.Name, hello wire.Hello) {
	if c.region == "" || hello.Region != c.region || hello.Newest < firstVersion {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.peers[name] = new(peer)
}

// Unlinked forgets a peer.
func (c *Census) Unlinked(name identity.Name) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.peers, name)
}

// Learn takes a peer's frame.
func (c *Census) Learn(from identity.Name, f wire.Census) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peers[from]
	if p != nil {
		p.apply(f)
	}
}

// NoteArrival has the clients counted soon.
func (c *Census) NoteArrival() {
	select {
	case c.arrivals <- struct{}{}:
	default:
	}
}

// Run counts and reports until ctx ends.
func (c *Census) Run(ctx context.Context, mesh Mesh, count func() Count) {
	ticker := time.NewTicker(countInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if c.hasPeers() {
				c.measure(mesh.Links())
			}
		case <-c.arrivals:
			time.Sleep(batchDelay)
		case <-ctx.Done():
			return
		}
		if !c.hasPeers() {
			continue
		}
		for to, f := range c.update(count()) {
			mesh.SendDirect(to, f) // a failure ends the link
		}
	}
}

func (c *Census) hasPeers() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.peers) > 0
}

// measure judges by the minimum RTT, and a peer stays near while its link lasts, because queues are not distance.
func (c *Census) measure(links []link.Report) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range links {
		p := c.peers[l.Name]
		if p != nil && l.MinRTT > 0 && l.MinRTT <= maxPoolRTT {
			p.isNear = true
		}
	}
}

// update replaces this node's report, and returns the frames for the peers.
func (c *Census) update(count Count) map[identity.Name]wire.Census {
	next := c.reportOf(count)
	c.mu.Lock()
	defer c.mu.Unlock()
	changes := next.since(c.own, false)
	hasChanged := len(changes.Rooms) > 0 || next.Capacity != c.own.Capacity
	frames := make(map[identity.Name]wire.Census)
	for name, p := range c.peers {
		if !p.isCurrent {
			frames[name] = next.since(c.own, true)
		} else if hasChanged {
			frames[name] = changes
		}
		p.isCurrent = true
	}
	c.own = next
	return frames
}

func (c *Census) reportOf(count Count) (r report) {
	if count.Cores == 0 {
		return r
	}
	all := 0
	for _, key := range slices.Sorted(maps.Keys(count.Rooms)) { // beyond the limit, the same rooms are left out
		all += count.Rooms[key]
		r.set(key, clamp(count.Rooms[key]))
	}
	forecast := c.forecast.Update(time.Now(), all, count.Joined, count.Cores)
	r.Cores = clamp(count.Cores)
	r.Forecast = clamp(forecast - forecast%forecastStep)
	r.NoViewers = count.NoViewers
	return r
}

func clamp(n int) uint16 { return uint16(min(n, math.MaxUint16)) }

// Host is a node as a place for one room.
type Host struct {
	place.Host
	InPool, NoViewers bool
}

// Host returns what a node has reported, which may be nothing.
func (c *Census) Host(room uint64, node place.Node) Host {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peers[identity.Name(node.Name)]
	if node.Name == string(c.self) {
		p = &peer{report: c.own, isNear: true}
	} else if p == nil {
		p = new(peer)
	}
	return Host{
		Host: place.Host{
			Name: node.Name, Load: node.Load,
			Cores: int(p.Cores), Forecast: int(p.Forecast), Weight: p.weight, InRoom: int(p.rooms[room]),
		},
		InPool:    p.isNear && p.Cores > 0,
		NoViewers: p.NoViewers,
	}
}
