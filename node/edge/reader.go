package edge

import (
	"errors"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/node/edge/socket"
)

// RTCP on its own socket waits until the reader has finished with media.
const (
	rtcpPollInterval = 4 * time.Millisecond // minimum
	maxRTCPBatches   = 16                   // per poll
)

// overloadPause is how long the reader of an overloaded node lets datagrams gather once it has emptied its socket. A wake-up costs more
// than the packet that causes it.
const overloadPause = 3 * time.Millisecond

// pairSweepInterval is how often a reader forgets the pairs that were removed.
const pairSweepInterval = time.Second

// reader is the goroutine that reads a shard's socket and runs its timers.
type reader struct {
	edge   *Edge
	shard  *shard
	load   queueLoad
	ticker ticker

	pairs   map[ice.CandidatePair]*knownPair // those of the edge's table that have sent to this socket
	frames  frameTracker
	held    []*shard  // whose egress waits for the end of the current batch
	awakeAt time.Time // when the last pause was to end; waiting before that is no queue delay
	urgent  bool      // the batch has STUN, whose answer must not wait because ICE measures the round-trip time
}

func newReader(s *shard) *reader {
	return &reader{edge: s.edge, shard: s, ticker: ticker{shard: s}, pairs: make(map[ice.CandidatePair]*knownPair)}
}

// run receives datagrams and runs the timers until the socket is stopped.
func (r *reader) run() {
	e := r.edge
	now := time.Now()
	lastRTCPPoll, lastSweep := now, now
	r.ticker.since = now
	for {
		n, err := r.shard.sock.Receive(r.ticker.timeout(now))
		if errors.Is(err, net.ErrClosed) || err != nil && !r.backOff(err) {
			return
		}
		now = time.Now()
		r.measure(n, now)
		if n > 0 {
			r.processBatch(n, now)
		}
		if now.Sub(lastRTCPPoll) >= rtcpPollInterval {
			lastRTCPPoll = now
			r.pollRTCP(now)
		}
		r.ticker.run(now)
		if now.Sub(lastSweep) >= pairSweepInterval {
			lastSweep = now
			maps.DeleteFunc(r.pairs, func(_ ice.CandidatePair, p *knownPair) bool { return p.removed.Load() })
		}
		now = time.Now()
		r.load.end(e.instant(now))
		switch {
		case n == 0 && r.isNeedless():
			if !r.sleep(now) {
				return
			}
		case n == 0 && r.shard.index == 0:
			r.waitWhileIdle(now)
			now = time.Now()
		case n > 0 && n < socket.BatchSize && e.overloaded.Load():
			r.awakeAt = now.Add(overloadPause)
			time.Sleep(overloadPause)
			now = time.Now()
		}
	}
}

// backOff keeps the reader from spinning on a persistent error. It reports whether the edge is still open.
func (r *reader) backOff(err error) bool {
	r.edge.log.Error("reading media", "err", err)
	select {
	case <-r.edge.stop:
		return false
	case <-time.After(tickInterval):
		return true
	}
}

// isNeedless reports whether the shard has nothing to receive and nothing to tick.
func (r *reader) isNeedless() bool {
	return r.shard.index > 0 && !r.shard.steered.Load() && r.shard.isEmpty()
}

// sleep waits until the shard may be needed, and reports whether the edge is still open.
func (r *reader) sleep(now time.Time) bool {
	r.pollRTCP(now)
	clear(r.pairs)
	r.ticker.stop()
	r.load.empty(r.edge, r.edge.instant(now))
	select {
	case <-r.shard.needed:
		return true
	case <-r.edge.stop:
		return false
	}
}

// measure takes the queue delay from the first of n datagrams that were read at now.
func (r *reader) measure(n int, now time.Time) {
	arrived := now
	if n > 0 {
		_, _, _, at, _ := r.shard.sock.Media().Datagram(0)
		arrived = arrivalTime(now, at)
		if arrived.Before(r.awakeAt) {
			arrived = r.awakeAt
		}
	}
	r.load.begin(r.edge, r.edge.instant(arrived), r.edge.instant(now))
}

// processBatch handles n datagrams that were read at now, and waits for the rest of any frame that they begin.
func (r *reader) processBatch(n int, now time.Time) {
	sock := r.shard.sock
	r.handleDatagrams(sock.Media(), n, now)
	for until := now.Add(maxFrameWait); r.frames.pending() && !r.urgent; {
		now = time.Now()
		if !now.Before(until) {
			break
		}
		r.load.end(r.edge.instant(now))
		n, err := sock.Receive(until.Sub(now))
		if err != nil {
			break
		}
		now = time.Now()
		r.measure(n, now)
		r.handleDatagrams(sock.Media(), n, now)
	}
	if !r.urgent {
		r.ticker.mediaAt = now
	}
	r.endBatch()
}

