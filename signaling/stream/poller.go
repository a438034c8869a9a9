package stream

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/google/uuid"
	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/signaling/stream/internal/bosh"
)

const (
	// maxOpenRequests leaves room for attempts that the client has given up without this server noticing.
	maxOpenRequests = 8
	// pollGap is how long a session may be without a request before it is suspended.
	pollGap = 5 * time.Second
)

var (
	errExported = errors.New("the session has moved to another server")
	errBusy     = errors.New("the request cannot be answered now")
)

// poller carries a session over BOSH. The session's ledger is its queue. The session has a socket without a connection
// while requests keep coming, and the goroutines of those requests take turns as its reader.
type poller struct {
	session *Session
	engine  *engine // of the reader; it outlives a suspension, and so do its rate limits

	// The session's lock guards the rest.
	window   *bosh.Window
	rate     *rate.Limiter // of requests
	bytes    *rate.Limiter // of whole requests: the engine sees neither padding nor repetitions
	open     int           // requests
	reading  bool          // one of them is the reader
	terminal []byte        // the last response, once the end has begun
	changed  chan struct{} // closed when a request may be able to go on; nil if none waits
	timer    *time.Timer   // gives up the socket
}

// request is a BOSH request at the server that holds its session.
type request struct {
	bosh.Header
	elements [][]byte
	size     int
	origin
}

func newPoller(s *Session, window *bosh.Window) *poller {
	limits := s.server.limits
	e := newEngine(time.Now(), s.server.config.Domain, uuid.NewString(), limits)
	e.unmanaged = true
	return &poller{
		session: s, engine: e, window: window,
		rate:  rate.NewLimiter(rate.Limit(limits.StanzaRate), limits.StanzaBurst),
		bytes: rate.NewLimiter(rate.Limit(limits.ByteRate), limits.ByteBurst),
	}
}

// attach gives the session a socket, with mu held.
func (p *poller) attach(from origin) *socket {
	s := p.session
	k := &socket{server: s.server, engine: p.engine, session: s, origin: from, dead: make(chan struct{})}
	k.kill = sync.OnceFunc(func() {
		close(k.dead)
		s.server.spawn(func() { s.detach(k, 0) })
	})
	s.socket = k
	s.base = from.base
	s.forwarded = from.forwarded
	s.room = from.room
	s.network = from.network
	return k
}

// wake has the open requests look again, with mu held. p may be nil.
func (p *poller) wake() {
	if p != nil && p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}

// await returns when something has changed, at a deadline, or with the request's error. It releases mu meanwhile.
func (p *poller) await(ctx context.Context, until time.Time) error {
	if p.changed == nil {
		p.changed = make(chan struct{})
	}
	changed := p.changed
	p.session.mu.Unlock()
	defer p.session.mu.Lock()
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}

// schedule replaces the timer, with mu held. f runs with mu held, and may be nil.
func (p *poller) schedule(d time.Duration, f func()) {
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
	if f == nil {
		return
	}
	var timer *time.Timer
	timer = time.AfterFunc(d, func() {
		p.session.mu.Lock()
		defer p.session.mu.Unlock()
		if p.timer == timer {
			f()
		}
	})
	p.timer = timer
}

// watch sets the timer for the session's present state, with mu held.
func (p *poller) watch() {
	s := p.session
	switch k := s.socket; {
	case s.ending != 0: // it lingers
	case k != nil && s.jid == "" && !p.reading:
		p.schedule(time.Until(p.engine.deadline), func() { s.end(StreamError, "connection-timeout") })
	case k != nil && p.open == 0:
		p.schedule(pollGap, k.kill)
	default:
		p.schedule(0, nil)
	}
}

// end sets the last response and gives the client Limits.Linger to fetch it. It is called with mu held.
func (p *poller) end(terminal []byte) {
	p.terminal = terminal
	p.wake()
	if k := p.session.socket; k != nil {
		p.schedule(p.session.server.limits.Linger, k.kill)
	}
}

// finish releases the requests of a session that is over, with mu held. p may be nil.
func (p *poller) finish() {
	if p == nil {
		return
	}
	if p.terminal == nil {
		p.terminal = bosh.Terminal(bosh.ItemNotFound, nil)
	}
	p.schedule(0, nil)
	p.wake()
}

