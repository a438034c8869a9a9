package chaos

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxRosterDelay is how long after a crash rosters and roles may be wrong.
const maxRosterDelay = 5 * time.Second

// roster is what one session was told of roles and departures.
type roster struct {
	roles        map[string]string // of those who are listed, by endpoint
	departed     map[string]bool
	wasModerator map[string]bool
}

func newRoster() roster {
	return roster{roles: map[string]string{}, departed: map[string]bool{}, wasModerator: map[string]bool{}}
}

// update applies a presence, and reports whether its sender had left. No client joins twice under one endpoint id.
func (r roster) update(endpoint string, presence *stanza.Element) (returned bool) {
	x := presence.Child(nsUser, "x")
	if x == nil || endpoint == "focus" {
		return false
	}
	if presence.Attr("type") == "unavailable" {
		delete(r.roles, endpoint)
		r.departed[endpoint] = true
		return false
	}
	role := x.Child(nsUser, "item").Attr("role")
	r.roles[endpoint] = role
	r.wasModerator[endpoint] = r.wasModerator[endpoint] || role == "moderator"
	returned = r.departed[endpoint]
	delete(r.departed, endpoint)
	return returned
}

func (s *session) roles() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.roster.roles)
}

// goodbye is a departure that the participant's node has confirmed.
type goodbye struct {
	at        time.Time
	mayBeLost bool // the node failed at about that time
}

func (w *world) saidGoodbye(endpoint string, g goodbye) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.goodbyes[endpoint] = g
}

// takeGoodbye returns a goodbye from before the deadline, and only once.
func (w *world) takeGoodbye(endpoint string, deadline time.Time) (goodbye, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	g, left := w.goodbyes[endpoint]
	if !left || !g.at.Before(deadline) {
		return goodbye{}, false
	}
	delete(w.goodbyes, endpoint)
	return g, true
}

// checkGoodbyesAreSeen fails if watchRoster had nothing to watch for, although everybody has left.
func (w *world) checkGoodbyesAreSeen() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.goodbyes) == 0 {
		w.T.Error("no node has confirmed a goodbye")
	}
}

// watchRoster fails when a session whose node is in service goes on listing somebody who said goodbye.
func (s *session) watchRoster() {
	deadline := time.Now().Add(-maxRosterDelay)
	if s.arrived.After(deadline) || s.c.w.failedSince(s.at, s.arrived) {
		return
	}
	for endpoint := range s.roles() {
		g, left := s.c.w.takeGoodbye(endpoint, deadline)
		switch {
		case g.mayBeLost:
			s.c.w.excuse(goodbyeLost)
		case left:
			s.errorf("still lists %s, who said goodbye", endpoint)
		}
	}
}

// moderatorsAmong returns those of the sessions whom s shows as moderators.
func (s *session) moderatorsAmong(all []*session) (names []string) {
	roles := s.roles()
	for _, other := range all {
		if roles[other.Endpoint()] == "moderator" {
			names = append(names, other.c.name)
		}
	}
	return names
}

// checkModerator wants one moderator among those who are in a room, the same for all of them. A restored room may still wait for its own.
func checkModerator(all []*session) {
	want, waits := all[0].moderatorsAmong(all), all[0].c.w.restartedSince(time.Now().Add(-moderatorWait))
	if len(want) == 0 && waits {
		all[0].c.w.excuse(moderatorIsLate)
	}
	for _, s := range all {
		if got := s.moderatorsAmong(all); len(got) > 1 || len(got) == 0 && !waits || !slices.Equal(got, want) {
			s.errorf("shows the moderators %v, %s shows %v", got, all[0].c.name, want)
		}
	}
}
