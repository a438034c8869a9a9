package edge

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/edge/counter"
	"github.com/atoll-mesh/atoll/node/edge/ice"
)

// Credentials are an ICE username fragment and password.
type Credentials struct{ Ufrag, Pwd string }

// Reasons why a transport refuses a call or has ended.
var (
	// ErrNotConnected means that the handshake is not complete yet.
	ErrNotConnected = errors.New("the client is not connected")
	// ErrExported means that the transport has moved to another node.
	ErrExported = errors.New("the leg has moved")
	// ErrFingerprint means that the client's certificate is not the signalled one.
	ErrFingerprint = errors.New("the client's certificate does not have the signalled fingerprint")

	errConsent = errors.New("the client does not answer checks any more")
	errSilent  = errors.New("the client has been silent for 30 s")
)

type phase uint8

const (
	waiting phase = iota
	connected
	frozen
	ended
)

// Transport is one client's media state: SRTP keys, counters and the DTLS association. It is safe for concurrent use.
type Transport struct {
	// The fields that tick reads are adjacent, because it runs 50 times a second with a cold cache.
	edge     *Edge
	receiver Receiver
	path     atomic.Pointer[ICESession] // nil if the session is at another node
	heard    atomic.Int64               // instant of the last valid packet; 0 while none is expected
	looked   atomic.Int64               // instant of the last idle check of the association
	open     atomic.Bool                // packets may be delivered
	begun    atomic.Bool

	unfinished bool       // guarded by the edge's frameTracker
	taking     sync.Mutex // held while the receiver handles a packet, since two ICE sessions may deliver

	out struct {
		sync.Mutex
		seal *sealer // nil before the handshake and after the end
		err  error   // why protector is nil
		pipe Pipe    // nil to use the transport's own ICE session
		also Pipe    // gets the same packets; may be nil

		repeats []repeat
	}
	in struct {
		sync.Mutex
		open *opener
	}

	dtls  *association
	born  time.Time
	local ice.Credentials

	mu     sync.Mutex // guards the fields below
	phase  phase
	remote ice.Credentials
	want   fingerprint
	peer   []byte // set once the handshake is complete
	config srtp.Config
}

// NewTransport creates a transport with its own ICE session, which waits for a client.
func (e *Edge) NewTransport(r Receiver) (*Transport, error) {
	local := ice.Credentials{Ufrag: e.name(12), Pwd: e.name(32)}
	p, err := e.newPath(local, ice.Mode{Answer: true, Check: true, Nominate: true, Send: true})
	if err != nil {
		return nil, fmt.Errorf("new leg: %w", err)
	}
	l := e.newLeg(r)
	l.local = local
	l.path.Store(p)
	p.owner.Store(l)
	p.deliverTo(l.deliver)
	if err := e.register(l); err != nil {
		p.Close()
		return nil, fmt.Errorf("new leg: %w", err)
	}
	return l, nil
}

func (e *Edge) newLeg(r Receiver) *Transport {
	l := &Transport{edge: e, born: time.Now(), receiver: r}
	l.out.err = ErrNotConnected
	l.dtls = newAssociation(l)
	return l
}

func (e *Edge) register(l *Transport) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return fmt.Errorf("edge: %w", ErrClosed)
	}
	e.legs[l] = struct{}{}
	return nil
}

// LocalCredentials returns the ICE credentials to signal to the client.
func (l *Transport) LocalCredentials() Credentials {
	l.mu.Lock()
	defer l.mu.Unlock()
	return Credentials(l.local)
}

// Connected reports whether media flows: the handshake is complete, and the transport has neither moved nor ended.
func (l *Transport) Connected() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.phase == connected
}

// Heard returns when the client's last packet arrived, STUN included, or the zero time while none is expected.
func (l *Transport) Heard() time.Time {
	if at := l.heard.Load(); at != 0 {
		return l.edge.timeOf(at)
	}
	return time.Time{}
}

// ICESession returns the transport's own ICE session, or nil if it has none at this edge.
func (l *Transport) ICESession() *ICESession { return l.path.Load() }

