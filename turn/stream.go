package turn

import (
	"errors"
	"net"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/turn/frame"
	"github.com/atoll-mesh/atoll/turn/quota"
)

const (
	// pendingTimeout is how long a stream may stay open without an allocation.
	pendingTimeout = 20 * time.Second
	// lingerTimeout keeps a stream open after its allocation ends, for the last response or a new allocation.
	lingerTimeout = 10 * time.Second
	writeTimeout  = 10 * time.Second
	// maxPendingConns bounds the streams without an allocation per address. Many clients behind one NAT may connect at
	// once, over both TCP and TLS.
	maxPendingConns = 800
	// maxPendingConnsUnderLoad applies once half of maxStreams are open, so that a few addresses cannot take the rest.
	maxPendingConnsUnderLoad = 64
	maxStreams               = 10_000
)

// listener wraps the streams that pion accepts.
type listener struct {
	net.Listener

	s *Server
}

// Accept returns the next stream within the limits. It fails only once it is closed, because pion stops at any error.
func (l *listener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) || err != nil && l.s.isClosed() {
			return nil, err
		}
		if err != nil {
			time.Sleep(errorBackoff)
			continue
		}
		if wrapped := l.s.addConn(c); wrapped != nil {
			return wrapped, nil
		}
		_ = c.Close()
	}
}

// conn is a client's stream. Read returns one whole frame at a time.
type conn struct {
	net.Conn

	s      *Server
	remote *net.TCPAddr
	client client

	buffer     [inboundMTU]byte
	start, end int // unread part of buffer
	request    request

	once      sync.Once
	allocated bool // guarded by Server.mu
}

// addConn registers a stream, or returns nil if it exceeds a limit.
func (s *Server) addConn(raw net.Conn) *conn {
	remote, ok := raw.RemoteAddr().(*net.TCPAddr)
	if !ok {
		return nil
	}
	c := &conn{Conn: raw, s: s, remote: &net.TCPAddr{IP: remote.IP, Port: remote.Port, Zone: remote.Zone}}
	c.client = clientOf(c.remote)
	at := quota.AddressKey(c.client.Addr())
	s.mu.Lock()
	defer s.mu.Unlock()
	isFull := s.closed || len(s.conns) >= maxStreams
	if isFull || !s.cfg.Offices.Admits("TURN connections", at, s.pending[at], pendingLimit(len(s.conns)), maxStreams) {
		s.stats.overStreams.Add(1)
		return nil
	}
	s.pending[at]++
	s.conns[c.remote] = c
	s.active.Add(1)
	_ = raw.SetReadDeadline(time.Now().Add(pendingTimeout))
	return c
}

func pendingLimit(open int) int {
	if open >= maxStreams/2 {
		return maxPendingConnsUnderLoad
	}
	return maxPendingConns
}

// setAllocated records whether a client's stream has an allocation.
func (s *Server) setAllocated(from net.Addr, has bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.conns[from]
	if c == nil || c.allocated == has {
		return
	}
	c.allocated = has
	var deadline time.Time
	if has {
		s.removePending(c)
	} else {
		s.pending[quota.AddressKey(c.client.Addr())]++
		deadline = time.Now().Add(lingerTimeout)
	}
	_ = c.SetReadDeadline(deadline)
}

// removePending removes a stream from the pending count. The caller holds mu.
func (s *Server) removePending(c *conn) {
	at := quota.AddressKey(c.client.Addr())
	s.pending[at]--
	if s.pending[at] <= 0 {
		delete(s.pending, at)
	}
}

// RemoteAddr returns the same pointer every time: see Server.conns.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// Close may be called by the reader and the server concurrently.
func (c *conn) Close() error {
	err := c.Conn.Close()
	if errors.Is(err, net.ErrClosed) {
		err = nil
	}
	c.once.Do(func() {
		c.s.mu.Lock()
		delete(c.s.conns, c.remote)
		if !c.allocated {
			c.s.removePending(c)
		}
		c.s.mu.Unlock()
		c.s.active.Done()
	})
	return err
}

func (c *conn) Read(p []byte) (int, error) {
	for {
		buffered := c.buffer[c.start:c.end]
		n, err := frame.Length(buffered)
		if err != nil || n > len(p) {
			c.s.stats.invalid.Add(1)
			return 0, errors.Join(frame.ErrInvalid, c.Close())
		}
		if n == 0 || n > len(buffered) {
			if err := c.fill(); err != nil {
				return 0, err
			}
			continue
		}
		message := buffered[:n]
		c.start += n
		if frame.IsRequest(message) && !c.s.streamLimiter.Take(c.s.now(), c.client.Addr()) {
			c.s.stats.limited.Add(1)
			continue
		}
		c.request.raw = message
		return copy(p, message), nil
	}
}

// fill reads more bytes after the buffered partial frame.
func (c *conn) fill() error {
	c.end = copy(c.buffer[:], c.buffer[c.start:c.end])
	c.start = 0
	n, err := c.Conn.Read(c.buffer[c.end:])
	c.end += n
	if n > 0 {
		return nil
	}
	var netErr net.Error
	if errors.As(err, &netErr) && netErr.Timeout() {
		c.s.stats.halfOpen.Add(1)
	}
	return err
}

func (c *conn) Write(p []byte) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(writeTimeout)) // Write reports any error
	n, err := c.Conn.Write(p)
	if err != nil { // a partial frame may have been sent, so the stream is unusable
		_ = c.Close()
	}
	return n, err
}
