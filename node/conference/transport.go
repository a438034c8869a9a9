package conference

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/prefetch"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// Transport is the ICE, DTLS and SRTP state of one participant.
type Transport interface {
	sfu.Egress
	// SetRemote returns an error that wraps net.ErrClosed if the transport has ended.
	SetRemote(ufrag, pwd, fingerprint string) error
	// Hold flushes the receiver and buffers what the client sends from now on, for the node that takes the transport over.
	Hold()
	Export() (session.Media, error)
	// Snapshot is like Export, but the transport keeps running.
	Snapshot() (session.Media, error)
	// Connected reports whether media flows. Only a connected transport can be exported.
	Connected() bool
	// LastReceived returns when the last packet arrived, including STUN, or the zero time while none is expected.
	LastReceived() time.Time
	// Close ends the transport and notifies the client.
	Close()
	// Abandon ends the transport without notifying the client, because another node has taken over its media.
	Abandon()
}

// TransportReceiver takes the packets and events of a [Transport]. The edge's goroutines call it.
type TransportReceiver interface {
	Connected()
	RTP(packet []byte, arrived time.Time) (more bool)
	Flush()
	RTCP(compound []byte, arrived time.Time)
	Tick(now time.Time)
	Pace(now time.Time)
	Closed(reason error)
	// SocketURL returns the scheme and host that the client connected to. It may be called while the transport is
	// being opened.
	SocketURL() string
}

// receiver connects a transport to the SFU: packets pass straight through, and state changes become events.
type receiver struct {
	*sfu.Participant
	p            *participant
	room         string
	supervisor   *supervisor
	counters     *mediaCounters
	connectTimes Histogram // may be nil
	onConnected  func()
	onClosed     func(reason error)

	offeredAt        time.Time    // zero if the transport was handed over
	connectedAt      atomic.Int64 // in Unix milliseconds; 0 until then
	iceFailureLogged bool
	baseline         sfu.Counters // see [part.Media]
	continued        bool
	counted          Packets // in the metrics
	audioSlots       int     // the most that a map has listed
}

// hasConnected reports whether the transport has ever connected. r may be nil.
func (r *receiver) hasConnected() bool { return r != nil && r.connectedAt.Load() != 0 }

func (r *receiver) Connected() {
	now := time.Now()
	r.connectedAt.CompareAndSwap(0, now.UnixMilli())
	r.counters.unreachableStreak.Store(0)
	if r.connectTimes != nil && !r.offeredAt.IsZero() {
		r.connectTimes.Observe(now.Sub(r.offeredAt).Seconds())
	}
	r.Participant.Connected(now)
	r.onConnected()
}

func (r *receiver) SocketURL() string { return r.p.session.SocketURL() }

// Room implements edge.Member.
func (r *receiver) Room() string { return r.room }

// IsClientOffline implements edge.Signalled.
func (r *receiver) IsClientOffline() bool { return r.p.offline.Load() }

func (r *receiver) Closed(reason error) { r.onClosed(reason) }

// Panicked implements edge.Supervisor.
func (r *receiver) Panicked(value any) { r.supervisor.abort(value) }

// failure classifies a session whose packets have stopped.
func (r *receiver) failure() Failure {
	if r.hasConnected() {
		return Broken
	}
	return Unreachable
}

// deferredEgress is the egress of a participant whose transport is still being opened. It sends nothing until the
// transport is set.
type deferredEgress struct{ transport atomic.Pointer[Transport] }

var errNoTransport = errors.New("the transport is being opened")

func (e *deferredEgress) Buffer() []byte {
	if t := e.transport.Load(); t != nil {
		return (*t).Buffer()
	}
	return make([]byte, 0, 2048)
}

func (e *deferredEgress) SendRTP(packets ...[]byte) error {
	if t := e.transport.Load(); t != nil {
		return (*t).SendRTP(packets...)
	}
	return errNoTransport
}

func (e *deferredEgress) Repeat(now time.Time, packet []byte, after []time.Duration, keep *[]byte) error {
	if t := e.transport.Load(); t != nil {
		return (*t).Repeat(now, packet, after, keep)
	}
	return errNoTransport
}

func (e *deferredEgress) Resend(protected []byte) error {
	if t := e.transport.Load(); t != nil {
		return (*t).Resend(protected)
	}
	return errNoTransport
}

func (e *deferredEgress) SendRTCP(compound []byte) error {
	if t := e.transport.Load(); t != nil {
		return (*t).SendRTCP(compound)
	}
	return errNoTransport
}

func (e *deferredEgress) WakeAt(at time.Time) {
	if t := e.transport.Load(); t != nil {
		(*t).WakeAt(at)
	}
}

func (e *deferredEgress) SendHints(ssrc uint32) (transport [4]prefetch.Hint, stream prefetch.Hint) {
	if t := e.transport.Load(); t != nil {
		if out, ok := (*t).(sfu.Prefetcher); ok {
			return out.SendHints(ssrc)
		}
	}
	return transport, 0
}

// IsBlocked implements [sfu.Blocker].
func (e *deferredEgress) IsBlocked(ssrc uint32) bool {
	t := e.transport.Load()
	if t == nil {
		return false
	}
	out, ok := (*t).(sfu.Blocker)
	return ok && out.IsBlocked(ssrc)
}

func (e *deferredEgress) Shard() sfu.Shard {
	if t := e.transport.Load(); t != nil {
		if sharded, ok := (*t).(interface{ Shard() sfu.Shard }); ok {
			return sharded.Shard()
		}
	}
	return nil
}
