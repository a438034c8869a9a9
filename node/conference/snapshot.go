package conference

import (
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/part"
)

// Snapshot calls each with the records of resumable participants: the state from which another node would continue if
// this one crashed. It covers all participants, or those whose last record is outdated plus the clients in also, given
// by full JID. The calls come later, from the rooms' loops, so each must not block. It owns the records, which contain
// keys, except for Meter and the lists Others and Seen: records share those.
func (r *Rooms) Snapshot(all bool, also []string, each session.RecordFunc) {
	r.mu.Lock()
	defer r.mu.Unlock()
	requested := make(map[string]bool, len(also))
	for _, jid := range also {
		requested[jid] = true
		for c := range r.streams[jid] {
			c.mailbox.MarkChanged()
		}
	}
	forced := func(p *participant) bool { return all || requested[p.jid] }
	snapshot := func(c *Conference, _ time.Time) {
		if c.hasTransports { // their counters change without an event
			c.mailbox.MarkChanged()
		}
		c.standby.snapshot(c.roster.local, forced, each)
	}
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

// pushRecords spends at most a fiftieth of the loop's time on the records of everybody.
const (
	recordBudget   = 5 * time.Millisecond // fifty times the cost of one record
	maxRecordBurst = 500 * time.Millisecond
)

// standby produces the records that the participants' standby nodes keep.
type standby struct {
	*core
	part.Base
	catchUp  *catchUp
	visitors *visitors

	debtUntil time.Time // when the records pushed so far are paid off
}

func (s *standby) StateChanged(now time.Time, keys []string) {
	if slices.ContainsFunc(s.cfg.Modules.Schema.Restricting(), func(key string) bool { return slices.Contains(keys, key) }) {
		s.pushRecords(now, nil) // with an older record, occupants would face the new restriction after a crash
	}
}

// pushRecords updates the standbys after a join or a new restriction, ahead of the next periodic snapshot. A crash in
// that second would lose the joiner's session, and the others would list an occupant that no node knows. In a large
// room only the joiner's record is sent, if it is a local participant.
func (s *standby) pushRecords(now time.Time, joiner *participant) {
	if s.cfg.Standby == nil || len(s.roster.local) == 0 {
		return
	}
	selected := s.roster.local
	switch {
	case s.afford(now, len(selected), maxRecordBurst):
	case joiner != nil:
		selected = map[room.EndpointID]*participant{joiner.endpoint: joiner}
	default:
		for _, p := range selected {
			p.recorded = nil // the next periodic snapshot renews it
		}
		return
	}
	s.push(selected)
}

// pushNewSlots updates the standbys of receivers that have been given an audio slot. After a crash, a slot that the record lacks is silent
// until the client has a bridge channel again. Joins keep half of the budget.
func (s *standby) pushNewSlots(now time.Time, receivers []*participant) {
	if s.cfg.Standby == nil || len(receivers) == 0 || !s.afford(now, len(receivers), maxRecordBurst/2) {
		return
	}
	selected := make(map[room.EndpointID]*participant, len(receivers))
	for _, p := range receivers {
		selected[p.endpoint] = p
	}
	s.push(selected)
}

// afford charges for some records, unless that would raise the debt above a limit.
func (s *standby) afford(now time.Time, records int, maxDebt time.Duration) bool {
	debt := max(s.debtUntil.Sub(now), 0) + time.Duration(records)*recordBudget
	if debt <= maxDebt {
		s.debtUntil = now.Add(debt)
	}
	return debt <= maxDebt
}

func (s *standby) push(selected map[room.EndpointID]*participant) {
	if push := s.cfg.Standby(); push != nil {
		s.snapshot(selected, func(*participant) bool { return true }, push)
	}
}

// snapshot works in two steps. It reads the streams' stanza counts now and the rest in a later event, when all counted
// stanzas have been applied. A record therefore never counts a stanza that is still in the mailbox. A participant
// that is not forced gets no record while its last one is good enough.
func (s *standby) snapshot(selected map[room.EndpointID]*participant, forced func(*participant) bool, each session.RecordFunc) {
	received := make(map[*participant]uint32, len(selected))
	for _, p := range selected {
		if stream, ok := p.session.Snapshot(); ok && p.owner.MayRecord() && p.visit == nil {
			received[p] = stream.Received
		}
	}
	s.mailbox.PutReadOnly(func(_ *Conference, now time.Time) {
		view := s.catchUp.currentView()
		for p, count := range received {
			if forced(p) {
				p.recorded = nil
			}
			if record := s.record(now, p, count, view); record != nil {
				protector, _ := p.transport.(session.Protector)
				each(record, protector)
			}
		}
	})
}

// record returns p's record, or nil if p has left, cannot resume or needs no new record.
func (s *standby) record(now time.Time, p *participant, received uint32, view roomView) *session.Participant {
	stream, resumable := p.session.Snapshot()
	if !resumable || s.roster.local[p.endpoint] != p || p.visit != nil { // a breakout room makes the record of its visitor
		return nil
	}
	stream.Received = received
	signalling := markSignalling(p, &stream)
	// A room with media is looked at every second, so a record that is put off now is made when it is due.
	settled := p.hasMedia() && !s.catchUp.hasOwnView(p)
	if settled && p.recorded.covers(now, signalling, view.seen) && p.isForwardingRecorded() {
		return nil
	}
	p.recorded = nil
	occupancy, present := s.catchUp.exportOccupancy(p, view)
	if !present {
		return nil
	}
	record := &session.Participant{
		Room: s.JID, Endpoint: p.endpoint, Epoch: p.owner.Epoch(), Stream: stream, Occupancy: occupancy, Jingle: p.focus.Export(),
		Main: s.visitors.membership(p),
	}
	for carrier := range part.All[part.SessionCarrier](&s.Room) {
		carrier.Snapshot(now, p, record)
	}
	if p.transport != nil && p.focus.Active() {
		// The slots are read after the transport, so that no slot is behind the last index that its stream has used.
		if m, err := p.transport.Snapshot(); err == nil { // otherwise it is not connected yet, or carries SCTP
			record.Media = m
			record.Forwarding = p.forwardingState(nil)
		}
	}
	if record.Media.Profile == 0 {
		record.Jingle.Sources = nil // its sources end with this node
		record.Forwarding.AudioSubscription = p.preferences.EncodeAudio()
		return record
	}
	record.Jingle.Sources = p.completeSources(record.Jingle.Sources)
	if settled {
		p.recorded = &recordMark{at: now, signalling: signalling, seen: view.seen, forwarding: record.Forwarding.Mark()}
	}
	return record
}

// comparedSlots is scratch space. Without it, the comparison of every second would be most of the garbage of a quiet node.
var comparedSlots = sync.Pool{New: func() any { return new([]session.Slot) }}

// isForwardingRecorded reports whether p's last record still covers its forwarding state.
func (p *participant) isForwardingRecorded() bool {
	slots := comparedSlots.Get().(*[]session.Slot)
	defer comparedSlots.Put(slots)
	forwarding := p.forwardingState(*slots)
	*slots = forwarding.Slots
	return p.recorded.forwarding.Covers(&forwarding)
}

func (p *participant) forwardingState(slots []session.Slot) session.Forwarding {
	f := p.media.SnapshotInto(slots)
	f.AudioSubscription = p.preferences.EncodeAudio()
	return f
}
