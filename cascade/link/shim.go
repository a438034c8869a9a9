package link

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
	"github.com/atoll-mesh/atoll/cascade/link/internal/stripe"
)

const stripeKeyLabel = "EXPERIMENTAL atoll link stripe "

// shim drives loss repair and rate control for one stripe of a link, between its media connections and the socket.
type shim struct {
	peer    *peer
	control *quic.Conn
	outbox  *outbox
	buckets atomic.Int32                 // its share of the link's flows, of stripe.Buckets
	ceiling atomic.Int64                 // the most of the link's demand that it probes for; 0 for all
	current atomic.Pointer[repairedConn] // sends the media; set by the carrier
	out     shimSender
	in      shimReceiver

	// Only the socket's goroutine uses these.
	inbound *repair.Codec
	opener  repair.WindowOpener
}

// newShims returns the shims of all stripes. A peer may use them before this node has read its Hello.
func newShims(p *peer, control *quic.Conn) ([]*shim, error) {
	p.rtt.CompareAndSwap(0, int64(control.ConnectionStats().SmoothedRTT))
	state := control.ConnectionState().TLS
	shims := make([]*shim, stripe.Max)
	for i := range shims {
		s := &shim{peer: p, control: control, outbox: p.out}
		label := stripeKeyLabel + strconv.Itoa(i)
		if i > 0 {
			s.outbox = newOutbox(&p.stats)
		} else {
			s.buckets.Store(stripe.Buckets)
		}
		ours, errOurs := shimKey(&state, label, p.e.self)
		theirs, errTheirs := shimKey(&state, label, p.name)
		if err := errors.Join(errOurs, errTheirs); err != nil {
			return nil, fmt.Errorf("export keys for loss repair: %w", err)
		}
		now := time.Now()
		s.inbound = repair.NewCodec(theirs)
		s.out.init(now, s, newShimWriter(s, repair.NewCodec(ours)))
		s.in.init(now, s, newShimWriter(s, repair.NewCodec(ours)).write)
		shims[i] = s
	}
	return shims, nil
}

func shimKey(state *tls.ConnectionState, label string, sender identity.Name) (key [repair.KeySize]byte, err error) {
	material, err := state.ExportKeyingMaterial(label, []byte(sender), len(key))
	copy(key[:], material)
	return key, err
}

func (s *shim) roundTrip() time.Duration { return time.Duration(s.peer.rtt.Load()) }

// demand returns the stripe's share of what the link's senders would send without shedding.
func (s *shim) demand() int64 {
	demand, buckets := s.peer.demand.Load(), int64(s.buckets.Load())
	if ceiling := s.ceiling.Load(); ceiling > 0 && buckets < stripe.Buckets {
		demand = min(demand, ceiling)
	}
	return demand * buckets / stripe.Buckets
}

// receive handles a datagram with the link's id, on the socket's goroutine, and reports whether it is authentic.
func (s *shim) receive(from netip.AddrPort, datagram []byte) bool {
	p, ok := s.inbound.Parse(datagram)
	if !ok {
		return false
	}
	switch p.Kind {
	case repair.KindFeedback:
		s.out.handleFeedback(from, p)
		s.deliverAcks(s.opener.Release(time.Now(), s.roundTrip(), s.window()))
	case repair.KindAcks:
		s.deliverAcks(s.opener.Push(time.Now(), s.roundTrip(), s.window(), p.Body))
	default:
		s.peer.e.mux.deliver(s.in.receive(from, p), &s.in)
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
	if conn == nil || s.demand() <= budget || !conn.inSlowStart() {
		return repair.Window{}
	}
	return repair.Window{Size: int(conn.tracer.windowSize.Load()), InFlight: int(conn.tracer.inFlight.Load()), Bitrate: int(budget)}
}
