package sfu

import (
	"sync"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// maxBatchPackets bounds what waits for the rest of its frame.
const maxBatchPackets = 64

// frameBatch is the packets of a frame that is not whole yet. Who gets one packet of it soon gets the next: receiver by receiver
// costs less than packet by packet, since what is known of a receiver is seldom in a cache.
//
// Its lock is taken before any other and nowhere else.
type frameBatch struct {
	mu         sync.Mutex
	packets    []inbound
	incomplete layerMask  // of which a frame is not whole
	single     [1]inbound // one that waits for nothing
	out        [][]byte   // what goes to one receiver
}

// packetPool are where packets wait.
var packetPool = sync.Pool{New: func() any { return new([2048]byte) }}

// endsFrame reports whether nothing of the frame of in is to come.
func (in *inbound) endsFrame() bool {
	return in.header.Marker || in.header.PaddingOnly() || in.origin.encoding.source.kind != room.Video
}

// add sends what was kept and in when the frames that were begun are whole, or keeps in, of which the bytes are copied. Senders mix the
// packets of their encodings. It reports whether something is kept.
func (batch *frameBatch) add(in *inbound) (more bool) {
	batch.mu.Lock()
	defer batch.mu.Unlock()
	if len(batch.packets) > 0 && in.table != batch.packets[0].table && in.origin.encoding.source == batch.packets[0].origin.encoding.source {
		batch.flush() // its receivers are others now: what they get of the rest comes after
	}
	if in.late || len(batch.packets) > 0 && in.table != batch.packets[0].table {
		batch.deliverOne(in) // another source's must not wait
		return len(batch.packets) > 0
	}
	if bit := layerMask(0).with(in.origin.encoding.index); in.endsFrame() {
		batch.incomplete &^= bit
	} else {
		batch.incomplete |= bit
	}
	switch {
	case batch.incomplete == 0 && len(batch.packets) == 0:
		batch.deliverOne(in)
	case batch.incomplete != 0 && len(in.bytes) <= 2048 && len(batch.packets) < maxBatchPackets-1:
		in.copy = packetPool.Get().(*[2048]byte)
		in.bytes = in.copy[:copy(in.copy[:], in.bytes)]
		batch.packets = append(batch.packets, *in)
	default:
		batch.packets = append(batch.packets, *in)
		batch.flush()
	}
	return len(batch.packets) > 0
}

// hasPending reports whether something is kept.
func (batch *frameBatch) hasPending() bool {
	batch.mu.Lock()
	defer batch.mu.Unlock()
	return len(batch.packets) > 0
}

// forwardNow sends in at once.
func (batch *frameBatch) forwardNow(in *inbound) {
	batch.mu.Lock()
	defer batch.mu.Unlock()
	batch.deliverOne(in)
}

func (batch *frameBatch) deliverOne(in *inbound) {
	batch.single[0] = *in
	batch.deliver(batch.single[:])
	batch.single[0] = inbound{}
}

// flush sends what was kept.
func (batch *frameBatch) flush() {
	batch.deliver(batch.packets)
	for i := range batch.packets {
		if c := batch.packets[i].copy; c != nil {
			packetPool.Put(c)
		}
	}
	clear(batch.packets)
	batch.packets, batch.incomplete = batch.packets[:0], 0
}

// deliver sends packets that go the same way.
func (batch *frameBatch) deliver(packets []inbound) {
	if len(packets) == 0 {
		return
	}
	t := packets[0].table
	var layers layerMask
	for i := range packets {
		layers |= packets[i].layers
	}
	for i := range t.targets {
		to := &t.targets[i]
		if mask := to.layerMask(); mask&layers != 0 {
			batch.out = to.down.forward(to.slot, mask, packets, batch.out[:0])
		}
	}
	for _, sub := range t.subscriptions {
		for i := range packets {
			sub.forward(&packets[i])
		}
	}
}
