package stream

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Session is a client with a bound resource. It stays the same when the client resumes with another socket.
type Session struct {
	server   *Server
	jid      string // full
	owner    string // bare JID
	endpoint room.EndpointID
	token    session.Token
	poller   *poller // nil unless the client uses BOSH; such a session exists before it has a JID
	label    uint64  // of a BOSH session; see [Config].Label

	// turn is held during calls of the handler: they come one at a time. It is a channel so that waiting for it is no
	// waiting for a lock.
	turn     chan struct{}
	arriving atomic.Bool   // the turn is held until Settle
	settled  chan struct{} // closed by Settle; nil unless the session came by Arrive
	leaving  atomic.Bool   // suspended for an export, and not resumed since

	mu        sync.Mutex
	ledger    ledger
	socket    *socket // nil while suspended
	base      string  // beginning of the URLs by which the client came last
	forwarded bool
	room      string        // that its URL has named
	network   netip.Prefix  // that the client came from
	expiry    *time.Timer   // not nil while suspended
	onGuard   chan struct{} // not nil while a resumption waits for Guard or Unguard, which close it
	waits     int           // how often it was suspended
	ending    Cause         // the end was asked for; the reader completes it
	over      bool          // closed or exported
	names     mapper.Names
	person    string // who the client is, as the log-in has it
	contact   Contact

	afterAck func() // due when the ledger awaits nothing more
}

func newSession(s *Server, t session.Token) *Session {
	return &Session{server: s, token: t, turn: make(chan struct{}, 1), ledger: ledger{weight: newWeight(s.limits, s.reserve)}}
}

func (s *Session) identify(owner, resource string, endpoint room.EndpointID) {
	s.jid = owner + "/" + resource
	s.owner = owner
	s.endpoint = endpoint
}

// Settle lets in who waits for a session of [Server.Arrive]. A second call does nothing.
func (s *Session) Settle() {
	if s.arriving.CompareAndSwap(true, false) {
		<-s.turn
		close(s.settled)
	}
}

// AwaitSettled returns at once, unless the session has come by [Server.Arrive] and waits for [Session.Settle].
func (s *Session) AwaitSettled(ctx context.Context) error {
	if !s.arriving.Load() {
		return nil
	}
	select {
	case <-s.settled:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for an arriving session: %w", ctx.Err())
	}
}

// JID returns the full JID.
func (s *Session) JID() string { return s.jid }

// Endpoint returns the endpoint id that the JID begins with.
func (s *Session) Endpoint() room.EndpointID { return s.endpoint }

// TokenAddress returns the part of the resume token that other nodes may see.
func (s *Session) TokenAddress() string { return s.token.Address }

// SocketURL returns scheme, host and path of the site by which the client came last, as the beginning of a WebSocket URL: other sockets that the
// client is told of repeat it.
func (s *Session) SocketURL() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.base
}

// IsForwarded reports whether the client came last through another server.
func (s *Session) IsForwarded() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.forwarded
}

const maxNamedRoom = 256

// NamedRoom returns the room that the client has named in its URL, or "". It may join any other.
func (s *Session) NamedRoom() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.room
}

// Network returns the address that the client came from last, as what counts for one: an IPv4 address, or an IPv6 network of 64 bits. It is not valid
// for loopback.
func (s *Session) Network() netip.Prefix {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.network
}

// Person returns who the client is, as [Verdict.Person] said last; "" for a guest.
func (s *Session) Person() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.person
}

// SetPerson says who the client is from now on.
func (s *Session) SetPerson(person string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.person = person
}

// Call says by which address the client knows a room: what comes from there is sent with it, also after a hand-over.
func (s *Session) Call(room mapper.Room) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.names.Learn(room)
}

