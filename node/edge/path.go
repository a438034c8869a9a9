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
const maxHeld = 128

// ErrNoRoute means that there is no valid candidate pair to the client yet.
var ErrNoRoute = errors.New("no route to the client")

// ICESession drives one [ice.Agent] and carries protected packets to and from its client. It is safe for concurrent
// use.
type ICESession struct {
	// The fields that sending and ticks read are adjacent, because both run with a cold cache.
	edge    *Edge
	due     atomic.Int64                 // instant at which tick next has work
	route   atomic.Pointer[socket.Route] // of the pair that packets are sent on
	shard   *shard
	pending []outgoing // guarded by the shard's lock

	fallback atomic.Pointer[socket.Route]   // where the last DTLS record came from
	owner    atomic.Pointer[Transport]      // the transport that owns the session
	notify   atomic.Pointer[func(ICEEvent)] // called only while the session has no owner

	mu      sync.Mutex // guards the fields below
	engine  *ice.Agent
	next    time.Time
	sources []*source
	closed  bool

	in   sync.Mutex // guards the fields below; held while packets are delivered
	sink sink
	held []held
}

// sink consumes a protected packet, which it may overwrite, and reports whether it did. Packets that it declines are
// buffered.
type sink func(sealed []byte, arrived time.Time) bool

type held struct {
	packet  []byte
	arrived time.Time
}

// knownPair is a candidate pair on which an authenticated connectivity check has arrived.
type source struct {
	path  *ICESession
	pair  ice.CandidatePair
	route *socket.Route
	heard atomic.Int64 // instant of the last DTLS or SRTP packet
	told  int64        // value of lastReceived last passed to the agent; guarded by session.mu
}

func (e *Edge) newPath(local ice.Credentials, s ice.Mode) (*ICESession, error) {
	p := &ICESession{edge: e, shard: e.out.shard(), engine: ice.NewAgent(ice.Config{Local: local, Mode: s, Random: e.uint64})}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, fmt.Errorf("new path: edge: %w", ErrClosed)
	}
	if _, ok := e.paths[local.Ufrag]; ok {
		return nil, fmt.Errorf("new path: the user fragment %q is in use", local.Ufrag)
	}
	e.paths[local.Ufrag] = p
	return p, nil
}

// NewICESession creates an ICE session without a transport, for example for a client that another node still serves;
// [ICESession.OnEvent] reports its progress. Empty credentials are replaced by random ones. A standby, whose client was
// offered both nodes' candidates under the same credentials, only answers and sends checks; any other session nominates
// and sends as soon as it can (see [ICESession.SetMode]). Incoming packets go to the sink of [ICESession.Redirect], or
// to the transport that is imported with the same credentials.
func (e *Edge) NewICESession(local Credentials, standby bool) (*ICESession, error) {
	if local.Ufrag == "" {
		local = Credentials{Ufrag: e.name(12), Pwd: e.name(32)}
	}
	s := ice.Mode{Answer: true, Check: true, Nominate: !standby, Send: !standby, SendEarly: !standby}
	return e.newPath(ice.Credentials(local), s)
}

// ICEEvent is a state change of an ICE session.
type ICEEvent uint8

// The events of an ICE session.
const (
	ICECheckReceived  ICEEvent = iota + 1 // an authenticated check arrived on a new pair
	ICEPairValid                          // the client answered a check on a new pair
	ICEConsentExpired                     // the client has not answered for 30 s
)

// OnEvent sets the handler for later events. It is called from the edge's goroutines and must not block.
func (p *ICESession) OnEvent(f func(ICEEvent)) { p.notify.Store(&f) }

// LocalCredentials returns the ICE credentials to signal to the client.
func (p *ICESession) LocalCredentials() Credentials { return Credentials(p.engine.LocalCredentials()) }

// SetRemote sets the credentials that the client signalled.
func (p *ICESession) SetRemote(remote ice.Credentials) {
	p.use(time.Now(), func(now time.Time) error {
		p.engine.SetRemote(now, remote)
		return nil
	})
}

