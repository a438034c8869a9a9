package bwe

import "time"

// streamTimeout is how long a stream stays known after its last packet has arrived, at least.
const streamTimeout = 5 * time.Second

// streamID stands for an SSRC in the history, which has seven bits for it. A new stream that shares its ID with a known
// one counts as known.
type streamID uint8

// knownStreams is the set of streams of which the receiver has lately reported a packet as received. It ages only while
// packets arrive, so an outage does not empty it.
type knownStreams struct {
	current, previous [2]uint64
	periodEnd         time.Duration
}

func (k *knownStreams) add(id streamID, now time.Duration) {
	if now >= k.periodEnd {
		*k = knownStreams{previous: k.current, periodEnd: now + streamTimeout}
	}
	k.current[id/64] |= 1 << (id % 64)
}

func (k *knownStreams) has(id streamID) bool {
	return (k.current[id/64]|k.previous[id/64])&(1<<(id%64)) != 0
}