// Send sends a stanza, complete XML that nobody changes afterwards. It never blocks. When the session is suspended the stanza
// waits for the client, when it is over the stanza is dropped, when too much waits the session ends.
func (s *Session) Send(xml []byte) {
	s.mu.Lock()
	if s.over || s.ending != 0 {
		s.mu.Unlock()
		return
	}
	xml = s.names.Apply(xml)
	ask := s.ledger.give(xml)
	fits := !s.ledger.over(s.server.limits)
	if s.poller != nil {
		s.poller.wake()
	} else if s.socket != nil {
		fits = fits && s.socket.queue.put(xml) && (!ask || s.socket.queue.put(ackRequest))
	}
	suspended := !fits && s.end(Overflow, "resource-constraint")
	s.mu.Unlock()
	if suspended {
		s.server.spawn(func() { s.detach(nil, Overflow) })
	}
}

// Close ends the session. The condition is that of the stream error that the client is told (RFC 6120 4.9.3); empty closes
// without error. Closed follows.
func (s *Session) Close(condition string) { s.close(Dropped, condition) }

func (s *Session) close(cause Cause, condition string) {
	s.mu.Lock()
	suspended := s.end(cause, condition)
	s.mu.Unlock()
	if suspended {
		s.server.spawn(func() { s.detach(nil, cause) })
	}
}

// end begins the end, with mu held. It reports whether there is no reader to complete it.
func (s *Session) end(cause Cause, condition string) (suspended bool) {
	if s.over || s.ending != 0 {
		return false
	}
	s.ending = cause
	switch {
	case s.poller != nil:
		s.poller.end(terminalOf(condition, errorFrame(condition, "", nil)))
	case s.socket == nil:
	case condition == "":
		s.socket.finish(closeFrame)
	default:
		s.socket.finish(errorFrame(condition, "", nil), closeFrame)
	}
	return s.socket == nil
}

// route counts a stanza that came by k and hands it to the handler. A nil stanza is counted only. It reports false, and does
// nothing, when k is not the session's socket any more.
func (s *Session) route(k *socket, el *stanza.Element) (live bool) {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	s.mu.Lock()
	live = s.socket == k && s.ending == 0
	if live {
		s.ledger.take()
	}
	if live && s.poller != nil {
		s.poller.window.Advance()
	}
	s.mu.Unlock()
	if live && el != nil {
		s.server.config.Handler.Stanza(s, el)
	}
	s.mu.Lock()
	s.ledger.handled = s.ledger.received
	s.mu.Unlock()
	return live
}

// bound tells the handler of the new session.
func (s *Session) bound() {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	s.server.config.Handler.Bound(s)
}

// enable turns stream management on.
func (s *Session) enable(k *socket, resumable bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.socket != k || s.ending != 0 {
		return
	}
	frame := managementFailure("unexpected-request")
	if !s.ledger.enabled {
		s.ledger.enabled = true
		s.ledger.resumable = resumable
		enabled := stanza.New(nsManaging, "enabled")
		if resumable {
			enabled.Set("id", s.token.String())
			enabled.Set("resume", "true")
			enabled.Set("max", strconv.Itoa(int(s.server.limits.Resume.Seconds())))
		}
		frame = enabled.Bytes()
	}
	s.put(k, frame)
}

// askRest asks for an acknowledgement of the stanzas that were too few for it: a client that hears no more would never let go of them.
func (s *Session) askRest(k *socket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.socket == k && s.ending == 0 && s.ledger.rest() {
		s.put(k, ackRequest)
	}
}

// sendAck answers a request for our counter.
func (s *Session) sendAck(k *socket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.socket == k && s.ledger.enabled {
		s.put(k, s.ledger.ackFrame())
	}
}

// put writes something that is no stanza, with mu held.
func (s *Session) put(k *socket, frame []byte) {
	if !k.queue.put(frame) {
		s.end(Overflow, "resource-constraint")
	}
}