// SetMode changes the agent's mode. Enabling nomination takes the client over.
func (p *ICESession) SetMode(s ice.Mode) {
	p.use(time.Now(), func(now time.Time) error {
		p.engine.SetMode(now, s)
		return nil
	})
}

// Ready reports whether there is a valid candidate pair, whether or not the session sends on it.
func (p *ICESession) Ready() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.engine.HasLivePair(time.Now())
}

// ConsentExpired reports whether the client has not answered for 30 s (RFC 7675).
func (p *ICESession) ConsentExpired() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.engine.ConsentExpired()
}

// Redirect passes every protected packet from the client to sink, starting with the buffered ones. The packet is valid
// only during the call; the calls come one at a time from the edge's goroutines and must not block. With a nil sink, up
// to 128 packets are buffered until the next Redirect. It must not be called from within a Receiver.
func (p *ICESession) Redirect(sink func(sealed []byte)) {
	if sink == nil {
		p.deliverTo(nil)
		return
	}
	p.deliverTo(func(b []byte, _ time.Time) bool {
		sink(b)
		return true
	})
}

func (p *ICESession) deliverTo(s sink) {
	p.in.Lock()
	defer p.in.Unlock()
	p.sink = s
	p.release()
}

// Send sends a copy of a protected packet to the client. ErrNoRoute is not counted as a failure here, because callers
// may send before the session is ready.
func (p *ICESession) Send(sealed []byte) error {
	if p.route.Load() == nil {
		return ErrNoRoute
	}
	p.edge.out.queue(p, outgoing{packet: append(newBuffer(), sealed...)})
	return nil
}

// Close removes the session from the edge. A transport closes its own session, unless the transport was exported.
func (p *ICESession) Close() {
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		return
	}
	p.closed = true
	sources := p.sources
	p.sources = nil
	ufrag := p.engine.LocalCredentials().Ufrag
	p.mu.Unlock()
	e := p.edge
	e.mu.Lock()
	delete(e.paths, ufrag)
	for _, s := range sources {
		if e.table[s.pair] == s {
			delete(e.table, s.pair)
		}
	}
	e.mu.Unlock()
}

// dispatch delivers or buffers a protected packet from the client.
func (p *ICESession) dispatch(b []byte, now time.Time) {
	p.in.Lock()
	defer p.in.Unlock()
	if len(p.held) == 0 && p.sink != nil && p.sink(b, now) {
		return
	}
	if len(p.held) > 0 && p.sink != nil && isDTLS(b) && p.sink(b, now) {
		return // the handshake must not queue behind media that waits for it
	}
	p.keep(b, now)
}

func (p *ICESession) keep(b []byte, now time.Time) {
	if len(p.held) >= maxHeld {
		p.edge.stats.mediaEarly.Add(1)
		return
	}
	p.held = append(p.held, held{append(newBuffer(), b...), now})
}

// deliverBuffered delivers the buffered packets. The caller holds s.in.
func (p *ICESession) release() {
	for len(p.held) > 0 && p.sink != nil && p.sink(p.held[0].packet, p.held[0].arrived) {
		recycle(p.held[0].packet)
		p.held[0] = held{}
		p.held = p.held[1:]
	}
	if len(p.held) == 0 {
		p.held = nil
	}
}

