package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	edgesocket "github.com/atoll-mesh/atoll/node/edge/socket"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// measureFloor returns the CPU time per packet of a thread that only sends a scenario's datagrams, at their times, with sendmmsg and GSO.
// It neither receives nor encrypts.
func (b Bench) measureFloor(ctx context.Context, s Scenario, pool *udppool.Pool) (cost time.Duration, err error) {
	p, err := s.plan()
	if err != nil {
		return 0, err
	}
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		return 0, fmt.Errorf("open the floor's socket: %w", err)
	}
	sock, err := edgesocket.Open(conn)
	if err != nil {
		return 0, err
	}
	defer func() {
		sock.Stop()
		err = errors.Join(err, sock.Close())
	}()
	f := &floor{tx: sock.Sender()}
	for range s.listeners() {
		c, err := pool.ListenPacket("127.0.0.1:0")
		if err != nil {
			return 0, err
		}
		defer func() { _ = c.Close() }()
		f.routes = append(f.routes, sock.Route(netip.MustParseAddrPort(c.LocalAddr().String()), netip.Addr{}))
	}
	pool.Gather(!b.WakeReceivers)
	defer pool.Gather(false)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var costs []time.Duration
	for range b.Windows {
		costs = append(costs, f.run(s.Senders, p, b.Window))
	}
	return rangeOf(costs).Median, ctx.Err()
}

// floor takes the packets of publishers, and sends each to all routes once its frame is complete.
type floor struct {
	tx      edgesocket.Sender
	routes  []*edgesocket.Route
	sizes   []int
	sent    int
	payload [edgesocket.MaxDatagramSize]byte
}

func (f *floor) WriteRTP(packet []byte) error {
	f.sizes = append(f.sizes, len(packet)+16) // with the SRTP tag
	return nil
}

// run returns the CPU time per packet. It leaves out the time in which the publishers make their packets.
func (f *floor) run(senders int, p plan, length time.Duration) time.Duration {
	var publishers []*publisher
	for i := range senders {
		publisher := newPublisher(i, senders, p, p.codec, 1, make([]uint32, p.encodings))
		publisher.to = f
		publisher.begin(0)
		publishers = append(publishers, publisher)
	}
	type burst struct {
		at    time.Duration
		sizes []int
	}
	var bursts []burst
	for at := time.Duration(0); at < length; at += time.Millisecond {
		for _, publisher := range publishers {
			_, _, _ = publisher.send(at, time.Now()) // the writer never fails
		}
		if len(f.sizes) > 0 {
			bursts, f.sizes = append(bursts, burst{at, f.sizes}), nil
		}
	}
	f.sent = 0
	start, before := time.Now(), threadCPU()
	for _, b := range bursts {
		if wait := b.at - time.Since(start); wait > 0 {
			spec := unix.NsecToTimespec(int64(wait))
			_ = unix.Nanosleep(&spec, nil) // an early end only shifts the burst
		}
		f.send(b.sizes)
	}
	return (threadCPU() - before) / time.Duration(f.sent)
}

// send pads packets that differ by a byte, as the node does.
func (f *floor) send(sizes []int) {
	for _, to := range f.routes {
		for i, size := range sizes {
			if i > 0 && size-sizes[i-1] <= 1 && sizes[i-1]-size <= 1 {
				size, sizes[i] = sizes[i-1], sizes[i-1]
			}
			if f.tx.Full() {
				f.tx.Send()
			}
			f.tx.Push(to, f.payload[:size])
			f.sent++
		}
	}
	f.tx.Send()
}

func threadCPU() time.Duration {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &ts) // every kernel has this clock
	return time.Duration(ts.Nano())
}
