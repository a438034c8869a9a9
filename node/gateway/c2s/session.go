package c2s

import (
	"context"
	"encoding/xml"
	"errors"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"mellium.im/xmpp"
	"mellium.im/xmpp/jid"

	"github.com/atoll-mesh/atoll/cascade/room"
	handover "github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/gateway/c2s/translate"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// joinTimeout is how long the client's stanzas wait for the answer to its join.
const joinTimeout = 15 * time.Second

// roomLimits bounds what rooms send. It exceeds the limits for clients, because a room adds to what it relays.
var roomLimits = stanza.Limits{Bytes: 1 << 20, Depth: 70, Attributes: 200, Elements: 1 << 13, Namespaces: 1 << 13}

// session is a client with a bound resource. It implements [conference.Session]. One goroutine reads from the client,
// and another translates and writes what the rooms send, so that a room's loop does neither.
type session struct {
	server     *Server
	transport  *transport
	jid, bound string
	network    netip.Prefix
	wake       chan struct{}
	translated chan struct{} // the gateway has seen more of what the rooms send

	routing sync.Mutex // orders the calls of the gateway and the router
	gateway *translate.Gateway
	left    bool // the rooms know that the session is over

	mu          sync.Mutex
	person      string
	queue       []outgoing
	queuedBytes int
	ending      *streamError // nil while the session lives
}

// outgoing is a stanza that waits for the client.
type outgoing struct {
	xml      []byte
	fromRoom bool // it has yet to pass the gateway
}

func newSession(server *Server, n *negotiation) *session {
	s := &session{
		server: server, transport: n.transport, jid: n.jid, bound: n.bound, network: n.visitor.Network, person: n.person,
		wake: make(chan struct{}, 1), translated: make(chan struct{}, 1),
	}
	s.gateway = translate.New(translate.Config{Domain: server.cfg.Domain, JID: n.jid, Endpoint: string(s.Endpoint()), Bound: n.bound})
	return s
}

// run serves the client until its stream ends, and returns why.
func (s *session) run(negotiated *xmpp.Session) streamError {
	var writer sync.WaitGroup
	writer.Go(s.write)
	tokens := negotiated.TokenReader()
	defer func() { _ = tokens.Close() }()
	ending := s.transport.explain(s.read(tokens))
	if ending.condition == "" && s.transport.err == nil { // the client still listens (RFC 6120 4.4)
		s.routing.Lock()
		s.route(s.gateway.Finish().ToRooms)
		s.routing.Unlock()
		s.await(nil, s.server.cfg.Limits.Linger)
	}
	ending = s.end(ending)
	s.routing.Lock()
	s.left = true
	s.server.cfg.Router.Closed(s, ending.condition == "" && s.transport.err == nil)
	s.routing.Unlock()
	writer.Wait()
	return ending
}

func (s *session) read(tokens xml.TokenReader) error {
	limits := s.server.cfg.Limits
	stanzas := rate.NewLimiter(rate.Limit(limits.StanzaRate), limits.StanzaBurst)
	// go-sendxmpp 0.5 crashes on a ping but answers service discovery, and other clients answer only pings.
	early := limits.Ping * 5 / 6
	discovery := s.askAfter(early, "info", stanza.New("http://jabber.org/protocol/disco#info", "query"))
	ping := s.askAfter(limits.Ping, "ping", stanza.New("urn:xmpp:ping", "ping"))
	defer discovery.Stop()
	defer ping.Stop()
	s.transport.keepalive = func() {
		discovery.Reset(early)
		ping.Reset(limits.Ping)
		s.transport.allow(limits.Ping + limits.Pong)
	}
	for !s.isEnding() {
		if err := stanzas.Wait(s.server.life); err != nil {
			return err
		}
		s.transport.keepalive()
		st, err := s.transport.readElement(tokens)
		switch {
		case err != nil:
			return err
		case st.Space != stanza.Client || st.Local != "iq" && st.Local != "message" && st.Local != "presence":
			return streamError{condition: "unsupported-stanza-type"}
		case !s.isOwn(st.Attr("from")):
			return streamError{condition: "invalid-from"}
		}
		s.await(st, joinTimeout)
		s.routing.Lock()
		out := s.gateway.FromClient(st)
		for _, reply := range out.ToClient {
			s.enqueue(outgoing{xml: reply})
		}
		s.route(out.ToRooms)
		s.routing.Unlock()
	}
	return nil
}

// askAfter returns a timer that sends the client a request.
func (s *session) askAfter(d time.Duration, id string, payload *stanza.Element) *time.Timer {
	request := stanza.New(stanza.Client, "iq", "type", "get", "id", id, "from", s.server.cfg.Domain, "to", s.bound).With(payload).Bytes()
	return time.AfterFunc(d, func() { s.enqueue(outgoing{xml: request}) })
}

// await returns when the gateway is ready for the client's next stanza, or for the end of the stream if that is nil.
func (s *session) await(next *stanza.Element, limit time.Duration) {
	awaits := func() bool {
		s.routing.Lock()
		defer s.routing.Unlock()
		return s.gateway.Awaits(next)
	}
	if !awaits() {
		return
	}
	ctx, cancel := context.WithTimeout(s.server.life, limit)
	defer cancel()
	for !s.isEnding() && awaits() {
		select {
		case <-s.translated:
		case <-ctx.Done():
			s.routing.Lock()
			s.gateway.GiveUp()
			s.routing.Unlock()
			return
		}
	}
}

// isOwn reports whether the client may send from an address.
func (s *session) isOwn(from string) bool {
	if from == "" {
		return true
	}
	j, err := jid.Parse(from)
	return err == nil && (j.String() == s.bound || strings.HasPrefix(s.bound, j.String()+"/"))
}

// route passes stanzas to the rooms, with routing held.
func (s *session) route(all []*stanza.Element) {
	for _, st := range all {
		if !s.left {
			s.server.cfg.Router.Stanza(s, st)
		}
	}
}

// write sends what is queued, until the session has ended and the queue is empty.
func (s *session) write() {
	for range s.wake {
		s.mu.Lock()
		batch, last := s.queue, s.ending != nil
		s.queue = nil
		s.mu.Unlock()
		var text []byte
		size := 0
		for _, o := range batch {
			text, size = s.appendTranslated(text, o), size+len(o.xml)
		}
		if len(text) > 0 {
			// After any other error the client is gone, but what it has sent is still to be read.
			if _, err := s.transport.Write(text); errors.Is(err, os.ErrDeadlineExceeded) {
				s.end(streamError{condition: "connection-timeout"})
			}
		}
		signal(s.translated)
		s.mu.Lock()
		s.queuedBytes -= size
		s.mu.Unlock()
		s.server.queued.Add(-int64(size))
		if last {
			return
		}
	}
}

func (s *session) appendTranslated(text []byte, o outgoing) []byte {
	if !o.fromRoom {
		return append(text, o.xml...)
	}
	st, err := stanza.Parse(o.xml, roomLimits)
	if err != nil {
		s.server.cfg.Log.Debug("dropping a stanza for an XMPP client", "error", err)
		return text
	}
	s.routing.Lock()
	defer s.routing.Unlock()
	out := s.gateway.FromRoom(st)
	s.route(out.ToRooms)
	for _, xml := range out.ToClient {
		text = append(text, xml...)
	}
	return text
}

// enqueue never blocks. It ends the session of a client that does not read.
func (s *session) enqueue(o outgoing) {
	limits := &s.server.cfg.Limits
	s.mu.Lock()
	size := s.queuedBytes + len(o.xml)
	mayBurst := size <= limits.BurstBytes && s.server.queued.Load() < int64(limits.ReserveBytes)
	fits := len(s.queue) < limits.QueueStanzas && (size <= limits.QueueBytes || mayBurst)
	if fits && s.ending == nil {
		s.queue = append(s.queue, o)
		s.queuedBytes = size
		s.server.queued.Add(int64(len(o.xml)))
	}
	s.mu.Unlock()
	if !fits {
		s.end(streamError{condition: "resource-constraint"})
	}
	signal(s.wake)
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// end begins the end of the session, and returns the first reason that was given.
func (s *session) end(reason streamError) streamError {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ending == nil {
		s.ending = &reason
		s.transport.interrupt()
		signal(s.wake)
	}
	return *s.ending
}

func (s *session) isEnding() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ending != nil
}

func (s *session) JID() string               { return s.jid }
func (s *session) Endpoint() room.EndpointID { return room.EndpointID(s.jid[:8]) }
func (s *session) Network() netip.Prefix     { return s.network }
func (s *session) Send(xml []byte)           { s.enqueue(outgoing{xml: xml, fromRoom: true}) }
func (s *session) Close(condition string)    { s.end(streamError{condition: condition}) }

// ChatOnly tells the rooms that the client has no media.
func (*session) ChatOnly() {}

// SocketURL is empty, because the client opens no other socket.
func (*session) SocketURL() string { return "" }

// Call does nothing, because the gateway restores the addresses of rooms.
func (*session) Call(mapper.Room) {}

// AfterAck does nothing, because stanzas are not acknowledged.
func (*session) AfterAck(func([]byte) bool, func()) {}

// Suspend ends the session, which cannot be resumed. For the same reason there is nothing to export.
func (s *session) Suspend()                        { s.Close("system-shutdown") }
func (*session) Export() handover.Stream           { return handover.Stream{} }
func (*session) Snapshot() (handover.Stream, bool) { return handover.Stream{}, false }

func (s *session) Person() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.person
}

func (s *session) SetPerson(person string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.person = person
}
