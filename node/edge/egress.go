package edge

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/node/edge/socket"
)

const (
	// maxQueuedPackets bounds the packets that wait in a shard for the end of a batch.
	maxQueuedPackets = 1024
	// minParallelBatch is the batch size from which it pays to wake the other shards' goroutines.
	minParallelBatch = 256
)

// egress collects outgoing packets and sends them in batches. A goroutine that works on a batch holds the egress;
// packets wait while it is held and leave at once otherwise.
type egress struct {
	shards        []*shard
	holders       atomic.Int32
	controlQueued atomic.Bool   // a control datagram is queued
	next          atomic.Uint32 // picks the shard of the next ICE session
	stats         *counters
	work          sync.WaitGroup
}

// shard sends for one processor's share of the ICE sessions. One goroutine at a time protects and sends its packets:
// the one that ends a batch or, for a large batch, the shard's own.
type shard struct {
	egress *egress
	queued atomic.Int32

	mu            sync.Mutex
	dirty         []*ICESession // sessions with queued packets
	queuedControl []controlDatagram
	free          [][]outgoing // packet lists for reuse
	wake          chan struct{}

	sending        sync.Mutex // guards the fields below
	tx             socket.Sender
	batches        []sessionBatch
	sendingControl []controlDatagram
	nonce          nonce
}

// outgoing is a queued packet.
type outgoing struct {
	packet []byte
	gcm    *gcm // protects the packet with index; nil if it is already protected
	index  uint64
}

// sessionBatch holds the packets that one ICE session has to send.
type sessionBatch struct {
	session *ICESession
	packets []outgoing
}

// controlDatagram is a STUN or DTLS datagram. It carries its own route, because its session may have another or none
// yet.
type controlDatagram struct {
	to   *socket.Route
	data []byte
}

// start creates one shard per processor.
func (g *egress) start(sock socket.Socket) {
	for i := range runtime.GOMAXPROCS(0) {
		s := &shard{egress: g, tx: sock.Sender(), wake: make(chan struct{}, 1)}
		g.shards = append(g.shards, s)
		if i > 0 { // the goroutine that ends a batch sends for the first shard
			g.work.Go(s.serve)
		}
	}
}

// close sends what is queued and stops the goroutines. Nothing may be queued afterwards.
func (g *egress) close() {
	for _, s := range g.shards {
		close(s.wake)
	}
	g.work.Wait()
	for _, s := range g.shards {
		s.drain()
		s.sending.Lock()
		s.tx.Close()
		s.sending.Unlock()
	}
}

// nextShard returns the shard for a new ICE session.
func (g *egress) nextShard() *shard { return g.shards[g.next.Add(1)%uint32(len(g.shards))] }

func (g *egress) hold() { g.holders.Add(1) }

// release undoes hold and sends everything that is queued.
func (g *egress) release() {
	g.holders.Add(-1)
	g.flush()
}

func (g *egress) flush() {
	g.controlQueued.Store(false)
	total := int32(0)
	for _, s := range g.shards {
		total += s.queued.Load()
	}
	if total == 0 {
		return
	}
	if total >= minParallelBatch {
		for _, s := range g.shards[1:] {
			if s.queued.Load() > 0 {
				s.signal()
			}
		}
		g.shards[0].flush()
		return
	}
	for _, s := range g.shards {
		if s.queued.Load() > 0 {
			s.flush()
		}
	}
}

// urgent reports whether a control datagram is queued. It must not wait, because ICE measures the round-trip time.
func (g *egress) urgent() bool { return g.controlQueued.Load() }

// queue sends packets over the session's route and takes ownership of their buffers.
func (g *egress) queue(session *ICESession, packets ...outgoing) {
	s := session.shard
	s.mu.Lock()
	if len(session.pending) == 0 {
		s.dirty = append(s.dirty, session)
		if n := len(s.free); session.pending == nil && n > 0 {
			session.pending, s.free = s.free[n-1], s.free[:n-1]
		}
	}
	session.pending = append(session.pending, packets...)
	s.unlockAndFlush(len(packets))
}

