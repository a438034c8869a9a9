package edge

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/node/edge/socket"
)

// maxBufferedPackets bounds the packets that an ICE session buffers for a transport that is not ready.
const maxBufferedPackets = 128

// ErrNoRoute means that there is no valid candidate pair to the client yet.
var ErrNoRoute = errors.New("no route to the client")

// ICESession drives one [ice.Agent] and carries protected packets to and from its client. It is safe for concurrent
// use.
type ICESession struct {
	// The fields that sending and ticks read are adjacent, because both run with a cold cache.
	edge  *Edge
	due   atomic.Int64                 // instant at which tick next has work
	route atomic.Pointer[socket.Route] // of the pair that packets are sent on
	shard *shard
	queue sendQueue // of Send

	fallback atomic.Pointer[socket.Route]   // where the last DTLS record came from
	owner    atomic.Pointer[Transport]      // the transport that owns the session
	onEvent  atomic.Pointer[func(ICEEvent)] // called only while the session has no owner

	mu     sync.Mutex // guards the fields below
	agent  *ice.Agent
	next   time.Time
	pairs  []*knownPair
	closed bool

	in       sync.Mutex // guards the fields below; held while packets are delivered
	sink     sink
	buffered []bufferedPacket
}

// sink consumes a protected packet, which it may overwrite, and reports whether it did. Packets that it declines are
// buffered. frames is nil unless the packet is part of a reader's batch.
type sink func(protected []byte, arrived time.Time, frames *frameTracker) bool

type bufferedPacket struct {
	packet  []byte
	arrived time.Time
}

// knownPair is a candidate pair on which an authenticated connectivity check has arrived.
type knownPair struct {
	session      *ICESession
	addrs        ice.CandidatePair
	route        *socket.Route
	lastReceived atomic.Int64 // instant of the last DTLS or SRTP packet
	removed      atomic.Bool  // from the edge's table, so readers must forget it
	reported     int64        // value of lastReceived last passed to the agent; guarded by session.mu
}

func (e *Edge) newSession(home *shard, local ice.Credentials, mode ice.Mode) (*ICESession, error) {
	s := &ICESession{edge: e, shard: home, agent: ice.NewAgent(ice.Config{Local: local, Mode: mode, Random: e.randomUint64})}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, fmt.Errorf("new ICE session: edge: %w", ErrClosed)
	}
	if _, ok := e.sessions[local.Ufrag]; ok {
		return nil, fmt.Errorf("new ICE session: the username fragment %q is in use", local.Ufrag)
	}
	e.sessions[local.Ufrag] = s
	home.changeMembers(func(m *members) { m.sessions = append(m.sessions, s) })
	return s, nil
}

// NewICESession creates an ICE session without a transport, for example for a client that another node still serves;
// [ICESession.OnEvent] reports its progress. Empty credentials are replaced by random ones. A standby, whose client was
// offered both nodes' candidates under the same credentials, only answers and sends checks; any other session nominates
// and sends as soon as it can (see [ICESession.SetMode]). Incoming packets go to the sink of [ICESession.Redirect], or
// to the transport that is imported with the same credentials.
func (e *Edge) NewICESession(local Credentials, standby bool) (*ICESession, error) {
	if local.Ufrag == "" {
		local = Credentials(e.newCredentials())
	}
	mode := ice.Mode{Answer: true, Check: true, Nominate: !standby, Send: !standby, SendEarly: !standby, Slow: standby}
	return e.newSession(e.shards[0], ice.Credentials(local), mode)
}

// NewICESession creates a session in the transport's shard, for an ICE restart ([Transport.ReplaceICESession]).
func (t *Transport) NewICESession(mode ice.Mode) (*ICESession, error) {
	return t.edge.newSession(t.shard, t.edge.newCredentials(), mode)
}

func (e *Edge) newCredentials() ice.Credentials {
	return ice.Credentials{Ufrag: e.randomICEString(12), Pwd: e.randomICEString(32)}
}

// ICEEvent is a state change of an ICE session.
type ICEEvent uint8

// The events of an ICE session.
const (
	ICECheckReceived  ICEEvent = iota + 1 // an authenticated check arrived on a new pair
	ICEPairValid                          // the client answered a check on a new pair
	ICEConsentExpired                     // the client has not answered for 30 s
	ICEPairSelected                       // the client answered a nomination
)

// OnEvent sets the handler for later events. It is called from the edge's goroutines and must not block.
func (s *ICESession) OnEvent(f func(ICEEvent)) { s.onEvent.Store(&f) }

// LocalCredentials returns the ICE credentials to signal to the client.
func (s *ICESession) LocalCredentials() Credentials { return Credentials(s.agent.LocalCredentials()) }

