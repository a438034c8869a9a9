package link

import (
	"errors"
	"fmt"
	"sync/atomic"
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
	current atomic.Pointer[repairedConn] // sends the media; set by the carrier
	out     shimSender
	in      shimReceiver

	// Only the socket's goroutine uses these.
	inbound *repair.Codec
	opener  repair.WindowOpener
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

// receive handles a datagram with the link's id, on the socket's goroutine, and reports whether it is authentic.
func (s *shim) receive(datagram []byte) bool {
	p, ok := s.inbound.Parse(datagram)
	if !ok {
		return false
	}
	switch p.Kind {
	case repair.KindFeedback:
		s.out.handleFeedback(p)
		s.deliverAcks(s.opener.Release(time.Now(), s.roundTrip(), s.window()))
	case repair.KindAcks:
		s.deliverAcks(s.opener.Push(time.Now(), s.roundTrip(), s.window(), p.Body))
	default:
		s.peer.e.mux.deliver(s.in.receive(p), &s.in)
	}
	return true
}

func (s *shim) deliverAcks(bundle []byte) {
	for ack := range repair.Acks(bundle) {
		s.peer.e.mux.deliver(ack, &s.in)
	}
}

// window returns the congestion window while it can be opened: the link sends at its limit, and a trained connection is in slow start.
func (s *shim) window() repair.Window {
	conn, budget := s.current.Load(), s.out.budget.Load()
	if conn == nil || s.peer.demand.Load() <= budget || !conn.tracer.trained.Load() || conn.tracer.degraded.Load() {
		return repair.Window{}
	}
	return repair.Window{Size: int(conn.tracer.windowSize.Load()), InFlight: int(conn.tracer.inFlight.Load()), Bitrate: int(budget)}
}
