package link

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
)

const (
	minBackoff      = 100 * time.Millisecond
	maxBackoff      = 2 * time.Second
	maxBlindBackoff = 30 * time.Second // for a silent peer, whose first heartbeats end the wait
	stableDuration  = 5 * time.Second  // a link that lasted this long resets the back-off
	staleDialAge    = 2 * time.Second  // an attempt this old is canceled when the peer comes alive
	longOutage      = time.Second
	dialJitter      = time.Millisecond // per peer, so that not all are dialled at once
)

// peer is another member.
type peer struct {
	e        *Endpoint
	name     identity.Name
	ctx      context.Context // ends with the membership
	cancel   context.CancelFunc
	out      *outbox
	stats    peerStats
	monitor  monitor
	rtt      atomic.Int64            // smoothed, from heartbeats
	demand   atomic.Int64            // bits per second
	up       atomic.Pointer[control] // set between LinkUp and LinkDown
	previous *control                // from an earlier membership; may not be down yet

	// Each of these belongs to one goroutine of heartbeats.follow.
	appliedStatus   peerStatus
	appliedChanges  uint64
	reportedChanges uint64

	mu           sync.Mutex
	want         Peer
	path         netip.AddrPort
	diedAt       time.Time
	current      *control // the link that is starting, up or ending
	pendingConns int
	dialling     bool
	attempt      dialAttempt
	lastError    string        // why the link or its media connection is down
	redial       chan struct{} // skips the back-off
	mediaWanted  chan struct{} // want.Media has been set
	faults       faults
}

// dialAttempt is a dial in progress. Its address is invalid if there is none.
type dialAttempt struct {
	addr  netip.AddrPort
	start time.Time
	stop  context.CancelFunc
}

func newPeer(e *Endpoint, name identity.Name, before *control) *peer {
	p := &peer{e: e, name: name, previous: before, redial: make(chan struct{}, 1)}
	p.mediaWanted = make(chan struct{}, 1)
	p.out = newOutbox(&p.stats)
	p.monitor.beats = e.heartbeats
	p.monitor.timer = e.timers.newTimer(p.monitor.tick)
	p.monitor.detector = liveness.NewDetector(time.Now(), e.heartbeats.clock, e.self, name, e.cfg.Hello.Started)
	p.ctx, p.cancel = context.WithCancel(e.ctx)
	return p
}

func byName(a, b *peer) int { return strings.Compare(string(a.name), string(b.name)) }

// remove ends the membership, and returns the link that has yet to close.
func (p *peer) remove() *control {
	p.cancel()
	p.monitor.setRunning(false)
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

// set updates the peer's addresses and the use of its link. The endpoint must be open.
func (p *peer) set(want Peer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if want.Equal(p.want) {
		return
	}
	want.Addrs = unmapped(want.Addrs, liveness.MaxAddrs)
	p.monitor.configure(want)
	if want.Media && !p.want.Media {
		signal(p.out.wake) // for the carrier's warm-up
		signal(p.mediaWanted)
	}
	p.want = want
	p.reconcile()
}

func (p *peer) carriesMedia() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.want.Media
}

// onStatus handles a change in the peer's heartbeats.
func (p *peer) onStatus(path netip.AddrPort) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.path = path
	p.dialNow(path.IsValid() && p.attempt.addr != path)
	p.reconcile()
}

// dialNow skips the back-off, and cancels the current attempt if end is set. The lock is held.
func (p *peer) dialNow(end bool) {
	if end && p.attempt.addr.IsValid() {
		p.attempt.stop()
		p.attempt = dialAttempt{}
	}
	select {
	case p.redial <- struct{}{}:
	default:
	}
}

func (p *peer) onLiveness(alive bool, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !alive {
		p.diedAt = now
		return
	}
	long := p.diedAt.IsZero() || now.Sub(p.diedAt) >= longOutage
	p.dialNow(long && now.Sub(p.attempt.start) > staleDialAge)
	if l := p.up.Load(); l != nil {
		l.onAlive(!p.diedAt.IsZero() && now.Sub(p.diedAt) >= longOutage)
	}
}

// onStartTime closes the link if the peer's heartbeats show that it has restarted.
func (p *peer) onStartTime(started uint64) {
	p.mu.Lock()
	l := p.current
	p.mu.Unlock()
	if l != nil && l.hello.Started != started {
		l.fail(codeReplaced, errors.New("the peer restarted"))
	}
}

