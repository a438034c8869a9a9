// Package hosting is the part of a conference that applies a stored room to its meeting. It is an engine.
//
// A meeting that begins under the name of a stored room (node/registry) is a use of that room, and stays one if the room
// is renamed, expires or loses its name. One that was running before has nothing to do with the room, unless its moderator
// stored it (conference.Rooms.CheckClaim); it then keeps its roles too, until the room loses a host.
// Changes of hosts, access and keys apply at once.
//
// A client shows its host key with <host xmlns="urn:atoll:room">key</host> in the MUC element of its join, or of a repeated
// join. The key moves with its session. An occupant who hosts by a key is removed when that is revoked.
//
// While the node's stored rooms may be missing or outdated, nobody opens a room there. Nobody enters or hosts a meeting
// at a node that lacks its room, or may have an outdated one.
package hosting

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/permit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Registry has the stored rooms. It must be safe for concurrent use, and never block.
type Registry interface {
	// Named returns the room that holds a name, which is the local part of a JID.
	Named(now time.Time, name string) (stored.Room, bool)
	Get(id string) (stored.Room, bool)
	// AccessTo returns the access that is in force for a room.
	AccessTo(now time.Time, room stored.Room) stored.Access
	// Knows reports whether the registry has a room, or its deletion.
	Knows(id string) bool
	// IsComplete is false while rooms may be missing or outdated.
	IsComplete() bool
	// NoteUse records that a meeting is using a room, with keys of at least these generations. done, if not nil,
	// is told on another goroutine whether that is on the disk.
	NoteUse(id string, keys stored.Generations, done func(error))
	// NoteHost says that a user has acted as an owner or a co-host.
	NoteHost(*rights.Person)
}

// Login is the node's login service.
type Login interface {
	permit.Login
	// User returns the current data of a logged-in user, or nil.
	User(person string) *rights.Person
}

// Config is shared by the rooms of a node.
type Config struct {
	Registry Registry
	Login    Login
}

// NewPart returns the part of a main room.
func (cfg Config) NewPart(r *part.Room) part.StoredRoom { return &storedRoom{Room: r, cfg: cfg} }

// storedRoom knows which stored room the meeting is a use of, and tells the registry what the meeting does to it.
type storedRoom struct {
	*part.Room
	part.Base
	cfg Config

	room       stored.Room      // the zero value if there is none
	isKept     bool             // the meeting was running when its moderator stored the room
	incomplete bool             // there may be a room that this node lacks
	isMissing  bool             // the meeting names a room that this node lacks, or may have an outdated copy of
	known      string           // the last room that the registry knew
	seen       part.MeetingView // as of the last update

	// begun is the room that had the name while the meeting had no participant, until the sequencer has written it.
	begun struct{ meeting, id string }

	// isSuspended says that the room's keys do not count.
	isSuspended bool

	reported part.MeetingView
}

func (s *storedRoom) exists() bool { return s.room.ID != "" }

func (s *storedRoom) ID() string                 { return s.room.ID }
func (s *storedRoom) IsMissing() bool            { return s.isMissing }
func (s *storedRoom) IsHostKey(text string) bool { return s.room.IsHostKey(text) }

func (s *storedRoom) Update(now time.Time, view part.MeetingView) bool {
	s.seen = view
	before, wasKept, wasMissing := s.room, s.isKept, s.isMissing
	s.room = s.find(now)
	if s.exists() {
		s.room.Access = s.cfg.Registry.AccessTo(now, s.room)
	}
	s.isKept = s.room.Kept != "" && !s.seen.Vacant && s.room.Kept == room.FieldMeeting.Get(s.Replica)
	s.incomplete = !s.cfg.Registry.IsComplete()
	named := module.FieldStoredRoom.Get(s.Replica)
	isNamed := named != "" && !s.seen.Vacant
	s.isMissing = isNamed && !s.exists() && !s.knows(named)
	if s.exists() && s.incomplete {
		s.room = stored.Room{}
		s.isMissing = true
	}
	wasSuspended := s.isSuspended
	s.isSuspended = s.exists() && !s.decide(permit.Caller{}).KeysCount
	hasSameKeys := s.isSuspended == wasSuspended && bytes.Equal(s.room.Seed, before.Seed)
	isSame := s.room.ID == before.ID && s.room.Edited == before.Edited && s.room.Generations == before.Generations
	hasSameHosts := slices.Equal(s.room.Bound, before.Bound) && slices.Equal(s.room.Guesses, before.Guesses)
	if isSame && hasSameKeys && hasSameHosts && s.room.Access == before.Access && s.isKept == wasKept {
		return wasMissing && !s.isMissing // a room that was stored a moment ago must not cost the occupants their roles
	}
	s.reported = part.MeetingView{}
	s.MUC.SetStored(s.forModules())
	return true
}

