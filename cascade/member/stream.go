package member

import (
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// labelTimeout is the time within which an incoming stream must send its label.
const labelTimeout = 3 * time.Second

// tlsHandshake is the first byte of a TLS connection (RFC 8446 5.1).
const tlsHandshake = 22

var (
	errOtherSecret = errors.New("the peer uses a different secret")
	errTooLong     = errors.New("stream exceeds 1 MiB")
)

// stream is a tracked connection with a read limit.
type stream struct {
	net.Conn
	transport *transport
	remaining int
	dialled   bool
	hasRead   bool
	secret    identity.Secret // zero until the label is known; guarded by the transport's mu
}

func (t *transport) accept() {
	for backoff := minBackoff; ; {
		conn, err := t.listener.Accept()
		if err != nil {
			if !t.retry(err, &backoff) {
				return
			}
			continue
		}
		backoff = minBackoff
		s := &stream{Conn: conn, transport: t, remaining: maxStreamBytes}
		if t.track(s) {
			t.done.Go(func() { t.dispatch(s) })
		}
	}
}

// track registers a stream. When too many incoming streams are unanswered, it closes the oldest, because a member's stream is answered
// within a round trip.
func (t *transport) track(s *stream) bool {
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		_ = s.Conn.Close()
		return false
	}
	t.streams[s] = struct{}{}
	var oldest *stream
	if !s.dialled {
		t.pending = append(t.pending, s)
		if len(t.pending) > maxPendingStreams {
			oldest = t.pending[0]
			t.pending = slices.Delete(t.pending, 0, 1)
		}
	}
	t.mu.Unlock()
	if oldest != nil {
		_ = oldest.Close()
	}
	return true
}

func (t *transport) markAnswered(s *stream) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if i := slices.Index(t.pending, s); i >= 0 {
		t.pending = slices.Delete(t.pending, i, i+1)
	}
}

// dispatch reads an incoming stream's label and passes the stream to its handler.
func (t *transport) dispatch(s *stream) {
	_ = s.SetDeadline(time.Now().Add(labelTimeout))
	head := make([]byte, labelSize)
	_, err := io.ReadFull(s.Conn, head[:1])
	if err == nil && head[0] == hasLabel {
		_, err = io.ReadFull(s.Conn, head[1:])
	}
	server := t.server.Load()
	c, isQuery := t.cipherOf(head)
	ours := c != nil && t.bind(s, c.secret)
	switch {
	case err != nil && head[0] != hasLabel: // nothing was received
	case head[0] == tlsHandshake && server != nil && server.acceptTLS != nil:
		// The stream stays pending during the handshake, which bounds unauthenticated connections.
		if err = server.acceptTLS(&replayedConn{Conn: s.Conn, head: head[:1]}); err == nil {
			t.untrack(s)
			return
		}
		t.problems.report(invalidQuery, "addr", s.RemoteAddr().String(), "error", err)
	case ours && isQuery && server != nil:
		if err := server.serve(t.ctx, s, c.query); err != nil {
			t.problems.report(invalidQuery, "addr", s.RemoteAddr().String(), "error", err)
		}
	case ours && !isQuery:
		select {
		case t.accepted <- &encryptedStream{stream: s, cipher: c}:
			return
		case <-t.ctx.Done():
		}
	case head[0] == hasLabel && head[1] == labelSize-labelHeader && err == nil:
		t.problems.report(secretMismatch, "addr", s.RemoteAddr().String())
		t.replyWithLabel(s)
	default:
		t.problems.report(notGossip, "addr", s.RemoteAddr().String())
	}
	_ = s.Close()
}

// replyWithLabel answers a stream that uses another secret with this node's label. It then drains the stream briefly, because closing with
// unread bytes would reset it and lose the reply.
func (t *transport) replyWithLabel(s *stream) {
	if _, err := s.Conn.Write(t.ciphers()[0].label); err != nil {
		return
	}
	if c, ok := s.Conn.(interface{ CloseWrite() error }); ok {
		_ = c.CloseWrite()
	}
	_, _ = io.CopyN(io.Discard, s.Conn, 1<<16)
}

// Read fails when the stream exceeds what any member sends, or when the peer replies that its secret differs.
func (s *stream) Read(b []byte) (int, error) {
	if s.remaining <= 0 {
		return 0, errTooLong
	}
	n, err := s.Conn.Read(b[:min(len(b), s.remaining)])
	s.remaining -= n
	if s.dialled && !s.hasRead && n > 0 && b[0] == hasLabel {
		s.transport.problems.report(secretMismatch, "addr", s.RemoteAddr().String())
		return 0, errOtherSecret
	}
	s.hasRead = s.hasRead || n > 0
	return n, err
}

// Write marks an incoming stream as answered. Memberlist replies only after it has read the whole request.
func (s *stream) Write(b []byte) (int, error) {
	if !s.dialled {
		s.transport.markAnswered(s)
	}
	return s.Conn.Write(b)
}

func (s *stream) Close() error {
	s.transport.untrack(s)
	return s.Conn.Close()
}

func (t *transport) untrack(s *stream) {
	t.mu.Lock()
	delete(t.streams, s)
	t.mu.Unlock()
	t.markAnswered(s)
}

// replayedConn is a connection with the bytes that have already been read from it.
type replayedConn struct {
	net.Conn
	head []byte
}

func (c *replayedConn) Read(b []byte) (int, error) {
	if len(c.head) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.head)
	c.head = c.head[n:]
	return n, nil
}
