package conference

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/netip"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/login/throttle"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Rooms is the set of conferences at this node.
type Rooms struct {
	cfg       Config
	factories []part.Factory
	caps      focus.CapsCache
	media     mediaCounters
	panics    panics

	guesses guesses

	tickets *ticketAuthority // nil if tickets are disabled

	mu    sync.Mutex
	rooms map[string]*Conference // by bare JID
	byID  map[string]*Conference // by ID
	// streams maps a client's full JID to the rooms that it is in or has asked to join. The count is the number of its
	// queued joins, plus one if it is an occupant.
	streams         map[string]map[*Conference]int
	openedFrom      map[netip.Prefix]int        // the number of rooms opened from each address
	tombstones      map[string]*tombstones      // of recently closed rooms, by ID
	standbySessions map[string][]standbySession // those whose standby this node is, by room
	shadows         map[string]*shadow          // of the rooms of standbySessions that are not open here
	refusals        *refusals
	changed         changedRooms
	opened          uint // rooms since the start
	closing         bool
	loops           sync.WaitGroup
}

// ErrFull is returned when the node has reached its room limit.
var ErrFull = errors.New("open room: the node has reached its room limit")

// NewRooms returns an empty set of rooms.
func NewRooms(cfg Config) *Rooms {
	cfg = cfg.withDefaults()
	return &Rooms{
		cfg:             cfg,
		tickets:         newTicketAuthority(cfg),
		rooms:           make(map[string]*Conference),
		byID:            make(map[string]*Conference),
		streams:         make(map[string]map[*Conference]int),
		tombstones:      make(map[string]*tombstones),
		openedFrom:      make(map[netip.Prefix]int),
		guesses:         guesses{throttle: throttle.Throttle{Offices: cfg.Offices, PerAddress: true}},
		standbySessions: make(map[string][]standbySession),
		shadows:         make(map[string]*shadow),
		refusals:        newRefusals(),
	}
}

// post queues e in a room's mailbox. With open, a missing room is created.
func (r *Rooms) post(jid string, open bool, e event) error {
	_, err := r.request(jid, open, e)
	return err
}

// request is post for callers that wait for a result. The result may never come once the returned channel is closed.
func (r *Rooms) request(jid string, open bool, e event) (aborted <-chan struct{}, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c, err := r.find(jid, open)
	if err != nil {
		return nil, err
	}
	if !c.mailbox.Put(e) {
		return nil, ErrFull
	}
	return c.supervisor.aborted, nil
}

// postToAll queues e in every room.
func (r *Rooms) postToAll(e event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.rooms {
		c.mailbox.PutUnbounded(e)
	}
}

// lookupID returns the conference with an ID, or nil.
func (r *Rooms) lookupID(id string) *Conference {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byID[id]
}

