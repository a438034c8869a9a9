package link

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	maxQueued     = 8 << 20 // bytes in all send queues
	maxIdleBuffer = 64 << 10
	minReadSize   = 4 << 10
)

// control is a control connection that has exchanged Hellos.
type control struct {
	p       *peer
	conn    *quic.Conn
	stream  *quic.Stream // carried the Hellos
	hello   wire.Hello
	version uint16
	ctx     context.Context // ends when serve does
	cancel  context.CancelFunc
	lanes   [wire.Lanes]lane
	queued  atomic.Int64
	media   *stripedCarrier
	recheck chan struct{} // the peer's address may have changed
	revived chan struct{} // the peer came alive
	ready   chan struct{} // closed after LinkUp
	done    chan struct{} // closed after LinkDown
	opened  atomic.Uint32 // bitmap of the lanes that the peer has opened

	mu      sync.Mutex
	ended   bool
	reason  error
	running sync.WaitGroup
	inbound []*quic.Conn // media connections of the peer, oldest first
	proofs  wire.Proofs  // the peer's latest

	deliverMu sync.Mutex // serialises Handler.Datagram
}

// lane is the send queue of one lane.
type lane struct {
	mu     sync.Mutex
	queued []byte
	open   bool
	wake   chan struct{}
}

// newer orders Hellos by start time, then by send time.
func newer(a, b wire.Hello) bool {
	if a.Started != b.Started {
		return a.Started > b.Started
	}
	return a.Clock > b.Clock
}

// newControl validates the peer's Hello and returns the link.
func (p *peer) newControl(conn *quic.Conn, shims []*shim, stream *quic.Stream, hello wire.Hello) (*control, error) {
	version, err := p.e.negotiate(p.name, hello, time.Now())
	if err != nil {
		return nil, err
	}
	l := &control{
		p: p, conn: conn, stream: stream, hello: hello, version: version,
		recheck: make(chan struct{}, 1), revived: make(chan struct{}, 1),
		ready: make(chan struct{}), done: make(chan struct{}),
	}
	l.ctx, l.cancel = context.WithCancel(conn.Context())
	for i := range l.lanes {
		l.lanes[i].wake = make(chan struct{}, 1)
	}
	l.media = newStripedCarrier(l, shims)
	return l, nil
}

// serve runs a link from LinkUp to LinkDown.
func (l *control) serve() {
	p := l.p
	if p.previous != nil {
		<-p.previous.done
	}
	p.out.dropAll()
	p.up.Store(l)
	p.monitor.onLinkUp()
	if p.e.rekeyed.Load() || len(p.e.cfg.Keyring.Secrets()) > 1 {
		l.rekey()
	}
	p.e.mu.Lock()
	p.e.broadcastChange()
	p.e.mu.Unlock()
	p.e.cfg.Handler.LinkUp(p.name, l.hello)
	close(l.ready)
	l.start(l.acceptLanes)
	l.start(l.readHelloStream)
	l.start(func() { l.media.run(l.ctx) })
	l.wait()

	p.up.Store(nil)
	l.mu.Lock()
	l.ended = true
	p.monitor.onLinkDown(l.reason != nil)
	if l.reason == nil {
		l.reason = describeError(context.Cause(l.conn.Context()))
	}
	reason := l.reason
	l.mu.Unlock()
	l.cancel()
	l.running.Wait()
	p.out.dropAll()
	p.e.cfg.Handler.LinkDown(p.name, reason)
	p.uninstall(l)
}

// wait blocks until the link has ended.
func (l *control) wait() {
	p := l.p
	for {
		select {
		case <-l.conn.Context().Done():
			return
		case <-p.ctx.Done():
			code, cause := codeNotMember, errNotMember
			if p.e.ctx.Err() != nil {
				code, cause = codeShutdown, errShutdown
			}
			l.fail(code, cause)
			return
		case <-l.revived:
			_ = l.stream.TryWriteAll([]byte{0}) // if this would block, earlier bytes are still in flight
		case <-l.recheck:
			if p.e.self < p.name && p.movedFrom(addrPort(l.conn.RemoteAddr())) {
				l.fail(codeReplaced, errMoved)
				return
			}
			if l.media.peerMoved() {
				l.media.renew()
			}
		}
	}
}

// start runs f in a goroutine that serve waits for, unless the link has ended.
func (l *control) start(f func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended {
		return false
	}
	l.running.Go(f)
	return true
}

// fail closes the connection. Only the first reason is kept.
func (l *control) fail(code quic.ApplicationErrorCode, cause error) {
	l.mu.Lock()
	if l.reason == nil && l.conn.Context().Err() == nil {
		l.reason = cause
	}
	l.mu.Unlock()
	_ = l.conn.CloseWithError(code, fmt.Sprintf("%.200v", cause))
}

// onAlive is called when the peer has come alive again.
func (l *control) onAlive(longOutage bool) {
	select {
	case l.revived <- struct{}{}:
	default:
	}
	if longOutage {
		l.media.renew()
	}
}

