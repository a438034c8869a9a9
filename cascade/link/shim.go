package link

import (
	"errors"
	"fmt"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
)

const shimKeyLabel = "EXPERIMENTAL atoll link repair"

// shim drives loss repair and rate control for one link, between its media connections and the socket.
type shim struct {
	peer    *peer
	control *quic.Conn
	inbound *repair.Codec // used by the socket's goroutine alone
	out     shimSender
	in      shimReceiver
}

// newShim derives the keys of both directions from the link's control connection.
func newShim(p *peer, control *quic.Conn) (*shim, error) {
	ours, errOurs := shimKey(control, p.e.self)
	theirs, errTheirs := shimKey(control, p.name)
	if err := errors.Join(errOurs, errTheirs); err != nil {
		return nil, fmt.Errorf("export keys for loss repair: %w", err)
	}
	s := &shim{peer: p, control: control, inbound: repair.NewCodec(theirs)}
	p.rtt.CompareAndSwap(0, int64(control.ConnectionStats().SmoothedRTT))
	now := time.Now()
	s.out.init(now, s, s.writer(ours))
	s.in.init(now, s, s.writer(ours))
	return s, nil
}

func shimKey(control *quic.Conn, sender identity.Name) (key [repair.KeySize]byte, err error) {
	state := control.ConnectionState().TLS
	material, err := state.ExportKeyingMaterial(shimKeyLabel, []byte(sender), len(key))
	copy(key[:], material)
	return key, err
}

// writer returns a function that sends packets, for one goroutine at a time. Packets go to the peer's verified address, never to the source
// address of another packet, so nobody can reflect them.
func (s *shim) writer(key [repair.KeySize]byte) func(repair.Packet) {
	codec := repair.NewCodec(key)
	var datagram []byte
	return func(p repair.Packet) {
		datagram = codec.Append(datagram[:0], p)
		_ = s.peer.e.socket.send(datagram, s.peer.mediaAddr(s.control)) // repaired like any other loss
	}
}

func (s *shim) roundTrip() time.Duration { return time.Duration(s.peer.rtt.Load()) }

// receive takes a datagram with the link's id and reports whether it is authentic. The socket's goroutine calls it.
func (s *shim) receive(datagram []byte) bool {
	p, ok := s.inbound.Parse(datagram)
	if !ok {
		return false
	}
	mux := s.peer.e.mux
	switch p.Kind {
	case repair.KindFeedback:
		s.out.handleFeedback(p)
	case repair.KindAcks:
		for ack := range repair.Acks(p.Body) {
			mux.deliver(ack, &s.in)
		}
	default:
		mux.deliver(s.in.receive(p), &s.in)
	}
	return true
}
