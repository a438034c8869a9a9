// Package ice is the ICE agent for one participant: it selects the candidate pair that carries the protected packets,
// and knows nothing of their content.
//
// It is an engine package: no sockets, clock, goroutines or locks. Datagrams and time come in through
// [Agent.HandleSTUN] and [Agent.Tick]; outgoing datagrams and events are collected with [Agent.Drain].
//
// An [Agent] is a full, controlling agent (RFC 8445, never ICE-lite) with one component and one remote peer. It learns
// the peer's candidates only from the peer's connectivity checks (peer-reflexive), because clients do not trickle to a
// server. A [CandidatePair] is one such remote address and the local address that it sent to.
//
// The flags of [Mode] let the same engine serve an owner and a standby:
//
//	Answer     binding requests are answered
//	Check      pairs are checked, and their consent is kept fresh (RFC 7675)
//	Nominate   the best valid pair is nominated
//	Send       SendPair returns a pair
//	SendEarly  SendPair returns a pair before it is valid: the one whose check arrived last. The peer has proved
//	           that it knows our password, and Firefox stops receiving on the old session once the new one is up
//	Slow       consent checks are ten times as far apart, which still keeps NAT bindings open (RFC 8445 11)
//
// # Rules
//
//   - A request is valid only with USERNAME "<local ufrag>:<remote ufrag>", MESSAGE-INTEGRITY keyed with the local
//     password, FINGERPRINT and PRIORITY. It is answered, and its source remembered, even before the remote credentials
//     are known. Any other request is dropped without a response. Attributes after MESSAGE-INTEGRITY are ignored.
//   - There are at most [MaxPairs] pairs. A new one evicts the one that has been silent longest; pairs that never
//     responded go first. Requests from unknown addresses are limited to [MaxUnknownPerSecond] before their integrity
//     is computed.
//   - A check from the peer triggers a check of that pair at once. It is repeated every 50 ms until the pair responds,
//     more slowly after the first ten, and stops after about 40 s unless the peer checks again. A response is accepted
//     only from the address that the request was sent to.
//   - The first check of the first pair already nominates it (aggressive nomination, as RFC 5245 allowed and browsers
//     do), so a client that waits for a nomination starts its DTLS handshake one round trip sooner. If another pair
//     becomes valid first, that one is nominated. A valid pair of higher priority (the peer's PRIORITY) replaces the
//     nominated one. Browsers follow a nomination of a higher priority at any time; Firefox follows no other.
//   - The nominated pair becomes suspect when the peer checks from a new address or media arrives on another pair (NAT
//     rebinding). It is then checked at once, and replaced if it does not respond within 500 ms. It is also replaced if
//     it has not responded for 5 s and another pair has. Otherwise it stays.
//   - Every valid pair, nominated or not, gets a consent check about once a second, with a random factor of 0.8 to 1.2.
//     An unanswered check is followed by another after 500 ms. Each check is a new transaction.
//   - After [Agent.Renominate], nominations carry a number (draft-thatcher-ice-renomination). libwebrtc sends on the
//     working pair with the highest number, and counts a nomination without one as 1. Firefox ignores it.
//   - Consent expires when no pair has responded for 30 s, counted from the last response or from [Agent.SetRemote].
//     Nothing is sent after that.
//   - Role conflicts are resolved as in RFC 8445 7.3.1.1 and 7.2.5.1. If the peer wins, it nominates.
package ice

import (
	"net/netip"
	"time"

	"github.com/pion/stun/v4"
)

// Limits of an agent.
const (
	// MaxPairs is the size limit of the checklist.
	MaxPairs = 16
	// MaxUnknownPerSecond is how many requests from unknown addresses are examined per second.
	MaxUnknownPerSecond = 64
	// ConsentTimeout is how long an agent lives without a response (RFC 7675 5.1).
	ConsentTimeout = 30 * time.Second
)