// reconcile starts dialling, or has the link check the peer's address. The lock is held.
func (p *peer) reconcile() {
	if p.current != nil {
		select {
		case p.current.recheck <- struct{}{}:
		default:
		}
	}
	if p.ctx.Err() == nil && p.e.self < p.name && !p.dialling {
		p.dialling = true
		p.e.running.Go(p.dial)
	}
}

// dial maintains the control connection until the membership ends.
func (p *peer) dial() {
	backoff := minBackoff
	p.sleep(rand.N(dialJitter*time.Duration(1+len(p.e.peers.Load().list))), nil)
	for attempts := 0; p.ctx.Err() == nil; attempts++ {
		p.mu.Lock()
		addr := p.dialAddr(attempts)
		ctx, cancel := context.WithCancel(p.ctx)
		now := time.Now()
		p.attempt = dialAttempt{addr, now, cancel}
		banned := p.faults.banRemaining(now)
		p.mu.Unlock()

		var l *control
		err := error(errNoAddress)
		switch {
		case banned > 0:
			p.sleep(banned, nil)
			cancel()
			continue
		case addr.IsValid():
			l, err = p.connect(ctx, addr)
		}
		canceled := ctx.Err() != nil
		cancel()
		p.mu.Lock()
		p.attempt = dialAttempt{}
		p.mu.Unlock()
		if !canceled {
			p.setLastError(err)
		}
		if err == nil {
			start := time.Now()
			l.serve()
			if time.Since(start) > stableDuration {
				backoff = minBackoff
			}
			attempts = -1
		} else if !canceled {
			p.e.errorLog.warn("no link", p.name, udpAddr(addr), err)
		}
		if p.sleep(backoff/2+rand.N(backoff/2), p.redial) {
			backoff, attempts = minBackoff, -1
			continue
		}
		backoff = min(2*backoff, maxBlindBackoff)
		if p.isHeard() {
			backoff = min(backoff, maxBackoff)
		}
	}
}

// isHeard reports whether the peer's heartbeats arrive.
func (p *peer) isHeard() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.path.IsValid()
}

var errNoAddress = errors.New("no address is known")

func (p *peer) setLastError(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastError = ""
	if err != nil {
		p.lastError = err.Error()
	}
}

func (p *peer) downReason() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lastError
}

// sleep waits for d, and reports whether it was interrupted.
func (p *peer) sleep(d time.Duration, interrupt <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-p.ctx.Done():
	case <-interrupt:
		return true
	}
	return false
}

// dialAddr returns the source address of the heartbeats first, then the others in turn. The lock is held.
func (p *peer) dialAddr(attempts int) netip.AddrPort {
	all := p.want.Addrs
	if p.path.IsValid() && !slices.Contains(all, p.path) || len(all) > 0 && p.path.IsValid() && all[0] != p.path {
		all = append([]netip.AddrPort{p.path}, all...)
	}
	if len(all) == 0 {
		return netip.AddrPort{}
	}
	return all[attempts%len(all)]
}

// firstAddr returns the first advertised address.
func (p *peer) firstAddr() netip.AddrPort {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.want.Addrs) == 0 {
		return netip.AddrPort{}
	}
	return p.want.Addrs[0]
}

// mediaAddr returns the destination of a link's media.
func (p *peer) mediaAddr(control *quic.Conn) netip.AddrPort {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.path.IsValid() {
		return p.path
	}
	return addrPort(control.RemoteAddr())
}

// movedFrom reports whether the peer is no longer at an address that was dialled.
func (p *peer) movedFrom(addr netip.AddrPort) bool {
	addr = netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.path.IsValid() && p.path != addr && !slices.Contains(p.want.Addrs, addr)
}

// connect dials the control connection.
func (p *peer) connect(ctx context.Context, addr netip.AddrPort) (*control, error) {
	conn, err := p.e.dial(ctx, p.e.direct.transport, p.name, udpAddr(addr), protocolControl, clientConfig(), p.isHeard())
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.CloseWithError(codeShutdown, "dial canceled") })
	defer stop()
	l, err := p.clientHandshake(ctx, conn)
	if err == nil {
		err = p.install(l)
	}
	if err != nil {
		_ = conn.CloseWithError(codeMismatch, err.Error())
		return nil, err
	}
	return l, nil
}

