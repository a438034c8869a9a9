package repair

import (
	"slices"
	"time"
)

const (
	feedbackInterval    = 25 * time.Millisecond
	minFeedbackInterval = 18 * time.Millisecond // without a gap; just below the interval of audio
	gapFeedbackInterval = 10 * time.Millisecond
	reorderingDelay     = 2 * time.Millisecond
	maxMissing          = 4096
)

// repairTimeout returns for how long a packet is worth repairing.
func repairTimeout(rtt time.Duration) time.Duration { return 3*rtt + 200*time.Millisecond }

// Receiver is the receiving end of one direction of a link.
type Receiver struct {
	start   time.Time
	send    func(Packet)
	missing []gap // oldest first
	parity  parityDecoder

	state       feedback
	hasDelay    bool // since the previous feedback
	lastArrival time.Time
	feedbacks   uint32
	sentAt      time.Time
	due         time.Time
	body        []byte
}

type gap struct {
	seq   uint32
	since time.Time
}

// NewReceiver returns a receiver that passes its feedback to send.
func NewReceiver(now time.Time, send func(Packet)) *Receiver {
	return &Receiver{start: now, send: send}
}

// Receive handles a data, retransmission, parity or skip packet. It returns the QUIC packet to deliver, valid until the next call, or nil.
func (r *Receiver) Receive(now time.Time, p Packet) []byte {
	r.state.bytes += uint32(p.WireSize())
	r.lastArrival = now
	r.schedule(now.Add(feedbackInterval))
	switch p.Kind {
	case KindParity:
		return r.receiveParity(now, p)
	case KindSkip:
		r.giveUp(func(g gap) bool { return distance(g.seq, p.Seq) < 0 })
		return nil
	}
	awaited := r.accept(now, p.Seq)
	if p.Kind == KindData && (r.parity.add(p) || awaited) { // also a packet that its parity has overtaken is not lost
		r.state.received++
	}
	if !awaited {
		return nil
	}
	delay := timestamp(r.start, now) - p.Timestamp
	if !r.hasDelay || distance(delay, r.state.minDelay) < 0 {
		r.state.minDelay, r.hasDelay = delay, true
	}
	return p.Body
}

func (r *Receiver) receiveParity(now time.Time, parity Packet) []byte {
	r.advance(now, parity.Seq+blockLen(parity))
	lost, ok := r.parity.recover(parity)
	if !ok || !r.accept(now, lost.Seq) {
		return nil
	}
	return lost.Body
}

// accept marks a packet as arrived and reports whether the receiver was waiting for it.
func (r *Receiver) accept(now time.Time, seq uint32) bool {
	r.advance(now, seq)
	if seq == r.state.next {
		r.state.next++
		return true
	}
	i, found := slices.BinarySearchFunc(r.missing, seq, func(g gap, seq uint32) int { return distance(g.seq, seq) })
	if found {
		r.missing = slices.Delete(r.missing, i, i+1)
	}
	return found
}

// advance marks the packets that were expected before next as missing.
func (r *Receiver) advance(now time.Time, next uint32) {
	skipped := distance(next, r.state.next)
	if skipped <= 0 {
		return
	}
	tracked := min(skipped, maxMissing-len(r.missing))
	for seq := next - uint32(tracked); seq != next; seq++ {
		r.missing = append(r.missing, gap{seq, now})
	}
	r.state.unrecovered += uint32(skipped - tracked)
	r.state.next = next
	r.schedule(now.Add(reorderingDelay))
}

func (r *Receiver) giveUp(hopeless func(gap) bool) {
	before := len(r.missing)
	r.missing = slices.DeleteFunc(r.missing, hopeless)
	r.state.unrecovered += uint32(before - len(r.missing))
}

func (r *Receiver) schedule(at time.Time) {
	if r.due.IsZero() || at.Before(r.due) {
		r.due = at
	}
}

// OldestGap returns since when the oldest missing packet is missing, or the zero time.
func (r *Receiver) OldestGap() time.Time {
	if len(r.missing) == 0 {
		return time.Time{}
	}
	return r.missing[0].since
}

// Deadline returns when Tick has work to do, or the zero time.
func (r *Receiver) Deadline() time.Time { return r.due }

// Tick sends feedback when it is due. Feedback without a gap may leave before its deadline, which saves a wake-up.
func (r *Receiver) Tick(now time.Time, rtt time.Duration) {
	early := len(r.missing) == 0 && now.Sub(r.sentAt) >= minFeedbackInterval
	if r.due.IsZero() || now.Before(r.due) && !early {
		return
	}
	r.sentAt = now
	r.giveUp(func(g gap) bool { return now.Sub(g.since) > repairTimeout(rtt) })
	r.state.missing = r.state.missing[:0]
	for _, g := range r.missing {
		if !r.state.addMissing(g.seq) {
			break
		}
	}
	r.feedbacks++
	r.body = r.state.append(r.body[:0])
	r.send(Packet{Kind: KindFeedback, Seq: r.feedbacks, Timestamp: timestamp(r.start, r.lastArrival), Body: r.body})
	r.due, r.hasDelay = time.Time{}, false
	if len(r.missing) > 0 {
		r.schedule(now.Add(gapFeedbackInterval))
	}
}