// handleSTUN passes a STUN message to the agent and counts it if it is dropped.
func (p *ICESession) input(now time.Time, at ice.CandidatePair, raw []byte) {
	c := &p.edge.stats
	switch err := p.use(now, func(now time.Time) error { return p.engine.HandleSTUN(now, at, raw) }); {
	case err == nil:
		if l := p.owner.Load(); l != nil {
			l.heard.Store(p.edge.instant(now))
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
const tellTime = 250 * time.Millisecond

// tick reports received media to the agent and runs its timers.
func (p *ICESession) tick(now time.Time) {
	if p.edge.instant(now) < p.due.Load() || p.idle(now) {
		return
	}
	p.use(now, func(now time.Time) error {
		for _, s := range p.sources {
			if at := s.heard.Load(); at != s.told {
				s.told = at
				p.engine.MediaReceived(p.edge.timeOf(at), s.pair)
			}
		}
		p.engine.Tick(now)
		return nil
	})
}

// idle reports whether the agent has no timer due and no media to be told of. If so, it schedules the next tick.
func (p *ICESession) idle(now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.next.IsZero() && !now.Before(p.next) {
		return false
	}
	for _, s := range p.sources {
		if s.heard.Load() != s.told {
			return false
		}
	}
	p.rest(now)
	return true
}

// scheduleTick lets tick skip the session until something is due.
func (p *ICESession) rest(now time.Time) {
	due := now.Add(tellTime)
	if !p.next.IsZero() && p.next.Before(due) {
		due = p.next
	}
	p.due.Store(p.edge.instant(due))
}

// withAgent calls f under the session's lock, then sends the agent's datagrams and handles its events.
func (p *ICESession) use(now time.Time, f func(now time.Time) error) error {
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		return ice.ErrInactive
	}
	err := f(now)
	datagrams, events := p.engine.Drain()
	var heard, valid, lost bool
	for _, ev := range events {
		switch ev.Kind {
		case ice.PairAdded:
			p.open(ev.Pair)
			heard = true
		case ice.PairRemoved:
			p.drop(ev.Pair)
		case ice.PairValid:
			valid = true
		case ice.ConsentExpired:
			lost = true
		}
	}
	for _, d := range datagrams {
		p.edge.out.queueTo(p.routeTo(d.Pair), append(newBuffer(), d.Data...))
	}
	var to *socket.Route
	if at, ok := p.engine.SendPair(now); ok {
		to = p.routeTo(at)
	}
	if to != p.route.Load() {
		p.route.Store(to)
	}
	p.next = p.engine.Next()
	p.rest(now)
	p.mu.Unlock()

	if l := p.owner.Load(); l != nil {
		if valid {
			l.proceed(now)
		}
		if lost {
			l.fail(errConsent)
		}
	} else if f := p.notify.Load(); f != nil {
		for _, e := range []struct {
			so   bool
			what ICEEvent
		}{{heard, ICECheckReceived}, {valid, ICEPairValid}, {lost, ICEConsentExpired}} {
			if e.so {
				(*f)(e.what)
			}
		}
	}
	return err
}

func (p *ICESession) open(at ice.CandidatePair) {
	s := &source{path: p, pair: at, route: p.edge.sock.Route(at.Remote, at.Local)}
	p.sources = append(p.sources, s)
	p.edge.mu.Lock()
	p.edge.table[at] = s
	p.edge.mu.Unlock()
}

func (p *ICESession) drop(at ice.CandidatePair) {
	p.sources = slices.DeleteFunc(p.sources, func(s *source) bool { return s.pair == at })
	p.edge.mu.Lock()
	if s := p.edge.table[at]; s != nil && s.path == p {
		delete(p.edge.table, at)
	}
	p.edge.mu.Unlock()
}

func (p *ICESession) routeTo(at ice.CandidatePair) *socket.Route {
	for _, s := range p.sources {
		if s.pair == at {
			return s.route
		}
	}
	return p.edge.sock.Route(at.Remote, at.Local) // the pair was removed in the same call
}

// sendRecord sends a DTLS record on the pair in use or, while there is none, to where the client's last record came
// from.
func (p *ICESession) sendRecord(b []byte) {
	to := p.route.Load()
	if to == nil {
		to = p.fallback.Load()
	}
	if to == nil {
		p.edge.stats.sendFailed.Add(1)
		return
	}
	p.edge.out.queueTo(to, append(newBuffer(), b...))
}

func isDTLS(b []byte) bool { return len(b) > 0 && b[0] >= 20 && b[0] < 64 }
