package link

import (
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
)

// heartbeats sends and receives heartbeats.
type heartbeats struct {
	e           *Endpoint
	clock       liveness.Clock
	label       [10]byte
	receiveKeys func() []heartbeatKey // used by the socket's goroutine
	parsed      liveness.Heartbeat    // used by the socket's goroutine
	rejected    atomic.Uint64
	nonMember   atomic.Uint64

	sending  sync.Mutex
	sendKeys func() []heartbeatKey
	datagram []byte

	wakePeers   chan struct{} // a monitor's status or state has changed
	wakeHandler chan struct{} // a monitor's state has changed
}

// heartbeatKey authenticates heartbeats with one secret.
type heartbeatKey struct {
	*liveness.Codec
	secret identity.Fingerprint
}

func newHeartbeatKey(s identity.Secret) heartbeatKey {
	return heartbeatKey{liveness.NewCodec(identity.HeartbeatKey(s)), s.Fingerprint()}
}

func newHeartbeats(e *Endpoint) *heartbeats {
	return &heartbeats{
		e: e, clock: liveness.NewClock(e.start), label: liveness.Label(e.self),
		receiveKeys: identity.Derived(e.cfg.Keyring, newHeartbeatKey), sendKeys: identity.Derived(e.cfg.Keyring, newHeartbeatKey),
		wakePeers: make(chan struct{}, 1), wakeHandler: make(chan struct{}, 1),
	}
}

// receive handles a datagram that is not QUIC, on the socket's goroutine.
func (b *heartbeats) receive(from netip.AddrPort, datagram []byte) {
	keys := b.receiveKeys()
	signer := slices.IndexFunc(keys, func(k heartbeatKey) bool { return k.Parse(datagram, b.label, &b.parsed) == nil })
	if signer < 0 {
		b.rejected.Add(1)
		return
	}
	p := b.e.peer(identity.Name(b.parsed.From[:]))
	if p == nil {
		b.nonMember.Add(1)
		return
	}
	if rtt := p.monitor.onHeartbeat(from, &b.parsed, keys[signer].secret); rtt > 0 {
		p.rtt.Store(int64(rtt))
	}
}

func (b *heartbeats) send(heartbeat liveness.Heartbeat, targets []netip.AddrPort) {
	b.sending.Lock()
	defer b.sending.Unlock()
	keys := b.sendKeys()
	for i, k := range keys[1:] {
		heartbeat.Secrets[i] = k.secret
	}
	b.datagram = keys[0].Append(b.datagram[:0], &heartbeat)
	for _, to := range targets {
		_ = b.e.socket.send(b.datagram, to) // an error counts as loss
	}
}

// follow calls update for all peers after each signal, until the endpoint ends.
func (b *heartbeats) follow(wake <-chan struct{}, update func(*peer)) {
	for {
		select {
		case <-wake:
		case <-b.e.ctx.Done():
			return
		}
		for _, p := range b.e.peers.Load().list {
			if p.ctx.Err() == nil {
				update(p)
			}
		}
	}
}

// applyMonitor lets the link act on what the heartbeats have shown.
func (p *peer) applyMonitor() {
	status := p.monitor.lastStatus()
	if status != p.appliedStatus {
		p.onStatus(status.path)
	}
	if status.started != p.appliedStatus.started {
		p.onStartTime(status.started)
	}
	p.appliedStatus = status
	p.appliedChanges = p.monitor.replay(p.appliedChanges, func(s State) { p.onLiveness(s == Alive, time.Now()) })
}

func (p *peer) reportLiveness() {
	p.reportedChanges = p.monitor.replay(p.reportedChanges, func(s State) { p.e.cfg.Handler.Liveness(p.name, s) })
}
