package edge

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/node/edge/counter"
	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/node/prefetch"
)

// Credentials are an ICE username fragment and password.
type Credentials struct{ Ufrag, Pwd string }

// Reasons why a transport refuses a call or has ended.
var (
	// ErrNotConnected means that the handshake is not complete yet.
	ErrNotConnected = errors.New("the client is not connected")
	// ErrExported means that the transport has moved to another node.
	ErrExported = errors.New("the transport has moved to another node")
	// ErrFingerprint means that the client's certificate is not the signalled one.
	ErrFingerprint = errors.New("the client's certificate does not have the signalled fingerprint")

	errConsentExpired = errors.New("ICE consent expired: the client no longer answers connectivity checks")
	errSilenceTimeout = errors.New("the client has been silent for 30 s")
)

type phase uint8

const (
	connecting phase = iota
	connected
	exported
	ended
)

// Transport is one client's media state: SRTP keys, counters and the DTLS association. It is safe for concurrent use.
type Transport struct {
	// The fields that sending reads are adjacent, and so are those of a tick, because both run with a cold cache.
	queue sendQueue
	out   struct {
		sync.Mutex
		protector *protector // nil before the handshake and after the end
		err       error      // why protector is nil
		pipe      Pipe       // nil to use the transport's own ICE session
		duplicate Pipe       // gets the same packets; may be nil

		copies []redundantCopy
	}
	edge          *Edge
	shard         *shard
	session       atomic.Pointer[ICESession] // nil if the session is at another node
	held          atomic.Bool                // nothing is sent: see hasLost
	delivering    atomic.Bool                // packets may be delivered
	mediaStarted  atomic.Bool
	hasCopies     atomic.Bool // out.copies is not empty
	receiver      Receiver
	lastReceived  atomic.Int64                // instant of the last valid packet; 0 while none is expected
	lastIdleCheck atomic.Int64                // instant of the last idle check of the association
	contest       atomic.Pointer[contest]     // nil unless a standby may have taken the client over
	resting       atomic.Pointer[atomic.Bool] // see Rester; may be nil
	hints         receiveHints

	receiverMu sync.Mutex // held while the receiver handles a packet, since two ICE sessions may deliver
	in         struct {
		sync.Mutex
		unprotector *unprotector
		lastUplink  time.Time // of the last SRTP or SRTCP packet, on whichever ICE session
	}

	wake    wakeRequest
	dtls    *association
	created time.Time
	room    string
	local   ice.Credentials

	mu                sync.Mutex // guards the fields below
	phase             phase
	remote            ice.Credentials
	nomination        uint32 // see session.Media
	remoteFingerprint fingerprint
	fingerprintText   string // remoteFingerprint, formatted once for all snapshots
	remoteCertificate []byte // set once the handshake is complete
	config            srtp.Config
}

// NewTransport creates a transport with its own ICE session, which waits for a client.
func (e *Edge) NewTransport(r Receiver) (*Transport, error) {
	local := e.newCredentials()
	t := e.newTransport(r)
	s, err := e.newSession(t.shard, local, ice.Mode{Answer: true, Check: true, Nominate: true, Send: true})
	if err != nil {
		return nil, fmt.Errorf("new transport: %w", err)
	}
	t.local = local
	t.session.Store(s)
	s.owner.Store(t)
	s.setSink(t.deliver)
	if err := e.register(t); err != nil {
		s.Close()
		return nil, fmt.Errorf("new transport: %w", err)
	}
	return t, nil
}

func (e *Edge) newTransport(r Receiver) *Transport {
	t := &Transport{edge: e, created: time.Now(), receiver: r}
	if member, ok := r.(Member); ok {
		t.room = member.Room()
	}
	t.shard = e.place(t.room)
	t.out.err = ErrNotConnected
	t.dtls = newAssociation(t)
	return t
}

func (e *Edge) register(t *Transport) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return fmt.Errorf("edge: %w", ErrClosed)
	}
	t.shard.add(t)
	return nil
}

// LocalCredentials returns the ICE credentials to signal to the client.
func (t *Transport) LocalCredentials() Credentials {
	t.mu.Lock()
	defer t.mu.Unlock()
	return Credentials(t.local)
}

// Connected reports whether media flows: the handshake is complete, and the transport has neither moved nor ended.
func (t *Transport) Connected() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.phase == connected
}

// LastReceived returns when the client's last packet arrived, STUN included, or the zero time while none is expected.
func (t *Transport) LastReceived() time.Time {
	if at := t.lastReceived.Load(); at != 0 {
		return t.edge.timeOf(at)
	}
	return time.Time{}
}

// ICESession returns the transport's own ICE session, or nil if it has none at this edge.
func (t *Transport) ICESession() *ICESession { return t.session.Load() }

