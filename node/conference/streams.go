package conference

import (
	"errors"
	"slices"
	"time"
)

// maxRoomsPerStream bounds the rooms that one stream can be in: a meeting and its breakout rooms, with room to spare.
const maxRoomsPerStream = 8

// streamIndex is one conference's access to Rooms.streams.
type streamIndex struct{ c *Conference }

func (i streamIndex) add(jid string)    { i.c.rooms.addStream(jid, i.c) }
func (i streamIndex) remove(jid string) { i.c.rooms.removeStream(jid, i.c) }

// addStream subscribes c to the events of a stream, until as many calls of removeStream.
func (r *Rooms) addStream(jid string, c *Conference) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addStreamLocked(jid, c)
}

func (r *Rooms) addStreamLocked(jid string, c *Conference) {
	joined := r.streams[jid]
	if joined == nil {
		joined = make(map[*Conference]int)
		r.streams[jid] = joined
	}
	joined[c]++
}

func (r *Rooms) removeStream(jid string, c *Conference) {
	r.mu.Lock()
	defer r.mu.Unlock()
	joined := r.streams[jid]
	joined[c]--
	if joined[c] > 0 {
		return
	}
	delete(c.joinedStreams, jid)
	delete(joined, c)
	if len(joined) == 0 {
		delete(r.streams, jid)
	}
	for other := range joined { // the stream's remaining rooms need a new snapshot
		other.mailbox.MarkChanged()
	}
}

// postToRoomsOf queues e in every room of a stream. It is for suspension, resumption and closing, which are bounded by
// the rate of connections and must not be lost.
func (r *Rooms) postToRoomsOf(jid string, e event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for c := range r.streams[jid] {
		c.mailbox.PutUnbounded(e)
	}
}

// RoomsOf returns the rooms that the client with a full JID is in or has asked to join. The main room of a
// breakout room that it is in does not count.
func (r *Rooms) RoomsOf(jid string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []string
	for c := range r.streams[jid] {
		all = append(all, c.JID)
	}
	for c := range r.streams[jid] {
		if c.IsBreakout {
			all = slices.DeleteFunc(all, func(room string) bool { return room == c.main.JID })
		}
	}
	return all
}

// CountStreams returns how many clients are in each main room or have asked to join it, by its JID.
func (r *Rooms) CountStreams() map[string]int {
	r.mu.Lock()
	defer r.mu.Unlock()
	counts := make(map[string]int)
	for _, joined := range r.streams {
		for c := range joined {
			if !c.IsBreakout {
				counts[c.JID]++
			}
		}
	}
	return counts
}

// postJoin queues a stream's join, unless that would exceed a room limit. From now on the room is notified of the
// stream's end, whatever becomes of the join.
func (r *Rooms) postJoin(s Session, jid string, e event) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	c, err := r.findForJoin(s, jid)
	if err != nil {
		return err
	}
	if !c.mailbox.Put(func(c *Conference, now time.Time) { c.join(now, s, e) }) {
		return ErrFull
	}
	r.addJoinLocked(s, c)
	return nil
}

// reserveJoin is postJoin for the loop of the room's own meeting, which then calls [Conference.join] itself.
func (r *Rooms) reserveJoin(s Session, jid string) (*Conference, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c, err := r.findForJoin(s, jid)
	if err == nil {
		r.addJoinLocked(s, c)
		c.mailbox.Wake()
	}
	return c, err
}

func (r *Rooms) addJoinLocked(s Session, c *Conference) {
	r.addStreamLocked(s.JID(), c)
	c.joinedStreams[s.JID()] = s
}

// join runs the event of a stream's join when its turn has come.
func (c *Conference) join(now time.Time, s Session, e event) {
	c.gate.join(now, s.JID(), func(now time.Time) {
		e(c, now)
		c.sessions.enforceBinding() // a rule may have been added while the join waited
		c.streams.remove(s.JID())
	})
}

func (r *Rooms) findForJoin(s Session, jid string) (*Conference, error) {
	stream, from := s.JID(), s.Network()
	if joined := r.streams[stream]; len(joined) >= maxRoomsPerStream && joined[r.rooms[jid]] == 0 {
		return nil, errTooManyRooms
	}
	isNew := r.rooms[jid] == nil
	share := max(1, r.cfg.MaxRooms/roomShareDivisor)
	if isNew && !r.cfg.Offices.Admits("open rooms", from.Addr(), r.openedFrom[from], share, r.cfg.MaxRooms) {
		r.refusals.add(r.cfg.Log, errAddressLimit, from)
		return nil, errAddressLimit
	}
	c, err := r.find(jid, true)
	if err != nil {
		if errors.Is(err, ErrFull) {
			r.refusals.add(r.cfg.Log, err, from)
		}
		return nil, err
	}
	if isNew && from.IsValid() {
		c.openedFrom = from
		r.openedFrom[from]++
	}
	return c, nil
}
