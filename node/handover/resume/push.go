package resume

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

const (
	// maxBacklog is the length of a link's send queue, in bytes, at which records are postponed. The link closes at 8 MiB, for all rooms, and
	// the largest record has 6 MiB.
	maxBacklog = 1 << 20
	// maxRetriesPerRound limits the snapshots of participants whose record is postponed or at no standby.
	maxRetriesPerRound = 500
)

// standbyRecord tracks the standby's copy of a local session.
type standbyRecord struct {
	jid, token string
	areas      areas
	session    *stream.Session
	standby    identity.Name // empty if no node has the record
	started    uint64        // the standby's process; 0 until known
	better     identity.Name // the node to change to
	replicator *standby.Replicator
	received   uint32 // stanzas received, according to the copy
	postponed  bool   // the copy is outdated, and must not be refreshed
	media      media
	protector  session.Protector // has the copy's keys; may be nil
	ceilings   session.Ceilings  // of the copy
	offsite    offsiteCopy
}

// media identifies a participant for its warm path.
type media struct {
	token, roomJID string
	endpoint       room.EndpointID
	standby        identity.Name // empty if the record has no keys
}

func (s *Service) protect(m media) {
	if s.cfg.WarmPaths != nil {
		s.cfg.WarmPaths.Protect(m.token, m.roomJID, m.endpoint, m.standby)
	}
}

// pushAll sends the changes of one round to the standbys. Idle rooms are not snapshotted; their records are only
// refreshed before they would expire.
func (s *Service) pushAll(now time.Time, placement standby.Placement) {
	alone := placement.Empty()
	r := &placementRound{now: now, placement: placement}
	stored := false // another node has a record of ours
	var stale, unchanged []*standbyRecord
	retries := 0
	s.protected = s.protected[:0]
	s.mu.Lock()
	for _, p := range s.records {
		stored = stored || p.standby != ""
		if p.standby != "" && p.standby == p.media.standby {
			s.protected = append(s.protected, p.media)
		}
		m := s.meetingOf(p.media.roomJID)
		m.check(r, p.areas)
		changesStandby := alone || p.standby != "" && s.needsNewStandby(r, p, m.standby)
		isOffsiteCurrent := s.refreshOffsite(now, p, m.offsite)
		switch {
		case changesStandby || p.session.Owes():
			stale = append(stale, p)
		case p.standby == "" || p.postponed || !isOffsiteCurrent && !p.replicator.Due(now):
			retries++
			if retries <= maxRetriesPerRound {
				stale = append(stale, p)
			}
		case p.replicator.Due(now):
			unchanged = append(unchanged, p)
		}
	}
	for name, m := range s.meetings {
		if !m.checkedAt.Equal(now) {
			m.moveTo("")
			delete(s.meetings, name)
		}
	}
	if alone && !stored { // no node could store a record
		clear(s.records)
		clear(s.recordsByToken)
		s.placed = false
		s.mu.Unlock()
		return
	}
	policy := s.cfg.Mesh.Policy()
	all := !s.placed || policy != s.policy
	s.placed = !alone
	s.policy = policy
	s.mu.Unlock()
	for _, m := range s.protected { // the next record may be seconds away
		s.protect(m)
	}
	clear(s.protected)
	var also []string
	for _, p := range stale {
		if !s.dropIfRoomless(p) {
			also = append(also, p.jid)
		}
	}
	for _, p := range unchanged {
		if !s.dropIfRoomless(p) && !all {
			s.refresh(now, p)
		}
	}
	s.cfg.Rooms.Snapshot(all, also, s.pusher(placement))
}

// Pusher returns a function that sends a participant's record to its standby and wipes the value. It returns nil if no
// other node could store the record, or if the record has to wait for the next round.
func (s *Service) Pusher() session.RecordFunc {
	if !s.cfg.Standby || s.cfg.Mover.Recovering() != nil {
		return nil
	}
	placement := s.placement(s.members())
	if placement.Empty() {
		return nil
	}
	return s.pusher(placement)
}

func (s *Service) pusher(placement standby.Placement) session.RecordFunc {
	round := &pushRound{placement: placement, prefixes: make(map[listKey]*standby.Prefix)}
	return func(p *session.Participant, protector session.Protector) {
		defer p.Wipe()
		s.push(time.Now(), p, protector, round)
	}
}

// pushRound is the state that the pushes of one round share. It is guarded by the service's lock.
type pushRound struct {
	placement standby.Placement
	buffer    []byte
	prefixes  map[listKey]*standby.Prefix
}

// listKey identifies a list of occupants by its address, because the records of a room share one list.
type listKey struct {
	first      *room.EndpointID
	length     int
	remote     uint32
	inBreakout bool
}

// prefix returns the encoding of p's list of occupants, which is made once per list.
func (r *pushRound) prefix(p *session.Participant) *standby.Prefix {
	o := &p.Occupancy
	key := listKey{length: len(o.Others), remote: o.RemoteOthers, inBreakout: p.Main != nil}
	if len(o.Others) > 0 {
		key.first = &o.Others[0]
	}
	if r.prefixes[key] == nil {
		r.prefixes[key] = standby.NewPrefix(session.EncodeOthers(p))
	}
	return r.prefixes[key]
}

// dropIfRoomless drops the record of a client that is no longer in any room, and reports whether it did.
func (s *Service) dropIfRoomless(p *standbyRecord) bool {
	if len(s.cfg.Rooms.RoomsOf(p.jid)) > 0 {
		return false
	}
	s.SessionEnded(p.jid)
	p.session.Unguard()
	return true
}

