package conference

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// Snapshot calls each with the record of every resumable participant: the state from which another node would continue
// if this one crashed. It covers all rooms, or those that have changed since the last call plus the rooms of the
// clients in also, given by full JID. The calls come later, from the rooms' loops, so each must not block. It owns the
// records, which contain keys.
func (r *Rooms) Snapshot(all bool, also []string, each func(*session.Participant)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, jid := range also {
		for c := range r.streams[jid] {
			c.mailbox.MarkChanged()
		}
	}
	snapshot := func(c *Conference, _ time.Time) { c.participants.standby.snapshot(c.roster.local, each) }
	changed := r.changed.take()
	if all {
		for _, c := range r.rooms {
			c.mailbox.PutSnapshot(snapshot)
		}
		return
	}
	for c := range changed {
		c.mailbox.PutSnapshot(snapshot)
	}
}

// changedRooms is the set of rooms that have changed since their last snapshot.
type changedRooms struct {
	mu    sync.Mutex
	rooms map[*Conference]struct{}
}

func (s *changedRooms) add(c *Conference) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.rooms == nil {
		s.rooms = make(map[*Conference]struct{})
	}
	s.rooms[c] = struct{}{}
}

func (s *changedRooms) remove(c *Conference) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.rooms, c)
}

func (s *changedRooms) take() map[*Conference]struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.rooms
	s.rooms = nil
	return all
}

// A record lists every occupant, so the cost of a room's records grows with the square of its size. pushRecords spends
// a fiftieth of the loop's time on them.
const (
	recordEntryBudget = 50 * time.Microsecond // fifty times the cost of one list entry
	recordBaseEntries = 100                   // the rest of a record costs as much as this many entries
	maxRecordBurst    = 500 * time.Millisecond
)

// standby produces the records that the participants' standby nodes keep.
type standby struct {
	*env
	roster  *roster
	catchUp interface {
		exportOccupancy(*participant) (session.Occupancy, bool)
	}
	postReadOnly func(func()) // runs on the loop, after the events that are queued now

	debtUntil time.Time // when the records pushed so far are paid off
}

// pushRecords updates the standbys after a join or a new restriction, ahead of the next periodic snapshot. A crash in
// that second would lose the joiner's session, and the others would list an occupant that no node knows. In a large
// room only the joiner's record is sent, if it is a local participant.
func (s *standby) pushRecords(now time.Time, joiner *participant) {
	if s.cfg.Standby == nil || len(s.roster.local) == 0 {
		return
	}
	selected := s.roster.local
	cost := time.Duration(len(selected)*(s.roster.size()+recordBaseEntries)) * recordEntryBudget
	switch debt := max(s.debtUntil.Sub(now), 0) + cost; {
	case debt <= maxRecordBurst:
		s.debtUntil = now.Add(debt)
	case joiner != nil:
		selected = map[room.EndpointID]*participant{joiner.endpoint: joiner}
	default:
		return
	}
	if push := s.cfg.Standby(); push != nil {
		s.snapshot(selected, push)
	}
}

// snapshot works in two steps. It reads the streams' stanza counts now and the rest in a later event, when all counted
// stanzas have been applied. A record therefore never counts a stanza that is still in the mailbox.
func (s *standby) snapshot(selected map[room.EndpointID]*participant, each func(*session.Participant)) {
	received := make(map[*participant]uint32, len(selected))
	for _, p := range selected {
		if stream, ok := p.session.Snapshot(); ok && p.claim != claimContested {
			received[p] = stream.Received
		}
	}
	s.postReadOnly(func() {
		for p, count := range received {
			if record := s.record(p, count); record != nil {
				each(record)
			}
		}
	})
}

// record returns p's record, or nil if p has left or cannot resume.
func (s *standby) record(p *participant, received uint32) *session.Participant {
	stream, resumable := p.session.Snapshot()
	occupancy, present := s.catchUp.exportOccupancy(p)
	if !resumable || !present || s.roster.local[p.endpoint] != p {
		return nil
	}
	stream.Received = received
	record := &session.Participant{
		Room: s.jid, Endpoint: p.endpoint, Epoch: p.epoch, Stream: stream, Occupancy: occupancy, Jingle: p.focus.Export(),
	}
	if p.transport != nil && p.focus.Active() {
		if m, err := p.transport.Snapshot(); err == nil { // otherwise it is not connected yet
			record.Media, record.Forwarding = m, p.media.Snapshot()
		}
	}
	record.Jingle.Sources = p.completeSources(record.Jingle.Sources)
	record.Forwarding.AudioSubscription = p.preferences.audioSubscription()
	if record.Media.Profile == 0 {
		record.Jingle.Sources = nil // its sources end with this node
	}
	return record
}
