package conference

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/mesh/checkpoint"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/node/record"
	"github.com/atoll-mesh/atoll/node/webhook/lifecycle"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Session is a client's XMPP stream as a conference uses it.
type Session interface {
	// JID returns the full JID of the client.
	JID() string
	Endpoint() room.EndpointID
	// SocketURL returns the scheme, host and path of the site that the client connected to: "wss://host[:port][/path]".
	SocketURL() string
	// Network returns the prefix that counts as the client's address for limits. It is invalid if the address is
	// unknown.
	Network() netip.Prefix
	// Send queues a complete stanza and never blocks.
	Send(stanza []byte)
	// Call records the address by which the client knows a room. Stanzas from that room are sent with that address.
	Call(room mapper.Room)
	// Person returns the logged-in user, or "" for a guest. SetPerson changes it.
	Person() string
	SetPerson(person string)
	// Close ends the stream with a stream error condition.
	Close(condition string)
	// Suspend drops the socket as a network failure would. Export ends the session here and returns what another node
	// needs to continue it.
	Suspend()
	Export() session.Stream
	// Snapshot is like Export, but the stream keeps running. It returns false if the client could not resume it.
	Snapshot() (session.Stream, bool)
}

// Media opens transports at this node's edge.
type Media interface {
	// Open returns a new transport that delivers to r, and its Jingle description without the bridge channel's URL.
	Open(r TransportReceiver) (Transport, focus.Transport, error)
}

// Config is shared by all conferences of a node.
type Config struct {
	Domain    string
	Node      string // name of the node, part of bridge channel URLs
	Region    string
	Codecs    []focus.Codec // offered, best first
	Media     Media
	Mesh      Mesh               // nil for a standalone node
	Datagrams exchange.Datagrams // of Mesh
	Log       *slog.Logger
	MaxRooms  int // default 10,000
	// DataChannels is nil if bridge channels use only WebSockets. PreferSCTP offers SCTP to every client that supports
	// it, without trying the WebSocket first; nil means no.
	DataChannels DataChannels
	PreferSCTP   func() bool
	// RoundTrips takes the clients' round-trip times every two seconds, ConnectTimes the time from an offer to
	// connected media. Either may be nil.
	RoundTrips, ConnectTimes Histogram
	// Renew restarts ICE for a participant that requests it. If it is nil, the client is told to start a new session
	// instead.
	Renew func(jid string, endpoint room.EndpointID)
	// OnHandOver is called with a client's full JID just before its stream is exported for another node. The export cuts
	// the client's WebSocket, and the client may ask for its session before [Rooms.HandOver] returns. It may be nil.
	OnHandOver func(jid string, to identity.Name)
	// Busy reports that so much output is queued for clients that joins of large rooms should wait. Nil means never.
	Busy func() bool
	// Standby returns a function that sends a participant's record to its standby, as for [Rooms.Snapshot]. If either
	// is nil, no node keeps records.
	Standby func() (push func(*session.Participant))
	// Login decides what users may do. Nil disables login.
	Login Login
	// Policy returns the current bindings of rooms to regions. Nil means that there are none.
	Policy func() *binding.Policy
	// Modules are the features of every room, and Settings what the operator set for them. Nil: [module.All].
	Modules  *module.List
	Settings module.Settings
	// IDKeys derive a conference's ID from its room name. It may be nil.
	IDKeys identity.Keys
	// TicketKeys encrypt room tickets and are the same at every node. Nil disables tickets.
	TicketKeys identity.Keys
	// Checkpoints says how recent meetings stand, and is shared with the mesh. It may be nil.
	Checkpoints *checkpoint.Store
	// Serving reports whether another node serves clients and has not restarted since a time on its own clock. Nil
	// means that none does.
	Serving func(node identity.Name, since time.Time) bool
	// Observe is told who comes and goes, on the room's loop. It must not block, and may be nil.
	Observe func(lifecycle.Change)
	// Recorder runs this node's recordings. Nil means that it has neither a store nor streams.
	Recorder *record.Service
	// Rand is the source of SSRCs and initial sequence numbers. Nil means crypto/rand.
	Rand func() uint32
}