// knows outlasts the record of a deletion, as a meeting may.
func (s *storedRoom) knows(id string) bool {
	if s.cfg.Registry.Knows(id) {
		s.known = id
	}
	return s.known == id
}

func (s *storedRoom) find(now time.Time) stored.Room {
	meeting := room.FieldMeeting.Get(s.Replica)
	if s.begun.meeting != meeting {
		s.begun.meeting = meeting
		s.begun.id = ""
	}
	if id := cmp.Or(module.FieldStoredRoom.Get(s.Replica), s.begun.id); id != "" && !s.seen.Vacant {
		if r, ok := s.cfg.Registry.Get(id); ok || !s.knows(id) {
			return r
		}
	}
	name, _, _ := strings.Cut(s.JID, "@")
	r, _ := s.cfg.Registry.Named(now, name)
	began := room.FieldBegan.Get(s.Replica)
	predatesClaim := began != 0 && began.Clock().UnixMilli() < r.Claimed
	switch {
	case s.seen.Vacant && s.Gate.IsOpen():
		s.begun.id = r.ID
	case !s.seen.Vacant && r.Kept != meeting && predatesClaim:
		return stored.Room{} // or a claim behind a partition would take over the meeting
	}
	return r
}

func (s *storedRoom) forModules() *module.StoredRoom {
	if !s.exists() {
		return nil
	}
	r := s.room
	lasting := func(kind stored.KeyKind, generation int64) module.LastingKey {
		return module.LastingKey{Generation: generation, At: func(generation int64) string { return r.KeyAt(kind, generation) }}
	}
	return &module.StoredRoom{
		ID: r.ID, Title: r.Title, Lobby: r.Access == stored.Lobby, Controls: r.Controls, Kept: s.isKept,
		StreamKey: lasting(stored.StreamKey, r.Stream), ViewerKey: lasting(stored.ViewerKey, r.Viewer),
		KeysSuspended: s.isSuspended,
	}
}

func (s *storedRoom) Restrict(granted muc.Rights, person string, key *part.HostKey) muc.Rights {
	if s.isMissing {
		return muc.Rights{
			Follower: true, ChatOnly: granted.ChatOnly, Identity: granted.Identity, User: granted.User,
			Why: "this server does not know the room yet", Code: errcode.NotReady,
		}
	}
	verdict := s.decide(permit.Caller{User: s.cfg.Login.User(person), HostKey: key.Text, Granted: &granted})
	left := verdict.Rights
	if !s.exists() {
		left.Open = left.Open && !s.incomplete
		return left
	}
	switch {
	case verdict.KeysCount && s.room.IsHostKey(key.Text):
		key.WasValid = true
	case stored.HostKeyRoom(key.Export()) == s.room.ID && !left.Host:
		return muc.Rights{Follower: true, Why: "the host link was replaced", Code: errcode.HostLinkReplaced}
	}
	if s.isKept && left.Enter && !left.Host {
		return granted
	}
	return left
}

func (s *storedRoom) decide(c permit.Caller) permit.Verdict {
	name, _, _ := strings.Cut(s.JID, "@")
	subject := permit.Subject{Name: name}
	if s.exists() {
		subject.Room = &s.room
	}
	verdict := permit.Decide(s.cfg.Login, c, subject)
	if verdict.IsNamed {
		s.cfg.Registry.NoteHost(c.User)
	}
	return verdict
}

// Tick reports the room's use and its replaced keys.
func (s *storedRoom) Tick(now time.Time) {
	if !s.exists() || s.seen.Vacant || s.reported == s.seen {
		return
	}
	s.reported = s.seen
	keys := s.keys()
	if s.room.Max(keys) != s.room.Generations || s.room.Use(now).Used != s.room.Used {
		s.cfg.Registry.NoteUse(s.room.ID, keys, nil)
	}
}

func (s *storedRoom) keys() (keys stored.Generations) {
	keys.Stream, keys.Viewer = webcast.KeyGenerations(s.Replica, s.room.ID)
	return keys
}

func (s *storedRoom) SaveKeys(done func(time.Time, error)) {
	s.cfg.Registry.NoteUse(s.room.ID, s.keys(), func(err error) {
		s.Post(func(now time.Time) { done(now, err) })
	})
}