// export returns the state of the requests, with mu held. p may be nil.
func (p *poller) export() *session.BOSH {
	if p == nil {
		return nil
	}
	return p.window.Export()
}

// terminalOf returns the response that reports a stream error, or a regular end if the condition is empty.
func terminalOf(condition string, streamError []byte) []byte {
	switch condition {
	case "", bosh.HostUnknown, bosh.SystemShutdown:
		return bosh.Terminal(condition, nil)
	}
	return bosh.Terminal(bosh.RemoteStreamError, streamError)
}

// abort ends the session at once, and returns its last response.
func (p *poller) abort(cause Cause, terminal []byte) []byte {
	s := p.session
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	s.mu.Lock()
	if s.over {
		s.mu.Unlock()
		return terminal
	}
	if s.ending == 0 {
		s.ending = cause
		p.terminal = terminal
	}
	k, terminal := s.socket, p.terminal
	s.socket = nil
	s.finish(s.ending)
	if k != nil {
		k.kill()
	}
	return terminal
}

// serve returns the elements of the response to a request, or the session's last response.
func (p *poller) serve(ctx context.Context, r request) (elements [][]byte, terminal []byte, err error) {
	s := p.session
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.open >= maxOpenRequests {
		return nil, nil, errBusy
	}
	p.open++
	p.watch()
	defer func() {
		p.open--
		p.watch()
	}()
	if err := p.throttle(ctx, r.size); err != nil {
		return nil, nil, err
	}
	var admitted *bosh.Request
	for {
		if err := p.awaitSocket(ctx, r.origin); err != nil {
			return nil, nil, err
		}
		if s.over || s.socket == nil {
			return nil, p.terminal, nil
		}
		if admitted == nil {
			admitted = p.admit(r)
			if admitted == nil {
				return nil, bosh.Terminal(bosh.ItemNotFound, nil), nil
			}
		}
		if s.ending != 0 && p.window.Flushed(*admitted, s.ledger.unacked) {
			s.socket.kill()
			return nil, p.terminal, nil
		}
		step := p.window.Next(time.Now(), *admitted, s.ledger.unacked)
		switch step.Action {
		case bosh.Respond:
			p.wake()
			return append(elements, step.Elements...), nil, nil // a copy, because the ledger clears what is acknowledged
		case bosh.Retry:
			return nil, nil, errBusy
		case bosh.Read:
			if !p.reading {
				p.read(r, step.Skip)
				continue
			}
			step.Until = time.Now().Add(s.server.limits.Hold)
		case bosh.Hold:
		}
		if err := p.await(ctx, step.Until); err != nil {
			return nil, nil, err
		}
	}
}

// throttle delays a request that exceeds a rate, with mu held.
func (p *poller) throttle(ctx context.Context, size int) error {
	now := time.Now()
	until := now.Add(max(charge(p.rate, now, 1), charge(p.bytes, now, size)))
	if until.After(now) {
		p.session.server.stats.throttled.Add(1)
	}
	for time.Now().Before(until) && !p.session.over {
		if err := p.await(ctx, until); err != nil {
			return err
		}
	}
	return nil
}

// awaitSocket resumes a suspended session, unless it is exported in a moment. It is called with mu held. Afterwards the
// session has a socket or a last response.
func (p *poller) awaitSocket(ctx context.Context, from origin) error {
	s := p.session
	for deadline := time.Now().Add(exportTimeout); s.socket == nil && p.terminal == nil; {
		switch {
		case s.over:
			return errExported
		case s.leaving.Load() && time.Now().Before(deadline):
			if err := p.await(ctx, deadline); err != nil {
				return err
			}
		default:
			s.mu.Unlock()
			p.resume(from)
			s.mu.Lock()
		}
	}
	return nil
}

func (p *poller) resume(from origin) {
	s := p.session
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	s.mu.Lock()
	if s.over || s.ending != 0 || s.socket != nil {
		s.mu.Unlock()
		return
	}
	s.leaving.Store(false)
	s.contact.ResumedAt = time.Now()
	s.stopExpiry()
	p.attach(from)
	p.wake()
	s.mu.Unlock()
	s.server.stats.resumed.Add(1)
	s.server.config.Handler.Resumed(s)
}

