package link

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
)

// shimMux is the [net.PacketConn] beneath the repaired media connections of all links. Its addresses are the shims themselves.
type shimMux struct {
	inbound chan inboundPacket
	closed  chan struct{}

	mu    sync.RWMutex
	shims map[uint32]*shim // by the link id of inbound packets
}

type inboundPacket struct {
	data *[]byte
	from net.Addr
}

// shimAddr makes a [net.Addr] of a node's name.
type shimAddr string

func (shimAddr) Network() string  { return "atoll" }
func (a shimAddr) String() string { return string(a) }

func newShimMux() *shimMux {
	return &shimMux{inbound: make(chan inboundPacket, 64), closed: make(chan struct{}), shims: make(map[uint32]*shim)}
}

// open adds the shims of a control connection for its life. A node does so before it says Hello, after which the peer may use them.
func (m *shimMux) open(p *peer, control *quic.Conn) ([]*shim, error) {
	shims, err := newShims(p, control)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range shims {
		id := s.inbound.LinkID()
		if m.shims[id] != nil {
			return nil, errors.New("the link id is in use")
		}
		m.shims[id] = s
		context.AfterFunc(control.Context(), func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			delete(m.shims, id)
		})
	}
	return shims, nil
}

// receive reports whether a datagram from the socket was an authentic packet of a shim.
func (m *shimMux) receive(from netip.AddrPort, datagram []byte) bool {
	id, ok := repair.LinkID(datagram)
	if !ok {
		return false
	}
	m.mu.RLock()
	s := m.shims[id]
	m.mu.RUnlock()
	return s != nil && s.receive(from, datagram)
}

// deliver hands a packet to quic-go. It waits rather than drops, because nothing would repair the loss; quic-go's reader never blocks.
func (m *shimMux) deliver(packet []byte, from net.Addr) {
	if len(packet) == 0 {
		return
	}
	select {
	case m.inbound <- inboundPacket{pooledCopy(packet), from}:
	case <-m.closed:
	}
}

// ReadFrom returns the next QUIC packet of any link.
func (m *shimMux) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case p := <-m.inbound:
		defer release(p.data)
		return copy(b, *p.data), p.from, nil
	case <-m.closed:
		return 0, nil, net.ErrClosed
	}
}

// WriteTo sends a QUIC packet through the shim that is its address.
func (m *shimMux) WriteTo(b []byte, to net.Addr) (int, error) {
	w, ok := to.(interface{ writeQUIC(packet []byte) })
	if !ok {
		return 0, fmt.Errorf("write to %v: not a link", to)
	}
	w.writeQUIC(b)
	return len(b), nil
}

// Close ends ReadFrom.
func (m *shimMux) Close() error {
	close(m.closed)
	return nil
}

// quic-go sets a deadline only to end its reader, which Close has done by then. The buffers that matter are the socket's.

func (*shimMux) LocalAddr() net.Addr              { return shimAddr("local") }
func (*shimMux) SetDeadline(time.Time) error      { return nil }
func (*shimMux) SetReadDeadline(time.Time) error  { return nil }
func (*shimMux) SetWriteDeadline(time.Time) error { return nil }
func (*shimMux) SetReadBuffer(int) error          { return nil }
func (*shimMux) SetWriteBuffer(int) error         { return nil }
