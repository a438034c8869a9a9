package repair

import (
	"encoding/binary"
	"iter"
	"time"
)

const (
	ackLengthSize = 2
	// MaxAck is the size of the largest QUIC packet that the receiving end may send.
	MaxAck = MaxBody - ackLengthSize

	minAckInterval = 10 * time.Millisecond
	quicLongHeader = 0x80
)

// AckQueue carries the QUIC packets of the receiving end, which are acknowledgements, back to the sending end. It times them so that quic-go's
// congestion control stays in slow start, where the window follows any rise of the bitrate within a few round trips:
//
//   - Acknowledgements leave in about four bundles per round trip, the newest first. quic-go takes one RTT sample from each bundle, and its
//     hybrid slow start needs eight per round trip before it mistakes jitter for congestion.
//   - An acknowledgement that shows a gap waits until the gap is repaired or given up. Mostly a newer one without the gap leaves with it, and
//     quic-go sees no loss at all. Were it sent, quic-go's receiver would discard the missing packet from one round trip later on.
type AckQueue struct {
	send       func(Packet)
	queue      buffer
	nextBundle time.Time
	bundle     []byte
}

// NewAckQueue returns a queue that passes its bundles to send.
func NewAckQueue(send func(Packet)) *AckQueue { return &AckQueue{send: send} }

// Push queues a QUIC packet of at most [MaxAck] bytes. Handshake packets leave at once.
func (q *AckQueue) Push(now time.Time, packet []byte) {
	if packet[0]&quicLongHeader == 0 {
		q.queue.push(now, packet)
		return
	}
	q.add(packet)
	q.flush()
}

// Deadline returns when Tick has work to do, or the zero time. OldestGap is that of the [Receiver].
func (q *AckQueue) Deadline(oldestGap time.Time) time.Time {
	oldest := q.queue.get(q.queue.first)
	switch {
	case oldest == nil || !oldestGap.IsZero() && !oldest.added.Before(oldestGap):
		return time.Time{}
	case oldest.added.After(q.nextBundle):
		return oldest.added
	}
	return q.nextBundle
}

// Tick sends the acknowledgements that are due.
func (q *AckQueue) Tick(now time.Time, rtt time.Duration, oldestGap time.Time) {
	due := q.Deadline(oldestGap)
	if due.IsZero() || now.Before(due) {
		return
	}
	end := q.queue.next
	if !oldestGap.IsZero() {
		end = q.queue.firstSince(oldestGap)
	}
	newest := q.queue.get(end - 1)
	for seq := end; seq != q.queue.first; seq-- {
		packet := q.queue.get(seq - 1).body
		if !q.fits(packet) {
			q.flush()
			q.add(newest.body) // first also when the path reorders the datagrams
		}
		q.add(packet)
	}
	q.flush()
	q.queue.first = end
	q.nextBundle = now.Add((rtt+now.Sub(newest.added))/4 + minAckInterval)
}

func (q *AckQueue) fits(packet []byte) bool { return len(q.bundle)+len(packet) <= MaxAck }

func (q *AckQueue) add(packet []byte) {
	if !q.fits(packet) {
		q.flush()
	}
	q.bundle = append(binary.BigEndian.AppendUint16(q.bundle, uint16(len(packet))), packet...)
}

func (q *AckQueue) flush() {
	q.send(Packet{Kind: KindAcks, Body: q.bundle})
	q.bundle = q.bundle[:0]
}

// Acks returns the QUIC packets in a bundle, as far as it is well formed.
func Acks(bundle []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := bundle; len(rest) > ackLengthSize; {
			end := ackLengthSize + int(binary.BigEndian.Uint16(rest))
			if end > len(rest) || !yield(rest[ackLengthSize:end]) {
				return
			}
			rest = rest[end:]
		}
	}
}