// pollRTCP handles the datagrams waiting in the RTCP socket.
func (r *reader) pollRTCP(now time.Time) {
	for range maxRTCPBatches {
		n := r.shard.sock.ReceiveRTCP()
		r.handleDatagrams(r.shard.sock.RTCP(), n, now)
		if n < socket.BatchSize {
			break
		}
	}
	r.endBatch()
}

// hold makes the packets of a shard wait for the end of the batch.
func (r *reader) hold(s *shard) {
	if !slices.Contains(r.held, s) {
		s.egress.beginBatch()
		r.held = append(r.held, s)
	}
}

func (r *reader) endBatch() {
	r.frames.flush()
	for _, s := range r.held {
		s.egress.endBatch()
	}
	r.held, r.urgent = r.held[:0], false
}

// handleDatagrams handles n datagrams that were read at now. If the first is late, all video among them is dropped, which gives the
// audio behind them an empty queue.
func (r *reader) handleDatagrams(in socket.RecvBatch, n int, now time.Time) {
	dropVideo := false
	for i := range n {
		data, from, to, at, ok := in.Datagram(i)
		if !ok {
			r.shard.stats.oversized.Add(1)
			continue
		}
		arrived := arrivalTime(now, at)
		dropVideo = dropVideo || r.load.isLate(r.edge, r.edge.instant(arrived), r.edge.instant(now))
		r.demux(data, ice.CandidatePair{Remote: from, Local: to}, arrived, dropVideo)
	}
}

// demux dispatches a datagram by its first byte (RFC 7983).
func (r *reader) demux(data []byte, at ice.CandidatePair, now time.Time, dropVideo bool) {
	switch {
	case len(data) == 0:
		r.shard.stats.garbage.Add(1)
	case data[0] < 4:
		r.demuxSTUN(data, at, now)
	case isDTLS(data), data[0] >= 128 && data[0] < 192:
		r.demuxProtected(data, at, now, dropVideo)
	default:
		r.shard.stats.garbage.Add(1)
	}
}

func (r *reader) demuxProtected(data []byte, at ice.CandidatePair, now time.Time, dropVideo bool) {
	stats := &r.shard.stats
	pair := r.findPair(at)
	if pair == nil {
		switch {
		case r.edge.shared.Load().deliver(data, at, now, stats):
		case isDTLS(data):
			stats.dtlsRefused.Add(1)
		default:
			stats.mediaRefused.Add(1)
		}
		return
	}
	s := pair.session
	pair.lastReceived.Store(r.edge.instant(now))
	if pair.route != s.route.Load() {
		s.due.Store(0)
	}
	if isDTLS(data) {
		s.fallback.Store(pair.route)
	} else if dropVideo && r.isVideo(data) {
		r.load.late.Add(1)
		return
	}
	if t := s.owner.Load(); t != nil {
		r.hold(t.shard)
	}
	s.dispatch(data, now, &r.frames)
}

func (r *reader) demuxSTUN(data []byte, at ice.CandidatePair, now time.Time) {
	e := r.edge
	var s *ICESession
	if isBindingRequest(data) {
		ufrag := ice.LocalUfrag(data)
		e.mu.RLock()
		s = e.sessions[string(ufrag)]
		e.mu.RUnlock()
	} else if pair := r.findPair(at); pair != nil {
		s = pair.session
	}
	if s == nil {
		if !e.shared.Load().deliver(data, at, now, &r.shard.stats) {
			r.shard.stats.stunUnknown.Add(1)
		}
		return
	}
	r.hold(s.shard)
	r.urgent = true
	s.handleSTUN(now, at, data)
}

// findPair takes the edge's lock only for an address that this reader has not seen.
func (r *reader) findPair(at ice.CandidatePair) *knownPair {
	if pair := r.pairs[at]; pair != nil && !pair.removed.Load() {
		return pair
	}
	r.edge.mu.RLock()
	pair := r.edge.pairs[at]
	r.edge.mu.RUnlock()
	if pair != nil {
		r.pairs[at] = pair
	}
	return pair
}

func (r *reader) isVideo(b []byte) bool {
	return len(b) > 1 && !isRTCP(b) && b[1]&0x7f != r.edge.audioType
}

// isRTCP tells RTCP from RTP (RFC 5761 4).
func isRTCP(b []byte) bool { return len(b) > 1 && b[1] >= 192 && b[1] < 224 }