const (
	fastInterval    = 50 * time.Millisecond
	fastChecks      = 10
	slowInterval    = 200 * time.Millisecond
	slowChecks      = 50
	slowestInterval = time.Second
	maxChecks       = 80
	minCheckSpacing = 20 * time.Millisecond
	retryInterval   = 500 * time.Millisecond
	consentInterval = time.Second // the page detects an outage by missing checks: node/web/client/src/media/flow.ts
	slowFactor      = 10          // see Mode
	suspectTimeout  = 500 * time.Millisecond
	aliveTimeout    = 5 * time.Second
)

// Credentials are the ICE username fragment and password of one side.
type Credentials struct{ Ufrag, Pwd string }

// CandidatePair is a remote address and the local address that it sends to.
type CandidatePair struct {
	Remote netip.AddrPort
	Local  netip.Addr // replies must leave from this address
}

// Mode selects what an agent does. With the zero value it is inactive.
type Mode struct{ Answer, Check, Nominate, Send, SendEarly, Slow bool }

// Config configures an Agent.
type Config struct {
	Local Credentials
	Mode
	// Random is the source of transaction IDs, the tie-breaker and jitter. Transaction IDs must not be guessable.
	Random func() uint64
}

// EventKind is the type of an Event.
type EventKind uint8

// The kinds of events.
const (
	// PairAdded means that the peer's first authenticated check arrived on the pair.
	PairAdded EventKind = iota + 1
	// PairValid means that the peer answered a check on the pair for the first time.
	PairValid
	// PairSelected means that the pair is nominated and the peer knows it.
	PairSelected
	// PairRemoved means that the pair has left the checklist.
	PairRemoved
	// ConsentExpired means that the agent has failed for good. The event has no pair.
	ConsentExpired
)

// Event is a state change of a pair or of the agent.
type Event struct {
	Kind EventKind
	Pair CandidatePair
}

// Datagram is a STUN message to send.
type Datagram struct {
	Pair CandidatePair
	Data []byte
}

// Agent is an ICE agent. It is not safe for concurrent use.
type Agent struct {
	local, remote                   Credentials
	localIntegrity, remoteIntegrity stun.MessageIntegrity // keyed with each side's password
	username                        []byte                // USERNAME of our requests
	mode                            Mode
	random                          func() uint64

	controlled bool
	tieBreaker uint64

	pairs        []*pair
	selected     *pair
	nominating   *pair
	nomination   uint32    // 0 for none
	renominated  bool      // and no pair has responded since
	suspectSince time.Time // when the selected pair became suspect; zero if it is not

	consentSince time.Time // start of the consent timeout; zero until the peer's password is known
	expired      bool

	unknownBudget   int
	unknownBudgetAt time.Time

	scratch *Scratch
}

// Scratch holds the messages that an agent is reading and writing, and its output until [Agent.Drain]. The zero value is ready.
type Scratch struct {
	in, out   stun.Message
	datagrams []Datagram
	events    []Event
	arena     []byte
}

// SetScratch lends the agent a Scratch, which many agents can use in turn. Nil takes it back, with any output that was not drained. An
// agent that needs one and has none makes its own.
func (a *Agent) SetScratch(s *Scratch) { a.scratch = s }

func (a *Agent) buffers() *Scratch {
	if a.scratch == nil {
		a.scratch = new(Scratch)
	}
	return a.scratch
}

// NewAgent returns an agent that waits for the peer's checks.
func NewAgent(c Config) *Agent {
	return &Agent{local: c.Local, localIntegrity: stun.NewShortTermIntegrity(c.Local.Pwd), mode: c.Mode, random: c.Random, tieBreaker: c.Random()}
}

// LocalCredentials returns the credentials to signal to the peer.
func (a *Agent) LocalCredentials() Credentials { return a.local }