// SetRemote sets what the client signalled: its ICE credentials and its certificate fingerprint, "sha-256 AB:CD:...". A
// later call may change the credentials only. If the transport has ended, the error wraps [net.ErrClosed].
func (t *Transport) SetRemote(ufrag, pwd, fingerprint string) error {
	f, err := parseFingerprint(fingerprint)
	if err != nil {
		return err
	}
	if ufrag == "" || pwd == "" {
		return errors.New("the client's ICE credentials are empty")
	}
	t.mu.Lock()
	switch {
	case t.phase == exported || t.phase == ended:
		t.mu.Unlock()
		return fmt.Errorf("set the client's credentials: %w", net.ErrClosed)
	case t.remoteFingerprint.hash != 0 && t.fingerprintText != f.String():
		t.mu.Unlock()
		return errors.New("the client's certificate fingerprint cannot change")
	}
	t.remoteFingerprint = f
	t.fingerprintText = f.String()
	t.remote = ice.Credentials{Ufrag: ufrag, Pwd: pwd}
	remote := t.remote
	t.mu.Unlock()
	t.lastReceived.CompareAndSwap(0, t.edge.instant(time.Now()))
	if s := t.session.Load(); s != nil {
		s.SetRemote(remote)
	}
	return nil
}

// setKeys installs the keys of a completed handshake.
func (t *Transport) setKeys(c srtp.Config, certificate []byte) error {
	outbound, err := newProtector(c.Keys.LocalMasterKey, c.Keys.LocalMasterSalt, c.Profile)
	if err != nil {
		return err
	}
	inbound, err := newUnprotector(c.Keys.RemoteMasterKey, c.Keys.RemoteMasterSalt, c.Profile)
	if err != nil {
		return err
	}
	t.setCiphers(outbound, inbound) // first, because any goroutine that sees the certificate may connect the transport
	t.mu.Lock()
	t.config, t.remoteCertificate = c, certificate
	t.mu.Unlock()
	t.connectIfReady(time.Now())
	return nil
}

func (t *Transport) setCiphers(outbound *protector, inbound *unprotector) {
	t.in.Lock()
	t.in.unprotector = inbound
	t.in.Unlock()
	t.out.Lock()
	if t.out.err == nil || errors.Is(t.out.err, ErrNotConnected) { // the transport has not ended meanwhile
		t.out.protector = outbound
	}
	t.out.Unlock()
}

// connectIfReady starts media once the keys are set, the certificate is verified and there is a route to the client.
func (t *Transport) connectIfReady(now time.Time) {
	t.mu.Lock()
	if t.phase != connecting || t.remoteCertificate == nil || t.remoteFingerprint.hash == 0 {
		t.mu.Unlock()
		return
	}
	if !t.remoteFingerprint.matches(t.remoteCertificate) {
		t.mu.Unlock()
		t.fail(ErrFingerprint)
		return
	}
	s := t.session.Load()
	if s != nil && s.route.Load() == nil {
		t.mu.Unlock()
		return
	}
	t.phase = connected
	t.mu.Unlock()
	s.in.Lock()
	defer s.in.Unlock()
	t.out.Lock()
	ready := t.out.protector != nil
	if ready {
		t.out.err = nil
	}
	t.out.Unlock()
	if !ready { // closed meanwhile
		return
	}
	t.callReceiver(t.receiver.Connected)
	if sctp := t.dtls.sctp.Load(); sctp != nil {
		t.edge.work.Go(sctp.run)
	}
	t.delivering.Store(true)
	s.deliverBuffered()
}

// deliver unprotects a packet in place and passes it to the receiver. It reports whether it consumed the packet.
func (t *Transport) deliver(b []byte, now time.Time, frames *frameTracker) (consumed bool) {
	if isDTLS(b) {
		t.dtls.handleDatagram(b)
		return true
	}
	if !t.delivering.Load() {
		return false
	}
	rtcp := isRTCP(b)
	if rtcp {
		prefetch.LoadShared(t.hints.rtcp[:])
	}
	var plain []byte
	var err error
	t.in.Lock()
	switch {
	case t.in.unprotector == nil:
		t.in.Unlock()
		return false
	case rtcp:
		plain, err = t.in.unprotector.unprotectRTCP(b)
	default:
		plain, err = t.in.unprotector.unprotectRTP(b)
	}
	if err == nil {
		t.in.lastUplink = now
	}
	t.in.Unlock()
	c := &t.shard.stats
	switch {
	case errors.Is(err, counter.ErrIndexUsed):
		c.mediaReplayed.Add(1)
		return true
	case err != nil:
		c.mediaForged.Add(1)
		return true
	}
	if !t.mediaStarted.Load() {
		t.mediaStarted.Store(true)
	}
	c.received.Add(1)
	c.receivedBytes.Add(uint64(len(b)))
	t.lastReceived.Store(t.edge.instant(now))
	if contest := t.contest.Load(); contest != nil && rtcp {
		t.checkReports(contest, plain)
	}
	t.receiverMu.Lock()
	defer func() { // unlike recoverPanic, this does not pay for a call of recover per packet
		t.receiverMu.Unlock()
		if consumed {
			return
		}
		if v := recover(); v != nil {
			consumed = true
			t.reportPanic(v)
		}
	}()
	if rtcp {
		t.receiver.RTCP(plain, now)
	} else {
		more := t.receiver.RTP(plain, now)
		if !frames.record(t, more) && more {
			t.receiver.Flush()
		}
	}
	return true
}

