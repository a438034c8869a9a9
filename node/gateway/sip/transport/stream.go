package transport

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"strconv"
	"time"
)

const (
	// ioTimeout limits a handshake, a write, and the rest of a message that has begun.
	ioTimeout    = 10 * time.Second
	queuedWrites = 256
	// maxSkipped is the size of a message above which its connection is closed.
	maxSkipped = 1 << 20
)

var errFraming = errors.New("the end of the message is not known")

// stream is a connection of TCP or TLS.
type stream struct {
	conn   net.Conn
	peer   netip.AddrPort
	writes chan []byte
	life   context.Context
	close  func()
}

func newStream(conn net.Conn) *stream {
	life, end := context.WithCancel(context.Background())
	return &stream{conn: conn, peer: addrPort(conn.RemoteAddr()), writes: make(chan []byte, queuedWrites), life: life, close: func() {
		end()
		_ = conn.Close() // below TLS, whose Close may block
	}}
}

func (e *Endpoint) accept(transport string, listener net.Listener) {
	secure := &tls.Config{GetCertificate: e.cfg.Certificate, MinVersion: tls.VersionTLS12}
	for {
		conn, err := listener.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			time.Sleep(errorBackoff)
		case !e.cfg.Admit(addrPort(conn.RemoteAddr()).Addr()):
			e.cfg.Dropped.Unlisted.Add(1)
			_ = conn.Close()
		default:
			s := newStream(conn)
			if transport == TLS {
				s.conn = tls.Server(conn, secure)
			}
			e.start(transport, s)
		}
	}
}

// start serves a connection, or closes it if there are too many.
func (e *Endpoint) start(transport string, s *stream) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	fromPeer := 0
	for other := range e.streams {
		if other.peer.Addr() == s.peer.Addr() {
			fromPeer++
		}
	}
	if e.closed || len(e.streams) >= MaxConnections || fromPeer >= MaxConnections/4 {
		e.cfg.Dropped.Overload.Add(1)
		s.close()
		return false
	}
	e.streams[s] = true
	e.running.Go(s.writeQueued)
	e.running.Go(func() {
		e.readStream(Flow{Transport: transport, Remote: s.peer, endpoint: e, stream: s})
		s.close()
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.streams, s)
	})
	return true
}

func (s *stream) write(data []byte) error {
	if s.life.Err() != nil {
		return net.ErrClosed
	}
	select {
	case s.writes <- data:
		return nil
	default: // the peer does not read
		s.close()
		return net.ErrClosed
	}
}

func (s *stream) writeQueued() {
	for {
		select {
		case <-s.life.Done():
			return
		case data := <-s.writes:
			_ = s.conn.SetWriteDeadline(time.Now().Add(ioTimeout)) // Write reports a closed connection
			if _, err := s.conn.Write(data); err != nil {
				s.close()
			}
		}
	}
}

func (e *Endpoint) readStream(flow Flow) {
	s := flow.stream
	if secure, ok := s.conn.(*tls.Conn); ok {
		ctx, cancel := context.WithTimeout(s.life, ioTimeout)
		defer cancel()
		if err := secure.HandshakeContext(ctx); err != nil {
			e.cfg.Log.Debug("TLS handshake for SIP failed", "error", err)
			return
		}
	}
	reader := bufio.NewReader(s.conn)
	for s.awaitMessage(reader) {
		_ = s.conn.SetReadDeadline(time.Now().Add(ioTimeout)) // the read reports a closed connection
		message, err := readMessage(reader)
		if err != nil {
			e.cfg.Dropped.Malformed.Add(1)
			return
		}
		e.receive(message, flow)
		_ = s.conn.SetReadDeadline(time.Time{})
	}
}

// awaitMessage skips the empty lines between messages. Two at once are a ping, which one answers (RFC 5626, 3.5.1).
func (s *stream) awaitMessage(reader *bufio.Reader) bool {
	for {
		first, err := reader.Peek(1)
		if err != nil || first[0] != '\r' && first[0] != '\n' {
			return err == nil
		}
		skip := 1
		if buffered, _ := reader.Peek(min(4, reader.Buffered())); string(buffered) == "\r\n\r\n" {
			skip, _ = 4, s.write([]byte("\r\n"))
		}
		_, _ = reader.Discard(skip) // they are buffered
	}
}

// readMessage returns the next message. It reads past one that is too large, and returns just enough of it to tell.
func readMessage(reader *bufio.Reader) (message []byte, err error) {
	var read, bodyBytes int
	for atStart := true; ; {
		line, err := reader.ReadSlice('\n')
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return nil, err
		}
		read += len(line)
		if read > maxSkipped {
			return nil, errFraming
		}
		message = append(message, line[:min(len(line), MaxMessage+1-len(message))]...)
		if atStart && len(bytes.TrimRight(line, "\r\n")) == 0 {
			break
		}
		name, value, _ := bytes.Cut(line, []byte(":"))
		name = bytes.TrimRight(name, " \t")
		isLength := bytes.EqualFold(name, []byte("content-length")) || bytes.EqualFold(name, []byte("l"))
		if atStart && isLength {
			length, err := strconv.ParseUint(string(bytes.TrimSpace(value)), 10, 32)
			if err != nil || length > maxSkipped {
				return nil, errFraming
			}
			bodyBytes = int(length)
		}
		atStart = err == nil
	}
	body := make([]byte, min(bodyBytes, MaxMessage+1-len(message)))
	if _, err := io.ReadFull(reader, body); err != nil {
		return nil, err
	}
	_, err = reader.Discard(bodyBytes - len(body))
	return append(message, body...), err
}
