// Package udppool provides the load generator's sockets: many loopback UDP sockets that one goroutine reads in batches,
// so that generating the load does not distort the measurement.
//
// A pool is event-driven or polling ([Pool.Gather]). Event-driven, it reads as soon as a packet arrives, which joins
// need. Polling, it reads every few milliseconds. Arrival times come from the kernel (SO_TIMESTAMPNS) and stay exact,
// and no packet causes a wake-up, which on loopback, unlike on a network, the sending server would pay for.
//
// SRTP and SRTCP (RFC 7983) go straight to the function set with Divert, on the pool's goroutine. Everything else is
// returned by ReadFrom.
package udppool

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	batchSize        = 64
	maxDatagramSize  = 65536 // with GRO, one datagram holds several packets
	controlSize      = 64
	readQueueLen     = 256 // datagrams queued for ReadFrom; more are dropped
	socketBufferSize = 4 << 20
	// pollInterval is a fraction of the time that a default socket buffer holds.
	pollInterval = 4 * time.Millisecond
	// epollTimeoutMS bounds an event-driven wait, so that the pool notices Close.
	epollTimeoutMS = 50
)

// Pool reads sockets, and implements participant.Network. It is safe for concurrent use.
type Pool struct {
	epoll   int
	polling atomic.Bool
	gro     atomic.Bool
	closed  atomic.Bool
	done    sync.WaitGroup

	mu    sync.RWMutex // write-locked while a descriptor closes, so that a reused one is never read
	conns map[int32]*Conn

	messages [batchSize]message
	vectors  [batchSize]unix.Iovec
	controls [batchSize][controlSize]byte
	names    [batchSize][unix.SizeofSockaddrInet4]byte
	buffers  [batchSize][maxDatagramSize]byte
}

// message is struct mmsghdr of recvmmsg(2).
type message struct {
	header unix.Msghdr
	len    uint32
}

// NewPool returns an event-driven pool without sockets.
func NewPool() (*Pool, error) {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("make socket pool: %w", err)
	}
	p := &Pool{epoll: epoll, conns: make(map[int32]*Conn)}
	for i := range p.messages {
		v := &p.vectors[i]
		v.Base = &p.buffers[i][0]
		v.SetLen(maxDatagramSize)
		h := &p.messages[i].header
		h.Iov = v
		h.SetIovlen(1)
		h.Control = &p.controls[i][0]
		h.Name = &p.names[i][0]
	}
	p.done.Go(p.run)
	return p, nil
}

// Gather switches between polling (true) and event-driven reading.
func (p *Pool) Gather(yes bool) { p.polling.Store(yes) }

// Whole enables UDP GRO on sockets opened from now on. They receive segmented datagrams whole and split them here, at
// no cost to the sender, as if a network card had done it.
func (p *Pool) Whole(yes bool) { p.gro.Store(yes) }

// Addr returns the loopback address.
func (p *Pool) Addr() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

// Dial connects on the host's network.
func (p *Pool) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, address)
}

// ListenPacket opens a UDP socket, which the caller closes.
func (p *Pool) ListenPacket(address string) (net.PacketConn, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil || !at.Addr().Is4() {
		return nil, fmt.Errorf("listen on %q: an address of IPv4 is needed", address)
	}
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open socket: %w", err)
	}
	c := &Conn{pool: p, fd: fd, in: make(chan arrival, readQueueLen), ended: make(chan struct{})}
	if err := c.prepare(at); err != nil {
		_ = unix.Close(fd)
		return nil, fmt.Errorf("listen on %s: %w", address, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns[int32(fd)] = c
	if err := unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)}); err != nil {
		delete(p.conns, int32(fd))
		_ = unix.Close(fd)
		return nil, fmt.Errorf("listen on %s: %w", address, err)
	}
	return c, nil
}

// Close closes the pool. The caller must close its sockets first.
func (p *Pool) Close() {
	p.closed.Store(true)
	p.done.Wait()
	_ = unix.Close(p.epoll)
}

func (p *Pool) run() {
	var events [256]unix.EpollEvent
	for !p.closed.Load() {
		timeout := epollTimeoutMS
		if p.polling.Load() {
			time.Sleep(pollInterval)
			timeout = 0
		}
		n, err := unix.EpollWait(p.epoll, events[:], timeout)
		if err != nil && !errors.Is(err, unix.EINTR) {
			panic(fmt.Sprintf("wait for sockets: %v", err)) // the descriptor is ours
		}
		for _, e := range events[:max(0, n)] {
			p.drain(e.Fd)
		}
	}
}

func (p *Pool) drain(fd int32) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	c := p.conns[fd]
	if c == nil {
		return
	}
	for {
		for i := range p.messages {
			p.messages[i].header.SetControllen(controlSize)
			p.messages[i].header.Namelen = unix.SizeofSockaddrInet4
		}
		n, _, err := unix.Syscall6(unix.SYS_RECVMMSG, uintptr(fd), uintptr(unsafe.Pointer(&p.messages[0])), batchSize, unix.MSG_DONTWAIT, 0, 0)
		if err != 0 {
			return // nothing to read, or a queued error that is now cleared
		}
		for i := range int(n) {
			m := &p.messages[i]
			c.deliver(p.buffers[i][:m.len], p.names[i][:m.header.Namelen], p.controls[i][:m.header.Controllen])
		}
		if n < batchSize {
			return
		}
	}
}

// parseControl returns a datagram's kernel receive time and its GRO segment size, which is 0 for a single packet.
func parseControl(b []byte) (at time.Time, segmentSize int) {
	for len(b) >= unix.SizeofCmsghdr {
		h := (*unix.Cmsghdr)(unsafe.Pointer(&b[0]))
		size := int(h.Len)
		if size < unix.SizeofCmsghdr || size > len(b) {
			break
		}
		data := b[unix.CmsgLen(0):size]
		switch {
		case h.Level == unix.SOL_SOCKET && h.Type == unix.SO_TIMESTAMPNS && len(data) >= int(unsafe.Sizeof(unix.Timespec{})):
			at = time.Unix((*unix.Timespec)(unsafe.Pointer(&data[0])).Unix())
		case h.Level == unix.SOL_UDP && h.Type == unix.UDP_GRO && len(data) >= 4:
			segmentSize = int(*(*int32)(unsafe.Pointer(&data[0])))
		}
		b = b[min(len(b), unix.CmsgSpace(size-unix.CmsgLen(0))):]
	}
	if at.IsZero() {
		at = time.Now()
	}
	return at, segmentSize
}