// flush ends a frame whose remaining packets are no longer awaited.
func (t *Transport) flush() {
	t.receiverMu.Lock()
	defer t.receiverMu.Unlock()
	if t.delivering.Load() {
		t.callReceiver(t.receiver.Flush)
	}
}

// Deliver handles a protected packet that arrived on an ICE session at another node. The packet is unprotected in place
// and not retained. Deliver reports whether it consumed the packet, which it does not if the transport is not connected
// or has moved.
func (t *Transport) Deliver(protected []byte) bool {
	if s := t.session.Load(); s != nil { // one packet at a time, from whichever session
		s.in.Lock()
		defer s.in.Unlock()
	}
	return t.deliver(protected, time.Now(), nil)
}

func (t *Transport) tick(now time.Time) {
	delivering := t.delivering.Load()
	if !delivering {
		t.mu.Lock()
		phase := t.phase
		t.mu.Unlock()
		if phase == exported || phase == ended {
			return
		}
	}
	if last := t.lastReceived.Load(); last != 0 && now.Sub(t.edge.timeOf(last)) > silenceTimeout {
		t.giveWay(errSilenceTimeout) // this node may have hung, and the client moved to another
		return
	}
	if c := t.contest.Load(); c != nil && t.hasLost(c, now) {
		t.giveWay(errSuperseded)
		return
	}
	if delivering {
		if at := t.edge.instant(now); at-t.lastIdleCheck.Load() >= int64(idleCheckInterval) {
			t.lastIdleCheck.Store(at)
			t.dtls.suspendIfIdle(now, t.mediaStarted.Load())
			t.updateHints()
			t.findRestingFlag()
		}
		if t.HasRoute() {
			if t.hasCopies.Load() {
				t.tickCopies(now)
			}
			t.callReceiver(func() { t.receiver.Tick(now) })
		}
		return
	}
	t.connectIfReady(now)
}

// fail ends the transport and notifies the receiver.
func (t *Transport) fail(reason error) {
	if t.end(ended) {
		t.teardown()
		t.receiver.Closed(reason)
	}
}

// giveWay is fail without close_notify.
func (t *Transport) giveWay(reason error) {
	if t.end(ended) {
		t.teardownSilently()
		t.receiver.Closed(reason)
	}
}

// Close ends the transport and sends close_notify. The receiver gets no more calls. It does nothing to an exported
// transport.
func (t *Transport) Close() {
	if t.end(ended) {
		t.teardown()
	}
}

// Abandon ends the transport without close_notify. Another node has taken over the client's media, which the alert
// would end too.
func (t *Transport) Abandon() {
	if t.end(ended) {
		t.teardownSilently()
	}
}

// teardownSilently is teardown without close_notify.
func (t *Transport) teardownSilently() {
	_, _ = t.dtls.export() // the state is no longer needed
	t.teardown()
}

// end moves a live transport to a final phase and reports whether it was live.
func (t *Transport) end(to phase) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.phase == exported || t.phase == ended {
		return false
	}
	t.phase = to
	return true
}

// teardown releases the resources of an ended transport.
func (t *Transport) teardown() {
	t.delivering.Store(false)
	t.dtls.close()
	if sctp := t.dtls.sctp.Load(); sctp != nil {
		_ = sctp.Close()
	}
	t.removeCiphers(ErrClosed)
	t.edge.unregister(t)
	if s := t.session.Load(); s != nil {
		s.owner.Store(nil)
		s.Close()
	}
	t.wipeKeys()
}

// removeCiphers detaches and returns both ciphers. Nothing is protected or unprotected after it returns.
func (t *Transport) removeCiphers(err error) (*protector, *unprotector) {
	t.out.Lock()
	outbound := t.out.protector
	t.out.protector, t.out.err = nil, err
	t.out.Unlock()
	if outbound != nil {
		t.shard.egress.drain()
	}
	t.in.Lock()
	inbound := t.in.unprotector
	t.in.unprotector = nil
	t.in.Unlock()
	return outbound, inbound
}

func (e *Edge) unregister(t *Transport) {
	e.mu.Lock()
	t.shard.remove(t)
	e.mu.Unlock()
}

// wipeKeys overwrites the master keys that are kept for export. The session keys inside the ciphers cannot be reached.
func (t *Transport) wipeKeys() {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := &t.config.Keys
	for _, b := range [][]byte{k.LocalMasterKey, k.LocalMasterSalt, k.RemoteMasterKey, k.RemoteMasterSalt} {
		clear(b)
	}
}
