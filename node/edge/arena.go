package edge

import (
	"sync"

	"github.com/atoll-mesh/atoll/node/prefetch"
)

// blockSize lets one block hold an ordinary batch.
const blockSize = maxBatchBytes * 3 / 2

var blocks = sync.Pool{New: func() any { return new([blockSize]byte) }}

// arena holds the packets of one batch next to each other. A buffer that waited for the end of the batch would make the next packet
// take another, which has left the processor's cache.
type arena struct {
	blocks []*[blockSize]byte
	free   []byte // the rest of the last block
}

// copy returns a copy of a packet, with room for padding and a tag.
func (a *arena) copy(packet []byte) []byte {
	size := len(packet) + maxPadding(len(packet)) + tagSize
	if size > blockSize {
		return append(make([]byte, 0, size), packet...)
	}
	if size > len(a.free) {
		block := blocks.Get().(*[blockSize]byte)
		a.blocks, a.free = append(a.blocks, block), block[:]
	}
	b := append(a.free[:0:size], packet...)
	a.free = a.free[size:]
	prefetch.Load(prefetch.Bytes(a.free[min(size, len(a.free)):min(2*size, len(a.free))])) // for the packet after the next
	return b
}

// reset ends the life of all copies.
func (a *arena) reset() {
	for _, block := range a.blocks {
		blocks.Put(block)
	}
	clear(a.blocks)
	a.blocks, a.free = a.blocks[:0], nil
}