// Rooms is the set of conferences at this node.
type Rooms struct {
	cfg    Config
	caps   focus.CapsCache
	media  mediaCounters
	panics panics

	guesses guesses

	tickets *ticketAuthority // nil if tickets are disabled

	mu    sync.Mutex
	rooms map[string]*Conference // by bare JID
	byID  map[string]*Conference // by ID
	// streams maps a client's full JID to the rooms that it is in or has asked to join. The count is the number of its
	// queued joins, plus one if it is an occupant.
	streams    map[string]map[*Conference]int
	openedFrom map[netip.Prefix]int   // the number of rooms opened from each address
	tombstones map[string]*tombstones // of recently closed rooms, by ID
	refusals   *refusals
	changed    changedRooms
	closing    bool
	loops      sync.WaitGroup
}

// ErrFull is returned when the node has reached its room limit.
var ErrFull = errors.New("open room: the node has reached its room limit")

// NewRooms returns an empty set of rooms.
func NewRooms(cfg Config) *Rooms {
	if cfg.IDKeys == nil {
		cfg.IDKeys = identity.FixedKeys(nil)
	}
	if cfg.MaxRooms == 0 {
		cfg.MaxRooms = 10_000
	}
	if cfg.Modules == nil {
		cfg.Modules = module.All
	}
	if cfg.Mesh == nil {
		cfg.Mesh, cfg.Datagrams = &noMesh{}, &noMesh{}
	}
	if cfg.Checkpoints == nil {
		cfg.Checkpoints = new(checkpoint.Store)
	}
	if cfg.Recorder == nil {
		cfg.Recorder = new(record.Service)
	}
	if cfg.Policy == nil {
		cfg.Policy = func() *binding.Policy { return nil }
	}
	return &Rooms{
		cfg:        cfg,
		tickets:    newTicketAuthority(cfg),
		rooms:      make(map[string]*Conference),
		byID:       make(map[string]*Conference),
		streams:    make(map[string]map[*Conference]int),
		tombstones: make(map[string]*tombstones),
		openedFrom: make(map[netip.Prefix]int),
		refusals:   newRefusals(),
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

// call runs f on the loop of an existing room and returns its result.
func (r *Rooms) call(ctx context.Context, jid string, f func(*Conference, time.Time) error) error {
	done := make(chan error, 1)
	return r.wait(ctx, jid, false, done, func(c *Conference, now time.Time) { done <- f(c, now) })
}

// await is call for an entrance: it creates a missing room, and runs f once the room is open.
func (r *Rooms) await(ctx context.Context, jid string, f func(*Conference, time.Time) error) error {
	done := make(chan error, 1)
	return r.wait(ctx, jid, true, done, whenOpen(func(c *Conference, now time.Time) { done <- f(c, now) }))
}

// wait posts e and returns the result that it sends on done.
func (r *Rooms) wait(ctx context.Context, jid string, open bool, done <-chan error, e event) error {
	aborted, err := r.request(jid, open, e)
	if err != nil {
		return fmt.Errorf("call room: %w", err)
	}
	select {
	case err := <-done:
		return err
	case <-aborted:
		return fmt.Errorf("call room: %w", errAborted)
	case <-ctx.Done():
		return fmt.Errorf("call room: %w", ctx.Err())
	}
}

// postToRoom queues an event that must not be lost, if the room exists.
func (r *Rooms) postToRoom(jid string, e event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c := r.rooms[jid]; c != nil {
		c.mailbox.PutUnbounded(e)
	}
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

// find returns a room. With open, a missing room is created, a breakout room together with its main room, and nobody is
// admitted once Close has been called.
func (r *Rooms) find(jid string, open bool) (*Conference, error) {
	c := r.rooms[jid]
	switch {
	case open && r.closing, c == nil && !open:
		return nil, errNoRoom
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
	errNoRoom       = errors.New("no such room")
	errTooManyRooms = errors.New("the stream has reached its room limit")
	errAddressLimit = errors.New("open room: the address has reached its room limit")
)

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
	if isNew && r.openedFrom[from] >= max(1, r.cfg.MaxRooms/roomShareDivisor) {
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

func (r *Rooms) open(jid string, main *Conference) *Conference {
	c := newConference(r, jid, r.id(jid), main)
	r.restoreTombstones(c)
	r.rooms[jid] = c
	r.byID[c.id] = c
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
