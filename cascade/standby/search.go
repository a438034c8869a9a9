package standby

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	queryTimeout    = 1200 * time.Millisecond // for one answer
	maxQueries      = 8                       // in all
	standbysQueried = 2                       // that are asked
)

// View is who is in the cluster.
type View struct {
	// Alive are the members that can be asked, this node included.
	Alive []identity.Name
	// Standbys are those of them that may keep records: they do not drain.
	Standbys []identity.Name
	// Regions are the standbys of each region that the session's room may be bound to, the likeliest region first.
	Regions [][]identity.Name
}

// State is how far a search has come.
type State uint8

// The states of a search.
const (
	Searching State = iota
	Local           // the session is this node's, or is about to be
	Found           // it came with the answer, from its holder or from the record of a dead one
	Refused         // the token is forged
	Unknown         // nobody has it
	Located         // its holder keeps it: see [Search.Holder]
)

// Search looks for one session. It ends with an answer, or when nobody is left to ask; how long the client waits is its caller's.
type Search struct {
	token         session.Token
	self          identity.Name
	state         State
	location      identity.Name   // where it is said to be, "": nobody says
	formerHolders []identity.Name // where it was said to be and is not
	excluded      []identity.Name // sorted: they are dead or do not have it
	queried       map[identity.Name]int
	pending       identity.Name // whose answer is awaited, "": nobody's
	deadline      time.Time
	// graceUntil is until when a node may answer that seemed dead after it was asked. It keeps no copy of a record that it has sent.
	graceUntil time.Time
	queries    int
	// locates says that the search is only for the holder.
	locates bool
}

// NewSearch returns a search by the node self for the session of a token.
func NewSearch(self identity.Name, t session.Token) *Search {
	return &Search{token: t, self: self, location: identity.Name(t.Node), queried: make(map[identity.Name]int)}
}

// NewLocator returns a search for the holder of a session. If the likely nodes do not know it, the search asks all others: the session
// of a node that was drained and is gone may have no record that points to its new holder.
//
// Only a node that is dead or silent counts as being without the session. A BOSH request is waiting whenever a session moves, so its
// search can overtake the session, and a standby's record would then become a second copy.
func NewLocator(self identity.Name, t session.Token) *Search {
	s := NewSearch(self, t)
	s.locates = true
	return s
}

// Holder returns the node that has the session when the state is Located.
func (s *Search) Holder() identity.Name { return s.location }

// State returns how far the search has come.
func (s *Search) State() State { return s.state }

// Excluded returns the nodes that are dead or do not have the session, in order.
func (s *Search) Excluded() []identity.Name { return slices.Clone(s.excluded) }

// Next returns whom to ask now, or "" and the time until which an answer is awaited. It looks at the view anew each time: whoever
// dies is not waited for while there is another to ask. When the state is not Searching it returns nobody.
func (s *Search) Next(now time.Time, v View) (target identity.Name, until time.Time) {
	if s.state != Searching {
		return "", time.Time{}
	}
	if s.pending != "" {
		if now.Before(s.deadline) && slices.Contains(v.Alive, s.pending) {
			return "", s.deadline
		}
		s.exclude(s.pending)
		s.pending, s.graceUntil = "", s.deadline
	}
	if target = s.candidate(v); s.queries >= maxQueries+standbysQueried*len(v.Regions) {
		target = ""
	}
	if target == "" && s.locates {
		target = s.unqueried(v)
	}
	if target == "" {
		if now.Before(s.graceUntil) {
			return "", s.graceUntil
		}
		s.state = Unknown
		return "", time.Time{}
	}
	s.queries++
	s.queried[target] = len(s.excluded)
	s.pending, s.deadline = target, now.Add(queryTimeout)
	return target, s.deadline
}

// candidate returns who is to be asked next, "" when nobody is.
func (s *Search) candidate(v View) identity.Name {
	if s.queries == 0 {
		return s.self
	}
	if s.location != "" {
		if slices.Contains(v.Alive, s.location) && !slices.Contains(s.excluded, s.location) && s.worthQuerying(s.location) {
			return s.location
		}
		if !s.locates || s.location != s.self && !slices.Contains(v.Alive, s.location) {
			s.exclude(s.location)
		}
		s.formerHolders = append(s.formerHolders, s.location)
		s.location = ""
	}
	groups := slices.Insert(slices.Clone(v.Regions), min(1, len(v.Regions)), v.Standbys)
	for rank := range standbysQueried {
		for _, group := range groups {
			if likely := Choose(s.token.Address, group, s.formerHolders); rank < len(likely) && s.worthQuerying(likely[rank]) {
				return likely[rank]
			}
		}
	}
	return ""
}

// unqueried returns a node that has not been asked yet, "" when there is none.
func (s *Search) unqueried(v View) identity.Name {
	for _, n := range Choose(s.token.Address, v.Alive, nil) {
		if _, asked := s.queried[n]; !asked {
			return n
		}
	}
	return ""
}

// worthQuerying reports whether a node may have something else to say than before.
func (s *Search) worthQuerying(n identity.Name) bool {
	knew, asked := s.queried[n]
	return !asked || knew < len(s.excluded)
}

func (s *Search) exclude(n identity.Name) {
	if at, known := slices.BinarySearch(s.excluded, n); !known {
		s.excluded = slices.Insert(s.excluded, at, n)
	}
}

// HandleReply takes what a node says. An answer that is not awaited any more is nothing, unless it is the session itself.
func (s *Search) HandleReply(from identity.Name, code wire.SessionCode, at identity.Name) {
	hasSession := code == wire.SessionSent || code == wire.SessionRecord || code == wire.SessionReleased
	if s.state != Searching || from != s.pending && !hasSession {
		return
	}
	s.pending = ""
	switch code {
	case wire.SessionSent:
		s.state = Local
	case wire.SessionRecord, wire.SessionReleased:
		s.state = Found
	case wire.SessionRefused:
		s.state = Refused
	case wire.SessionRedirect:
		if at == s.self && from != s.self {
			s.state = Local
			return
		}
		if s.location = at; at == from && s.locates {
			s.state = Located
		}
	case wire.SessionFailed: // it lives: nobody may go on with what is kept of it
		s.state = Unknown
	case wire.SessionUnknown:
		if from == s.location && !s.locates {
			s.exclude(from)
		}
	}
}
