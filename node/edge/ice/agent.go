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
// The five flags of [Mode] let the same engine serve an owner and a standby:
//
//	Answer     binding requests are answered
//	Check      pairs are checked, and their consent is kept fresh (RFC 7675)
//	Nominate   the best valid pair is nominated
//	Send       SendPair returns a pair
//	SendEarly  SendPair returns a pair before it is valid: the one whose check arrived last. The peer has proved
//	           that it knows our password, and Firefox stops receiving on the old session once the new one is up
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
//   - Every valid pair, nominated or not, gets a consent check about once a second, with a random factor of 0.8 to 1.2;
//     this is also how a standby keeps NAT bindings open. An unanswered check is followed by another after 500 ms. Each
//     check is a new transaction.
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
	minSpacing      = 20 * time.Millisecond
	retryInterval   = 500 * time.Millisecond
	steadyInterval  = time.Second // the page detects an outage by missing checks: node/web/client/src/media/flow.ts
	doubtTime       = 500 * time.Millisecond
	aliveTime       = 5 * time.Second
)

// Credentials are the ICE username fragment and password of one side.
type Credentials struct{ Ufrag, Pwd string }

// CandidatePair is a remote address and the local address that it sends to.
type CandidatePair struct {
	Remote netip.AddrPort
	Local  netip.Addr // replies must leave from this address
}

// Mode selects what an agent does. With the zero value it is inactive.
type Mode struct{ Answer, Check, Nominate, Send, SendEarly bool }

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
	local, remote Credentials
	ours, theirs  stun.MessageIntegrity // keyed with each side's password
	user          []byte                // USERNAME of our requests
	switches      Mode
	random        func() uint64

	controlled bool
	tieBreaker uint64

	pairs      []*pair
	selected   *pair
	nominating *pair
	doubted    time.Time // when the selected pair became suspect; zero if it is not

	base time.Time // start of the consent timeout; zero until the peer's password is known
	lost bool

	budget   int
	budgetAt time.Time

	in, out   *stun.Message
	datagrams []Datagram
	events    []Event
	arena     []byte
}

// NewAgent returns an agent that waits for the peer's checks.
func NewAgent(c Config) *Agent {
	return &Agent{
		local: c.Local, ours: stun.NewShortTermIntegrity(c.Local.Pwd), switches: c.Mode, random: c.Random, tieBreaker: c.Random(),
		in: stun.New(), out: stun.New(),
	}
}

// LocalCredentials returns the credentials to signal to the peer.
func (p *Agent) LocalCredentials() Credentials { return p.local }

// SetRemote sets the credentials that the peer signalled. Pairs created under another username fragment are removed. If
// the credentials have changed, every pair must be checked again.
func (p *Agent) SetRemote(now time.Time, remote Credentials) {
	if p.remote == remote {
		return
	}
	p.remote, p.theirs, p.user = remote, stun.NewShortTermIntegrity(remote.Pwd), []byte(remote.Ufrag+":"+p.local.Ufrag)
	p.base = now
	for i := len(p.pairs) - 1; i >= 0; i-- {
		q := p.pairs[i]
		if q.ufrag != remote.Ufrag {
			p.drop(i)
			continue
		}
		q.renew(now)
	}
	p.selected, p.nominating = nil, nil
	p.run(now)
}

// SetMode changes the agent's mode. Enabling nomination takes the client over: the agent nominates the best pair, even
// if it has nominated that pair before.
func (p *Agent) SetMode(now time.Time, s Mode) {
	if s.Check && !p.switches.Check {
		if !p.base.IsZero() {
			p.base = now
		}
		for _, q := range p.pairs {
			q.next = now
		}
	}
	takeover := s.Nominate && !p.switches.Nominate
	p.switches = s
	if best := p.best(now); best != nil && takeover && !p.controlled {
		p.nominate(now, best)
	}
	if !s.Nominate {
		p.nominating = nil
	}
	p.run(now)
}

// MediaReceived records that media arrived on a pair. Media does not refresh consent.
func (p *Agent) MediaReceived(now time.Time, at CandidatePair) {
	q := p.find(at)
	if q == nil {
		return
	}
	q.heard = now
	if s := p.selected; s != nil && q != s && q.valid && now.Sub(s.heard) > doubtTime {
		p.doubt(now)
		p.run(now)
	}
}

// SendPair returns the pair to send packets on: the selected one while it responds, else the one being nominated, else
// the best valid one.
func (p *Agent) SendPair(now time.Time) (CandidatePair, bool) {
	if !p.switches.Send || p.lost {
		return CandidatePair{}, false
	}
	if p.selected != nil && p.selected.alive(now) {
		return p.selected.CandidatePair, true
	}
	for _, q := range []*pair{p.nominating, p.best(now), p.selected} {
		if q != nil && q.valid {
			return q.CandidatePair, true
		}
	}
	if p.switches.SendEarly {
		var last *pair
		for _, q := range p.pairs {
			if last == nil || q.heard.After(last.heard) {
				last = q
			}
		}
		if last != nil {
			return last.CandidatePair, true
		}
	}
	return CandidatePair{}, false
}

// HasLivePair reports whether any pair has responded recently.
func (p *Agent) HasLivePair(now time.Time) bool { return !p.lost && p.best(now) != nil }

// ConsentExpired reports whether the agent has failed for lack of consent.
func (p *Agent) ConsentExpired() bool { return p.lost }

// Tick runs the timers that are due. Calling it early is harmless.
func (p *Agent) Tick(now time.Time) { p.run(now) }

// Drain returns the datagrams to send and the events since the last call. Both are valid until the next call of any
// method.
func (p *Agent) Drain() ([]Datagram, []Event) {
	d, e := p.datagrams, p.events
	p.datagrams, p.events, p.arena = p.datagrams[:0], p.events[:0], p.arena[:0]
	return d, e
}

func (p *Agent) event(k EventKind, at CandidatePair) { p.events = append(p.events, Event{k, at}) }
