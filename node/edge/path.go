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

// maxHeld bounds the packets that wait for a leg.
const maxHeld = 128

// ErrNoRoute says that there is no valid way to the client yet.
var ErrNoRoute = errors.New("no route to the client")

// ICESession is one ICE session: a pipe for sealed packets to and from one client. Safe for concurrent use.
type ICESession struct {
	// What sending and ticks need stands together: it is in no cache when they come.
	edge    *Edge
	due     atomic.Int64                 // instant from which tick has something to do
	route   atomic.Pointer[socket.Route] // where packets go
	shard   *shard                       // sends for the path
	pending []outgoing                   // guarded by the shard's lock

	fallback atomic.Pointer[socket.Route]   // where the last DTLS record came from
	owner    atomic.Pointer[Transport]      // the leg whose own path this is
	notify   atomic.Pointer[func(ICEEvent)] // of a path without a leg

	mu      sync.Mutex // guards what follows
	engine  *ice.Agent
	next    time.Time
	sources []*source
	closed  bool

	in   sync.Mutex // guards what follows; held while packets are delivered
	sink sink
	held []held
}

// sink takes a sealed packet, which it may overwrite, and reports whether it did. What it does not take is kept.
type sink func(sealed []byte, arrived time.Time) bool

type held struct {
	packet  []byte
	arrived time.Time
}

// source is a pair from which the client's authenticated check came.
type source struct {
	path  *ICESession
	pair  ice.CandidatePair
	route *socket.Route
	heard atomic.Int64 // instant of the last DTLS or SRTP
	told  int64        // of it to the engine; guarded by path.mu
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

// NewICESession makes a path for a client that another node serves, and tells it what becomes of it: see [ICESession.OnEvent]. Without
// credentials it has new ones. A standby, whose client was told of both paths under the same credentials, answers and checks;
// any other path nominates and sends as soon as it can. See [ICESession.SetMode]. What comes in goes to the sink of
// [ICESession.Redirect], or to the leg that is imported with the same credentials.
func (e *Edge) NewICESession(local Credentials, standby bool) (*ICESession, error) {
	if local.Ufrag == "" {
		local = Credentials{Ufrag: e.name(12), Pwd: e.name(32)}
	}
	s := ice.Mode{Answer: true, Check: true, Nominate: !standby, Send: !standby, SendEarly: !standby}
	return e.newPath(ice.Credentials(local), s)
}

// ICEEvent is what becomes of a path.
type ICEEvent uint8

// What can become of a path.
const (
	ICECheckReceived  ICEEvent = iota + 1 // the client's authenticated check came over a new pair
	ICEPairValid                          // the client answered over a new pair
	ICEConsentExpired                     // it has not answered for 30 s
)

// OnEvent has f called with what becomes of the path from now on. It is called from the edge's goroutines and must not block.
func (p *ICESession) OnEvent(f func(ICEEvent)) { p.notify.Store(&f) }

// LocalCredentials returns the credentials that the client must be told.
func (p *ICESession) LocalCredentials() Credentials { return Credentials(p.engine.LocalCredentials()) }

// SetRemote sets the client's credentials, as they were signalled.
func (p *ICESession) SetRemote(remote ice.Credentials) {
	p.use(time.Now(), func(now time.Time) error {
		p.engine.SetRemote(now, remote)
		return nil
	})
}

// SetMode changes what the path does. Switched to nominate, it takes the client over.
func (p *ICESession) SetMode(s ice.Mode) {
	p.use(time.Now(), func(now time.Time) error {
		p.engine.SetMode(now, s)
		return nil
	})
}

// Ready reports whether there is a valid way to the client, whether or not the path sends.
func (p *ICESession) Ready() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.engine.HasLivePair(time.Now())
}

// ConsentExpired reports whether the client has not answered for 30 s.
func (p *ICESession) ConsentExpired() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.engine.ConsentExpired()
}

// Redirect hands every sealed packet from the client to sink from now on, first those that were kept. The packet is valid
// during the call only; the calls come one at a time from the edge's goroutines and must not block. With nil packets are
// kept until the next call, at most 128. Not from within a Receiver.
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

// Send sends a sealed packet to the client. It is copied. ErrNoRoute is for the caller to count: a path may be sent to in advance.
func (p *ICESession) Send(sealed []byte) error {
	if p.route.Load() == nil {
		return ErrNoRoute
	}
	p.edge.out.queue(p, outgoing{packet: append(newBuffer(), sealed...)})
	return nil
}

// Close forgets the path. The path of a leg is closed with the leg, unless the leg was exported.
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

// dispatch delivers a sealed packet from the client.
func (p *ICESession) dispatch(b []byte, now time.Time) {
	p.in.Lock()
	defer p.in.Unlock()
	if len(p.held) == 0 && p.sink != nil && p.sink(b, now) {
		return
	}
	if len(p.held) > 0 && p.sink != nil && isDTLS(b) && p.sink(b, now) {
		return // the handshake does not wait behind the media that waits for it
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

// release delivers what was kept. The caller holds p.in.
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

// input takes a STUN message.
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

// tellTime is how often the engine is told that packets come over the pair that it chose. Of others it is told at once.
const tellTime = 250 * time.Millisecond

// tick does what is due.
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

// idle reports whether the engine has nothing to do and nothing to be told, and looks again later.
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

// rest lets the ticker leave the path alone while nothing is due.
func (p *ICESession) rest(now time.Time) {
	due := now.Add(tellTime)
	if !p.next.IsZero() && p.next.Before(due) {
		due = p.next
	}
	p.due.Store(p.edge.instant(due))
}

// use calls f with the engine and does what it then wants.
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
	return p.edge.sock.Route(at.Remote, at.Local) // of a datagram to a pair that was dropped in the same call
}

// sendRecord sends a DTLS record: over the route, or to where the client's came from while there is none.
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