// admit passes a request to the window, with mu held. It returns nil if the rid is outside of it.
func (p *poller) admit(r request) *bosh.Request {
	s := p.session
	admitted, acknowledged, err := p.window.Admit(time.Now(), r.Header, len(r.elements) == 0)
	if errors.Is(err, bosh.ErrAhead) && s.ending == 0 {
		s.server.stats.streamErrors.Add(1)
		s.ending = StreamError
		p.end(bosh.Terminal(bosh.ItemNotFound, nil))
	}
	if err != nil { // an old rid ends nothing here: it may be an attempt that the client has long given up
		return nil
	}
	s.ledger.revived = false
	_ = s.advanceAck(s.ledger.acked + uint32(acknowledged)) // the window counts only what the ledger has
	p.wake()
	return &admitted
}

// read handles the elements of a request but the first skip, as far as the session keeps its socket. It is called with
// mu held and releases it meanwhile.
func (p *poller) read(r request, skip int) {
	s, k := p.session, p.session.socket
	p.reading = true
	p.watch()
	for _, xml := range r.elements[min(skip, len(r.elements)):] {
		if s.socket != k || s.ending != 0 {
			break
		}
		s.mu.Unlock()
		p.handle(k, xml)
		s.mu.Lock()
	}
	switch {
	case s.socket != k: // the rest is read when the session has a socket again
	case r.Terminate:
		s.mu.Unlock()
		p.abort(ClientClosed, bosh.Terminal("", nil))
		s.mu.Lock()
	default:
		p.window.Complete(r.RID)
	}
	p.reading = false
	p.watch()
	p.wake()
}

// handle passes one element to the engine and does what it asks for.
func (p *poller) handle(k *socket, xml []byte) {
	s := p.session
	s.server.stats.messagesIn.Add(1)
	s.server.stats.bytesIn.Add(uint64(len(xml)))
	st := p.engine.receive(time.Now(), xml)
	wait := st.wait
	switch st.kind {
	case login:
		st = k.authenticate(st)
	case bind:
		st = p.bind(k, st)
	case routed, answered:
		k.obey(st) // Session.route advances the window, in one step with handing the stanza on
	default:
	}
	switch st.kind {
	case clientDone:
		p.abort(ClientClosed, bosh.Terminal("", nil))
	case failed:
		s.server.stats.streamErrors.Add(1)
		s.mu.Lock()
		if !s.over && s.ending == 0 {
			s.ending = StreamError
			p.end(terminalOf(st.condition, st.write[len(st.write)-2]))
		}
		suspended := s.socket == nil
		s.mu.Unlock()
		if suspended {
			s.detach(nil, StreamError)
		}
	case nothing:
		for _, frame := range st.write {
			if !isOpenFrame(frame) { // BOSH has no stream header
				s.Send(frame)
			}
		}
		s.mu.Lock()
		p.window.Advance()
		s.mu.Unlock()
	default:
	}
	if wait > 0 && !k.pause(wait) {
		s.detach(k, 0) // rather than read on unthrottled until that happens
	}
}

// bind gives the session its JID.
func (p *poller) bind(k *socket, st step) step {
	s := p.session
	if refusal, refused := s.server.refuseBind(k); refused {
		return refusal
	}
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	owner, endpoint := s.server.newOwner()
	s.mu.Lock()
	if s.socket != k || s.ending != 0 {
		s.mu.Unlock()
		return st
	}
	s.identify(owner, newResource(), endpoint)
	if err := s.server.remember(s); err != nil {
		s.jid = ""
		s.mu.Unlock()
		s.server.stats.refused.Add(1)
		return k.engine.fail("resource-constraint", "", nil)
	}
	s.person = k.person
	s.ledger.resumable = true
	s.ledger.give(k.engine.bound(st.id, s.jid))
	p.window.Advance()
	s.mu.Unlock()
	s.server.stats.bound.Add(1)
	s.server.log.Debug("session bound", "endpoint", endpoint)
	s.server.config.Handler.Bound(s)
	return st
}

// openElement stands for the stream header, which BOSH has in the attributes of <body/>.
func openElement(to string) []byte {
	return stanza.New(nsFraming, "open", "to", to, "version", "1.0").Bytes()
}