// push sends a participant's changes to its standby.
func (s *Service) push(now time.Time, value *session.Participant, protector session.Protector, round *pushRound) {
	token := value.Stream.ResumeToken
	_, ok := session.ParseToken(token)
	sess := s.cfg.Streams.Session(value.Stream.JID)
	if !ok || sess == nil {
		return
	}
	areas := s.areasOf(value.Stream.JID)
	to, linked := s.chooseStandby(value, areas, round.placement)
	congested := linked && s.isCongested(to)
	value.Minimize()
	s.mu.Lock()
	p := s.records[value.Stream.JID]
	if p != nil && p.token != token {
		p.replicator.Wipe()
		s.dropOffsite(p)
		delete(s.recordsByToken, p.token)
		p = nil
	}
	if p == nil {
		p = &standbyRecord{jid: value.Stream.JID, token: token, session: sess, replicator: standby.NewReplicator(token)}
		s.records[p.jid], s.recordsByToken[token] = p, p
	}
	before := p.standby
	var erasure []wire.Frame
	if before != "" && before != to {
		erasure = s.erase(now, p)
	}
	linked = linked && (before == to || !congested) // a later round finds a standby for it
	current := media{token: p.token, roomJID: value.Room, endpoint: value.Endpoint}
	if len(value.Media.LocalKey) > 0 {
		current.standby = to
	}
	p.areas = areas
	p.postponed = congested
	p.media = current
	if linked {
		s.setStandby(now, p, to, round.placement)
	} else {
		s.dropStandby(now, p)
	}
	s.pushOffsite(now, p, value, round)
	var frames []wire.Frame
	full := false
	if linked && !congested {
		round.buffer = session.AppendRest(round.buffer[:0], value)
		previous := p.replicator.LastUpdate().Sum
		frames = p.replicator.Push(now, round.prefix(value), round.buffer)
		clear(round.buffer)
		if p.replicator.LastUpdate().Sum != previous { // the copy does not take a value that is too large
			p.protector = protector
			p.ceilings = value.Ceilings()
		}
		frames = s.reserve(now, p, frames)
		if len(frames) > 0 {
			p.received = value.Stream.Received
			_, full = frames[0].(wire.StandbyRecord)
		}
	}
	s.mu.Unlock()
	if full && before == "" { // the record is valid on arrival, before the standby's answer gets here
		sess.Guard(value.Stream.Received)
	}
	for _, f := range erasure {
		s.cfg.Mesh.SendDirect(before, f)
	}
	s.deliver(now, p, to, linked, frames)
	s.protect(current)
}

func (s *Service) isCongested(to identity.Name) bool { return s.cfg.Mesh.Backlog(to) >= maxBacklog }

// refresh tells a participant's standby that nothing has changed.
func (s *Service) refresh(now time.Time, p *standbyRecord) {
	s.mu.Lock()
	to := p.standby
	s.mu.Unlock()
	congested := s.isCongested(to)
	s.mu.Lock()
	if to == "" || p.standby != to || p.postponed { // it has changed meanwhile
		s.mu.Unlock()
		return
	}
	var frames []wire.Frame
	if !congested { // an unconfirmed record is sent whole
		frames = s.reserve(now, p, p.replicator.Refresh(now))
	}
	s.mu.Unlock()
	s.deliver(now, p, to, true, frames)
}

// deliver sends the frames of a record. If the standby is unreachable or overdue, the client's stanzas are acknowledged
// without waiting for it.
func (s *Service) deliver(now time.Time, p *standbyRecord, to identity.Name, linked bool, frames []wire.Frame) {
	sent := linked
	for _, f := range frames {
		sent = sent && s.cfg.Mesh.SendDirect(to, f)
	}
	wipeFrames(frames)
	s.mu.Lock()
	overdue := p.replicator.Overdue(now)
	if !sent {
		s.dropStandby(now, p)
	}
	gone := s.records[p.jid] != p
	s.mu.Unlock()
	switch sess := s.cfg.Streams.Session(p.jid); {
	case sent && (gone || sess == nil): // the session ended meanwhile
		s.cfg.Mesh.SendDirect(to, wire.StandbyDelete{Token: p.token})
		s.mu.Lock()
		s.dropOffsite(p)
		s.mu.Unlock()
	case sess != nil && (!sent || overdue):
		sess.Unguard()
	}
}

func wipeFrames(frames []wire.Frame) {
	for _, f := range frames {
		switch f := f.(type) {
		case wire.StandbyRecord:
			clear(f.Value)
		case wire.StandbyDelta:
			clear(f.Delta)
		}
	}
}

// handleAck handles a standby's confirmation.
func (s *Service) handleAck(from identity.Name, f wire.StandbyAck) {
	sess, _ := s.cfg.Streams.Prove(f.Token)
	if sess == nil {
		return
	}
	s.shared.handleAck(time.Now(), sess, from, f.Sum)
	s.mu.Lock()
	p := s.recordsByToken[f.Token]
	if p == nil || p.standby != from || !p.replicator.HandleAck(f.Sum) {
		s.mu.Unlock()
		return
	}
	received := p.received
	s.mu.Unlock()
	sess.Guard(received)
}

// SessionEnded wipes the standby record of a session that has ended or moved.
func (s *Service) SessionEnded(jid string) {
	s.mu.Lock()
	p := s.records[jid]
	var at identity.Name
	if p != nil {
		at = p.standby
		p.replicator.Wipe()
		s.dropOffsite(p)
		delete(s.records, jid)
		delete(s.recordsByToken, p.token)
	}
	s.mu.Unlock()
	if at != "" {
		s.cfg.Mesh.SendDirect(at, wire.StandbyDelete{Token: p.token})
	}
}
