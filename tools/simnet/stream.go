package simnet

import (
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

// finTimeout is how long a closed stream waits for the peer's FIN (Linux: tcp_fin_timeout).
const finTimeout = time.Minute

// StreamConn is one end of a stream. Its addresses are [*net.TCPAddr].
type StreamConn struct {
	host          *Host
	local, remote netip.AddrPort
	listener      *Listener // of an incoming stream, until the handshake completes

	changed     *sync.Cond
	established bool
	closed      bool  // Close was called
	broken      bool  // failed; nothing more is sent
	err         error // cause of the failure

	// Receive state.
	buffer      []byte
	outOfOrder  map[uint64]*segment
	expectedSeq uint64
	finReceived bool
	consumed    int // bytes read since the last window update

	// Send state.
	nextSeq    uint64
	sendWindow int // bytes
	finSent    bool

	read, write deadline
}

var _ net.Conn = (*StreamConn)(nil)

func newStream(h *Host, local, remote netip.AddrPort) *StreamConn {
	c := &StreamConn{
		host: h, local: local, remote: remote, changed: sync.NewCond(&h.net.mu),
		outOfOrder: make(map[uint64]*segment), sendWindow: window,
	}
	h.streams[connKey{local, remote}] = c
	return c
}

func (c *StreamConn) arrive(s *segment) {
	switch s.kind {
	case segSYNACK:
		c.established = true
		c.transmit(&segment{kind: segACK})
	case segACK:
		c.established = true
		if l := c.listener; l != nil {
			c.listener = nil
			l.enqueue(c)
		}
	case segWindowUpdate:
		c.sendWindow += s.read
	case segRST:
		err := error(syscall.ECONNRESET)
		if !c.established && c.listener == nil {
			err = syscall.ECONNREFUSED
		}
		c.fail(err)
	case segData:
		c.outOfOrder[s.seq] = s
		for c.outOfOrder[c.expectedSeq] != nil {
			in := c.outOfOrder[c.expectedSeq]
			delete(c.outOfOrder, c.expectedSeq)
			c.expectedSeq++
			c.finReceived = c.finReceived || in.fin
			if c.closed && len(in.data) > 0 { // data for a closed stream
				c.host.sendReset(c.local, c.remote)
				c.fail(net.ErrClosed)
				return
			}
			c.buffer = append(c.buffer, in.data...)
		}
		c.finish()
	}
	c.changed.Broadcast()
}

// finish removes a stream that both ends have closed.
func (c *StreamConn) finish() {
	if c.closed && c.finReceived {
		delete(c.host.streams, connKey{c.local, c.remote})
	}
}

func (c *StreamConn) fail(err error) {
	if c.err == nil {
		c.err = err
	}
	c.broken = true
	c.read.stop()
	c.write.stop()
	delete(c.host.streams, connKey{c.local, c.remote})
	c.changed.Broadcast()
}

// Read waits for data. After the peer closed and everything is read it returns io.EOF.
func (c *StreamConn) Read(b []byte) (int, error) {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	for {
		switch {
		case c.closed:
			return 0, c.opError("read", net.ErrClosed)
		case c.read.passed():
			return 0, c.opError("read", os.ErrDeadlineExceeded)
		case len(b) == 0:
			return 0, nil
		case len(c.buffer) > 0:
			n := copy(b, c.buffer)
			if c.buffer = c.buffer[n:]; len(c.buffer) == 0 {
				c.buffer = nil
			}
			c.updateWindow(n)
			return n, nil
		case c.finReceived:
			return 0, io.EOF
		case c.err != nil:
			return 0, c.opError("read", c.err)
		}
		c.changed.Wait()
	}
}

// updateWindow sends a window update after every quarter of the window.
func (c *StreamConn) updateWindow(n int) {
	if c.consumed += n; c.consumed >= window/4 && !c.finReceived && !c.broken {
		c.transmit(&segment{kind: segWindowUpdate, read: c.consumed})
		c.consumed = 0
	}
}

// Write sends b. It blocks while the peer's window is full.
func (c *StreamConn) Write(b []byte) (sent int, err error) {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	for {
		switch {
		case c.closed:
			return sent, c.opError("write", net.ErrClosed)
		case c.finSent:
			return sent, c.opError("write", syscall.EPIPE)
		case c.err != nil:
			return sent, c.opError("write", c.err)
		case c.write.passed():
			return sent, c.opError("write", os.ErrDeadlineExceeded)
		case sent == len(b):
			return sent, nil
		case c.sendWindow > 0:
			n := min(len(b)-sent, c.sendWindow, maxSegmentSize)
			c.send(append([]byte(nil), b[sent:sent+n]...), false)
			sent += n
			continue
		}
		c.changed.Wait()
	}
}

func (c *StreamConn) send(b []byte, end bool) {
	c.transmit(&segment{kind: segData, seq: c.nextSeq, data: b, fin: end})
	c.nextSeq++
	c.sendWindow -= len(b)
}

// CloseWrite half-closes the stream.
func (c *StreamConn) CloseWrite() error {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	if c.closed {
		return c.opError("close", net.ErrClosed)
	}
	c.sendFIN()
	return nil
}

func (c *StreamConn) sendFIN() {
	if !c.finSent && !c.broken {
		c.finSent = true
		c.send(nil, true)
	}
}

// Close closes the stream and unblocks its readers and writers. Written data still arrives. As in TCP, unread data causes a reset.
func (c *StreamConn) Close() error {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	if c.closed {
		return c.opError("close", net.ErrClosed)
	}
	c.closed = true
	c.read.stop()
	c.write.stop()
	c.changed.Broadcast()
	if len(c.buffer) > 0 && !c.broken {
		c.buffer = nil
		c.host.sendReset(c.local, c.remote)
		c.fail(net.ErrClosed)
		return nil
	}
	c.sendFIN()
	c.finish()
	c.host.net.after(finTimeout, func() {
		if key := (connKey{c.local, c.remote}); c.host.streams[key] == c {
			delete(c.host.streams, key)
		}
	})
	return nil
}

// LocalAddr returns the address of this end.
func (c *StreamConn) LocalAddr() net.Addr { return net.TCPAddrFromAddrPort(c.local) }

// RemoteAddr returns the peer's address after any NAT.
func (c *StreamConn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

// SetDeadline sets the read and the write deadline.
func (c *StreamConn) SetDeadline(t time.Time) error {
	return c.change(func() { c.read.set(c.changed, t); c.write.set(c.changed, t) })
}

// SetReadDeadline sets the deadline for pending and future reads.
func (c *StreamConn) SetReadDeadline(t time.Time) error {
	return c.change(func() { c.read.set(c.changed, t) })
}

// SetWriteDeadline sets the deadline for pending and future writes.
func (c *StreamConn) SetWriteDeadline(t time.Time) error {
	return c.change(func() { c.write.set(c.changed, t) })
}

func (c *StreamConn) change(apply func()) error {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	if c.closed || c.broken {
		return c.opError("set", net.ErrClosed)
	}
	apply()
	return nil
}

func (c *StreamConn) opError(op string, err error) error {
	return &net.OpError{
		Op: op, Net: "tcp", Err: err,
		Source: net.TCPAddrFromAddrPort(c.local), Addr: net.TCPAddrFromAddrPort(c.remote),
	}
}