// readHelloStream drains the stream of the Hellos, which may only carry zeros.
func (l *control) readHelloStream() {
	var b [16]byte
	for {
		n, err := l.stream.Read(b[:])
		for _, x := range b[:n] {
			if x != 0 {
				l.fail(codeFraming, errors.New("duplicate hello"))
				return
			}
		}
		if err != nil {
			l.onStreamError(err)
			return
		}
	}
}

// onStreamError closes the connection after one of its streams has failed, unless it is already closed.
func (l *control) onStreamError(err error) {
	var stream *quic.StreamError
	switch {
	case l.ctx.Err() != nil:
	case errors.As(err, &stream), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		l.fail(codeFraming, errors.New("a control stream ended unexpectedly"))
	default:
		l.fail(codeFraming, describeError(err))
	}
}

// send queues a frame.
func (l *control) send(number uint8, f wire.Frame) bool {
	return l.enqueue(number, f, func(queue []byte) []byte { return wire.AppendFramed(queue, f, l.version) })
}

// enqueue queues the encoding of a frame, which appendTo appends.
func (l *control) enqueue(number uint8, f wire.Frame, appendTo func(queue []byte) []byte) bool {
	n := &l.lanes[number]
	n.mu.Lock()
	before := len(n.queued)
	n.queued = appendTo(n.queued)
	added := len(n.queued) - before
	if added > 0 && !n.open {
		n.open = l.start(func() { l.write(number) })
	}
	open := n.open
	n.mu.Unlock()
	if added == 0 {
		l.p.e.errorLog.warn("malformed frame", l.p.name, nil, wire.Valid(f))
		return false
	}
	l.p.stats.framesOut.add(added)
	if l.queued.Add(int64(added)) > maxQueued {
		l.fail(codeOverflow, fmt.Errorf("send queue exceeds %d bytes", maxQueued))
		return false
	}
	select {
	case n.wake <- struct{}{}:
	default:
	}
	return open
}

// write runs the writer of one lane.
func (l *control) write(number uint8) {
	stream, err := l.conn.OpenUniStreamSync(l.ctx)
	if err != nil {
		l.onStreamError(err)
		return
	}
	n := &l.lanes[number]
	sending := []byte{number}
	first := 1
	for {
		if _, err := stream.Write(sending); err != nil {
			l.onStreamError(err)
			return
		}
		l.queued.Add(int64(first - len(sending)))
		first = 0
		for empty := true; empty; {
			n.mu.Lock()
			spare := sending[:0]
			if cap(spare) > maxIdleBuffer {
				spare = nil
			}
			sending = n.queued
			n.queued = spare
			n.mu.Unlock()
			empty = len(sending) == 0
			if empty {
				select {
				case <-n.wake:
				case <-l.ctx.Done():
					return
				}
			}
		}
	}
}

func (l *control) acceptLanes() {
	for {
		stream, err := l.conn.AcceptUniStream(l.ctx)
		if err != nil {
			return
		}
		l.start(func() { l.read(stream) })
	}
}

// read runs the reader of one lane.
func (l *control) read(stream *quic.ReceiveStream) {
	var number [1]byte
	if _, err := io.ReadFull(stream, number[:]); err != nil {
		l.onStreamError(err)
		return
	}
	bit := uint32(1) << number[0]
	if number[0] >= wire.Lanes || l.opened.Or(bit)&bit != 0 {
		l.fail(codeFraming, fmt.Errorf("lane %d does not exist or is already open", number[0]))
		return
	}
	r := reader{stream: stream}
	for {
		frame, err := r.next()
		if err != nil {
			l.onStreamError(err)
			return
		}
		l.p.stats.framesIn.add(len(frame))
		f, err := wire.Parse(frame, l.version)
		switch proofs, isProofs := f.(wire.Proofs); {
		case isProofs:
			l.mu.Lock()
			l.proofs = proofs
			l.mu.Unlock()
		case errors.Is(err, wire.ErrUnknown):
			l.p.stats.unknown.Add(1)
		case err != nil:
			l.p.e.Misbehaved(l.p.name, err)
		default:
			l.p.e.cfg.Handler.Frame(l.p.name, f)
		}
	}
}

// reader splits a stream into frames.
type reader struct {
	stream io.Reader
	buf    []byte // buf[start:] has been read but not returned
	start  int
}

// next returns the next frame, which is valid until the next call. An error is fatal to the stream.
func (r *reader) next() ([]byte, error) {
	for {
		frame, rest, err := wire.Split(r.buf[r.start:])
		if err != nil {
			return nil, err
		}
		if frame != nil {
			r.start = len(r.buf) - len(rest)
			return frame, nil
		}
		switch {
		case len(rest) == 0 && cap(r.buf) > maxIdleBuffer, cap(r.buf) == 0:
			r.buf = make([]byte, 0, minReadSize)
		case r.start > 0:
			r.buf = r.buf[:copy(r.buf[:cap(r.buf)], rest)]
		case len(r.buf) == cap(r.buf):
			r.buf = append(make([]byte, 0, 2*cap(r.buf)), rest...)
		}
		r.start = 0
		n, err := r.stream.Read(r.buf[len(r.buf):cap(r.buf)])
		r.buf = r.buf[:len(r.buf)+n]
		if err != nil && n == 0 {
			return nil, err
		}
	}
}
