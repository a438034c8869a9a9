package lobby

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// MaxGuests is how many guests may wait in one lobby.
const MaxGuests = 200

const (
	// maxVacancy lets the only moderator reload the page without ending the meeting for those who wait.
	maxVacancy = 15 * time.Second

	minPublishInterval, publishInterval = 100 * time.Millisecond, 2 * time.Second
	listLifetime                        = 3 * publishInterval
)

// Meeting is the room as its lobby sees it.
type Meeting interface {
	Status() Status
	// Standing describes the client with a full JID.
	Standing(jid string) Standing
}

// Status is the state of the room.
type Status struct {
	On       bool // guests must wait
	Occupied bool
	Password string
	Ended    room.Time // when a moderator last ended the meeting
}

// Standing is what a client is to the room.
type Standing struct{ Occupant, Moderator, Member, Banned bool }

// Config names a lobby.
type Config struct {
	JID string
	// Room is the address of the room as nodes know it, and Venue as clients are given it.
	Room, Venue string
	Meeting     Meeting
	// LoggedIn reports whether a client that knocks has logged in. Nil: none has.
	LoggedIn func(jid string) bool
	// IsCaller reports whether a JID is that of a telephone caller. Nil: none is.
	IsCaller func(jid string) bool
	// Stamp returns the timestamp of an event, after every time seen from other nodes.
	Stamp func(now time.Time) room.Time
}

// Effect is an action that the caller must take, in list order.
type Effect interface{ effect() }

// Deliver asks the caller to send a stanza to a local client.
type Deliver struct {
	To     string
	Stanza []byte
}

// Knocked reports that a local client has begun to wait.
type Knocked struct{ JID string }

// Left reports that a local client waits no more.
type Left struct{ JID string }

// Denied reports that a local moderator, by its full JID, has turned a guest away.
type Denied struct {
	By    string
	Guest room.Guest
}

// Publish asks the caller to pass this node's lists to [Lobby.Receive] at the other nodes.
type Publish struct{ Guests, Denied []room.Guest }

func (Deliver) effect() {}
func (Knocked) effect() {}
func (Left) effect()    {}
func (Denied) effect()  {}
func (Publish) effect() {}

// Lobby is one node's part of a room's lobby. It is not safe for concurrent use.
type Lobby struct {
	cfg    Config
	guests map[string]*guest // by full JID
	hosts  map[string]*host  // by full JID
	denied []room.Guest      // guests of other nodes that have not been removed yet
	remote map[identity.Name]remoteList

	version     uint64 // counts the changes of what hosts see
	vacantSince time.Time
	unpublished bool
	publishedAt time.Time
}

// New returns an empty lobby.
func New(cfg Config) *Lobby { return &Lobby{cfg: cfg, version: 1} }

// Waiting returns the number of guests at this node.
func (l *Lobby) Waiting() int { return len(l.guests) }

// HasGuests reports whether anybody waits at any node.
func (l *Lobby) HasGuests() bool {
	for _, list := range l.remote {
		if len(list.guests) > 0 {
			return true
		}
	}
	return len(l.guests) > 0
}

// HasCallers reports whether a telephone caller waits at any node.
func (l *Lobby) HasCallers() bool {
	for _, list := range l.remote {
		if slices.ContainsFunc(list.guests, func(g room.Guest) bool { return l.isCaller(g.JID) }) {
			return true
		}
	}
	for jid := range l.guests {
		if l.isCaller(jid) {
			return true
		}
	}
	return false
}

func (l *Lobby) isCaller(jid string) bool { return l.cfg.IsCaller != nil && l.cfg.IsCaller(jid) }

// Next returns when [Lobby.Tick] is due, or the zero time for never. The caller also calls it whenever the room may
// have changed.
func (l *Lobby) Next() (next time.Time) {
	consider := func(t time.Time) {
		if next.IsZero() || t.Before(next) {
			next = t
		}
	}
	if due, ok := l.publishDue(); ok {
		consider(due)
	}
	if len(l.guests) > 0 && !l.vacantSince.IsZero() {
		consider(l.vacantSince.Add(maxVacancy))
	}
	for _, list := range l.remote {
		consider(list.expires)
	}
	return next
}

// Tick brings the guests, the hosts and the other nodes up to date.
func (l *Lobby) Tick(now time.Time) (effects []Effect) {
	if len(l.guests)+len(l.hosts)+len(l.remote)+len(l.denied) == 0 && !l.unpublished {
		l.vacantSince = time.Time{}
		return nil
	}
	status := l.cfg.Meeting.Status()
	switch {
	case status.Occupied:
		l.vacantSince = time.Time{}
	case l.vacantSince.IsZero():
		l.vacantSince = now
	}
	l.expireLists(now)
	for _, g := range l.guests {
		effects = l.serveGuest(effects, now, g, status)
	}
	effects = l.serveHosts(effects, status)
	return l.publish(effects, now)
}

// Remove forgets a local client whose session has ended.
func (l *Lobby) Remove(jid string) []Effect {
	delete(l.hosts, jid)
	if g := l.guests[jid]; g != nil {
		return l.dropGuest(nil, g)
	}
	return nil
}

func (l *Lobby) guestsChanged() {
	l.version++
	l.unpublished = true
}
