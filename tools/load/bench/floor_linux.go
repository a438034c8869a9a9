package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"slices"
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
	for range s.people() {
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
		costs = append(costs, f.run(f.bursts(s, p, b.Window)))
	}
	return rangeOf(costs).Median, ctx.Err()
}

// floor sends the packets of publishers to their receivers, once a millisecond.
type floor struct {
	tx      edgesocket.Sender
	routes  []*edgesocket.Route // by client
	sent    int
	payload [edgesocket.MaxDatagramSize]byte
}

// fanOut is packets for the same receivers.
type fanOut struct {
	routes []*edgesocket.Route
	sizes  []int
}

func (f *fanOut) WriteRTP(packet []byte) error {
	if len(packet) > headerSize+len(opusSilence) { // silence need not be delivered
		f.sizes = append(f.sizes, len(packet)+16) // with the SRTP tag
	}
	return nil
}

// connect returns a scenario's publishers, and what they write to. Those of a single room share their receivers.
func (f *floor) connect(s Scenario, p plan) (publishers []*publisher, outs []*fanOut) {
	outs = []*fanOut{{routes: f.routes[:s.listeners()]}}
	for i := range s.Senders {
		publisher := newPublisher(i, s.Senders, p, p.codec, 1, make([]uint32, p.encodings))
		publisher.to = outs[0]
		publishers = append(publishers, publisher)
	}
	for _, meeting := range s.publishers(p) {
		routes := f.routes[len(publishers):][:len(meeting)]
		for k, publisher := range meeting {
			out := &fanOut{routes: slices.Concat(routes[:k], routes[k+1:])}
			publisher.to = out
			outs = append(outs, out)
		}
		publishers = append(publishers, meeting...)
	}
	return publishers, outs
}

type burst struct {
	at   time.Duration
	outs []fanOut
}

func (f *floor) bursts(s Scenario, p plan, length time.Duration) (all []burst) {
	publishers, outs := f.connect(s, p)
	for _, publisher := range publishers {
		publisher.begin(0)
	}
	for at := time.Duration(0); at < length; at += time.Millisecond {
		for _, publisher := range publishers {
			_, _, _ = publisher.send(at, time.Now()) // the writer never fails
		}
		b := burst{at: at}
		for _, out := range outs {
			if len(out.sizes) > 0 {
				b.outs = append(b.outs, *out)
				out.sizes = nil
			}
		}
		if len(b.outs) > 0 {
			all = append(all, b)
		}
	}
	return all
}

// run returns the CPU time per packet.
func (f *floor) run(bursts []burst) time.Duration {
	f.sent = 0
	start, before := time.Now(), threadCPU()
	for _, b := range bursts {
		if wait := b.at - time.Since(start); wait > 0 {
			spec := unix.NsecToTimespec(int64(wait))
			_ = unix.Nanosleep(&spec, nil) // an early end only shifts the burst
		}
		for _, out := range b.outs {
			f.push(out.routes, out.sizes)
		}
		f.tx.Send()
	}
	return (threadCPU() - before) / time.Duration(f.sent)
}

// push pads packets that differ by a byte, as the node does.
func (f *floor) push(routes []*edgesocket.Route, sizes []int) {
	for _, to := range routes {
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
}

func threadCPU() time.Duration {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &ts) // every kernel has this clock
	return time.Duration(ts.Nano())
}
