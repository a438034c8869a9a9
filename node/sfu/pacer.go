package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

const (
	packetOverheadBytes = 44 // IPv4, UDP and SRTP; a third of an audio packet

	// A downlink without a limit gets ordinary frames in one piece, which is what makes sending them cheap. One with a
	// limit may have a short queue or a policer.
	openBurst    = 40 * time.Millisecond
	limitedBurst = 6 * time.Millisecond

	maxTimerDelay  = 20 * time.Millisecond
	maxPacerDebt   = 100 * time.Millisecond // longest that video waits to make up for audio
	maxPaddingDebt = 500 * time.Millisecond

	// Storage for more packets than a keyframe has is given up once the queue has been empty for storageTimeout.
	keptStorage    = 128
	storageTimeout = 3 * time.Second
)

// pacedPacket is a video packet or retransmission that is ready but for the extensions that are written at send time.
type pacedPacket struct {
	b              []byte
	twccOffset     int
	sendTimeOffset int
	deadline       instant
	slot           *slot
}

// pacer decides when a downlink's packets leave. Audio leaves at once but is charged. Retransmissions come next, then
// video in order of arrival, and padding only while nothing waits. The zero value sends everything at once.
type pacer struct {
	media       tokenBucket
	padding     tokenBucket // is charged for all packets, so padding only fills up
	refilledAt  instant
	pushedAt    instant
	queuedBytes int
	retransmits int           // at the head of the queue
	queue       []pacedPacket // a window that moves through storage
	storage     []pacedPacket
}

// tokenBucket allows a packet while it has any tokens, and so goes into debt.
type tokenBucket struct {
	rate            float64 // bytes per nanosecond; 0 turns the bucket off
	tokens          float64
	maxDebt, filled float64
}

func (b *tokenBucket) set(rate bwe.Bitrate, burst, maxDebt time.Duration) {
	wasOff := b.rate == 0
	// The debt of one packet is never forgiven, or low rates would be exceeded.
	b.rate, b.filled, b.maxDebt = rate.Bytes(time.Nanosecond), rate.Bytes(burst), max(rate.Bytes(maxDebt), 1500)
	if wasOff {
		b.tokens = b.filled
	}
}

// refill adds tokens. While packets wait for them, a late timer must not cost any.
func (b *tokenBucket) refill(elapsed instant, waiting bool) {
	limit := b.filled
	if waiting {
		limit = max(limit, b.rate*float64(min(elapsed, instant(maxTimerDelay))))
	}
	b.tokens = min(max(b.tokens, -b.maxDebt)+b.rate*float64(elapsed), limit)
}

// wait returns the time until the bucket allows a packet.
func (b *tokenBucket) wait() time.Duration { return time.Duration(max(-b.tokens, 0)/b.rate) + 1 }

// setRates sets the pacing rate, of which 0 means unpaced, and the bitrate up to which padding is due.
func (p *pacer) setRates(pacing, padding bwe.Bitrate, burst time.Duration, now time.Time) {
	p.refill(now)
	if pacing > 0 {
		pacing = max(pacing, padding)
	}
	p.media.set(pacing, burst, maxPacerDebt)
	p.padding.set(padding, limitedBurst, maxPaddingDebt)
}

func (p *pacer) refill(now time.Time) {
	// Goroutines read the clock before they take the lock, so it may seem to run backwards a little.
	elapsed := instantOf(now) - p.refilledAt
	if elapsed > 0 {
		p.media.refill(elapsed, len(p.queue) > 0 || p.padding.rate > 0)
		p.padding.refill(elapsed, true)
	}
	if elapsed > 0 || elapsed < -instant(time.Second) {
		p.refilledAt += elapsed
	}
}

// charge accounts for a packet that is being sent.
func (p *pacer) charge(size int) {
	p.media.tokens -= float64(size + packetOverheadBytes)
	p.padding.tokens -= float64(size + packetOverheadBytes)
}

func (p *pacer) hasTokens() bool { return p.media.rate == 0 || p.media.tokens > 0 }

// admits reports whether a video packet may leave without being queued.
func (p *pacer) admits() bool { return len(p.queue) == 0 && p.hasTokens() }

func (p *pacer) push(q pacedPacket, isRetransmit bool) {
	if len(p.queue) == cap(p.queue) {
		p.rewind()
	}
	at := len(p.queue)
	if isRetransmit {
		at = p.retransmits
		p.retransmits++
	}
	p.queue = slices.Insert(p.queue, at, q)
	p.queuedBytes += len(q.b) + packetOverheadBytes
	p.pushedAt = p.refilledAt
}

// trim frees the storage of a long queue, such as that of slow start.
func (p *pacer) trim(now time.Time) {
	if len(p.storage) > keptStorage && len(p.queue) == 0 && p.pushedAt.age(now) >= storageTimeout {
		p.queue, p.storage = nil, nil
	}
}

// rewind moves the queue to the start of its storage, which grows if that would not free half of it.
func (p *pacer) rewind() {
	const minStorage = 16
	if 2*len(p.queue) >= len(p.storage) {
		p.storage = make([]pacedPacket, max(2*len(p.storage), minStorage))
	}
	n := copy(p.storage, p.queue)
	clear(p.storage[n:])
	p.queue = p.storage[:n]
}

// pop returns the next packet that is due.
func (p *pacer) pop() (q pacedPacket, ok bool) {
	if len(p.queue) == 0 || !p.hasTokens() {
		return q, false
	}
	q, p.queue[0] = p.queue[0], pacedPacket{}
	p.queue = p.queue[1:]
	p.retransmits, p.queuedBytes = max(p.retransmits-1, 0), p.queuedBytes-len(q.b)-packetOverheadBytes
	return q, true
}

// backlog returns the time that the queued packets take to leave.
func (p *pacer) backlog() time.Duration {
	if p.media.rate == 0 {
		return 0
	}
	return time.Duration(float64(p.queuedBytes) / p.media.rate)
}

func (p *pacer) paddingDue() bool { return p.padding.rate > 0 && p.padding.tokens > 0 && p.admits() }

// nextSend returns the time until a queued packet or padding is due, and false if none will be.
func (p *pacer) nextSend() (time.Duration, bool) {
	switch {
	case p.media.rate == 0:
		return 0, false
	case len(p.queue) > 0:
		return p.media.wait(), true
	case p.padding.rate > 0:
		return max(p.media.wait(), p.padding.wait()), true
	}
	return 0, false
}

// overdue returns the slot of the next retransmission or video packet if that has missed its deadline, or nil.
func (p *pacer) overdue(now time.Time) *slot {
	for _, i := range [...]int{0, p.retransmits} {
		if i < len(p.queue) && instantOf(now) > p.queue[i].deadline {
			return p.queue[i].slot
		}
	}
	return nil
}

// drop removes the packets of s from the queue.
func (p *pacer) drop(s *slot) {
	for i, q := range slices.Backward(p.queue) {
		if q.slot == s {
			p.queuedBytes -= len(q.b) + packetOverheadBytes
			if i < p.retransmits {
				p.retransmits--
			}
		}
	}
	p.queue = slices.DeleteFunc(p.queue, func(q pacedPacket) bool { return q.slot == s })
}
