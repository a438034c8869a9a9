package conference

import (
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsStoredRoom     = "urn:atoll:room"
	maxHostKeyLength = 128
)

// storedRoom keeps a [part.StoredRoom] up to date, and gives it the host keys of the clients.
type storedRoom struct {
	*core
	part.StoredRoom

	seen part.MeetingView // as of the last update
	// isReturn is set while somebody is admitted who has been in this meeting, which is therefore not vacant.
	isReturn bool
}

func newStoredRoom(c *core) *storedRoom {
	if c.cfg.StoredRoom == nil || c.IsBreakout {
		return &storedRoom{core: c, StoredRoom: noStoredRoom{}}
	}
	return &storedRoom{core: c, StoredRoom: c.cfg.StoredRoom(&c.Room)}
}

func (s *storedRoom) exists() bool { return s.ID() != "" }

func (s *storedRoom) view() part.MeetingView {
	return part.MeetingView{Version: s.ticketVersion + 1, Vacant: !s.isReturn && !s.MUC.HasMedia()}
}

func (s *storedRoom) isOutdated() bool { return s.seen != s.view() }

// update reports whether anybody's rights may have changed.
func (s *storedRoom) update(now time.Time) bool {
	s.seen = s.view()
	return s.Update(now, s.seen)
}

// restrict returns what the stored room leaves of a client's rights.
func (s *storedRoom) restrict(granted muc.Rights, person, jid string) muc.Rights {
	key := s.roster.hostKeys[jid]
	left := s.Restrict(granted, person, &key)
	if key.WasValid {
		s.roster.hostKeys[jid] = key
	}
	return left
}

// noteHostKey takes the key in a client's join, and reports whether it is a new one. Only a valid key replaces one by
// which the client hosts.
func (s *storedRoom) noteHostKey(jid string, join *stanza.Element) bool {
	e := join.Child(nsMUC, "x").Child(nsStoredRoom, "host")
	known := s.roster.hostKeys[jid]
	if e == nil || len(e.Text) > maxHostKeyLength || e.Text == known.Text {
		return false
	}
	if known.WasValid && !s.IsHostKey(e.Text) {
		return false
	}
	s.roster.hostKeys[jid] = part.HostKey{Text: strings.Clone(e.Text)}
	return true
}

// noStoredRoom is the [part.StoredRoom] of a room that cannot have one.
type noStoredRoom struct{ part.Base }

func (noStoredRoom) Update(time.Time, part.MeetingView) bool { return false }
func (noStoredRoom) SaveKeys(func(time.Time, error))         {}
func (noStoredRoom) ID() string                              { return "" }
func (noStoredRoom) IsMissing() bool                         { return false }
func (noStoredRoom) IsHostKey(string) bool                   { return false }

func (noStoredRoom) Restrict(granted muc.Rights, _ string, _ *part.HostKey) muc.Rights {
	return granted
}
