package stream

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/stream/internal/bosh"
)

// Holders are the other servers of a cluster, as the holders of BOSH sessions. Its methods are called on the goroutines
// of requests.
type Holders interface {
	// Forwarded reports whether another server has forwarded a request. It is not forwarded again.
	Forwarded(*http.Request) bool
	// Known reports whether the holder of a session is known, so that Forward can be called without Locate.
	Known(sid string) bool
	// Locate looks for the holder of a session. If that has failed, the session is brought here by [Server.Arrive].
	Locate(ctx context.Context, sid string) error
	// Forward passes a request to the holder of its session and writes the response. After an error nothing has been
	// written and the holder is no longer known. A holder that does not have the session responds with 410 Gone.
	Forward(w http.ResponseWriter, r *http.Request, sid string, body []byte) error
}

// ErrUnreachable is wrapped by an error of [Holders.Forward] if no connection to the holder can be made.
var ErrUnreachable = errors.New("the holder of the session cannot be reached")

// searchDelays precede the attempts to find a session. One that is between two servers is at neither.
var searchDelays = []time.Duration{0, 0, 100 * time.Millisecond, 300 * time.Millisecond, time.Second}

// ServeBOSH answers a POST request of BOSH, whatever its content type: sendBeacon can only send text/plain.
func (s *Server) ServeBOSH(w http.ResponseWriter, r *http.Request) {
	if !s.allowed(r.Header.Get("Origin"), r.Host) {
		s.stats.refused.Add(1)
		http.Error(w, "pages of this origin may not connect", http.StatusForbidden)
		return
	}
	body := &requestBody{from: r.Body}
	if err := body.fill(s.limits.FirstMessage); err != nil {
		retryLater(w, err.Error())
		return
	}
	header, err := bosh.ParseHeader(body.bytes)
	_, wellFormed := session.ParseToken(header.SID)
	switch {
	case err != nil:
		s.stats.refused.Add(1)
		respond(w, bosh.Terminal(bosh.BadRequest, nil))
	case header.SID == "":
		s.create(w, r, header, body)
	case !wellFormed:
		respond(w, bosh.Terminal(bosh.ItemNotFound, nil))
	default:
		s.dispatch(w, r, header, body)
	}
}

// requestBody reads no more of a request than its sender has shown a right to.
type requestBody struct {
	from  io.Reader
	bytes []byte
}

// fill reads until the request ends or has more than limit bytes.
func (b *requestBody) fill(limit int) error {
	more, err := io.ReadAll(io.LimitReader(b.from, int64(limit+1-len(b.bytes))))
	b.bytes = append(b.bytes, more...)
	if err != nil {
		return fmt.Errorf("read the request: %w", err)
	}
	return nil
}

func respond(w http.ResponseWriter, body []byte) {
	header := w.Header()
	header.Set("Content-Type", "text/xml; charset=utf-8")
	header.Set("Content-Length", strconv.Itoa(len(body)))
	// A browser that is made to show the response would run XHTML in another user's stanza.
	header.Set("Content-Security-Policy", "default-src 'none'; sandbox")
	_, _ = w.Write(body) // the client repeats a request whose response is lost
}

// retryLater fails a request with a status that Strophe repeats it for. Any 4xx would end its session.
func retryLater(w http.ResponseWriter, why string) {
	w.Header().Set("Retry-After", "1")
	http.Error(w, why, http.StatusServiceUnavailable)
}

// create answers a session creation request.
func (s *Server) create(w http.ResponseWriter, r *http.Request, header bosh.Header, body *requestBody) {
	if len(body.bytes) > s.limits.FirstMessage {
		s.stats.refused.Add(1)
		respond(w, bosh.Terminal(bosh.PolicyViolation, nil))
		return
	}
	if s.refusing() {
		s.turnAway(w, withBody(r, body.bytes))
		return
	}
	if !s.mayConnect(s.address(r)) {
		s.tooOften(w)
		return
	}
	if s.divert(w, withBody(r, body.bytes), "") {
		return
	}
	wait := min(header.Wait, s.limits.Hold)
	t := newSession(s, newToken(s.config.Node))
	t.label = s.labelOf(r)
	t.ledger.enabled = true
	t.poller = newPoller(t, bosh.NewWindow(header.RID, wait))
	s.prepareLogin(t.poller.attach(s.originOf(r)), r)
	s.mu.Lock()
	full := s.closing || len(s.polled) >= s.limits.Sessions
	if !full {
		s.polled[t.token.Address] = t
	}
	s.mu.Unlock()
	if full {
		s.stats.refused.Add(1)
		retryLater(w, "too many connections")
		return
	}
	s.stats.opened.Add(1)
	header.Restart = true
	_ = s.poll(w, r, t.poller, header, body, func(elements [][]byte) []byte { // a session without a JID is not exported
		return bosh.Created(t.token.String(), s.config.Domain, wait, s.limits.Resume, elements)
	})
}

