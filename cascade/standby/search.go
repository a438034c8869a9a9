package standby

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	queryTimeout = 1200 * time.Millisecond
	// A search sends maxQueries to other nodes, and queriesPerLead more for each lead that its probes find.
	maxQueries     = 8
	queriesPerLead = 2
)

// State is the progress of a search.
type State uint8

// The states of a search.
const (
	Searching State = iota
	Local           // this node has the session, or is about to
	Found           // a reply contained the session, from its holder or from a dead holder's record
	Refused         // the token is forged
	Unknown         // no node has the session
	Located         // the holder keeps the session: see [Search.Holder]
	Busy            // a node was too slow, so a later search may find the session
)

// Search looks for one session. It ends with a conclusive reply, or when no node is left to query. The caller enforces the overall timeout.
type Search struct {
	token      session.Token
	self       identity.Name
	state      State
	location   identity.Name   // the latest redirect; empty if there is none
	excluded   []identity.Name // sorted; dead or without the session
	queried    map[identity.Name]int
	pending    identity.Name // whose reply is awaited; may be empty
	deadline   time.Time
	unanswered []identity.Name // whose replies are overdue
	missed     []identity.Name // that were excluded without having said so
	// graceUntil is the deadline for a node that seemed to die after it was queried. Its record may be on the way.
	graceUntil time.Time
	queries    int
	survey     survey
	// selfKnows is set if this node has redirected the search, as it does for a record whose holder is alive.
	selfKnows bool
	// locates is set if the search only looks for the holder.
	locates bool
}

// NewSearch returns a search by the node self for a token's session.
func NewSearch(self identity.Name, t session.Token) *Search {
	s := &Search{token: t, self: self, queried: make(map[identity.Name]int)}
	if issuer, err := identity.ParseName(t.Node); err == nil { // peers drop a query that excludes a malformed name
		s.location = issuer
	}
	return s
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

// State returns the progress of the search.
func (s *Search) State() State { return s.state }

// Excluded returns the nodes that are dead or lack the session, sorted.
func (s *Search) Excluded() []identity.Name { return slices.Clone(s.excluded) }

// Next returns the node to query now, or "" and the deadline of the pending query. It checks the view on every call, and does not wait for
// a dead node while another can be queried. It returns no node unless the state is Searching.
func (s *Search) Next(now time.Time, v View) (target identity.Name, until time.Time) {
	if s.state != Searching {
		return "", time.Time{}
	}
	if s.pending != "" {
		if now.Before(s.deadline) && slices.Contains(v.Alive, s.pending) {
			return "", s.deadline
		}
		s.exclude(s.pending)
		s.unanswered = append(s.unanswered, s.pending)
		s.missed = append(s.missed, s.pending)
		s.pending = ""
		s.graceUntil = s.deadline
	}
	target = s.candidate(now, v)
	if s.queries >= maxQueries+queriesPerLead*len(s.survey.leads) {
		target = ""
	}
	if target == "" {
		if s.survey.incomplete(v, s.excluded) {
			return "", now.Add(widenAfter)
		}
		if now.Before(s.graceUntil) {
			return "", s.graceUntil
		}
		if s.mayStillAnswer(v) {
			return "", now.Add(queryTimeout)
		}
		s.state = Unknown
		if slices.ContainsFunc(s.missed, func(n identity.Name) bool { return slices.Contains(v.Alive, n) }) {
			s.state = Busy
		}
		return "", time.Time{}
	}
	if target != s.self {
		s.queries++
	}
	s.queried[target] = len(s.excluded)
	s.pending = target
	s.deadline = now.Add(queryTimeout)
	return target, s.deadline
}

// mayStillAnswer reports whether a slow node may have the session. The node that issued the token does not count once it
// has died, because its clients would wait in vain for sessions that have no record.
func (s *Search) mayStillAnswer(v View) bool {
	return slices.ContainsFunc(s.unanswered, func(n identity.Name) bool { return slices.Contains(v.Alive, n) }) ||
		slices.ContainsFunc(v.Doubtful, func(n identity.Name) bool { return string(n) != s.token.Node })
}

// candidate returns the next node to query, or "".
func (s *Search) candidate(now time.Time, v View) identity.Name {
	if len(s.queried) == 0 {
		return s.self
	}
	if s.location != "" {
		if slices.Contains(v.Alive, s.location) && !slices.Contains(s.excluded, s.location) && s.worthQuerying(s.location) {
			return s.location
		}
		if !s.locates || s.location != s.self && !slices.Contains(v.Alive, s.location) {
			s.exclude(s.location)
		}
		if !slices.Contains(v.Alive, s.location) {
			s.missed = append(s.missed, s.location)
		}
		s.location = ""
	}
	if s.selfKnows && s.worthQuerying(s.self) {
		return s.self
	}
	s.survey.advance(now, v, s.excluded)
	next := s.first(s.survey.leads, v)
	if next == "" && s.worthQuerying(s.self) { // the record may have arrived since the first query
		return s.self
	}
	// A hint may be long out of date, so it is the last resort.
	if next == "" && (!s.survey.incomplete(v, s.excluded) || now.Sub(s.survey.began) >= queryTimeout) {
		next = s.first(s.survey.hints, v)
	}
	return next
}

// first returns the first of the nodes that is alive and worth querying, or "".
func (s *Search) first(nodes []identity.Name, v View) identity.Name {
	for _, n := range nodes {
		if slices.Contains(v.Alive, n) && s.worthQuerying(n) {
			return n
		}
	}
	return ""
}

// worthQuerying reports whether a node's reply could differ from its previous one.
func (s *Search) worthQuerying(n identity.Name) bool {
	knew, asked := s.queried[n]
	return !asked || knew < len(s.excluded)
}

func (s *Search) exclude(n identity.Name) {
	if at, known := slices.BinarySearch(s.excluded, n); !known {
		s.excluded = slices.Insert(s.excluded, at, n)
	}
}

// HandleReply handles a node's reply. A late reply is ignored unless it delivers the session.
func (s *Search) HandleReply(from identity.Name, code wire.SessionCode, at identity.Name) {
	hasSession := code == wire.SessionSent || code == wire.SessionRecord || code == wire.SessionReleased
	s.unanswered = slices.DeleteFunc(s.unanswered, func(n identity.Name) bool { return n == from })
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
		s.selfKnows = s.selfKnows || from == s.self
		s.location = at
		if at == from && s.locates {
			s.state = Located
		}
	case wire.SessionFailed: // the session is alive, so its record must not be used
		s.state = Unknown
	case wire.SessionBusy:
		s.state = Busy
	case wire.SessionUnknown:
		if from == s.location && !s.locates {
			s.exclude(from)
		}
	}
}
