package sfu

import (
	"sync"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// mostKept bounds what waits for the rest of its frame.
const mostKept = 64

// burst is the packets of a frame that is not whole yet. Who gets one packet of it soon gets the next: receiver by receiver
// costs less than packet by packet, since what is known of a receiver is seldom in a cache.
//
// Its lock is taken before any other and nowhere else.
type burst struct {
	mu    sync.Mutex
	kept  []inbound
	open  encodingSet // of which a frame is not whole
	alone [1]inbound  // one that waits for nothing
	out   [][]byte    // what goes to one receiver
}

// copies are where packets wait.
var copies = sync.Pool{New: func() any { return new([2048]byte) }}

// whole reports whether nothing of the frame of in is to come.
func (in *inbound) whole() bool {
	return in.header.Marker || in.header.PaddingOnly() || in.origin.layer.source.kind != room.Video
}

// add sends what was kept and in when the frames that were begun are whole, or keeps in, of which the bytes are copied. Senders mix the
// packets of their encodings. It reports whether something is kept.
func (q *burst) add(in *inbound) (more bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.kept) > 0 && in.to != q.kept[0].to && in.origin.layer.source == q.kept[0].origin.layer.source {
		q.flush() // its receivers are others now: what they get of the rest comes after
	}
	if in.late || len(q.kept) > 0 && in.to != q.kept[0].to {
		q.single(in) // another source's must not wait
		return len(q.kept) > 0
	}
	if encoding := encodingSet(0).with(in.origin.layer.index); in.whole() {
		q.open &^= encoding
	} else {
		q.open |= encoding
	}
	switch {
	case q.open == 0 && len(q.kept) == 0:
		q.single(in)
	case q.open != 0 && len(in.bytes) <= 2048 && len(q.kept) < mostKept-1:
		in.copy = copies.Get().(*[2048]byte)
		in.bytes = in.copy[:copy(in.copy[:], in.bytes)]
		q.kept = append(q.kept, *in)
	default:
		q.kept = append(q.kept, *in)
		q.flush()
	}
	return len(q.kept) > 0
}

// waits reports whether something is kept.
func (q *burst) waits() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.kept) > 0
}

// pass sends in at once.
func (q *burst) pass(in *inbound) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.single(in)
}

func (q *burst) single(in *inbound) {
	q.alone[0] = *in
	q.deliver(q.alone[:])
	q.alone[0] = inbound{}
}

// flush sends what was kept.
func (q *burst) flush() {
	q.deliver(q.kept)
	for i := range q.kept {
		if c := q.kept[i].copy; c != nil {
			copies.Put(c)
		}
	}
	clear(q.kept)
	q.kept, q.open = q.kept[:0], 0
}

// deliver sends packets that go the same way.
func (q *burst) deliver(packets []inbound) {
	if len(packets) == 0 {
		return
	}
	t := packets[0].to
	var sent encodingSet
	for i := range packets {
		sent |= packets[i].rungs
	}
	for i := range t.targets {
		to := &t.targets[i]
		if takes := to.takes(); takes&sent != 0 {
			q.out = to.down.forward(to.slot, takes, packets, q.out[:0])
		}
	}
	for _, p := range t.pulls {
		for i := range packets {
			p.forward(&packets[i])
		}
	}
}
