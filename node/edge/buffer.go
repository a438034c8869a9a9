package edge

import "sync"

// bufferSize is the capacity of a pooled buffer: an Ethernet frame, with room for an authentication tag after the
// largest packet that fits. It is a size class of the allocator; the next one is a sixth larger.
const bufferSize = 1536

var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

func newBuffer() []byte { return buffers.Get().(*[bufferSize]byte)[:0] }

// recycle returns a buffer to the pool. Buffers that did not come from newBuffer are left to the garbage collector.
func recycle(b []byte) {
	if cap(b) == bufferSize {
		buffers.Put((*[bufferSize]byte)(b[:bufferSize]))
	}
}
