// Package menu decides what a telephone caller hears and what its keys do. It is an engine.
//
// # The PIN
//
// A PIN ends with # or after 4 s without a key, and * begins it again. A call may try three PINs. A wrong PIN cannot be told from that of a
// meeting which has not begun, so the menu asks for the last one every 3 s, for five minutes. A caller who enters none is hung up after a
// minute, and one whom nobody admits from the lobby after ten.
//
// # In the meeting
//
// *6 mutes and unmutes, and *9 raises and lowers the hand. When the last participant has left, the caller waits a minute for somebody to return.
//
// A recording, a broadcast and captions are announced when the caller enters and whenever they begin. No key cuts that short, and the caller is
// not heard until it is over.
package menu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/gateway/phone/caller"
	"github.com/atoll-mesh/atoll/node/gateway/phone/pin"
)

const (
	maxPINs = 3

	keyTimeout     = 4 * time.Second
	searchInterval = 3 * time.Second
	askInterval    = 15 * time.Second
	remindInterval = 30 * time.Second
)

// Action is what the call must do.
type Action int

// The actions.
const (
	Nothing Action = iota
	// Search ends the last attempt, and begins one for [Menu.PIN]. Its progress goes to [Menu.Follow] or [Menu.Postpone].
	Search
	ToggleMute
	ToggleHand
	HangUp
)

type phase int

const (
	asking phase = iota
	waiting
	knocking
	inside
	alone
	parting
)

// timeouts say how long a phase lasts at most. Parting ends with its prompt, unless the call is on hold.
var timeouts = map[phase]time.Duration{asking: time.Minute, waiting: 5 * time.Minute, knocking: 10 * time.Minute, alone: time.Minute, parting: 40 * time.Second}

// Menu is the menu of one call.
type Menu struct {
	playlist

	phase              phase
	deadline, searchAt time.Time // zero: never
	reminder           Prompt
	remindAt           time.Time

	keys   []byte
	keyAt  time.Time
	pin    string
	tried  int
	status caller.Status
}

// New returns the menu of a call that has just been answered. With hasRoom, the trunk has named the room and no PIN is asked for.
// frames returns the length of a prompt in frames of 20 ms.
func New(now time.Time, hasRoom bool, frames func(Prompt) int) *Menu {
	m := &Menu{playlist: playlist{frames: frames, pause: leadIn}}
	if hasRoom {
		m.enter(now, waiting)
		m.tried = maxPINs
		m.searchAt = now
	} else {
		m.enter(now, asking)
		m.repeat(now, Welcome)
	}
	return m
}

// PIN returns the last PIN that was entered.
func (m *Menu) PIN() string { return m.pin }

// IsParting reports whether the call is only finishing its last prompt. It must be in no room then.
func (m *Menu) IsParting() bool { return m.phase == parting }

// IsInside reports whether the caller may hear the meeting.
func (m *Menu) IsInside() bool { return m.phase == inside }

// IsHeard reports whether the meeting may hear the caller.
func (m *Menu) IsHeard() bool { return m.phase == inside && !m.status.Muted && m.untold == 0 }

// Key takes a key that the caller has pressed.
func (m *Menu) Key(now time.Time, key byte) Action {
	switch {
	case m.phase == inside:
		return m.command(now, key)
	case m.phase != asking && (m.phase != waiting || m.pin == ""):
	case key == '#':
		return m.submit(now)
	case key == '*':
		m.keys = nil
	case '0' <= key && key <= '9':
		m.say()
		m.keys = append(m.keys[:min(len(m.keys), pin.Length)], key)
		m.keyAt = now
	}
	return Nothing
}

func (m *Menu) command(now time.Time, key byte) Action {
	followsStar := string(m.keys) == "*" && now.Sub(m.keyAt) < keyTimeout
	m.keys = []byte{key}
	m.keyAt = now
	switch {
	case followsStar && key == '6':
		return ToggleMute
	case followsStar && key == '9':
		return ToggleHand
	}
	return Nothing
}

func (m *Menu) submit(now time.Time) Action {
	keys := string(m.keys)
	m.keys = nil
	switch {
	case keys == "":
	case len(keys) != pin.Length:
		m.say(Invalid)
		m.remindAt = now.Add(askInterval)
	case m.tried == maxPINs:
		m.part(now, Goodbye)
	default:
		m.enter(now, waiting)
		m.pin = keys
		m.tried++
		return Search
	}
	return Nothing
}

