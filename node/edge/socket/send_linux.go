package socket

import (
	"encoding/binary"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	maxSegments = 48 // per GSO datagram
	maxGSOBytes = 60_000
)

// maxSendWait bounds the total time that a sender blocks on a full socket within any period of twice that length,
// because other goroutines wait for the sender.
const maxSendWait = 50 * time.Millisecond

// batchSender writes batches with sendmmsg without allocating. It is used by one goroutine at a time: the one that
// sends for its shard.
type batchSender struct {
	fd int

	messages        [BatchSize]message
	controls        [BatchSize][controlSize]byte
	vectors         [8 * BatchSize]unix.Iovec
	segments        [BatchSize]segments
	n               int // messages in use
	used            int // vectors in use
	done            int // messages sent
	failed          int
	waited          time.Duration // since waitPeriodStart
	waitPeriodStart time.Time

	gso          bool // the kernel supports UDP_SEGMENT
	sendmmsg     func(fd int, m []message) (int, syscall.Errno)
	waitWritable func(fd int, timeout time.Duration) bool
}

// segments describes the packets that make up one outgoing message.
type segments struct {
	to    *Route
	size  int // of every segment but the last
	total int
	count int
	ended bool // no segment may be appended
}

func (s *batchSocket) Sender() Sender {
	_, err := unix.GetsockoptInt(s.fd, unix.SOL_UDP, unix.UDP_SEGMENT)
	return &batchSender{fd: s.fd, sendmmsg: sendMessages, waitWritable: pollWritable, gso: err == nil}
}

// Close makes every further send fail.
func (t *batchSender) Close() { t.fd = -1 }

// GSOEnabled reports whether packets of equal size leave as one datagram.
func (t *batchSender) GSOEnabled() bool { return t.gso }

// DisableGSO makes every packet leave as its own datagram.
func (t *batchSender) DisableGSO() { t.gso = false }

func (t *batchSender) Full() bool { return t.n == BatchSize || t.used == len(t.vectors) }

// Push adds a datagram to the next Send. The data must not change until then.
func (t *batchSender) Push(to *Route, data []byte) {
	if len(data) == 0 {
		return
	}
	v := &t.vectors[t.used]
	v.Base = &data[0]
	v.SetLen(len(data))
	t.used++
	if t.gso && t.n > 0 && !to.noGSO.Load() {
		g := &t.segments[t.n-1]
		if g.to == to && !g.ended && len(data) <= g.size && g.count < maxSegments && g.total+len(data) <= maxGSOBytes {
			g.count++
			g.total += len(data)
			g.ended = len(data) < g.size
			t.messages[t.n-1].header.SetIovlen(g.count)
			return
		}
	}
	t.segments[t.n] = segments{to: to, size: len(data), total: len(data), count: 1}
	h := &t.messages[t.n].header
	h.Name, h.Namelen = &to.name[0], to.nameLen
	h.Iov = v
	h.SetIovlen(1)
	t.n++
}

// Send sends the pushed datagrams and returns how many failed.
func (t *batchSender) Send() int {
	if t.n == 0 {
		return 0
	}
	for i := range t.n {
		g, h := &t.segments[i], &t.messages[i].header
		c := &t.controls[i]
		copy(c[:], g.to.control[:g.to.controlLen])
		size := g.to.controlLen
		if g.count > 1 {
			binary.NativeEndian.PutUint16(putControl(c[:], size, unix.SOL_UDP, unix.UDP_SEGMENT, 2), uint16(g.size))
			size += unix.CmsgSpace(2)
		}
		h.Control = &c[0]
		h.SetControllen(size)
	}
	t.done, t.failed = 0, 0
	t.sendAll()
	for i := range t.n {
		t.segments[i].to = nil
		t.messages[i].header.Name, t.messages[i].header.Iov = nil, nil
	}
	clear(t.vectors[:t.used])
	t.n, t.used = 0, 0
	return t.failed
}

// sendAll sends the prepared messages.
func (t *batchSender) sendAll() {
	for t.done < t.n {
		n, err := t.sendmmsg(t.fd, t.messages[t.done:t.n])
		switch {
		case err == 0:
			t.done += n
		case err == unix.EINTR:
		case err == unix.EAGAIN:
			if !t.wait() {
				for _, g := range t.segments[t.done:t.n] {
					t.failed += g.count
				}
				return
			}
		case t.segments[t.done].count > 1:
			// EIO comes from a driver without checksum offload and affects every datagram. Other errors concern one
			// route, for example when its MTU is too small for the segments.
			if err == unix.EIO {
				t.DisableGSO()
			} else {
				t.segments[t.done].to.noGSO.Store(true)
			}
			t.sendUnsegmented(t.done)
			t.done++
		default:
			t.failed++
			t.done++
		}
	}
}

// wait blocks until the socket is writable, within maxSendWait, and reports whether it is.
func (t *batchSender) wait() bool {
	now := time.Now()
	if now.Sub(t.waitPeriodStart) > 2*maxSendWait {
		t.waitPeriodStart, t.waited = now, 0
	}
	left := maxSendWait - t.waited
	if left < time.Millisecond {
		return false
	}
	writable := t.waitWritable(t.fd, left)
	t.waited += time.Since(now)
	return writable
}

// pollWritable waits for the socket and reports whether a retry is worthwhile.
func pollWritable(fd int, timeout time.Duration) bool {
	n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, int(timeout/time.Millisecond))
	return err == unix.EINTR || err == nil && n > 0
}

// sendUnsegmented sends the segments of a message one by one.
func (t *batchSender) sendUnsegmented(i int) {
	one := t.messages[i : i+1]
	vectors := unsafe.Slice(one[0].header.Iov, t.segments[i].count)
	one[0].header.SetControllen(t.segments[i].to.controlLen)
	one[0].header.SetIovlen(1)
	for j := range vectors {
		one[0].header.Iov = &vectors[j]
		if n, err := t.sendmmsg(t.fd, one); err != 0 || n != 1 {
			t.failed++
		}
	}
}

// sendMessages is sendmmsg(2). It does not block, so it bypasses the scheduler, which would wake sysmon every time.
func sendMessages(fd int, m []message) (int, syscall.Errno) {
	n, _, err := unix.RawSyscall6(unix.SYS_SENDMMSG, uintptr(fd), uintptr(unsafe.Pointer(&m[0])), uintptr(len(m)), unix.MSG_DONTWAIT, 0, 0)
	return int(n), err
}
