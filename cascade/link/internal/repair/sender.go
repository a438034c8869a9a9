package repair

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/link/internal/congestion"
)

const (
	maxRetransmits = 6
	minParityLoss  = 0.003
)

// Limiter decides how much repair a link can afford.
type Limiter interface {
	// Congested reports whether the link has no capacity to spare for redundancy.
	Congested() bool
	// AllowRetransmit reports whether so many bytes may be retransmitted now, and charges them if so.
	AllowRetransmit(now time.Time, bytes int) bool
}

// Sender is the sending end of one direction of a link.
type Sender struct {
	start   time.Time
	send    func(Packet)
	limiter Limiter
	history buffer
	parity  parityEncoder
	loss    lossMeter

	last, parsed  feedback
	lastSeq       uint32
	lastTimestamp uint32
	delay         time.Duration // last.minDelay, unwrapped
}

// NewSender returns a sender that passes its packets to send.
func NewSender(now time.Time, limiter Limiter, send func(Packet)) *Sender {
	return &Sender{start: now, limiter: limiter, send: send}
}

// Loss returns what feedback has reported so far.
func (s *Sender) Loss() Loss { return s.loss.total }

// Send sends a QUIC packet of at most [MaxBody] bytes.
func (s *Sender) Send(now time.Time, body []byte) {
	p := Packet{Kind: KindData, Seq: s.history.push(now, body), Timestamp: timestamp(s.start, now), Body: body}
	s.send(p)
	if s.parity.count > 0 || s.loss.total.BeforeRepair > minParityLoss && !s.limiter.Congested() {
		s.parity.add(now, p)
	}
	if s.parity.count == maxBlockPackets {
		s.send(s.parity.flush())
	}
}

// HandleFeedback retransmits what a feedback packet lists as missing, and returns what the feedback says about the time since the previous one.
// It returns false for feedback that is malformed, stale, or about packets that were never sent.
func (s *Sender) HandleFeedback(now time.Time, rtt time.Duration, p Packet) (congestion.Report, bool) {
	f := &s.parsed
	if distance(p.Seq, s.lastSeq) <= 0 || !f.parse(p.Body) || f.next-s.last.next > s.history.next-s.last.next {
		return congestion.Report{}, false
	}
	s.delay += time.Duration(distance(f.minDelay, s.last.minDelay)) * time.Microsecond
	packets := distance(f.next, s.last.next)
	report := congestion.Report{
		Duration: time.Duration(p.Timestamp-s.lastTimestamp) * time.Microsecond,
		Packets:  packets,
		Lost:     packets - max(distance(f.received, s.last.received), 0),
		Bytes:    max(distance(f.bytes, s.last.bytes), 0),
		MinDelay: s.delay,
	}
	s.loss.add(now, packets, report.Lost, max(distance(f.unrecovered, s.last.unrecovered), 0))
	s.last, s.parsed = s.parsed, s.last
	s.lastSeq, s.lastTimestamp = p.Seq, p.Timestamp

	s.trim(now, rtt)
	if len(s.last.missing) > 0 && distance(s.last.missing[0].first, s.history.first) < 0 {
		s.send(Packet{Kind: KindSkip, Seq: s.history.first})
	}
	for _, r := range s.last.missing {
		for i := range uint32(r.count) {
			s.repair(now, rtt, r.first+i)
		}
	}
	return report, true
}

// trim forgets the packets that have arrived or are too old.
func (s *Sender) trim(now time.Time, rtt time.Duration) {
	needed := s.last.next
	if len(s.last.missing) > 0 {
		needed = s.last.missing[0].first
	}
	if s.history.get(needed-1) != nil {
		s.history.first = needed
	}
	s.history.first = s.history.firstSince(now.Add(-2 * repairTimeout(rtt))) // an outage delays the receiver's timeout
}

// repair retransmits a missing packet unless enough copies of it are in flight.
func (s *Sender) repair(now time.Time, rtt time.Duration, seq uint32) {
	p := s.history.get(seq)
	if p == nil {
		return
	}
	secondCopy := p.retransmits%2 == 1 && !s.limiter.Congested()
	if p.retransmits == 0 || secondCopy || now.Sub(p.lastSent) > rtt+gapFeedbackInterval {
		s.retransmit(now, seq, p)
	}
}

func (s *Sender) retransmit(now time.Time, seq uint32, p *buffered) {
	packet := Packet{Kind: KindRetransmission, Seq: seq, Timestamp: timestamp(s.start, now), Body: p.body}
	if p.retransmits < maxRetransmits && s.limiter.AllowRetransmit(now, packet.WireSize()) {
		p.retransmits++
		p.lastSent = now
		s.send(packet)
	}
}

// Deadline returns when Tick has work to do, or the zero time.
func (s *Sender) Deadline(rtt time.Duration) time.Time {
	if s.parity.count > 0 {
		return s.parity.deadline
	}
	tail := s.history.get(s.history.next - 1)
	if tail == nil || s.last.next == s.history.next {
		return time.Time{}
	}
	return tail.lastSent.Add(rtt + 2*feedbackInterval)
}

// Tick ends a parity block or probes for tail loss, when that is due.
func (s *Sender) Tick(now time.Time, rtt time.Duration) {
	s.trim(now, rtt)
	due := s.Deadline(rtt)
	switch {
	case due.IsZero() || now.Before(due):
	case s.parity.count > 0:
		s.send(s.parity.flush())
	default:
		tail := s.history.get(s.history.next - 1)
		s.retransmit(now, s.history.next-1, tail)
		tail.lastSent = now // also when the limiter refused, so that the deadline moves on
	}
}