// SetRemote sets the credentials that the peer signalled. Pairs created under another username fragment are removed. If
// the credentials have changed, every pair must be checked again.
func (a *Agent) SetRemote(now time.Time, remote Credentials) {
	if a.remote == remote {
		return
	}
	a.remote, a.remoteIntegrity, a.username = remote, stun.NewShortTermIntegrity(remote.Pwd), []byte(remote.Ufrag+":"+a.local.Ufrag)
	a.consentSince = now
	for i := len(a.pairs) - 1; i >= 0; i-- {
		p := a.pairs[i]
		if p.ufrag != remote.Ufrag {
			a.removePair(i)
			continue
		}
		p.reset(now)
	}
	a.selected, a.nominating = nil, nil
	a.run(now)
}

// SetMode changes the agent's mode. Enabling nomination takes the client over: the agent nominates the best pair, even
// if it has nominated that pair before.
func (a *Agent) SetMode(now time.Time, mode Mode) {
	if mode.Check && !a.mode.Check {
		if !a.consentSince.IsZero() {
			a.consentSince = now
		}
		for _, p := range a.pairs {
			p.nextCheck = now
		}
	}
	takeover := mode.Nominate && !a.mode.Nominate
	a.mode = mode
	if best := a.bestPair(now); best != nil && takeover && !a.controlled {
		a.nominate(now, best)
	}
	if !mode.Nominate {
		a.nominating = nil
	}
	a.run(now)
}

// Renominate nominates the best pair again. This nomination and all later ones carry the number n. All pairs are
// checked at once and the first to respond is preferred, because the best one may lead through a relay that has just died.
func (a *Agent) Renominate(now time.Time, n uint32) {
	a.nomination, a.renominated = n, true
	for _, p := range a.pairs {
		p.nextCheck = now
		for i := range p.transactions {
			p.transactions[i].nominates = false // its response would confirm the former number
		}
	}
	mode := a.mode
	a.mode.Nominate, mode.Nominate = false, true
	a.SetMode(now, mode)
}

// MediaReceived records that media arrived on a pair. Media does not refresh consent.
func (a *Agent) MediaReceived(now time.Time, at CandidatePair) {
	p := a.findPair(at)
	if p == nil {
		return
	}
	p.lastReceived = now
	if s := a.selected; s != nil && p != s && p.valid && now.Sub(s.lastReceived) > suspectTimeout {
		a.suspectSelected(now)
		a.run(now)
	}
}

// SendPair returns the pair to send packets on: the selected one while it responds, else the one being nominated, else
// the best valid one.
func (a *Agent) SendPair(now time.Time) (CandidatePair, bool) {
	if !a.mode.Send || a.expired {
		return CandidatePair{}, false
	}
	if a.selected != nil && a.selected.alive(now) {
		return a.selected.CandidatePair, true
	}
	for _, p := range []*pair{a.nominating, a.bestPair(now), a.selected} {
		if p != nil && p.valid {
			return p.CandidatePair, true
		}
	}
	if a.mode.SendEarly {
		var last *pair
		for _, p := range a.pairs {
			if last == nil || p.lastReceived.After(last.lastReceived) {
				last = p
			}
		}
		if last != nil {
			return last.CandidatePair, true
		}
	}
	return CandidatePair{}, false
}

// HasLivePair reports whether any pair has responded recently.
func (a *Agent) HasLivePair(now time.Time) bool { return !a.expired && a.bestPair(now) != nil }

// ConsentExpired reports whether the agent has failed for lack of consent.
func (a *Agent) ConsentExpired() bool { return a.expired }

// Tick runs the timers that are due. Calling it early is harmless.
func (a *Agent) Tick(now time.Time) { a.run(now) }

// Drain returns the datagrams to send and the events since the last call. Both are valid until the next call of any
// method.
func (a *Agent) Drain() ([]Datagram, []Event) {
	s := a.buffers()
	d, e := s.datagrams, s.events
	s.datagrams, s.events, s.arena = d[:0], e[:0], s.arena[:0]
	return d, e
}

func (a *Agent) emit(k EventKind, at CandidatePair) {
	s := a.buffers()
	s.events = append(s.events, Event{k, at})
}
