package link

import (
	"net/netip"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
)

// shimReceiver is the receiving half of a shim. To quic-go it is the address of the media connections that the peer dialled.
type shimReceiver struct {
	shimAddr
	shim *shim

	mu       sync.Mutex
	receiver *repair.Receiver
	acks     *repair.AckQueue
	timer    *timer
}

func (r *shimReceiver) init(now time.Time, s *shim, write func(repair.Packet)) {
	r.shimAddr = shimAddr(s.peer.name)
	r.shim = s
	r.receiver = repair.NewReceiver(now, write)
	r.acks = repair.NewAckQueue(write)
	r.timer = s.peer.e.timers.newTimer(r.tick)
}

func (r *shimReceiver) receive(from netip.AddrPort, p repair.Packet) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	packet := r.receiver.Receive(now, p)
	r.timer.advance(r.receiver.Deadline())
	if packet != nil {
		r.shim.peer.monitor.onShimPacket(now, from, false)
	}
	return packet
}

func (r *shimReceiver) writeQUIC(packet []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	r.acks.Push(now, packet)
	r.poll(now)
}

// tick is also called after each delivery, so that the timer rarely needs a wake-up of its own.
func (r *shimReceiver) tick() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.poll(time.Now())
}

// poll sends the feedback and the acknowledgements that are due. The lock is held.
func (r *shimReceiver) poll(now time.Time) {
	rtt := r.shim.roundTrip()
	r.receiver.Tick(now, rtt)
	r.acks.Tick(now, rtt, r.receiver.OldestGap())
	deadline := r.receiver.Deadline()
	acks := r.acks.Deadline(r.receiver.OldestGap())
	if deadline.IsZero() || !acks.IsZero() && acks.Before(deadline) {
		deadline = acks
	}
	r.timer.set(deadline)
}
