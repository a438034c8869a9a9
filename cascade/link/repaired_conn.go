package link

import (
	"bytes"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	maxTrainingRounds = 12
	maxTrainingPacket = 32 // bytes; a QUIC packet with an RTP header in it has more
	trainingSteps     = 8  // of a round, each a quarter of a round trip
	quicMaxAckDelay   = 25 * time.Millisecond
)

// repairedConn is a sending media connection over a shim. To quic-go it is also the connection's remote address.
type repairedConn struct {
	shimAddr
	datagramSender
	out  *shimSender
	warm bool // the pump has ended the warm-up

	withhold atomic.Bool // the next training packet
	withheld atomic.Pointer[[]byte]
}

func dialRepaired(ctx context.Context, s *shim) (*repairedConn, error) {
	p := s.peer
	c := &repairedConn{shimAddr: shimAddr(p.name), out: &s.out}
	c.tracer = newTracer(s.outbox.wake)
	c.tracer.onGap = c.release
	conn, err := p.e.dial(ctx, p.e.repaired.transport, p.name, c, protocolMedia, mediaConfig(repair.MaxBody, c.tracer), true)
	if err != nil {
		return nil, fmt.Errorf("dial with loss repair: %w", err)
	}
	c.conn = conn
	return c, nil
}

func (c *repairedConn) writeQUIC(packet []byte) {
	more := c.tracer.written(packet)
	if len(packet) <= maxTrainingPacket && c.withhold.CompareAndSwap(true, false) {
		c.withheld.Store(new(bytes.Clone(packet)))
		packet = nil
	}
	c.out.send(packet, more)
}

// release sends the withheld packet.
func (c *repairedConn) release() {
	if packet := c.withheld.Swap(nil); packet != nil {
		c.out.send(*packet, false)
	}
}

// inSlowStart reports whether the connection is trained and has not backed off since.
func (c *repairedConn) inSlowStart() bool {
	return c.tracer.trained.Load() && !c.tracer.degraded.Load()
}

// roundTrip returns how long an acknowledgement may take.
func (c *repairedConn) roundTrip() time.Duration {
	stats := c.conn.ConnectionStats()
	return max(stats.SmoothedRTT, stats.LatestRTT) + quicMaxAckDelay
}

// train teaches quic-go to wait for repaired packets, and reports whether the connection is still in slow start afterwards. quic-go relaxes
// its loss detection by one step for each packet that it wrongly declared lost, and undoes the back-off only if no second one overlaps it.
// Real loss would come too densely for that, so train withholds one byte of padding at a time, until an acknowledgement shows the gap.
func (c *repairedConn) train(ctx context.Context) bool {
	for range maxTrainingRounds {
		if c.tracer.trained.Load() {
			signal(c.tracer.progress) // for the warm-up
			return true
		}
		c.awaitWindow(ctx)
		c.withhold.Store(true)
		for range trainingSteps {
			if !c.tracer.backlogFull() && c.enqueue(wire.Padding(1)) != nil || !sleep(ctx, c.roundTrip()/4) {
				return false
			}
		}
		c.withhold.Store(false)
		c.release()
		if !c.recovers(ctx) {
			return false
		}
	}
	return c.tracer.trained.Load()
}

// awaitWindow lets slow start catch up with the media first, because the window does not grow during a training round.
func (c *repairedConn) awaitWindow(ctx context.Context) {
	sleep(ctx, c.roundTrip()/4)
	for i := 0; i < slowStartRoundTrips && !c.tracer.hasRoom() && !c.tracer.degraded.Load(); i++ {
		sleep(ctx, c.roundTrip())
	}
}

// recovers waits for quic-go to undo a back-off, and reports whether it did.
func (c *repairedConn) recovers(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 3*c.roundTrip())
	defer cancel()
	for c.tracer.degraded.Load() {
		select {
		case <-c.tracer.changed:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// awaitBackoff returns when quic-go has backed off for good, or the connection or the context has ended.
func (c *repairedConn) awaitBackoff(ctx context.Context) {
	for c.recovers(ctx) {
		select {
		case <-c.tracer.changed:
		case <-c.conn.Context().Done():
			return
		case <-ctx.Done():
			return
		}
	}
}

// sleep waits, and reports whether the context lasted.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