// SetRemote sets the credentials that the client signalled.
func (s *ICESession) SetRemote(remote ice.Credentials) {
	s.withAgent(time.Now(), func(now time.Time) error {
		s.agent.SetRemote(now, remote)
		return nil
	})
}

// SetMode changes the agent's mode. Enabling nomination takes the client over.
func (s *ICESession) SetMode(mode ice.Mode) {
	s.withAgent(time.Now(), func(now time.Time) error {
		s.agent.SetMode(now, mode)
		return nil
	})
}

// Ready reports whether there is a valid candidate pair, whether or not the session sends on it.
func (s *ICESession) Ready() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.agent.HasLivePair(time.Now())
}

// Redirect passes every protected packet from the client to sink, starting with the buffered ones. The packet is valid
// only during the call; the calls come one at a time from the edge's goroutines and must not block. With a nil sink, up
// to 128 packets are buffered until the next Redirect. It must not be called from within a Receiver.
func (s *ICESession) Redirect(sink func(protected []byte)) {
	if sink == nil {
		s.setSink(nil)
		return
	}
	s.setSink(func(b []byte, _ time.Time, _ *frameTracker) bool {
		sink(b)
		return true
	})
}

func (s *ICESession) setSink(to sink) {
	s.in.Lock()
	defer s.in.Unlock()
	s.sink = to
	s.deliverBuffered()
}

// Send sends a copy of a protected packet to the client. ErrNoRoute is not counted as a failure here, because callers
// may send before the session is ready.
func (s *ICESession) Send(protected []byte) error {
	if s.route.Load() == nil {
		return ErrNoRoute
	}
	s.shard.egress.queue(&s.queue, s, outgoing{packet: append(newBuffer(), protected...)})
	return nil
}

// Close removes the session from the edge. A transport closes its own session, unless the transport was exported.
func (s *ICESession) Close() {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return
	}
	s.closed = true
	pairs := s.pairs
	s.pairs = nil
	ufrag := s.agent.LocalCredentials().Ufrag
	s.mu.Unlock()
	e := s.edge
	e.mu.Lock()
	delete(e.sessions, ufrag)
	for _, pair := range pairs {
		if e.pairs[pair.addrs] == pair {
			e.removePair(pair.addrs)
		}
	}
	s.shard.changeMembers(func(m *members) { m.sessions = without(m.sessions, s) })
	e.mu.Unlock()
}

// dispatch delivers or buffers a protected packet from the client.
func (s *ICESession) dispatch(b []byte, now time.Time, frames *frameTracker) {
	s.in.Lock()
	defer s.in.Unlock()
	if len(s.buffered) == 0 && s.sink != nil && s.sink(b, now, frames) {
		return
	}
	if len(s.buffered) > 0 && s.sink != nil && isDTLS(b) && s.sink(b, now, frames) {
		return // the handshake must not queue behind media that waits for it
	}
	s.buffer(b, now)
}

func (s *ICESession) buffer(b []byte, now time.Time) {
	if len(s.buffered) >= maxBufferedPackets {
		s.shard.stats.mediaEarly.Add(1)
		return
	}
	s.buffered = append(s.buffered, bufferedPacket{append(newBuffer(), b...), now})
}

// deliverBuffered delivers the buffered packets. The caller holds s.in.
func (s *ICESession) deliverBuffered() {
	for len(s.buffered) > 0 && s.sink != nil && s.sink(s.buffered[0].packet, s.buffered[0].arrived, nil) {
		recycle(s.buffered[0].packet)
		s.buffered[0] = bufferedPacket{}
		s.buffered = s.buffered[1:]
	}
	if len(s.buffered) == 0 {
		s.buffered = nil
	}
}

// handleSTUN passes a STUN message to the agent and counts it if it is dropped.
func (s *ICESession) handleSTUN(now time.Time, at ice.CandidatePair, raw []byte) {
	c := &s.shard.stats
	switch err := s.withAgent(now, func(now time.Time) error { return s.agent.HandleSTUN(now, at, raw) }); {
	case err == nil:
		if t := s.owner.Load(); t != nil {
			t.lastReceived.Store(s.edge.instant(now))
		}
	case errors.Is(err, ice.ErrMalformed):
		c.stunMalformed.Add(1)
	case errors.Is(err, ice.ErrIntegrity), errors.Is(err, ice.ErrUsername):
		c.stunForged.Add(1)
	case errors.Is(err, ice.ErrRateLimited):
		c.stunLimited.Add(1)
	default:
		c.stunIgnored.Add(1)
	}
}

// mediaReportInterval is how often the agent is told of media on the pair in use. Media on other pairs is reported at
// once.
const mediaReportInterval = 250 * time.Millisecond