// lookupOr returns the conference with an ID, or else any that matches, or nil. A client keeps the URL of its bridge channel, whose ID may derive
// from another secret than the one with which this node opened the room.
func (r *Rooms) lookupOr(id string, matches func(*channelAccess) bool) *Conference {
	if c := r.lookupID(id); c != nil {
		return c
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.rooms {
		if matches(&c.channelAccess) {
			return c
		}
	}
	return nil
}

// lookupChannel returns the conference that the URL of a bridge channel means, or nil.
func (r *Rooms) lookupChannel(id, endpoint, password string) *Conference {
	return r.lookupOr(id, func(a *channelAccess) bool { return a.adopted.Load() && a.verify(room.EndpointID(endpoint), password) })
}

// RoomOf returns the bare JID of the room of a bridge channel, or "" if this node does not hold it.
func (r *Rooms) RoomOf(conference, endpoint, password string) string {
	if c := r.lookupChannel(conference, endpoint, password); c != nil {
		return c.JID
	}
	return ""
}

// find returns a room. With open, a missing room is created, a breakout room together with its main room, and nobody is
// admitted once Close has been called.
func (r *Rooms) find(jid string, open bool) (*Conference, error) {
	c := r.rooms[jid]
	switch {
	case open && r.closing, c == nil && !open:
		return nil, part.ErrNoRoom
	case open && r.Refusal(jid) != "":
		return nil, errWrongRegion
	case c != nil:
		return c, nil
	}
	var main *Conference
	if mainJID, place := (mapper.Mapper{Domain: r.cfg.Domain}).Main(jid); place != "" {
		var err error
		if main, err = r.find(mainJID, true); err != nil {
			return nil, err
		}
	}
	if len(r.rooms) >= r.cfg.MaxRooms {
		return nil, ErrFull
	}
	return r.open(jid, main), nil
}

var (
	errTooManyRooms = errors.New("the stream has reached its room limit")
	errAddressLimit = errors.New("open room: the address has reached its room limit")
)

func (r *Rooms) open(jid string, main *Conference) *Conference {
	c := newConference(r, jid, r.id(jid), main)
	r.opened++
	c.forwarding.phase = tickPhase(r.opened, uint(len(r.rooms)))
	r.restoreTombstones(c)
	r.rooms[jid] = c
	r.byID[c.id] = c
	c.opening.shadow = r.shadows[jid]
	c.history.FollowsCopy = r.shadows[jid] != nil
	r.updateShadow(jid)
	r.cfg.Mesh.Enter(jid, meshRoom{c}) // from here on, the loop of a breakout room may run it
	c.mailbox.Wake()
	if main == nil {
		r.loops.Go(c.loop.serve)
		return c
	}
	c.loop.breakouts = append(c.loop.breakouts, c)
	main.mailbox.PutUnbounded(whenOpen(func(*Conference, time.Time) { c.mailbox.Wake() })) // it opens no earlier
	return c
}

// id returns a room's ID for bridge channel URLs, which must not reveal the room's name.
func (r *Rooms) id(jid string) string {
	mac := hmac.New(sha256.New, r.cfg.IDKeys()[0])
	mac.Write([]byte(jid))
	return hex.EncodeToString(mac.Sum(nil)[:8])
}

// close removes c if no event is queued for it and no breakout room needs it, and reports whether it did.
func (r *Rooms) close(c *Conference) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if l := c.loop; c == l.main && len(l.breakouts) > 0 || !c.mailbox.CloseIfEmpty() {
		return false
	}
	r.remove(c)
	r.keepTombstones(c)
	return true
}

// left is called when the other nodes have been told that a room has closed here.
func (r *Rooms) left(c *Conference) {
	r.cfg.Mesh.Leave(c.JID, meshRoom{c})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.updateShadow(c.JID)
}

func (r *Rooms) remove(c *Conference) {
	delete(r.rooms, c.JID)
	delete(r.byID, c.id)
	r.changed.remove(c)
	if n := r.openedFrom[c.openedFrom]; n > 1 {
		r.openedFrom[c.openedFrom] = n - 1
	} else {
		delete(r.openedFrom, c.openedFrom)
	}
}

// Counts holds the number of rooms and occupants that this node serves.
type Counts struct{ Rooms, Participants int }

// Counts returns the current numbers.
func (r *Rooms) Counts() Counts {
	r.mu.Lock()
	defer r.mu.Unlock()
	return Counts{Rooms: len(r.rooms), Participants: len(r.streams)}
}

// Close empties every room and waits until their loops or ctx end. It returns [ErrPanicked] after a panic, so that no
// test overlooks one.
func (r *Rooms) Close(ctx context.Context) error {
	r.mu.Lock()
	r.closing = true
	r.updateShadows()
	for _, c := range r.rooms {
		if !c.IsBreakout {
			c.loop.stop()
		}
	}
	r.mu.Unlock()
	done := make(chan struct{})
	go func() {
		r.loops.Wait()
		close(done)
	}()
	select {
	case <-done:
		return r.panics.err()
	case <-ctx.Done():
		return ctx.Err()
	}
}

func randomHex(n int) string {
	b := make([]byte, n)
	rand.Read(b)
	return hex.EncodeToString(b)
}