// SetRemote sets what the client signalled: its ICE credentials and its certificate fingerprint, "sha-256 AB:CD:...". A
// later call may change the credentials only.
func (l *Transport) SetRemote(ufrag, pwd, print string) error {
	f, err := parseFingerprint(print)
	if err != nil {
		return err
	}
	if ufrag == "" || pwd == "" {
		return errors.New("the client's ICE credentials are empty")
	}
	l.mu.Lock()
	switch {
	case l.phase == frozen || l.phase == ended:
		l.mu.Unlock()
		return fmt.Errorf("set the client's credentials: leg: %w", ErrClosed)
	case l.want.hash != 0 && l.want.String() != f.String():
		l.mu.Unlock()
		return errors.New("the client's certificate fingerprint cannot change")
	}
	l.want = f
	l.remote = ice.Credentials{Ufrag: ufrag, Pwd: pwd}
	remote := l.remote
	l.mu.Unlock()
	l.heard.CompareAndSwap(0, l.edge.instant(time.Now()))
	if p := l.path.Load(); p != nil {
		p.SetRemote(remote)
	}
	return nil
}

// setKeys installs the keys of a completed handshake.
func (l *Transport) keyed(c srtp.Config, certificate []byte) error {
	seal, err := newSealer(c.Keys.LocalMasterKey, c.Keys.LocalMasterSalt, c.Profile)
	if err != nil {
		return err
	}
	open, err := newOpener(c.Keys.RemoteMasterKey, c.Keys.RemoteMasterSalt, c.Profile)
	if err != nil {
		return err
	}
	l.mu.Lock()
	l.config, l.peer = c, certificate
	l.mu.Unlock()
	l.arm(seal, open)
	l.proceed(time.Now())
	return nil
}

func (l *Transport) arm(seal *sealer, open *opener) {
	l.in.Lock()
	l.in.open = open
	l.in.Unlock()
	l.out.Lock()
	if l.out.err == nil || errors.Is(l.out.err, ErrNotConnected) { // the transport has not ended meanwhile
		l.out.seal = seal
	}
	l.out.Unlock()
}

// connectIfReady starts media once the keys are set, the certificate is verified and there is a route to the client.
func (l *Transport) proceed(now time.Time) {
	l.mu.Lock()
	if l.phase != waiting || l.peer == nil || l.want.hash == 0 {
		l.mu.Unlock()
		return
	}
	if !l.want.matches(l.peer) {
		l.mu.Unlock()
		l.fail(ErrFingerprint)
		return
	}
	p := l.path.Load()
	if p != nil && p.route.Load() == nil {
		l.mu.Unlock()
		return
	}
	l.phase = connected
	l.mu.Unlock()
	p.in.Lock()
	defer p.in.Unlock()
	l.out.Lock()
	ready := l.out.seal != nil
	if ready {
		l.out.err = nil
	}
	l.out.Unlock()
	if !ready { // closed meanwhile
		return
	}
	l.call(l.receiver.Connected)
	l.open.Store(true)
	p.release()
}

// deliver unprotects a packet in place and passes it to the receiver. It reports whether it consumed the packet.
func (l *Transport) deliver(b []byte, now time.Time) (taken bool) {
	if isDTLS(b) {
		l.dtls.feed(b)
		return true
	}
	if !l.open.Load() {
		return false
	}
	rtcp := len(b) > 1 && b[1] >= 192 && b[1] < 224 // RFC 5761 4
	var plain []byte
	var err error
	l.in.Lock()
	switch {
	case l.in.open == nil:
		l.in.Unlock()
		return false
	case rtcp:
		plain, err = l.in.open.openRTCP(b)
	default:
		plain, err = l.in.open.openRTP(b)
	}
	l.in.Unlock()
	c := &l.edge.stats
	switch {
	case errors.Is(err, counter.ErrIndexUsed):
		c.mediaReplayed.Add(1)
		return true
	case err != nil:
		c.mediaForged.Add(1)
		return true
	}
	if !l.begun.Load() {
		l.begun.Store(true)
	}
	c.received.Add(1)
	c.receivedBytes.Add(uint64(len(b)))
	l.heard.Store(l.edge.instant(now))
	l.taking.Lock()
	defer func() { // unlike recoverPanic, this does not pay for a call of recover per packet
		l.taking.Unlock()
		if taken {
			return
		}
		if v := recover(); v != nil {
			taken = true
			l.panicked(v)
		}
	}()
	if rtcp {
		l.receiver.RTCP(plain, now)
	} else {
		more := l.receiver.RTP(plain, now)
		if !l.edge.frames.note(l, more) && more {
			l.receiver.Flush()
		}
	}
	return true
}