// tick reports received media to the agent and runs its timers. It need not be called before s.due.
func (s *ICESession) tick(now time.Time) {
	if s.idle(now) {
		return
	}
	s.withAgent(now, func(now time.Time) error {
		for _, pair := range s.pairs {
			if at := pair.lastReceived.Load(); at != pair.reported {
				pair.reported = at
				s.agent.MediaReceived(s.edge.timeOf(at), pair.addrs)
			}
		}
		s.agent.Tick(now)
		return nil
	})
}

// idle reports whether the agent has no timer due and no media to be told of. If so, it schedules the next tick.
func (s *ICESession) idle(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.next.IsZero() && !now.Before(s.next) {
		return false
	}
	for _, pair := range s.pairs {
		if pair.lastReceived.Load() != pair.reported {
			return false
		}
	}
	s.scheduleTick(now)
	return true
}

// scheduleTick lets tick skip the session until something is due.
func (s *ICESession) scheduleTick(now time.Time) {
	due := now.Add(mediaReportInterval)
	if !s.next.IsZero() && (s.next.Before(due) || s.route.Load() == nil) { // a standby has no pair in use
		due = s.next
	}
	at := s.edge.instant(due)
	s.due.Store(at)
	s.edge.wakeBy(at)
}

var agentScratch = sync.Pool{New: func() any { return new(ice.Scratch) }}

// withAgent calls f under the session's lock, then sends the agent's datagrams and handles its events.
func (s *ICESession) withAgent(now time.Time, f func(now time.Time) error) error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return ice.ErrInactive
	}
	scratch := agentScratch.Get().(*ice.Scratch)
	s.agent.SetScratch(scratch)
	err := f(now)
	datagrams, events := s.agent.Drain()
	var checked, valid, selected, expired bool
	for _, ev := range events {
		switch ev.Kind {
		case ice.PairAdded:
			s.addPair(ev.Pair)
			checked = true
		case ice.PairRemoved:
			s.removePair(ev.Pair)
		case ice.PairValid:
			valid = true
		case ice.PairSelected:
			selected = true
		case ice.ConsentExpired:
			expired = true
		}
	}
	for _, d := range datagrams {
		s.shard.egress.queueControl(s.routeTo(d.Pair), append(newBuffer(), d.Data...))
	}
	s.agent.SetScratch(nil)
	agentScratch.Put(scratch)
	var to *socket.Route
	if at, ok := s.agent.SendPair(now); ok {
		to = s.routeTo(at)
	}
	if to != s.route.Load() {
		s.route.Store(to)
	}
	s.next = s.agent.Next()
	s.scheduleTick(now)
	s.mu.Unlock()

	if t := s.owner.Load(); t != nil {
		if valid {
			t.connectIfReady(now)
		}
		if expired {
			t.fail(errConsentExpired)
		}
	} else if f := s.onEvent.Load(); f != nil {
		for _, e := range []struct {
			happened bool
			event    ICEEvent
		}{{checked, ICECheckReceived}, {valid, ICEPairValid}, {selected, ICEPairSelected}, {expired, ICEConsentExpired}} {
			if e.happened {
				(*f)(e.event)
			}
		}
	}
	return err
}

func (s *ICESession) addPair(at ice.CandidatePair) {
	pair := &knownPair{session: s, addrs: at, route: s.edge.sock.Route(at.Remote, at.Local)}
	s.pairs = append(s.pairs, pair)
	s.edge.mu.Lock()
	s.edge.removePair(at) // another session may have had the address
	s.edge.pairs[at] = pair
	s.edge.mu.Unlock()
	signal(s.edge.resteer)
}

func (s *ICESession) removePair(at ice.CandidatePair) {
	s.pairs = slices.DeleteFunc(s.pairs, func(pair *knownPair) bool { return pair.addrs == at })
	s.edge.mu.Lock()
	if pair := s.edge.pairs[at]; pair != nil && pair.session == s {
		s.edge.removePair(at)
	}
	s.edge.mu.Unlock()
}

// removePair takes a pair out of the table, if it is there. The caller holds e.mu.
func (e *Edge) removePair(at ice.CandidatePair) {
	if pair := e.pairs[at]; pair != nil {
		pair.removed.Store(true)
		delete(e.pairs, at)
	}
}

func (s *ICESession) routeTo(at ice.CandidatePair) *socket.Route {
	for _, pair := range s.pairs {
		if pair.addrs == at {
			return pair.route
		}
	}
	return s.edge.sock.Route(at.Remote, at.Local) // the pair was removed in the same call
}

// sendRecord sends a DTLS record on the pair in use or, while there is none, to where the client's last record came
// from.
func (s *ICESession) sendRecord(b []byte) {
	to := s.route.Load()
	if to == nil {
		to = s.fallback.Load()
	}
	if to == nil {
		s.shard.stats.sendFailed.Add(1)
		return
	}
	s.shard.egress.queueControl(to, append(newBuffer(), b...))
}

func isDTLS(b []byte) bool { return len(b) > 0 && b[0] >= 20 && b[0] < 64 }
