package chaos

import (
	"fmt"
	"slices"
	"time"
)

const (
	// joinTimeout allows for a node that waits for the directory.
	joinTimeout = 12 * time.Second
	// mergeTime is how long the nodes get to find each other again after a partition.
	mergeTime = 30 * time.Second
)

// lock is what keeps strangers out of a meeting.
type lock string

const (
	unlocked    lock = "no lock"
	byPassword  lock = "password"
	byLobby     lock = "lobby"
	byLobbyRule lock = "lobby rule"
)

var locks = []lock{byPassword, byLobby, byLobbyRule}

func (l lock) isLobby() bool { return l == byLobby || l == byLobbyRule }

func (l lock) flags() []string {
	if l == byLobbyRule {
		return []string{"--lobby", "*"}
	}
	return nil
}

// eventually reports whether a condition comes true within a time.
func eventually(limit time.Duration, condition func() bool) bool {
	for deadline := time.Now().Add(limit); !condition(); time.Sleep(pollInterval) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// lockedMeeting starts a meeting with audio, chat history and keys, under the oracle. The first session is the host's.
func (w *world) lockedMeeting(l lock, at ...*machine) (all []*session) {
	w.hosted, w.access = newBallots(), newOracle(l)
	for _, m := range at {
		c := w.joinModules(m)
		if !eventually(joinTimeout, func() bool { return c.current() != nil }) {
			w.T.Fatalf("%s cannot join at %s", c.name, m.Name)
		}
		all = append(all, c.current())
		time.Sleep(500 * time.Millisecond)
	}
	time.Sleep(time.Second)
	host := all[0]
	w.access.host = host.c
	if l == byPassword {
		host.must(mainRoom, passwordForm(password))
	}
	if l == byLobby {
		host.must(mainRoom, lobbyForm(true))
	}
	host.must("broadcast.localhost", createKeys)
	host.Chat(confidential)
	time.Sleep(standbyDelay)
	return all
}

const createKeys = `<broadcast xmlns="urn:atoll:broadcast" action="create-keys"/>`

func (w *world) newStranger(at *machine) *client {
	c := w.newClient(at)
	w.clients, w.strangers = w.clients[:len(w.clients)-1], append(w.strangers, c)
	c.name, c.stranger, c.intent.microphone = fmt.Sprint("intruder", w.joined), true, true
	return c
}

// visit tries once to enter, and stays for as long as it may.
func (c *client) visit() {
	c.logf("tries %s", c.home)
	s, err := c.enter(c.home)
	if err != nil {
		c.logf("stays outside: %s", cause(err))
		return
	}
	c.setSession(s)
	c.logf("is in a room at %s (moderator: %v)", c.home, s.isModerator())
	s.attend()
	c.setSession(nil)
}

func (c *client) wasRefused() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.refused
}

// latecomer returns a stranger as soon as a node has admitted or refused it.
func (w *world) latecomer(at *machine) *client {
	c := w.newStranger(at)
	w.running.Go(c.visit)
	if !eventually(joinTimeout, func() bool { return c.current() != nil || c.wasRefused() }) {
		w.errorf("%s neither admits nor refuses %s", at.Name, c.name)
	}
	return c
}

// wantLock checks that a node refuses a stranger if, and only if, the host's meeting is locked.
func (w *world) wantLock(at *machine) {
	if c := w.latecomer(at); c.wasRefused() != (w.access.lock != unlocked) {
		w.errorf("%s refuses %s: %v, in a meeting with %s", at.Name, c.name, c.wasRefused(), w.access.lock)
	}
}

// set sends a request to the room and ignores the answer.
func (s *session) set(payload string) {
	s.Stream().Send(`<iq to="` + mainRoom + `" type="set" id="` + s.Stream().NewID() + `" xmlns="jabber:client">` + payload + `</iq>`)
}

func (s *session) setAffiliation(of *session, affiliation string) {
	s.set(fmt.Sprintf(`<query xmlns="http://jabber.org/protocol/muc#admin"><item jid=%q affiliation=%q/></query>`, of.JID(), affiliation))
}

func (s *session) setRole(of *session, role string) {
	s.set(fmt.Sprintf(`<query xmlns="http://jabber.org/protocol/muc#admin"><item nick=%q role=%q/></query>`, of.Endpoint(), role))
}

// command is what a stranger does with a moderator's role.
type command struct {
	name string
	send func(*session)
}

var (
	waits        = command{"waits", func(*session) {}}
	setsPassword = command{"sets a password", func(s *session) { s.set(passwordForm("other")) }}
	setsLobby    = command{"switches the lobby on", func(s *session) { s.set(lobbyForm(true)) }}
	endsMeeting  = command{"ends the meeting", func(s *session) { s.tell("endconference.localhost", "<end_conference/>") }}
)

// awaitMerge returns once the meeting has looked whole for maxRosterDelay, or after mergeTime.
func (w *world) awaitMerge() {
	since := time.Now()
	eventually(mergeTime, func() bool {
		if !w.looksWhole() {
			since = time.Now()
		}
		return time.Since(since) >= maxRosterDelay
	})
}

func (w *world) strangersInside() []*client {
	return slices.DeleteFunc(slices.Clone(w.strangers), func(c *client) bool { return c.current() == nil })
}

func (w *world) looksWhole() bool {
	inside := w.strangersInside()
	if len(inside) > 0 && w.access.lock != unlocked {
		return false
	}
	all := slices.Concat(w.clients, inside)
	return !slices.ContainsFunc(all, func(c *client) bool {
		s := c.current()
		return s == nil || s.isModerator() != (c == w.access.host) || s.audible() != len(all)-1
	})
}

// checkMeeting wants all members in one meeting that the host alone moderates, and strangers only if it has no lock.
func (w *world) checkMeeting() {
	w.logf("== check")
	var all []*session
	for _, c := range slices.Concat(w.clients, w.strangers) {
		switch s := c.current(); {
		case s == nil && !c.stranger:
			w.errorf("%s is in no room", c.name)
		case s != nil && c.stranger && w.access.lock != unlocked:
			s.errorf("stays in the room")
		case s != nil:
			all = append(all, s)
		}
	}
	for _, s := range all {
		s.checkRoster(all)
		if got := s.moderatorsAmong(all); !slices.Equal(got, []string{w.access.host.name}) {
			s.errorf("shows the moderators %v, want the host %s", got, w.access.host.name)
		}
	}
	wantOnlyFrom(all, all...)
}
