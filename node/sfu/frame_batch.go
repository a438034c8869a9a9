package sfu

import (
	"sync"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// maxBatchPackets bounds the packets that wait for the rest of their frame.
const maxBatchPackets = 64

// frameBatch collects a sender's packets until their frame is complete. Fanning out receiver by receiver is cheaper
// than packet by packet, because a receiver's state is rarely in the CPU cache.
//
// mu is the outermost lock. It is held for the whole fan-out, unless that is posted to shards, during which the lock of each receiver's downlink and of
// each subscription is taken in turn.
type frameBatch struct {
	mu         sync.Mutex
	packets    []inbound
	incomplete layerMask    // encodings with an unfinished frame
	single     [1]inbound   // scratch space for a packet that is not batched
	posted     atomic.Int32 // frames that shards have yet to fan out
	out        [][]byte     // scratch space for the packets to one receiver
}

// packetPool holds the buffers of batched packets.
var packetPool = sync.Pool{New: func() any { return new([2048]byte) }}

// endsFrame reports whether no more packets of this frame will follow.
func (in *inbound) endsFrame() bool {
	return in.header.Marker || in.header.PaddingOnly() || in.origin.encoding.source.kind != room.Video
}

// add copies in into the batch, or forwards the batch and in once all started frames are complete. Senders interleave
// the packets of their encodings. It reports whether packets remain batched.
func (batch *frameBatch) add(in *inbound) (more bool) {
	batch.mu.Lock()
	defer batch.mu.Unlock()
	if len(batch.packets) > 0 && in.table != batch.packets[0].table && in.origin.encoding.source == batch.packets[0].origin.encoding.source {
		batch.flush() // the receivers changed; keep the frame's packets in order
	}
	if in.late || len(batch.packets) > 0 && in.table != batch.packets[0].table {
		batch.deliverOne(in) // late packets and other sources must not wait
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

func (batch *frameBatch) hasPending() bool {
	batch.mu.Lock()
	defer batch.mu.Unlock()
	return len(batch.packets) > 0
}

// forwardNow forwards in without batching it.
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

// flush forwards the batched packets.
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