// queueControl sends a datagram over the given route and takes ownership of its buffer.
func (g *egress) queueControl(to *socket.Route, b []byte) {
	s := g.shards[0]
	s.mu.Lock()
	s.queuedControl = append(s.queuedControl, controlDatagram{to, b})
	g.controlQueued.Store(true)
	s.unlockAndFlush(1)
}

// unlockAndFlush counts the packets just queued, releases s.mu and sends if they need not or cannot wait.
func (s *shard) unlockAndFlush(packets int) {
	n := s.queued.Add(int32(packets))
	s.mu.Unlock()
	switch {
	case n >= maxQueuedPackets:
		s.drain() // backpressure: blocks if another goroutine is sending
	case s.egress.holders.Load() == 0:
		s.flush()
	}
}

// signal wakes the shard's own goroutine.
func (s *shard) signal() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (s *shard) serve() {
	for range s.wake {
		s.flush()
	}
}

// flush sends everything that is queued, or leaves it to the goroutine that is already sending. The packets of a
// session stay together and in order.
func (s *shard) flush() {
	for s.queued.Load() > 0 && s.sending.TryLock() {
		for s.dequeue() {
			s.send()
		}
		s.sending.Unlock()
	}
}

// drain sends everything that is queued and returns when it has been sent.
func (s *shard) drain() {
	s.sending.Lock()
	for s.dequeue() {
		s.send()
	}
	s.sending.Unlock()
	s.flush() // for callers of flush that left their packets to us
}

// dequeue moves the queued packets to the send lists and reports whether there are any. It recycles the previous lists.
func (s *shard) dequeue() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.batches {
		s.free = append(s.free, s.batches[i].packets[:0])
		s.batches[i] = sessionBatch{}
	}
	s.batches = s.batches[:0]
	s.queuedControl, s.sendingControl = s.sendingControl[:0], s.queuedControl
	for i, session := range s.dirty {
		s.batches = append(s.batches, sessionBatch{session, session.pending})
		session.pending = nil
		s.dirty[i] = nil
	}
	s.dirty = s.dirty[:0]
	s.queued.Store(0)
	return len(s.batches)+len(s.sendingControl) > 0
}

// send protects and sends the dequeued packets.
func (s *shard) send() {
	var failed, packets, octets, unrouted uint64
	for _, o := range s.sendingControl {
		failed += s.push(o.to, o.data)
		packets++
		octets += uint64(len(o.data))
	}
	for _, r := range s.batches {
		to := r.session.route.Load()
		if to == nil {
			unrouted += uint64(len(r.packets))
			continue
		}
		if s.tx.GSOEnabled() {
			padForGSO(r.packets)
		}
		for i := range r.packets {
			o := &r.packets[i]
			if o.gcm != nil {
				o.packet = o.gcm.protectRTP(&s.nonce, o.packet, o.index)
			}
			failed += s.push(to, o.packet)
			packets++
			octets += uint64(len(o.packet))
		}
	}
	failed += uint64(s.tx.Send())
	for i := range s.sendingControl {
		recycle(s.sendingControl[i].data)
		s.sendingControl[i] = controlDatagram{}
	}
	for _, r := range s.batches {
		for i := range r.packets {
			recycle(r.packets[i].packet)
			r.packets[i] = outgoing{}
		}
	}
	c := s.egress.stats
	c.sent.Add(packets - min(packets, failed))
	c.sentBytes.Add(octets)
	c.sendFailed.Add(failed + unrouted)
}

// push adds a packet to the socket's batch, sending the batch first if it is full.
func (s *shard) push(to *socket.Route, b []byte) (failed uint64) {
	if s.tx.Full() {
		failed = uint64(s.tx.Send())
	}
	s.tx.Push(to, b)
	return failed
}
