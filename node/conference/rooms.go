package conference

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/internal/binding"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Session is the XMPP stream of a client as a conference uses it.
type Session interface {
	// JID returns the full JID of the client.
	JID() string
	Endpoint() room.EndpointID
	// SocketURL returns scheme, host and path of the site by which the client came: "wss://host[:port][/path]".
	SocketURL() string
	// Network is what counts as one address of clients, not valid when it is not known.
	Network() netip.Prefix
	// Send queues a complete stanza and never blocks.
	Send(stanza []byte)
	// Call says by which address the client knows a room: what comes from there is sent with it.
	Call(room mapper.Room)
	// Person says who the client is, "" for a guest, and SetPerson who it is from now on.
	Person() string
	SetPerson(person string)
	// Close ends the stream with a stream error condition.
	Close(condition string)
	// Suspend cuts the socket as a lost network does; Export ends the session here and returns what another node needs to
	// go on with it.
	Suspend()
	Export() session.Stream
	// Snapshot is Export while the stream goes on; false when the client could not resume it.
	Snapshot() (session.Stream, bool)
}

// Media opens legs at this node's edge.
type Media interface {
	// Open returns a new leg that delivers to r and how a client reaches it, without the bridge channel's URL.
	Open(r TransportReceiver) (Transport, focus.Transport, error)
}

// Config is what every conference of a node has in common.
type Config struct {
	Domain   string
	Node     string // name of the node, part of bridge channel URLs
	Region   string
	Codecs   []focus.Codec // offered, best first
	Media    Media
	Mesh     Mesh // nil: the node stands alone
	Log      *slog.Logger
	MaxRooms int // default 10,000
	// RoundTrips takes those to the clients every other second, Connects how long media took from the offer until it stood. Either may be nil.
	RoundTrips, ConnectTimes Histogram
	// Renew restarts ICE for a participant that asks for it. Nil: it is told to begin a new session instead.
	Renew func(jid string, endpoint room.EndpointID)
	// Busy says that so much waits for clients that nobody more should come into a large room just now. Nil: never.
	Busy func() bool
	// Standby returns what sends the record of a participant to its standby, as for [Rooms.Snapshot]. Either may be nil: no node keeps records.
	Standby func() (push func(*session.Participant))
	// Login says what people may do. Nil: nobody logs in.
	Login Login
	// Policy returns the bindings of rooms to regions that are in force. Nil: there are none.
	Policy func() *binding.Policy
	// Modules are the features of every room, and Settings what the operator set for them. Nil: [module.All].
	Modules  *module.List
	Settings module.Settings
	// Key makes the id of a conference from the name of its room: the same at every node that has the key.
	Key []byte
	// TicketKey seals room tickets: the same at every node. Nil: there are none.
	TicketKey []byte
	// Serving reports whether another node serves clients, and has not started again since a time by its own clock. Nil: none does.
	Serving func(node identity.Name, since time.Time) bool
	// Rand returns what SSRCs and first sequence numbers are made from. Nil: crypto/rand.
	Rand func() uint32
}

// Rooms is every room with somebody at this node.
type Rooms struct {
	cfg    Config
	caps   focus.CapsCache
	media  mediaCounters
	panics panics

	tickets *ticketAuthority // nil: there are none

	mu    sync.Mutex
	rooms map[string]*Conference // by bare JID
	byID  map[string]*Conference // by id
	// streams says where the client with a full JID is or asks to be: the number of its joins on their way, and one more
	// when it is in.
	streams    map[string]map[*Conference]int
	openedFrom map[netip.Prefix]int   // how many rooms were opened from one address
	tombstones map[string]*tombstones // of rooms that closed lately, by id
	refusals   refusals
	changed    changedRooms
	closing    bool
	loops      sync.WaitGroup
}

// ErrFull is returned when the node holds as many rooms as it may.
var ErrFull = errors.New("open room: the node holds as many rooms as it may")

// NewRooms returns an empty set of rooms.
func NewRooms(cfg Config) *Rooms {
	if cfg.MaxRooms == 0 {
		cfg.MaxRooms = 10_000
	}
	if cfg.Modules == nil {
		cfg.Modules = module.All
	}
	if cfg.Mesh == nil {
		cfg.Mesh = &noMesh{}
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
	}
}

// post puts l into the mailbox of the room and reports whether the room exists. With open, a missing room is made.
func (r *Rooms) post(jid string, open bool, l event) error {
	_, err := r.request(jid, open, l)
	return err
}

// request is post for who waits for an answer. That may never come once the channel returned is closed.
func (r *Rooms) request(jid string, open bool, l event) (aborted <-chan struct{}, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c, err := r.find(jid, open)
	if err != nil {
		return nil, err
	}
	if !c.mailbox.put(l) {
		return nil, ErrFull
	}
	return c.aborted, nil
}

// find returns the room. With open, a missing room is made; nobody enters any more once the rooms are being closed.
func (r *Rooms) find(jid string, open bool) (*Conference, error) {
	c := r.rooms[jid]
	switch {
	case open && r.closing, c == nil && !open:
		return nil, errNoRoom
	case open && r.Refusal(jid) != "":
		return nil, errWrongRegion
	case c != nil:
		return c, nil
	case len(r.rooms) >= r.cfg.MaxRooms:
		return nil, ErrFull
	}
	return r.open(jid), nil
}