// acknowledge takes the client's counter. When that is wrong it returns what to tell the client.
func (s *Session) acknowledge(k *socket, h uint32) *stanza.Element {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.socket != k || !s.ledger.enabled {
		return nil
	}
	if err := s.advanceAck(h); err != nil {
		return s.ledger.tooHigh(h)
	}
	return nil
}

// resume gives the session a new socket, on which everything after h is sent again. It reports false when there is nothing to
// resume; detail is not nil when h is wrong.
func (s *Session) resume(k *socket, h uint32) (ok bool, detail *stanza.Element) {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	s.mu.Lock()
	if s.over || s.ending != 0 || !s.ledger.resumable || s.poller != nil {
		s.mu.Unlock()
		return false, nil
	}
	if err := s.advanceAck(h); err != nil {
		detail = s.ledger.tooHigh(h)
		s.mu.Unlock()
		return false, detail
	}
	s.leaving.Store(false)
	s.contact.ResumedAt = time.Now()
	s.ledger.revived = false
	s.ledger.owed = false
	old := s.socket
	k.session = s
	s.socket = k
	s.base = k.base
	s.forwarded = k.forwarded
	s.network = k.network
	k.owner.Store(s)
	if k.person != "" { // it came with something new
		s.person = k.person
	}
	s.stopExpiry()
	k.engine.establish(s.jid)
	k.queue.fill(s.ledger.resumedFrame(s.token.String()))
	if len(s.ledger.unacked) > 0 {
		k.queue.fill(s.ledger.unacked...)
		k.queue.fill(ackRequest)
	}
	s.mu.Unlock()
	s.server.stats.resumed.Add(1)
	if old != nil {
		old.finish(errorFrame("conflict", "resumed by another socket", nil), closeFrame)
		s.server.config.Handler.Suspended(s)
	}
	s.server.config.Handler.Resumed(s)
	return true, nil
}

// detach takes k from the session. Without a cause the socket was lost: the session waits for its client if it can.
func (s *Session) detach(k *socket, cause Cause) {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	s.mu.Lock()
	if s.socket != k || s.over {
		s.mu.Unlock()
		return
	}
	s.socket = nil
	switch {
	case s.ending != 0:
		cause = s.ending
	case cause == 0 && !s.ledger.resumable:
		cause = Lost
	}
	if cause == 0 {
		s.await()
		s.poller.wake()
		s.mu.Unlock()
		s.server.log.Debug("session suspended", "endpoint", s.endpoint)
		s.server.config.Handler.Suspended(s)
		return
	}
	s.finish(cause)
}

// finish ends the session for good. It is called with turn and mu held and gives mu back.
func (s *Session) finish(cause Cause) {
	s.over = true
	s.ledger.drop()
	s.stopExpiry()
	s.poller.finish()
	s.mu.Unlock()
	s.server.forget(s)
	if s.jid == "" { // the handler has never heard of it
		return
	}
	s.server.stats.closed(cause)
	s.server.log.Debug("session closed", "endpoint", s.endpoint, "cause", cause)
	s.server.config.Handler.Closed(s, cause)
}

// await begins the wait for the client, with mu held.
func (s *Session) await() {
	s.waits++
	n := s.waits
	s.expiry = time.AfterFunc(s.server.limits.Resume, func() { s.server.spawn(func() { s.expire(n) }) })
}

// expire ends the session when it is still in its nth wait.
func (s *Session) expire(n int) {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	s.mu.Lock()
	if s.over || s.expiry == nil || s.waits != n {
		s.mu.Unlock()
		return
	}
	cause := Expired
	if s.ending != 0 {
		cause = s.ending
	}
	s.finish(cause)
}

// stopExpiry ends the wait for the client, with mu held.
func (s *Session) stopExpiry() {
	if s.expiry != nil {
		s.expiry.Stop()
		s.expiry = nil
	}
}

// discard ends a session that nobody has seen.
func (s *Session) discard() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.over = true
	s.stopExpiry()
}

func (s *Session) suspended() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.socket == nil && !s.over
}
