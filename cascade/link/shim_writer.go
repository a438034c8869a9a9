package link

import (
	"math"

	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
)

// shimWriter sends the packets of one half of a shim, for one goroutine at a time. They go to the peer's verified address, never to the
// source address of another packet, so nobody can reflect them. A packet that cannot be sent is repaired like any other loss.
type shimWriter struct {
	shim     *shim
	codec    *repair.Codec
	batch    *repair.Batch
	datagram []byte
	smallest int // size of a datagram in the current flush
	control  segmentControl
	send     func(segments []byte, size int) // a method value, which would allocate each time
}

func newShimWriter(s *shim, codec *repair.Codec) *shimWriter {
	w := &shimWriter{shim: s, codec: codec, batch: repair.NewBatch(codec)}
	w.send = w.sendSegments
	return w
}

// write sends a packet. A data packet may wait for flush.
func (w *shimWriter) write(p repair.Packet) {
	if p.Kind == repair.KindData {
		if !w.batch.Add(p) {
			w.flush()
		}
		return
	}
	w.flush()
	w.datagram = w.codec.Append(w.datagram[:0], p)
	_ = w.shim.peer.e.socket.send(w.datagram, w.shim.peer.mediaAddr(w.shim.control))
	if p.Kind == repair.KindFeedback {
		w.proveLife(len(w.datagram))
	}
}

// proveLife lets a packet replace a heartbeat, unless it is too large for some paths that carry a link.
func (w *shimWriter) proveLife(size int) {
	if size <= minPacketSize {
		w.shim.peer.monitor.onMediaSent()
	}
}

func (w *shimWriter) flush() {
	w.smallest = math.MaxInt
	w.batch.Flush(w.send)
	w.proveLife(w.smallest)
}

func (w *shimWriter) sendSegments(segments []byte, size int) {
	w.smallest = min(w.smallest, (len(segments)-1)%size+1) // the last segment is the smallest
	socket, to := w.shim.peer.e.socket, w.shim.peer.mediaAddr(w.shim.control)
	if len(segments) > size && socket.sendSegments(segments, w.control.set(size), to) {
		return
	}
	for ; len(segments) > 0; segments = segments[min(size, len(segments)):] {
		_ = socket.send(segments[:min(size, len(segments))], to)
	}
}