var (
	errNoRoom       = errors.New("no such room")
	errTooManyRooms = errors.New("the stream is in as many rooms as it may")
	errAddressLimit = errors.New("open room: as many as one address may open are there")
)

// postJoin posts the join of a stream, which is refused when the stream is in as many other rooms as it may. From now on the room
// is told of the stream's end, whatever becomes of the join.
func (r *Rooms) postJoin(s Session, jid string, l event) error {
	stream, from := s.JID(), s.Network()
	r.mu.Lock()
	defer r.mu.Unlock()
	if in := r.streams[stream]; len(in) >= maxRoomsPerStream && in[r.rooms[jid]] == 0 {
		return errTooManyRooms
	}
	isNew := r.rooms[jid] == nil
	if isNew && r.openedFrom[from] >= max(1, r.cfg.MaxRooms/roomShareDivisor) {
		r.refusals.add(r.cfg.Log, errAddressLimit, from)
		return errAddressLimit
	}
	c, err := r.find(jid, true)
	if err != nil {
		if errors.Is(err, ErrFull) {
			r.refusals.add(r.cfg.Log, err, from)
		}
		return err
	}
	if isNew && from.IsValid() {
		c.openedFrom = from
		r.openedFrom[from]++
	}
	var join event
	join = func(c *Conference, now time.Time) {
		if c.hold(join) {
			return
		}
		enter := func(c *Conference, now time.Time) {
			l(c, now)
			c.enforceBinding(now) // a rule may have come while the join waited
			r.removeStream(stream, c)
		}
		if !c.queue(now, stream, enter) {
			enter(c, now)
		}
	}
	if !c.mailbox.put(join) {
		return ErrFull
	}
	r.addStreamLocked(stream, c)
	c.joinedStreams[stream] = s
	return nil
}

func (r *Rooms) open(jid string) *Conference {
	c := newConference(r, jid, r.id(jid))
	r.restoreTombstones(c)
	r.rooms[jid] = c
	r.byID[c.id] = c
	r.loops.Go(c.serve)
	return c
}

// id returns what stands for a room in the URLs of bridge channels, which the room's name is not to be read from.
func (r *Rooms) id(jid string) string {
	mac := hmac.New(sha256.New, r.cfg.Key)
	mac.Write([]byte(jid))
	return hex.EncodeToString(mac.Sum(nil)[:8])
}

// close forgets c when nothing waits for it, and reports whether it did: its loop then ends.
func (r *Rooms) close(c *Conference) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !c.mailbox.closeIfEmpty() {
		return false
	}
	r.remove(c)
	r.keepTombstones(c)
	return true
}

func (r *Rooms) remove(c *Conference) {
	delete(r.rooms, c.jid)
	delete(r.byID, c.id)
	r.changed.remove(c)
	if n := r.openedFrom[c.openedFrom]; n > 1 {
		r.openedFrom[c.openedFrom] = n - 1
	} else {
		delete(r.openedFrom, c.openedFrom)
	}
}

// maxRoomsPerStream bounds the rooms that one stream can be in: a meeting, its lobby and breakout rooms.
const maxRoomsPerStream = 8

// addStream notes that the stream jid has business in c, so that its end is told there, until as many calls of leave.
func (r *Rooms) addStream(jid string, c *Conference) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addStreamLocked(jid, c)
}

func (r *Rooms) addStreamLocked(jid string, c *Conference) {
	in := r.streams[jid]
	if in == nil {
		in = make(map[*Conference]int)
		r.streams[jid] = in
	}
	in[c]++
}

func (r *Rooms) removeStream(jid string, c *Conference) {
	r.mu.Lock()
	defer r.mu.Unlock()
	in := r.streams[jid]
	if in[c]--; in[c] > 0 {
		return
	}
	delete(c.joinedStreams, jid)
	if delete(in, c); len(in) == 0 {
		delete(r.streams, jid)
	}
	for other := range in { // where the stream goes on
		other.mailbox.touch()
	}
}

// postToRoomsOf tells every room that the stream jid is in. That it is there, lost or gone comes as often as sockets come and go, and
// must not get lost.
func (r *Rooms) postToRoomsOf(jid string, l event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for c := range r.streams[jid] {
		c.mailbox.add(l)
	}
}

// Counts are how many rooms and occupants this node serves.
type Counts struct{ Rooms, Participants int }

// Counts returns how many there are now.
func (r *Rooms) Counts() Counts {
	r.mu.Lock()
	defer r.mu.Unlock()
	return Counts{Rooms: len(r.rooms), Participants: len(r.streams)}
}

// Close empties every room and waits for their loops, or for ctx. It reports [ErrPanicked], so that no test passes over a panic.
func (r *Rooms) Close(ctx context.Context) error {
	r.mu.Lock()
	r.closing = true
	for _, c := range r.rooms {
		c.mailbox.jump((*Conference).shutdown) // what waits may be the leaving of hundreds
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
