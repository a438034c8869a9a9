package conference

import (
	"cmp"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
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
	// Knows reports whether the registry has a room, or its deletion.
	Knows(id string) bool
	// IsComplete reports whether a room that the registry lacks is known not to exist.
	IsComplete() bool
	// NoteUse records that a meeting is using a room, with keys of at least these generations.
	NoteUse(id string, keys stored.Generations)
}

// storedRoom knows which stored room the meeting is a use of, and tells the registry what the meeting does to it.
type storedRoom struct {
	*core
	part.Base

	room       stored.Room // the zero value if there is none
	isKept     bool        // the meeting was running when its moderator stored the room
	incomplete bool        // there may be a room that this node lacks
	isMissing  bool        // the meeting names a room that this node lacks
	seen       meetingView // as of the last update

	// isReturn is set while somebody is admitted who has been in this meeting, which is therefore not vacant.
	isReturn bool
	// begun is the room that had the name while the meeting had no participant, until the sequencer has written it.
	begun struct{ meeting, id string }

	reported meetingView
}

// meetingView changes whenever another stored room may apply.
type meetingView struct {
	version uint64 // of the room state, plus one
	vacant  bool   // it has neither participants nor encoders
}

func (s *storedRoom) exists() bool { return s.room.ID != "" }

func (s *storedRoom) view() meetingView {
	return meetingView{s.ticketVersion + 1, !s.isReturn && !s.MUC.HasMedia()}
}

func (s *storedRoom) isOutdated() bool { return s.seen != s.view() }

// update looks the room up, and reports whether anybody's rights may have changed.
func (s *storedRoom) update(now time.Time) bool {
	if s.seen = s.view(); s.cfg.Registry == nil || s.IsBreakout {
		return false
	}
	before, wasKept, wasMissing := s.room, s.isKept, s.isMissing
	s.room = s.find(now)
	s.isKept = s.room.Kept != "" && !s.seen.vacant && s.room.Kept == room.FieldMeeting.Get(s.Replica)
	s.incomplete = !s.exists() && !s.cfg.Registry.IsComplete()
	named := module.FieldStoredRoom.Get(s.Replica)
	s.isMissing = named != "" && !s.exists() && !s.seen.vacant && !s.cfg.Registry.Knows(named)
	if s.room.ID == before.ID && s.room.Edited == before.Edited && s.room.Generations == before.Generations && s.isKept == wasKept {
		return wasMissing && !s.isMissing // a room that was stored a moment ago must not cost the occupants their roles
	}
	s.reported = meetingView{}
	s.MUC.SetStored(s.forModules())
	return true
}

func (s *storedRoom) find(now time.Time) stored.Room {
	meeting := room.FieldMeeting.Get(s.Replica)
	if s.begun.meeting != meeting {
		s.begun.meeting, s.begun.id = meeting, ""
	}
	if id := cmp.Or(module.FieldStoredRoom.Get(s.Replica), s.begun.id); id != "" && !s.seen.vacant {
		if r, ok := s.cfg.Registry.Get(id); ok || !s.cfg.Registry.Knows(id) {
			return r
		}
	}
	r, _ := s.cfg.Registry.Named(now, localPart(s.JID))
	switch began := room.FieldBegan.Get(s.Replica); {
	case s.seen.vacant && s.gate.IsOpen():
		s.begun.id = r.ID
	case !s.seen.vacant && r.Kept != meeting && began != 0 && began.Clock().UnixMilli() < r.Claimed:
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
	}
}

// restrict returns what the stored room leaves of the rights that the login's rules give a user. jid is "" for a
// viewer.
func (s *storedRoom) restrict(granted muc.Rights, person, jid string) muc.Rights {
	if s.isMissing {
		return muc.Rights{
			Follower: true, ChatOnly: granted.ChatOnly, Identity: granted.Identity, User: granted.User,
			Why: "this server does not know the room yet", Code: errcode.NotReady,
		}
	}
	if !s.exists() {
		granted.Open = granted.Open && !s.incomplete
		return granted
	}
	key := s.roster.hostKeys[jid]
	left := s.room.Restrict(granted, s.cfg.Login.User(person), key.text)
	switch {
	case s.room.IsHostKey(key.text):
		s.roster.hostKeys[jid] = hostKey{text: key.text, wasValid: true}
	case key.isOf(s.room.ID) && !left.Host:
		return muc.Rights{Follower: true, Why: "the host link was replaced", Code: errcode.HostLinkReplaced}
	}
	if s.isKept && left.Enter && !left.Host {
		return granted
	}
	return left
}

// Tick reports the room's use and its replaced keys.
func (s *storedRoom) Tick(now time.Time) {
	if !s.exists() || s.seen.vacant || s.reported == s.seen {
		return
	}
	s.reported = s.seen
	var keys stored.Generations
	keys.Stream, keys.Viewer = webcast.KeyGenerations(s.Replica, s.room.ID)
	if s.room.Max(keys) != s.room.Generations || s.room.Use(now).Used != s.room.Used {
		s.cfg.Registry.NoteUse(s.room.ID, keys)
	}
}
