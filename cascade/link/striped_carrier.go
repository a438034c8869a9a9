package link

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link/internal/stripe"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// balanceInterval is how often a link that has several stripes, or needs them, moves flows between them.
const balanceInterval = 100 * time.Millisecond

// busyBitrate is that of about one frame per gatherDelay.
const busyBitrate = 20e6

// probeHeadroom is more than an estimate grows in a balanceInterval.
const probeHeadroom = 1.1

// stripedCarrier spreads a busy link's flows over several repaired carriers. Each has its own outbox, QUIC connection, shim and rate
// controller, so they share neither a congestion window nor a core.
type stripedCarrier struct {
	*repairedCarrier // the first stripe, which alone has a fallback
	stripes          [stripe.Max]*repairedCarrier
	routes           [stripe.Buckets]atomic.Uint32 // index into stripes
	offered          atomic.Int64                  // bytes
	active           chan struct{}                 // offered is no longer 0
}

func newStripedCarrier(l *control, shims []*shim) *stripedCarrier {
	c := &stripedCarrier{repairedCarrier: newRepairedCarrier(l, shims[0]), active: make(chan struct{}, 1)}
	c.stripes[0] = c.repairedCarrier
	for i := 1; i < stripe.Max; i++ {
		c.stripes[i] = &repairedCarrier{l: l, shim: shims[i], renewal: make(chan struct{}, 1)}
	}
	return c
}

func (c *stripedCarrier) outbox(datagram []byte) *outbox {
	if size := int64(len(datagram)); c.offered.Add(size) == size {
		signal(c.active)
	}
	return c.stripes[c.routes[stripe.Bucket(wire.SubOf(datagram))].Load()].shim.outbox
}

func (c *stripedCarrier) renew() {
	for _, s := range c.stripes {
		s.renew()
	}
}

// budget returns the lowest bitrate of the link at which a stripe reaches its own.
func (c *stripedCarrier) budget() (bitrate int) {
	for _, s := range c.stripes {
		if own, buckets := s.budget(), int(s.shim.buckets.Load()); own > 0 && buckets > 0 {
			if whole := own * stripe.Buckets / buckets; bitrate == 0 || whole < bitrate {
				bitrate = whole
			}
		}
	}
	return bitrate
}

// report sums up the stripes. The shares of loss are those of the first.
func (c *stripedCarrier) report() CarrierReport {
	sum := c.repairedCarrier.report()
	if !sum.Repairing {
		return sum
	}
	for _, s := range c.stripes[1:] {
		r := s.shim.out.report()
		sum.Packets += r.Packets
		sum.Lost += r.Lost
		sum.Unrecovered += r.Unrecovered
		if sum.Estimate > 0 && s.shim.buckets.Load() > 0 {
			sum.Estimate += r.Estimate
		}
	}
	return sum
}

func (c *stripedCarrier) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { c.repairedCarrier.run(ctx) })
	var stops [stripe.Max]func()
	defer func() {
		for i := range stops {
			c.setRunning(ctx, &stops, i, false)
		}
	}()
	table, last := stripe.NewTable(), time.Now()
	for interval := idleCheckInterval; sleep(ctx, interval); {
		now := time.Now()
		var ready [stripe.Max]bool
		for i, s := range c.stripes {
			conn := s.shim.current.Load()
			ready[i] = i == 0 || conn != nil && (conn.tracer.trained.Load() || table.Count(i) > 0)
		}
		bitrate := int(8 * float64(c.offered.Swap(0)) / now.Sub(last).Seconds())
		table.Update(now, bitrate, ready)
		for bucket := range c.routes {
			c.routes[bucket].Store(uint32(table.Stripe(bucket)))
		}
		last, interval = now, idleCheckInterval
		for i, s := range c.stripes {
			s.shim.buckets.Store(int32(table.Count(i)))
			s.busy.Store(bitrate*table.Count(i)/stripe.Buckets >= busyBitrate)
			if i > 0 && c.setRunning(ctx, &stops, i, table.Needs(now, i)) {
				interval = balanceInterval
			}
		}
		c.limitProbing()
		if bitrate == 0 && interval == idleCheckInterval {
			select {
			case <-c.active:
			case <-ctx.Done():
			}
			last = time.Now()
		}
	}
}

// limitProbing lets only the stripes probe that hold the link's budget down. The padding of the others would take the path from them.
func (c *stripedCarrier) limitProbing() {
	ceiling := int64(probeHeadroom * float64(c.budget()))
	for _, s := range c.stripes {
		s.shim.ceiling.Store(ceiling)
	}
}

// setRunning starts or stops a stripe other than the first, and returns on.
func (c *stripedCarrier) setRunning(ctx context.Context, stops *[stripe.Max]func(), i int, on bool) bool {
	switch {
	case on && stops[i] == nil:
		stops[i] = background(ctx, c.stripes[i].run)
	case !on && stops[i] != nil:
		stops[i]()
		stops[i] = nil
		c.stripes[i].shim.outbox.dropAll()
	}
	return on
}
