package replication

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/drawing"
	"github.com/atoll-mesh/atoll/signaling/module/surfaces"
)

const (
	// compareInterval is how often a node asks the holders for the strokes that it lacks, while the room has a surface.
	compareInterval = 2 * time.Second
	// listenTimeout is how long a node that has asked gets new strokes, even if it is no holder.
	listenTimeout = 3 * compareInterval
)

// Strokes keeps the drawings of a room equal at its holders and in the standbys' copies. New strokes are pushed, and
// checksums repair whatever was missed.
type Strokes struct {
	drawing.Store

	jid       string
	links     part.Links
	surfaces  surfaces.Fields // what the store follows
	compareAt time.Time
	// listeners get new strokes until a time, and those who were welcomed get no second welcome until one.
	listeners, welcomed map[identity.Name]time.Time
}

// NewStrokes returns a room's empty drawings.
func NewStrokes(jid string, links part.Links) *Strokes {
	return &Strokes{jid: jid, links: links, listeners: make(map[identity.Name]time.Time), welcomed: make(map[identity.Name]time.Time)}
}

// Follow keeps the surfaces that the room state lists.
func (s *Strokes) Follow(now time.Time, state room.Reader) {
	if fields := surfaces.ReadFields(state); fields != s.surfaces {
		s.surfaces = fields
		s.SetSurfaces(surfaces.IDs(state))
		s.CompareNow(now)
	}
}

// CompareNow makes the next Tick ask the holders.
func (s *Strokes) CompareNow(now time.Time) {
	s.compareAt = time.Time{}
	if s.HasSurfaces() {
		s.compareAt = now
	}
}

// Next returns when Tick is due.
func (s *Strokes) Next() time.Time { return s.compareAt }

// Tick sends the checksums when that is due.
func (s *Strokes) Tick(now time.Time, holders []identity.Name) {
	if !part.IsDue(s.compareAt, now) {
		return
	}
	s.compareAt = now.Add(compareInterval)
	sums := wire.DrawingSums{Room: s.jid, Sums: s.Sums()}
	for _, node := range holders {
		s.links.Send(node, sums)
	}
}

// HandleSums sends another node what it may lack.
func (s *Strokes) HandleSums(now time.Time, from identity.Name, f wire.DrawingSums) {
	s.expire(now)
	s.listeners[from] = now.Add(listenTimeout)
	s.sendStrokes(from, s.Differing(f.Sums))
}

// Welcome sends all strokes to a node that is opening the room. It may take over this node's last participant before
// its checksums have been answered.
func (s *Strokes) Welcome(now time.Time, to identity.Name) {
	s.expire(now)
	if s.HasSurfaces() && s.welcomed[to].IsZero() {
		s.welcomed[to] = now.Add(compareInterval)
		s.sendStrokes(to, s.All())
	}
}

func (s *Strokes) sendStrokes(to identity.Name, strokes []room.Stroke) {
	for _, batch := range drawing.Batches(strokes) {
		s.links.Send(to, wire.Drawing{Room: s.jid, Strokes: batch})
	}
}

// Publish sends the changes of a local client to the holders and to the copies.
func (s *Strokes) Publish(now time.Time, holders []identity.Name, changes []room.Stroke) {
	if len(changes) == 0 {
		return
	}
	f := wire.Drawing{Room: s.jid, Strokes: changes}
	for _, node := range holders {
		s.links.Send(node, f)
	}
	s.expire(now)
	for node := range s.listeners {
		if !slices.Contains(holders, node) {
			s.links.Send(node, f)
		}
	}
}

func (s *Strokes) expire(now time.Time) {
	isOver := func(_ identity.Name, until time.Time) bool { return now.After(until) }
	maps.DeleteFunc(s.listeners, isOver)
	maps.DeleteFunc(s.welcomed, isOver)
}