// Tick returns what is due.
func (m *Menu) Tick(now time.Time) Action {
	isDue := func(t time.Time) bool { return !t.IsZero() && !now.Before(t) }
	switch isTyping := len(m.keys) > 0 && m.phase <= waiting; {
	case m.phase == parting && (m.isIdle() || isDue(m.deadline)):
		return HangUp
	case isDue(m.deadline) && m.phase == alone:
		m.part(now, Ended)
	case isDue(m.deadline):
		m.part(now, Goodbye)
	case isDue(m.searchAt):
		m.searchAt = time.Time{}
		return Search
	case isTyping && now.Sub(m.keyAt) >= keyTimeout:
		return m.submit(now)
	case !isTyping && isDue(m.remindAt) && m.isIdle():
		m.repeat(now, m.reminder)
	}
	return Nothing
}

// Postpone ends an attempt that could not find out whether the meeting runs.
func (m *Menu) Postpone(now time.Time) { m.wait(now, Unreachable) }

// Follow takes how the current attempt stands.
func (m *Menu) Follow(now time.Time, s caller.Status) {
	if m.phase == parting {
		return
	}
	switch s.Place {
	case caller.Joining:
	case caller.Lobby:
		if m.phase != knocking {
			m.enter(now, knocking)
			m.repeat(now, Lobby)
		}
	case caller.Inside:
		m.followInside(now, s)
	case caller.Early:
		if m.pin != "" && m.tried < maxPINs {
			m.wait(now, NotFound)
		} else {
			m.wait(now, NotBegun)
		}
	default:
		m.part(now, farewells[s.Place])
	}
}

var farewells = map[caller.Place]Prompt{
	caller.Encrypted: Encrypted, caller.Denied: Denied, caller.Removed: Removed, caller.Ended: Ended, caller.Unavailable: Unavailable,
}

func (m *Menu) followInside(now time.Time, s caller.Status) {
	before := m.status
	if m.phase != inside {
		m.enter(now, inside)
		m.say(Joined)
		before = caller.Status{}
	}
	m.status = s
	m.untold = (m.untold | s.Outputs&^before.Outputs) & s.Outputs
	switch {
	case before.Place != caller.Inside && s.Muted:
		m.say(Joined, Muted)
	case s.Muted != before.Muted:
		m.say(choose(s.Muted, Muted, Unmuted))
	case s.Refusals != before.Refusals:
		m.say(CannotUnmute)
	case s.Invitations != before.Invitations:
		m.say(AskedToUnmute)
	case s.Hand != before.Hand:
		m.say(choose(s.Hand, HandRaised, HandLowered))
	}
}

func choose(on bool, ifOn, ifOff Prompt) Prompt {
	if on {
		return ifOn
	}
	return ifOff
}

// wait schedules the next attempt, and says why once.
func (m *Menu) wait(now time.Time, why Prompt) {
	switch m.phase {
	case parting:
		return
	case inside:
		m.enter(now, alone)
		m.say(Alone)
	case knocking:
		m.enter(now, waiting)
	default:
	}
	if m.phase == waiting && m.reminder == "" && len(m.keys) == 0 {
		m.repeat(now, why)
	} else if m.reminder != "" {
		m.reminder = why
	}
	m.searchAt = now.Add(searchInterval)
}

// Dismiss asks the caller to call again, because the node goes out of service or needs the port.
func (m *Menu) Dismiss(now time.Time) {
	if m.phase != parting {
		m.part(now, Redial)
	}
}

func (m *Menu) part(now time.Time, last Prompt) {
	m.enter(now, parting)
	m.say(last)
}

func (m *Menu) enter(now time.Time, p phase) {
	m.phase = p
	m.keys = nil
	m.untold = 0
	m.reminder = ""
	m.deadline = time.Time{}
	m.searchAt = time.Time{}
	m.remindAt = time.Time{}
	if timeout, ok := timeouts[p]; ok {
		m.deadline = now.Add(timeout)
	}
}

// repeat says a prompt now, and again until the phase ends.
func (m *Menu) repeat(now time.Time, p Prompt) {
	m.say(p)
	m.reminder = p
	m.remindAt = now.Add(remindInterval)
	if m.phase == asking {
		m.remindAt = now.Add(askInterval)
	}
}
