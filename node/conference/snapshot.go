package conference

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// Snapshot gives every participant whose client could resume it, as another node would go on with it when this one dies, to each: of all
// rooms, or of those where something has happened since the last call or a client of also is, by full JID. The
// calls come from the loops of the rooms, later: each must not block. Each owns the values, which hold keys.
func (r *Rooms) Snapshot(all bool, also []string, each func(*session.Participant)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, jid := range also {
		for c := range r.streams[jid] {
			c.mailbox.touch()
		}
	}
	look := func(c *Conference) {
		c.mailbox.look(func(c *Conference, _ time.Time) { c.snapshot(c.byEndpoint, each) }, true)
	}
	news := r.changed.take()
	if all {
		for _, c := range r.rooms {
			look(c)
		}
		return
	}
	for c := range news {
		look(c)
	}
}

// changedRooms are the rooms where something has happened since the last look at them.
type changedRooms struct {
	mu    sync.Mutex
	rooms map[*Conference]struct{}
}

func (n *changedRooms) add(c *Conference) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.rooms == nil {
		n.rooms = make(map[*Conference]struct{})
	}
	n.rooms[c] = struct{}{}
}

func (n *changedRooms) remove(c *Conference) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.rooms, c)
}

func (n *changedRooms) take() map[*Conference]struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := n.rooms
	n.rooms = nil
	return all
}

// A record lists everybody, so the records of a room cost the square of its size. pushRecords spends a fiftieth of the loop's time on them.
const (
	recordEntryBudget = 50 * time.Microsecond // fifty times what one entry of that list costs
	recordBaseEntries = 100                   // the rest of a record costs as much as these
	maxRecordBurst    = 500 * time.Millisecond
)

// pushRecords updates the standbys when somebody has come or the room is locked, without waiting for the next periodic snapshot. A crash in that second would
// lose the newcomer's session, and the others would list somebody whom no node knows. In a large room only the newcomer's record is
// sent, if it is a participant of this node.
func (c *Conference) pushRecords(now time.Time, newcomer *participant) {
	if c.rooms.cfg.Standby == nil || len(c.byEndpoint) == 0 {
		return
	}
	of := c.byEndpoint
	cost := time.Duration(len(of)*(len(of)+len(c.remotes)+recordBaseEntries)) * recordEntryBudget
	switch debt := max(c.recordsAt.Sub(now), 0) + cost; {
	case debt <= maxRecordBurst:
		c.recordsAt = now.Add(debt)
	case newcomer != nil:
		of = map[room.EndpointID]*participant{newcomer.endpoint: newcomer}
	default:
		return
	}
	if push := c.rooms.cfg.Standby(); push != nil {
		c.snapshot(of, push)
	}
}

// snapshot looks twice at the streams: what a stream has handed over before this letter is applied before the next, so that no stanza
// counts that is still in the mailbox.
func (c *Conference) snapshot(of map[room.EndpointID]*participant, each func(*session.Participant)) {
	handed := make(map[*participant]uint32, len(of))
	for _, p := range of {
		if s, ok := p.session.Snapshot(); ok && p.claim != claimContested {
			handed[p] = s.Received
		}
	}
	c.mailbox.look(func(c *Conference, _ time.Time) { c.snapshotOf(handed, each) }, false)
}

func (c *Conference) snapshotOf(handed map[*participant]uint32, each func(*session.Participant)) {
	for p, received := range handed {
		stream, ok := p.session.Snapshot()
		occupancy, in := c.occupancy(p)
		if !ok || !in || c.byEndpoint[p.endpoint] != p {
			continue
		}
		stream.Received = received
		value := &session.Participant{
			Room: c.jid, Endpoint: p.endpoint, Epoch: p.epoch, Stream: stream, Occupancy: occupancy, Jingle: p.focus.Export(),
		}
		if p.transport != nil && p.focus.Active() {
			if m, err := p.transport.Snapshot(); err == nil { // else it is not connected yet
				value.Media, value.Forwarding = m, p.media.Snapshot()
			}
		}
		value.Jingle.Sources, value.Forwarding.AudioSubscription = p.completeSources(value.Jingle.Sources), p.preferences.audioSubscription()
		if value.Media.Profile == 0 {
			value.Jingle.Sources = nil // what it sends ends with this node
		}
		each(value)
	}
}

// RoomsOf returns the rooms that the client with a full JID is in, or asks to be.
func (r *Rooms) RoomsOf(jid string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []string
	for c := range r.streams[jid] {
		all = append(all, c.jid)
	}
	return all
}

// Serving returns the other node that serves an endpoint of a conference, as its id stands in bridge channel URLs.
func (r *Rooms) Serving(conference, endpoint string) (identity.Name, bool) {
	r.mu.Lock()
	c := r.byID[conference]
	r.mu.Unlock()
	if c == nil {
		return "", false
	}
	return c.doors.node(room.EndpointID(endpoint))
}