// flush ends a frame whose remaining packets are no longer awaited.
func (l *Transport) flush() {
	l.taking.Lock()
	defer l.taking.Unlock()
	l.call(l.receiver.Flush)
}

// Deliver handles a protected packet that arrived on an ICE session at another node. The packet is unprotected in place
// and not retained. Deliver reports whether it consumed the packet, which it does not if the transport is not connected
// or has moved.
func (l *Transport) Deliver(sealed []byte) bool {
	if p := l.path.Load(); p != nil { // one packet at a time, from whichever session
		p.in.Lock()
		defer p.in.Unlock()
	}
	return l.deliver(sealed, time.Now())
}

func (l *Transport) tick(now time.Time) {
	open := l.open.Load()
	if !open {
		l.mu.Lock()
		phase := l.phase
		l.mu.Unlock()
		if phase == frozen || phase == ended {
			return
		}
	}
	if heard := l.heard.Load(); heard != 0 && now.Sub(l.edge.timeOf(heard)) > silence {
		if l.end(ended) {
			l.leave() // this node may have hung, and the client moved to another
			l.receiver.Closed(errSilent)
		}
		return
	}
	if open {
		if at := l.edge.instant(now); at-l.looked.Load() >= int64(lookTime) {
			l.looked.Store(at)
			l.dtls.rest(now, l.begun.Load())
		}
		if l.reaches() {
			l.call(func() { l.receiver.Tick(now) })
		}
		return
	}
	l.proceed(now)
}

// fail ends the transport and notifies the receiver.
func (l *Transport) fail(reason error) {
	if l.end(ended) {
		l.shut()
		l.receiver.Closed(reason)
	}
}

// Close ends the transport and sends close_notify. The receiver gets no more calls. It does nothing to an exported
// transport.
func (l *Transport) Close() {
	if l.end(ended) {
		l.shut()
	}
}

// Abandon ends the transport without close_notify. Another node has taken over the client's media, which the alert
// would end too.
func (l *Transport) Abandon() {
	if l.end(ended) {
		l.leave()
	}
}

// teardownSilently is teardown without close_notify.
func (l *Transport) leave() {
	_, _ = l.dtls.freeze() // the state is no longer needed
	l.shut()
}

// end moves a live transport to a final phase and reports whether it was live.
func (l *Transport) end(to phase) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.phase == frozen || l.phase == ended {
		return false
	}
	l.phase = to
	return true
}

// teardown releases the resources of an ended transport.
func (l *Transport) shut() {
	l.open.Store(false)
	l.dtls.close()
	l.disarm(ErrClosed)
	l.edge.forget(l)
	if p := l.path.Load(); p != nil {
		p.owner.Store(nil)
		p.Close()
	}
	l.wipe()
}

// removeCiphers detaches and returns both ciphers. Nothing is protected or unprotected after it returns.
func (l *Transport) disarm(err error) (*sealer, *opener) {
	l.out.Lock()
	seal := l.out.seal
	l.out.seal, l.out.err = nil, err
	l.out.Unlock()
	if p := l.path.Load(); p != nil && seal != nil {
		p.shard.drain()
	}
	l.in.Lock()
	open := l.in.open
	l.in.open = nil
	l.in.Unlock()
	return seal, open
}

func (e *Edge) forget(l *Transport) {
	e.mu.Lock()
	delete(e.legs, l)
	e.mu.Unlock()
}

// wipeKeys overwrites the master keys that are kept for export. The session keys inside the ciphers cannot be reached.
func (l *Transport) wipe() {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := &l.config.Keys
	for _, b := range [][]byte{k.LocalMasterKey, k.LocalMasterSalt, k.RemoteMasterKey, k.RemoteMasterSalt} {
		clear(b)
	}
}
