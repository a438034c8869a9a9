// Package plan decides the steps and timeouts of one participant's move from its node to another ([Move]), and the
// order of moves when a node drains ([DrainScheduler]) or is overloaded ([Relief]), and when a holder and its standby give
// each other up ([Lease]). It is an engine package: no sockets, clock or goroutines. Events and time come in; effects go out.
//
//	preparing ─Prepared─▶ restarting ─Answered─▶ checking ─PairValid─▶ releasing ─Released─▶ taking ─Taken─▶ moved
//	    │                     │ 2 s                 │ 3 s                  ▲
//	    │                     └────────▶ inviting ◀─┘                      │
//	    └─without media──────────────────── │ ──Answered, or 5 s───────────┘
//
// The client is first offered a new transport within its existing session. This is an ICE restart: nothing is lost and
// nothing starts over. A client that does not answer within 2 s either does not support that, as only the newest
// clients do, or cannot get through; it is invited to a new session at the new node. It keeps its place in the room in
// either case. A participant without media moves without it.
//
// Media is sent on both ICE sessions from the moment of the offer, because Firefox switches to the new one, and stops
// receiving on the old one, before its answer arrives here.
//
// Nothing is transferred before the new node has a valid candidate pair. After the transfer the move is rolled back
// only if the new node says that it rejected the participant: protecting a packet at two nodes would reuse a nonce and
// compromise the keys.
package plan

import "time"

// Timeouts of the steps.
const (
	PrepareTimeout  = time.Second     // for the new node to create an ICE session
	AnswerTimeout   = 2 * time.Second // for the client to answer an ICE restart
	CheckTimeout    = 3 * time.Second // for a candidate pair to become valid
	WarmPathTimeout = time.Second     // for a standby's pair to become valid, once the holder's is
	AcceptTimeout   = 5 * time.Second // for the client to accept a new session
	ReleaseTimeout  = 5 * time.Second // for its streams to stop at this node
	TransferTimeout = 5 * time.Second // for the new node to confirm Transfer
)

// Method is how a client's media gets to the new node.
type Method uint8

// The methods.
const (
	ICERestart Method = iota // within the existing session
	Reinvite                 // by a new session
	NoMedia                  // the participant has no media
)

// Event is an input to a move.
type Event uint8

// The events.
const (
	Prepared        Event = iota + 1 // the new node has an ICE session
	Refused                          // the new node declines
	SignalingFailed                  // the offer could not be sent to the client
	Answered                         // the client's ICE credentials have arrived
	PairValid                        // the client answers checks from the new node
	ICEFailed                        // the new ICE session is dead
	Released                         // the participant has left its room at this node
	ReleaseFailed                    // the participant was not released, and stays
	Taken                            // the new node has the participant
	Rejected                         // the new node did not take the participant
	LinkLost                         // the new node cannot be reached
)

// Effect is an action for the driver.
type Effect uint8

// The effects.
const (
	SendICERestart Effect = iota + 1 // offer the new transport to the client
	SendInvite                       // end the client's session and invite it to the new node
	ForwardAnswer                    // send the client's credentials to the new node
	DuplicateMedia                   // send on both ICE sessions
	Release                          // take the participant out of its room
	Transfer                         // send the participant to the new node
	Rollback                         // put the participant back into its room
	SendDrop                         // tell the new node that the move is cancelled
	Done                             // the move is over: see Outcome
)

// Outcome is how a move ended.
type Outcome uint8

// The outcomes.
const (
	InProgress Outcome = iota
	Moved              // the client kept its media session
	Reinvited          // the client started a new media session
	MovedWithoutMedia
	Stayed      // the participant is still here
	Unconfirmed // the participant was transferred, but its arrival was not confirmed
)

type phase uint8

const (
	preparing phase = iota
	restarting
	checking
	inviting
	releasing
	taking
	finished
)

// Move is the state machine of one move. It is not safe for concurrent use.
type Move struct {
	method   Method
	phase    phase
	deadline time.Time
	outcome  Outcome
}

// New returns a move whose new node has just been sent Prepare.
func New(now time.Time, method Method) *Move {
	return &Move{method: method, deadline: now.Add(PrepareTimeout)}
}

// Outcome returns how the move ended, or InProgress.
func (m *Move) Outcome() Outcome { return m.outcome }

// Method returns the current method, which changes when a step fails.
func (m *Move) Method() Method { return m.method }

// Next returns when Tick is due, or the zero time for never.
func (m *Move) Next() time.Time { return m.deadline }

// Handle processes an event and returns the effects, in order. An event that does not fit the phase is late and is
// ignored.
func (m *Move) Handle(now time.Time, e Event) []Effect {
	switch m.phase {
	case preparing:
		switch e {
		case Prepared:
			return m.begin(now)
		case Refused, LinkLost, ICEFailed:
			return m.abort()
		}
	case restarting:
		switch e {
		case Answered:
			m.enter(now, checking, CheckTimeout)
			return []Effect{ForwardAnswer}
		case SignalingFailed, LinkLost, ICEFailed: // the client does not know of the new session, or could go back
			return m.abort()
		}
	case checking:
		switch e {
		case PairValid:
			return m.release(now)
		case ICEFailed:
			return m.invite(now)
		case LinkLost:
			return m.abort()
		}
	case inviting:
		switch e {
		case Answered:
			return append([]Effect{ForwardAnswer}, m.release(now)...)
		case SignalingFailed:
			m.method = NoMedia
			return m.release(now)
		case LinkLost:
			return m.abort()
		}
	case releasing:
		switch e {
		case Released:
			m.enter(now, taking, TransferTimeout)
			return []Effect{Transfer}
		case ReleaseFailed:
			return m.abort()
		}
	case taking:
		switch e {
		case Taken:
			m.end([...]Outcome{ICERestart: Moved, Reinvite: Reinvited, NoMedia: MovedWithoutMedia}[m.method])
			return []Effect{Done}
		case Rejected:
			m.end(Stayed)
			return []Effect{Rollback, SendDrop, Done}
		}
	}
	return nil
}

// Tick handles the timeout of the current phase.
func (m *Move) Tick(now time.Time) []Effect {
	if m.deadline.IsZero() || now.Before(m.deadline) {
		return nil
	}
	switch m.phase {
	case restarting, checking:
		return m.invite(now)
	case inviting:
		m.method = NoMedia
		return m.release(now)
	case taking:
		m.end(Unconfirmed)
		return []Effect{SendDrop, Done}
	}
	return m.abort()
}

func (m *Move) begin(now time.Time) []Effect {
	switch m.method {
	case ICERestart:
		m.enter(now, restarting, AnswerTimeout)
		return []Effect{DuplicateMedia, SendICERestart}
	case Reinvite:
		return m.invite(now)
	}
	return m.release(now)
}

func (m *Move) invite(now time.Time) []Effect {
	m.method = Reinvite
	m.enter(now, inviting, AcceptTimeout)
	return []Effect{SendInvite}
}

func (m *Move) release(now time.Time) []Effect {
	m.enter(now, releasing, ReleaseTimeout)
	return []Effect{Release}
}

func (m *Move) abort() []Effect {
	m.end(Stayed)
	return []Effect{SendDrop, Done}
}

func (m *Move) enter(now time.Time, p phase, timeout time.Duration) {
	m.phase = p
	m.deadline = now.Add(timeout)
}

func (m *Move) end(o Outcome) {
	m.phase = finished
	m.deadline = time.Time{}
	m.outcome = o
}
