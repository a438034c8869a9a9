package edge

import (
	"encoding/binary"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	maxQueuedRecords = 64   // queued for pion
	dtlsMTU          = 1200 // for outgoing datagrams
	recordHeaderLen  = 13
)

// Content types of DTLS records (RFC 6347 4.1).
const (
	recordChangeCipherSpec = 20
	recordAlert            = 21
	recordHandshake        = 22
	recordApplicationData  = 23
)

// validRecords reports whether every record of a datagram is one that a legitimate client sends.
//
// Records of epoch 0 are not authenticated. An alert in epoch 0 would end an established association, and application
// data or an unknown type would make pion send a fatal alert that the client obeys. So only handshake messages and a
// well-formed ChangeCipherSpec pass in epoch 0. A client that aborts the handshake is detected by the silence timeout.
func validRecords(b []byte) bool {
	if len(b) == 0 {
		return false
	}
	for len(b) > 0 {
		if len(b) < recordHeaderLen || b[1] != 0xfe {
			return false
		}
		size := int(binary.BigEndian.Uint16(b[11:]))
		if len(b)-recordHeaderLen < size {
			return false
		}
		epoch, body := binary.BigEndian.Uint16(b[3:]), b[recordHeaderLen:recordHeaderLen+size]
		switch kind := b[0]; {
		case epoch > 1:
			return false
		case kind == recordHandshake && size > 0:
		case kind == recordChangeCipherSpec && epoch == 0 && size == 1 && body[0] == 1:
		case (kind == recordAlert || kind == recordApplicationData) && epoch == 1:
		default:
			return false
		}
		b = b[recordHeaderLen+size:]
	}
	return true
}

// maxFlightDatagrams bounds the saved datagrams of a flight. A server's last flight has one or two.
const maxFlightDatagrams = 4

// isHandshake reports whether a datagram is part of a handshake. After the handshake it means that our last flight was
// lost.
func isHandshake(b []byte) bool { return b[0] == recordHandshake || b[0] == recordChangeCipherSpec }

// recordConn is the net.PacketConn under an association. Incoming datagrams wait in a bounded queue; outgoing ones are
// passed to send until it is disconnected.
type recordConn struct {
	send func(record []byte)

	mu               sync.Mutex
	wake             *sync.Cond
	queue            [][]byte
	deadlineExceeded bool
	closed           bool
	disconnected     bool // nothing is read or written any more
	alertRead        bool
	lastFlight       [][]byte // the latest run of writes without a read in between
	flightEnded      bool     // the next write starts a new flight
}

func newRecordConn(send func([]byte)) *recordConn {
	r := &recordConn{send: send}
	r.wake = sync.NewCond(&r.mu)
	return r
}

// put queues a copy of a datagram and reports whether there was room.
func (r *recordConn) put(b []byte) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed || len(r.queue) >= maxQueuedRecords {
		return false
	}
	r.queue = append(r.queue, append([]byte(nil), b...))
	r.wake.Signal()
	return true
}

// disconnect permanently stops reads and writes.
func (r *recordConn) disconnect() {
	r.mu.Lock()
	r.disconnected = true
	r.mu.Unlock()
}

// disconnectUnlessAlerted disconnects unless an alert was read, which is about to end the association. It reports
// whether the conn is disconnected.
func (r *recordConn) disconnectUnlessAlerted() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disconnected = r.disconnected || !r.alertRead
	return r.disconnected
}

func (r *recordConn) ReadFrom(b []byte) (int, net.Addr, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for {
		switch {
		case r.closed:
			return 0, nil, net.ErrClosed
		case r.deadlineExceeded:
			return 0, nil, os.ErrDeadlineExceeded
		case len(r.queue) > 0 && !r.disconnected:
			r.alertRead = r.alertRead || r.queue[0][0] == recordAlert
			n := copy(b, r.queue[0])
			r.queue[0] = nil
			r.queue = r.queue[1:]
			r.flightEnded = true
			return n, clientAddr{}, nil
		}
		r.wake.Wait()
	}
}

func (r *recordConn) WriteTo(b []byte, _ net.Addr) (int, error) {
	r.mu.Lock()
	disconnected := r.disconnected || r.closed
	if !disconnected && r.flightEnded {
		r.lastFlight, r.flightEnded = nil, false
	}
	if !disconnected && len(r.lastFlight) < maxFlightDatagrams {
		r.lastFlight = append(r.lastFlight, slices.Clone(b))
	}
	r.mu.Unlock()
	if !disconnected {
		r.send(b)
	}
	return len(b), nil
}

func (r *recordConn) Close() error {
	r.closeAndDrain()
	return nil
}

func (r *recordConn) isClosed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.closed
}

// closeAndDrain closes the conn and returns the last flight written and the unread datagrams.
func (r *recordConn) closeAndDrain() (flight, unread [][]byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	flight, unread = r.lastFlight, r.queue
	r.closed = true
	r.lastFlight, r.queue = nil, nil
	r.wake.Broadcast()
	return flight, unread
}

func (r *recordConn) LocalAddr() net.Addr { return clientAddr{} }

func (r *recordConn) SetDeadline(t time.Time) error { return r.SetReadDeadline(t) }

// SetReadDeadline supports only past deadlines and the zero time; pion sets no others.
func (r *recordConn) SetReadDeadline(t time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deadlineExceeded = !t.IsZero() && !t.After(time.Now())
	r.wake.Broadcast()
	return nil
}

func (r *recordConn) SetWriteDeadline(time.Time) error { return nil }

// clientAddr is a placeholder for the client's address, which may change and does not matter to DTLS.
type clientAddr struct{}

func (clientAddr) Network() string { return "ice" }
func (clientAddr) String() string  { return "client" }
