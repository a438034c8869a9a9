package edge

import (
	"sync"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/node/edge/socket"
)

// maxQueuedPackets bounds the packets that wait in a shard for the end of a batch.
const maxQueuedPackets = 1024

// maxBatchBytes ends a batch before its next client, so that a fan-out reuses memory that is still in the processor's cache.
const maxBatchBytes = 32 << 10

// egress collects the outgoing packets of one shard and sends them in batches. Packets wait while it is held, and leave at once
// otherwise. One goroutine at a time protects and sends them: the one that ends a batch.
type egress struct {
	stats   *counters
	batches atomic.Int32 // of the edge's own goroutines
	holds   atomic.Int32 // see [Shard]
	queued  atomic.Int32

	mu            sync.Mutex
	dirty         []*sendQueue // those with packets
	queuedBytes   int
	queuedArena   arena
	queuedControl []controlDatagram
	free          [][]outgoing // packet lists for reuse

	sending        sync.Mutex // guards the fields below
	tx             socket.Sender
	sendingMedia   []sendQueue
	sendingArena   arena
	sendingControl []controlDatagram
	nonce          nonce
}

// sendQueue holds the packets that wait for one client. The lock of its egress guards it.
type sendQueue struct {
	session *ICESession // has the route
	packets []outgoing
}

// outgoing is a queued packet.
type outgoing struct {
	packet []byte
	gcm    *gcm // protects the packet with index; nil if it is already protected
	index  uint64
}

// controlDatagram is a STUN or DTLS datagram. It carries its own route, because its session may have another or none
// yet.
type controlDatagram struct {
	to   *socket.Route
	data []byte
}

// close sends what is queued. Nothing may be queued afterwards.
func (g *egress) close() {
	g.drain()
	g.sending.Lock()
	defer g.sending.Unlock()
	g.tx.Close()
}

func (g *egress) beginBatch() { g.batches.Add(1) }

// endBatch sends everything that is queued, even if other batches go on.
func (g *egress) endBatch() {
	g.batches.Add(-1)
	g.flush()
}

// queue sends packets over the session's route and takes ownership of their buffers.
func (g *egress) queue(q *sendQueue, session *ICESession, packets ...outgoing) {
	g.mu.Lock()
	if len(q.packets) == 0 && g.queuedBytes >= maxBatchBytes {
		g.mu.Unlock()
		g.flush()
		g.mu.Lock()
	}
	if len(q.packets) == 0 {
		g.dirty = append(g.dirty, q)
		if n := len(g.free); q.packets == nil && n > 0 {
			q.packets, g.free = g.free[n-1], g.free[:n-1]
		}
	}
	q.session = session
	for _, o := range packets {
		g.queuedBytes += len(o.packet)
		q.packets = append(q.packets, outgoing{g.queuedArena.copy(o.packet), o.gcm, o.index})
		recycle(o.packet)
	}
	g.unlockAndFlush(len(packets))
}

// queueControl sends a datagram over the given route and takes ownership of its buffer.
func (g *egress) queueControl(to *socket.Route, b []byte) {
	g.mu.Lock()
	g.queuedControl = append(g.queuedControl, controlDatagram{to, b})
	g.unlockAndFlush(1)
}

// unlockAndFlush counts the packets just queued, releases g.mu and sends if they need not or cannot wait.
func (g *egress) unlockAndFlush(packets int) {
	n := g.queued.Add(int32(packets))
	g.mu.Unlock()
	switch {
	case n >= maxQueuedPackets:
		g.drain() // backpressure: blocks if another goroutine is sending
	case g.batches.Load() == 0 && g.holds.Load() == 0:
		g.flush()
	}
}

// flush sends everything that is queued, or leaves it to the goroutine that is already sending. The packets of a
// client stay together and in order.
func (g *egress) flush() {
	for g.queued.Load() > 0 && g.sending.TryLock() {
		for g.dequeue() {
			g.send()
		}
		g.sending.Unlock()
	}
}

// drain sends everything that is queued and returns when it has been sent.
func (g *egress) drain() {
	g.sending.Lock()
	for g.dequeue() {
		g.send()
	}
	g.sending.Unlock()
	g.flush() // for callers of flush that left their packets to us
}

// dequeue moves the queued packets to the send lists and reports whether there are any. It recycles the previous lists.
func (g *egress) dequeue() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range g.sendingMedia {
		g.free = append(g.free, g.sendingMedia[i].packets[:0])
		g.sendingMedia[i] = sendQueue{}
	}
	g.sendingMedia = g.sendingMedia[:0]
	g.queuedControl, g.sendingControl = g.sendingControl[:0], g.queuedControl
	for i, q := range g.dirty {
		g.sendingMedia = append(g.sendingMedia, *q)
		*q, g.dirty[i] = sendQueue{}, nil
	}
	g.dirty, g.queuedBytes = g.dirty[:0], 0
	g.queuedArena, g.sendingArena = g.sendingArena, g.queuedArena
	g.queued.Store(0)
	return len(g.sendingMedia)+len(g.sendingControl) > 0
}

// send protects and sends the dequeued packets.
func (g *egress) send() {
	var failed, packets, octets, unrouted uint64
	for _, o := range g.sendingControl {
		failed += g.push(o.to, o.data)
		packets++
		octets += uint64(len(o.data))
	}
	for n, r := range g.sendingMedia {
		prefetchSends(g.sendingMedia[n+1:])
		to := r.session.route.Load()
		if to == nil {
			unrouted += uint64(len(r.packets))
			continue
		}
		if g.tx.GSOEnabled() {
			padForGSO(r.packets)
		}
		for i := range r.packets {
			o := &r.packets[i]
			if o.gcm != nil {
				o.packet = o.gcm.protectRTP(&g.nonce, o.packet, o.index)
			}
			failed += g.push(to, o.packet)
			packets++
			octets += uint64(len(o.packet))
		}
	}
	failed += uint64(g.tx.Send())
	for i := range g.sendingControl {
		recycle(g.sendingControl[i].data)
		g.sendingControl[i] = controlDatagram{}
	}
	for _, r := range g.sendingMedia {
		clear(r.packets)
	}
	g.sendingArena.reset()
	c := g.stats
	c.sent.Add(packets - min(packets, failed))
	c.sentBytes.Add(octets)
	c.sendFailed.Add(failed + unrouted)
}

// push adds a packet to the socket's batch, sending the batch first if it is full.
func (g *egress) push(to *socket.Route, b []byte) (failed uint64) {
	if g.tx.Full() {
		failed = uint64(g.tx.Send())
	}
	g.tx.Push(to, b)
	return failed
}
