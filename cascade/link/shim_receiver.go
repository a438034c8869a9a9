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
	timer    deadlineTimer
}

func (r *shimReceiver) init(now time.Time, s *shim, write func(repair.Packet)) {
	r.shimAddr = shimAddr(s.peer.name)
	r.shim = s
	r.receiver = repair.NewReceiver(now, write)
	r.acks = repair.NewAckQueue(write)
	r.timer.fire = r.tick
}

func (r *shimReceiver) receive(from netip.AddrPort, p repair.Packet) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	packet := r.receiver.Receive(now, p)
	r.timer.set(now, r.receiver.Deadline())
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
	r.acks.Tick(now, r.shim.roundTrip(), r.receiver.OldestGap()) // a timer that is due at once would cost a wake-up
	r.timer.set(now, r.acks.Deadline(r.receiver.OldestGap()))
}

func (r *shimReceiver) tick() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, rtt := time.Now(), r.shim.roundTrip()
	r.receiver.Tick(now, rtt)
	r.acks.Tick(now, rtt, r.receiver.OldestGap())
	r.timer.clear()
	r.timer.set(now, r.receiver.Deadline())
	r.timer.set(now, r.acks.Deadline(r.receiver.OldestGap()))
}
