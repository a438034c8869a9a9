package link

import (
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link/internal/congestion"
	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
)

// shimSender is the sending half of a shim.
type shimSender struct {
	shim   *shim
	writer *shimWriter
	budget atomic.Int64 // of the controller, for readers that take no lock

	mu         sync.Mutex
	sender     *repair.Sender
	controller congestion.Controller
	timer      *timer
}

func (s *shimSender) init(now time.Time, owner *shim, writer *shimWriter) {
	s.shim = owner
	s.writer = writer
	s.sender = repair.NewSender(now, &s.controller, s.transmit)
	s.timer = owner.peer.e.timers.newTimer(s.tick)
}

// transmit is called with the lock held.
func (s *shimSender) transmit(p repair.Packet) {
	s.controller.OnSent(time.Now(), p.WireSize())
	if p.Kind != repair.KindData {
		s.shim.peer.stats.repair.add(len(p.Body))
	}
	s.writer.write(p)
}

// send sends a QUIC packet, unless that is nil. If more follow at once, it may wait for them.
func (s *shimSender) send(packet []byte, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if packet != nil {
		s.sender.Send(now, packet)
	}
	if !more {
		s.writer.flush()
	}
	s.timer.advance(s.sender.Deadline(s.shim.roundTrip()))
}

func (s *shimSender) tick() {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, rtt := time.Now(), s.shim.roundTrip()
	s.writer.flush() // of a connection that has ended in the middle of a batch
	s.sender.Tick(now, rtt)
	s.timer.set(s.sender.Deadline(rtt))
}

func (s *shimSender) handleFeedback(from netip.AddrPort, feedback repair.Packet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, rtt, p := time.Now(), s.shim.roundTrip(), s.shim.peer
	report, ok := s.sender.HandleFeedback(now, rtt, feedback)
	if !ok {
		return
	}
	s.timer.set(s.sender.Deadline(rtt))
	p.monitor.onShimPacket(now, from, report.Lost > 0)
	s.controller.SetDemand(int(s.shim.demand()))
	s.controller.OnReport(now, rtt, report)
	s.budget.Store(int64(s.controller.Budget()))
	if s.controller.Probing() {
		signal(s.shim.outbox.wake)
	}
}

// pace returns how long audio and other payload must wait, and whether the link should send padding when it has no media.
func (s *shimSender) pace(pending int) (audio, other time.Duration, probing bool) {
	if s.budget.Load() == 0 {
		return 0, 0, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.controller.SetDemand(int(s.shim.demand()))
	audio, other = s.controller.PacingDelay(time.Now(), pending)
	return audio, other, s.controller.Probing()
}

func (s *shimSender) countPayload(bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.controller.OnPayload(bytes)
}

func (s *shimSender) report() CarrierReport {
	s.mu.Lock()
	defer s.mu.Unlock()
	return CarrierReport{Repairing: true, Estimate: s.controller.Estimate(), Loss: s.sender.Loss()}
}
