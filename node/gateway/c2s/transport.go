package c2s

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/xml"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/google/uuid"
	"golang.org/x/time/rate"
	xmppstream "mellium.im/xmpp/stream"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// maxDepth stops the library's decoder before its stack grows. The parser's limit is lower.
const maxDepth = 128

// transport is the connection below the library's session. As an io.ByteReader it keeps the XML decoder from reading
// ahead, so the bytes that it has handed out since the last element are exactly the next one.
type transport struct {
	net.Conn // TCP, and TLS after STARTTLS

	life   context.Context
	tcp    net.Conn
	domain string
	limits stream.Limits
	reader *bufio.Reader
	bytes  *rate.Limiter

	keepalive func() // is told of white space between elements; it may be nil

	element  []byte
	maxBytes int
	opened   bool  // the header of the current stream was sent
	err      error // why reading has ended; the library does not pass all errors on

	mu          sync.Mutex
	interrupted bool
}

func newTransport(life context.Context, conn net.Conn, domain string, limits stream.Limits) *transport {
	return &transport{
		Conn: conn, life: life, tcp: conn, domain: domain, limits: limits, reader: bufio.NewReader(conn),
		bytes: rate.NewLimiter(rate.Limit(limits.ByteRate), limits.ByteBurst), maxBytes: limits.FirstMessage,
	}
}

// ReadByte skips the white space before an element, and records the element.
func (t *transport) ReadByte() (byte, error) {
	for t.err == nil {
		var b byte
		b, t.err = t.next()
		switch {
		case t.err != nil:
		case len(t.element) == 0 && (b == ' ' || b == '\t' || b == '\r' || b == '\n'):
			if t.keepalive != nil && t.reader.Buffered() == 0 {
				t.keepalive()
			}
		case len(t.element) >= t.maxBytes:
			t.err = streamError{"policy-violation", fmt.Sprintf("an element has at most %d bytes", t.maxBytes)}
		default:
			t.element = append(t.element, b)
			return b, nil
		}
	}
	return 0, t.err
}

// next returns the next byte, and pauses while the client exceeds its rate.
func (t *transport) next() (byte, error) {
	if t.reader.Buffered() == 0 {
		if _, err := t.reader.Peek(1); err != nil {
			return 0, err
		}
		if err := t.bytes.WaitN(t.life, t.reader.Buffered()); err != nil {
			return 0, err
		}
	}
	return t.reader.ReadByte()
}

func (t *transport) Read(p []byte) (n int, err error) {
	if len(p) == 0 {
		return 0, nil
	}
	if p[0], err = t.ReadByte(); err != nil {
		return 0, err
	}
	return 1, nil
}

// readElement reads the next element at the top level, or the rest of it during the negotiation of a feature.
func (t *transport) readElement(tokens xml.TokenReader) (*stanza.Element, error) {
	for depth := 0; ; {
		token, err := tokens.Token()
		if token == nil { // within a feature the library returns text together with an error
			return nil, err
		}
		switch token.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			depth--
		}
		if depth > maxDepth {
			return nil, streamError{"policy-violation", "elements are nested too deeply"}
		}
		if depth > 0 {
			continue
		}
		el, err := stanza.Parse(t.element, stanza.Limits{Bytes: t.maxBytes})
		if err != nil {
			return nil, streamError{stanza.Condition(err), err.Error()}
		}
		t.element = nil
		return el, nil
	}
}

// startTLS drops what the client has sent in clear after its request, and runs the handshake.
func (t *transport) startTLS(ctx context.Context, config *tls.Config) error {
	secure := tls.Server(t.tcp, config)
	t.Conn = secure
	t.opened = false
	t.reader.Reset(secure)
	if err := secure.HandshakeContext(ctx); err != nil {
		t.err = fmt.Errorf("start tls: %w", err)
	}
	return t.err
}

// allow gives the client a time for what it has to send next.
func (t *transport) allow(timeout time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.interrupted {
		_ = t.tcp.SetReadDeadline(time.Now().Add(timeout)) // a broken connection fails the next read
	}
}

// interrupt ends reading, and writing after a short time. It may be called from any goroutine.
func (t *transport) interrupt() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.interrupted {
		t.interrupted = true
		_ = t.tcp.SetReadDeadline(time.Now())
		_ = t.tcp.SetWriteDeadline(time.Now().Add(t.limits.Linger))
	}
}

func (t *transport) Write(p []byte) (int, error) {
	t.mu.Lock()
	if !t.interrupted {
		_ = t.tcp.SetWriteDeadline(time.Now().Add(t.limits.Write))
	}
	t.mu.Unlock()
	return t.Conn.Write(p)
}

// closeStream sends the stream error, if there is one, and the closing tag.
func (t *transport) closeStream(e streamError) {
	var b []byte
	if !t.opened {
		b = fmt.Appendf(b, "<?xml version='1.0'?><stream:stream xmlns='%s' xmlns:stream='%s' version='1.0' id='%s' from='%s'>",
			stanza.Client, xmppstream.NS, uuid.NewString(), t.domain)
	}
	_, _ = t.Write(append(e.append(b), "</stream:stream>"...)) // the connection ends either way
	if secure, ok := t.Conn.(*tls.Conn); ok {
		_ = secure.CloseWrite()
	}
}

// linger waits for the client to close. Closing with unread input would reset the connection, and the client would
// lose the stream error.
func (t *transport) linger() {
	_ = t.tcp.SetReadDeadline(time.Now().Add(t.limits.Linger))
	_, _ = io.CopyN(io.Discard, t.tcp, int64(t.limits.ByteBurst))
}
