package link

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	slowStartRoundTrips = 8 // in which slow start opens a new connection's window to any bitrate
	idleCheckInterval   = 500 * time.Millisecond
	fallbackDuration    = time.Minute
	startBitrate        = 10e6 // with acknowledgements that take two round trips
	paddingSize         = 1000
	minPacingDelay      = time.Millisecond
	// gatherDelay is how long a busy link lets datagrams gather once it has sent all. A burst wakes eight goroutines on its way, which costs
	// more than its packets.
	gatherDelay = 2 * time.Millisecond
)

// repairedCarrier sends a link's media through its shim. It keeps one connection in slow start: once quic-go has backed off for good, its window
// grows by a packet per round trip, too slowly for media, and the carrier replaces the connection.
type repairedCarrier struct {
	l        *control
	shim     *shim
	renewal  chan struct{}
	fallback *plainCarrier // nil for all stripes but the first
	failing  bool          // the last dial failed

	busy     atomic.Bool
	previous atomic.Pointer[repairedConn] // takes what does not yet fit into the window of the current one
}

func newRepairedCarrier(l *control, s *shim) *repairedCarrier {
	return &repairedCarrier{l: l, shim: s, renewal: make(chan struct{}, 1), fallback: &plainCarrier{l: l}}
}

func (c *repairedCarrier) ready() bool { return c.shim.current.Load() != nil || c.fallback.ready() }

// renew replaces a connection that an outage or a move has made useless.
func (c *repairedCarrier) renew() { signal(c.renewal) }

// peerMoved concerns the fallback alone: the shim follows the peer by itself.
func (c *repairedCarrier) peerMoved() bool { return c.fallback.peerMoved() }

// budget returns the bits per second of datagrams that the stripe carries, or 0 when no limit is known.
func (c *repairedCarrier) budget() int {
	if c.fallback != nil && c.fallback.ready() {
		return 0
	}
	return int(c.shim.out.budget.Load())
}

func (c *repairedCarrier) report() CarrierReport {
	if c.shim.current.Load() == nil {
		return CarrierReport{}
	}
	return c.shim.out.report()
}

func (c *repairedCarrier) run(ctx context.Context) {
	for ctx.Err() == nil {
		stop := background(ctx, c.maintain)
		select {
		case <-c.renewal:
		case <-ctx.Done():
		}
		stop()
	}
}

func (c *repairedCarrier) maintain(ctx context.Context) {
	for conn := c.connect(ctx); conn != nil; conn = c.connect(ctx) {
		c.serve(ctx, conn)
		sleep(ctx, minBackoff)
	}
}

// connect returns a connection, or nil when the context ends. While dialling fails, as on a path that is too narrow for the shim's packets, the
// fallback sends the media.
func (c *repairedCarrier) connect(ctx context.Context) (conn *repairedConn) {
	if !c.failing {
		conn = c.dial(ctx)
	}
	if conn == nil {
		if c.fallback != nil {
			defer background(ctx, c.fallback.run)()
		}
		conn = c.dial(ctx)
	}
	for conn == nil && sleep(ctx, fallbackDuration) {
		conn = c.dial(ctx)
	}
	return conn
}

// dial returns nil when it has failed.
func (c *repairedCarrier) dial(ctx context.Context) *repairedConn {
	if ctx.Err() != nil {
		return nil
	}
	conn, err := dialRepaired(ctx, c.shim)
	if ctx.Err() == nil {
		if err != nil && !c.failing {
			c.l.p.e.errorLog.warn("no media connection", c.l.p.name, c.l.conn.RemoteAddr(), err)
		}
		c.failing = err != nil
	}
	return conn
}

// serve sends over a connection and its successors, until one of them ends.
func (c *repairedCarrier) serve(ctx context.Context, conn *repairedConn) {
	c.l.p.setLastError(nil)
	c.shim.outbox.setLimits(repairedLimits)
	c.shim.current.Store(conn)
	defer func() { c.shim.current.Swap(nil).close() }()
	defer background(ctx, c.pump)()

	if conn.train(ctx) {
		conn.awaitBackoff(ctx)
	}
	for backoff := time.Duration(0); conn.conn.Context().Err() == nil && sleep(ctx, backoff); {
		if c.fallback != nil && !c.l.p.carriesMedia() { // an idle link, which has one stripe, is not worth a handshake
			select {
			case <-c.l.p.mediaWanted:
			case <-conn.conn.Context().Done():
			case <-ctx.Done():
			}
			continue
		}
		backoff = min(2*backoff+minBackoff, maxBackoff)
		next := c.dial(ctx)
		if next == nil {
			continue
		}
		if !next.train(ctx) {
			next.close()
			continue
		}
		c.replace(ctx, conn, next)
		conn, backoff = next, 0
		conn.awaitBackoff(ctx)
	}
}

// replace moves the media to the next connection, and closes the previous one once its last packets have had time to be repaired.
func (c *repairedCarrier) replace(ctx context.Context, previous, next *repairedConn) {
	c.previous.Store(previous)
	c.shim.current.Store(next)
	signal(c.shim.outbox.wake)
	sleep(ctx, slowStartRoundTrips*next.roundTrip())
	c.previous.Store(nil)
	sleep(ctx, 2*next.roundTrip())
	previous.close()
}

// pump moves datagrams from the outbox to quic-go, as fast as the pacer and quic-go's window allow.
func (c *repairedCarrier) pump(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for ctx.Err() == nil {
		sent, delay := c.sendNext()
		if sent {
			continue
		}
		wake := c.shim.outbox.wake
		switch {
		case delay > 0:
			timer.Reset(max(delay, minPacingDelay))
		case c.busy.Load() && c.shim.outbox.isEmpty():
			wake = nil
			timer.Reset(gatherDelay)
		}
		select {
		case <-wake:
		case <-timer.C:
		case <-ctx.Done():
		}
	}
}

// sendNext sends one datagram, or returns how long the pacer holds the next one back.
func (c *repairedCarrier) sendNext() (sent bool, delay time.Duration) {
	conn := c.shim.current.Load()
	if previous := c.previous.Load(); previous != nil && !conn.tracer.hasRoom() && previous.tracer.hasRoom() {
		conn = previous
	}
	if conn.tracer.backlogFull() {
		return false, 0
	}
	p, out := c.l.p, &c.shim.out
	audioDelay, delay, probing := out.pace(int(conn.tracer.backlog.Load()))
	if audioDelay > 0 {
		return false, audioDelay
	}
	classes := Classes
	if delay > 0 || !conn.tracer.hasRoom() {
		classes = Audio + 1
	}
	data, class := c.shim.outbox.get(time.Now(), classes)
	switch {
	case data != nil:
		out.countPayload(len(*data))
		p.stats.outcome(class, len(*data), conn.send(*data))
		release(data)
		return true, 0
	case classes == Classes && (probing || c.warmingUp(conn)):
		out.countPayload(paddingSize)
		return conn.send(wire.Padding(paddingSize)) == nil, 0
	}
	return false, delay
}

// warmingUp reports whether padding should open a connection's window, so that a meeting or a failover does not wait for slow start.
func (c *repairedCarrier) warmingUp(conn *repairedConn) bool {
	if conn.warm || !conn.inSlowStart() || !c.l.p.carriesMedia() {
		return false
	}
	stats := conn.conn.ConnectionStats()
	conn.warm = c.shim.out.budget.Load() > 0 || 8*float64(stats.CongestionWindow) >= 2*startBitrate*stats.MinRTT.Seconds()
	return !conn.warm
}

// background runs f until the returned function is called, which waits for f to end.
func background(ctx context.Context, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}