// dispatch has a request answered by the server that holds its session.
func (s *Server) dispatch(w http.ResponseWriter, r *http.Request, header bosh.Header, body *requestBody) {
	sid, holders := header.SID, s.config.Holders
	var err error
	charged := false
	for _, delay := range searchDelays {
		if !sleep(r.Context(), delay) {
			return
		}
		if s.pollIfHere(w, r, header, body) {
			return
		}
		if holders == nil {
			break
		}
		if holders.Forwarded(r) {
			http.Error(w, "the session is not at this node", http.StatusGone)
			return
		}
		searches := !holders.Known(sid)
		if searches {
			if !charged && !s.mayConnect(s.address(r)) {
				s.stats.refused.Add(1)
				retryLater(w, "too many connections from this address")
				return
			}
			charged = true
			err = s.search(s.life, func(ctx context.Context) error { return holders.Locate(ctx, sid) })
			if isInconclusive(err) {
				retryLater(w, "the session has not been found yet")
				return
			}
			if err != nil {
				err = nil
				continue
			}
			if s.pollIfHere(w, r, header, body) {
				return
			}
		}
		if err = body.fill(s.limits.ByteBurst); err != nil {
			break
		}
		if err = holders.Forward(w, r, sid, body.bytes); err == nil {
			return
		}
		if searches && errors.Is(err, ErrUnreachable) { // it is alive, since it has just answered
			if s.refusing() {
				sleep(r.Context(), s.limits.Hold) // the client has few attempts, and needs one for when this server is gone
				break
			}
			_, _ = s.fetch(s.life, sid) // the next turn looks for the session
		}
	}
	switch {
	case s.pollIfHere(w, r, header, body):
	case err != nil:
		s.log.Debug("cannot forward a BOSH request", "error", err)
		retryLater(w, "the node of this session does not answer")
	default:
		s.stats.resumeFailed.Add(1)
		respond(w, bosh.Terminal(bosh.ItemNotFound, nil))
	}
}

// sleep reports whether ctx has lasted for d.
func sleep(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		timer := time.NewTimer(d)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

// pollIfHere answers a request whose session is here and stays here, and reports whether it did.
func (s *Server) pollIfHere(w http.ResponseWriter, r *http.Request, header bosh.Header, body *requestBody) bool {
	t := s.findPolled(header.SID)
	return t != nil && s.poll(w, r, t.poller, header, body, bosh.Response)
}

// poll answers a request of a local session. It reports false, and has written nothing, if the session leaves meanwhile.
func (s *Server) poll(w http.ResponseWriter, r *http.Request, p *poller, header bosh.Header, body *requestBody, wrap func([][]byte) []byte) bool {
	if err := body.fill(s.limits.ByteBurst); err != nil {
		retryLater(w, err.Error())
		return true
	}
	elements, err := bosh.Split(body.bytes)
	if tooLong := len(body.bytes) > s.limits.ByteBurst; tooLong || err != nil {
		condition := bosh.BadRequest
		if tooLong {
			condition = bosh.PolicyViolation
		}
		s.stats.streamErrors.Add(1)
		respond(w, p.abort(StreamError, bosh.Terminal(condition, nil)))
		return true
	}
	if header.Restart { // its payload is ignored (XEP-0206 5)
		elements = [][]byte{openElement(header.To)}
	}
	elements, terminal, err := p.serve(r.Context(), request{header, elements, len(body.bytes), s.originOf(r)})
	switch {
	case errors.Is(err, errExported):
		return false
	case err != nil:
		retryLater(w, err.Error())
	case terminal != nil:
		respond(w, terminal)
	default:
		response := wrap(elements)
		s.stats.messagesOut.Add(uint64(len(elements)))
		s.stats.bytesOut.Add(uint64(len(response)))
		respond(w, response)
	}
	return true
}

// findPolled returns the BOSH session with an id, bound or not; nil if there is none.
func (s *Server) findPolled(sid string) *Session {
	t, ok := session.ParseToken(sid)
	s.mu.Lock()
	defer s.mu.Unlock()
	if found := s.polled[t.Address]; ok && found != nil && found.token.Equal(t) {
		return found
	}
	return nil
}

// HoldsBOSH reports whether the BOSH session with an id is here. Its JID is empty until it has bound a resource.
func (s *Server) HoldsBOSH(sid string) (jid string, ok bool) {
	t := s.findPolled(sid)
	if t == nil {
		return "", false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.jid, true
}

// EndBOSH ends all BOSH sessions with system-shutdown. Their clients can be told only while the HTTP server runs, so
// this must precede its shutdown.
func (s *Server) EndBOSH() {
	s.mu.Lock()
	sessions := slices.Collect(maps.Values(s.polled))
	s.mu.Unlock()
	for _, t := range sessions {
		t.poller.abort(Shutdown, bosh.Terminal(bosh.SystemShutdown, nil))
	}
}

// withBody returns a request whose body can be read again.
func withBody(r *http.Request, body []byte) *http.Request {
	again := r.WithContext(r.Context())
	again.Body = io.NopCloser(bytes.NewReader(body))
	again.ContentLength = int64(len(body))
	return again
}
