package link

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/netip"
	"sync/atomic"
	"time"
)

// plainCarrier sends a link's media over one QUIC connection on the socket itself, without repair.
type plainCarrier struct {
	l  *control
	up atomic.Bool
	to atomic.Pointer[netip.AddrPort] // where the connection was dialled
}

func (c *plainCarrier) ready() bool     { return c.up.Load() }
func (c *plainCarrier) peerMoved() bool { return c.ready() && c.l.p.movedFrom(*c.to.Load()) }

func (c *plainCarrier) run(ctx context.Context) {
	p := c.l.p
	p.out.setLimits(plainLimits)
	stop := func() {}
	defer func() {
		c.up.Store(false)
		stop()
	}()
	backoff := minBackoff
	wait := func() {
		p.sleep(backoff/2+rand.N(backoff/2), ctx.Done())
		backoff = min(2*backoff, maxBackoff)
	}
	for ctx.Err() == nil {
		sender := c.dial(ctx)
		if sender == nil {
			wait()
			continue
		}
		stop()
		stopPump := background(ctx, func(ctx context.Context) { c.pump(ctx, sender) })
		stop = func() {
			sender.close()
			stopPump()
		}
		c.up.Store(true)
		start := time.Now()
		select {
		case <-sender.conn.Context().Done():
			c.up.Store(false)
			if time.Since(start) > stableDuration {
				backoff = minBackoff
			}
			wait()
		case <-ctx.Done():
		}
	}
}

// dial logs the error and returns nil if it fails.
func (c *plainCarrier) dial(ctx context.Context) *datagramSender {
	p := c.l.p
	tracer, to := newTracer(p.out.wake), p.mediaAddr(c.l.conn)
	conn, err := p.e.dial(ctx, p.e.direct.transport, p.name, udpAddr(to), protocolMedia, mediaConfig(minPacketSize, tracer), true)
	if err == nil {
		p.setLastError(nil)
		c.to.Store(&to)
		return &datagramSender{conn: conn, tracer: tracer}
	}
	if ctx.Err() == nil {
		p.setLastError(err)
		p.e.errorLog.warn("no media connection", p.name, c.l.conn.RemoteAddr(), err)
	}
	return nil
}

// pump moves datagrams from the outbox to one connection.
func (c *plainCarrier) pump(ctx context.Context, sender *datagramSender) {
	p := c.l.p
	for {
		for !sender.tracer.backlogFull() {
			data, class := p.out.get(time.Now(), Classes)
			if data == nil {
				break
			}
			err := sender.send(*data)
			p.stats.outcome(class, len(*data), err)
			release(data)
			if err != nil && !errors.Is(err, errTooLarge) {
				return
			}
		}
		select {
		case <-p.out.wake:
		case <-ctx.Done():
			return
		}
	}
}