// clientHandshake sends this node's Hello and reads the peer's.
func (p *peer) clientHandshake(ctx context.Context, conn *quic.Conn) (*control, error) {
	shims, err := p.e.mux.open(p, conn)
	if err != nil {
		return nil, err
	}
	stream, err := conn.OpenStreamSync(ctx)
	if err != nil {
		return nil, describeError(err)
	}
	_ = stream.SetDeadline(time.Now().Add(pendingConnTimeout + 2*time.Second))
	if _, err := stream.Write(p.e.hello()); err != nil {
		return nil, describeError(err)
	}
	hello, err := readHello(stream)
	if err != nil {
		return nil, describeError(err)
	}
	_ = stream.SetDeadline(time.Time{})
	return p.newControl(conn, shims, stream, hello)
}

func (p *peer) acceptControl(conn *quic.Conn) {
	l, code, err := p.serverHandshake(conn)
	if err != nil {
		if conn.Context().Err() == nil && p.ctx.Err() == nil { // otherwise the peer knows the reason
			p.e.errorLog.warn("refused a link", p.name, conn.RemoteAddr(), err)
		}
		_ = conn.CloseWithError(code, err.Error())
		return
	}
	l.serve()
}

func (p *peer) serverHandshake(conn *quic.Conn) (*control, quic.ApplicationErrorCode, error) {
	if p.name > p.e.self {
		return nil, codeMismatch, errors.New("only the node with the lower name may dial")
	}
	if !p.addPending() {
		return nil, codeReplaced, errors.New("too many concurrent connections")
	}
	defer p.removePending()
	ctx, cancel := context.WithTimeout(p.ctx, handshakeTimeout)
	defer cancel()
	stream, err := conn.AcceptStream(ctx)
	if err != nil {
		return nil, codeFraming, describeError(err)
	}
	_ = stream.SetDeadline(time.Now().Add(2 * handshakeTimeout))
	hello, err := readHello(stream)
	if err != nil {
		return nil, codeFraming, describeError(err)
	}
	shims, err := p.e.mux.open(p, conn)
	if err != nil {
		return nil, codeMismatch, err
	}
	l, err := p.newControl(conn, shims, stream, hello)
	if err != nil {
		return nil, codeMismatch, err
	}
	if err := p.install(l); err != nil {
		return nil, codeReplaced, err
	}
	if _, err := stream.Write(p.e.hello()); err != nil {
		p.uninstall(l)
		return nil, codeFraming, describeError(err)
	}
	_ = stream.SetDeadline(time.Time{})
	return l, 0, nil
}

// addPending counts a connection that is not part of a link yet.
func (p *peer) addPending() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pendingConns >= maxPendingConns || p.faults.banRemaining(time.Now()) > 0 {
		return false
	}
	p.pendingConns++
	return true
}

func (p *peer) removePending() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pendingConns--
}

// install makes l the peer's link, if it is newer than the current one or that one has ended.
func (p *peer) install(l *control) error {
	for {
		p.mu.Lock()
		before := p.current
		if p.ctx.Err() != nil {
			p.mu.Unlock()
			return errNotMember
		}
		if before == nil {
			p.current = l
			p.mu.Unlock()
			return nil
		}
		p.mu.Unlock()
		if before.conn.Context().Err() == nil {
			if !newer(l.hello, before.hello) {
				return errors.New("a newer link exists")
			}
			before.fail(codeReplaced, errors.New("replaced by a newer link"))
		}
		<-before.done
	}
}

func (p *peer) uninstall(l *control) {
	p.mu.Lock()
	p.current = nil
	p.mu.Unlock()
	p.e.mu.Lock()
	if p.e.leaving[p.name] == l {
		delete(p.e.leaving, p.name)
	}
	p.e.mu.Unlock()
	close(l.done)
}

// acceptMedia serves a media connection from the peer once there is a link.
func (p *peer) acceptMedia(conn *quic.Conn) {
	l, err := p.awaitLink(conn)
	if err != nil {
		_ = conn.CloseWithError(codeNotMember, err.Error())
		return
	}
	l.receive(conn)
}

// awaitLink waits for the link that a media connection belongs to.
func (p *peer) awaitLink(conn *quic.Conn) (*control, error) {
	if !p.addPending() {
		return nil, errors.New("too many concurrent connections")
	}
	defer p.removePending()
	ctx, cancel := context.WithTimeout(p.ctx, pendingConnTimeout)
	defer cancel()
	for {
		p.e.mu.Lock()
		changed := p.e.changed
		p.e.mu.Unlock()
		if l := p.up.Load(); l != nil {
			return l, nil
		}
		select {
		case <-changed:
		case <-conn.Context().Done():
			return nil, errors.New("closed during setup")
		case <-ctx.Done():
			return nil, errors.New("media connection without a link")
		}
	}
}
