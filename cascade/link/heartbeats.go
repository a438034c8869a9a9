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

// heartbeats sends and receives heartbeats. One goroutine sends to all peers.
type heartbeats struct {
	e           *Endpoint
	clock       liveness.Clock
	label       [10]byte
	receiveKeys func() []heartbeatKey // used by the socket's goroutine
	parsed      liveness.Heartbeat    // used by the socket's goroutine
	sendKeys    func() []heartbeatKey // used by run
	wake        chan struct{}
	rejected    atomic.Uint64
	nonMember   atomic.Uint64

	mu     sync.Mutex
	all    []*monitor // sorted by name
	byName map[identity.Name]*monitor
	due    time.Time // when run wakes
}

// heartbeatKey authenticates heartbeats with one secret.
type heartbeatKey struct {
	*liveness.Codec
	secret identity.Fingerprint
}

func newHeartbeatKey(s identity.Secret) heartbeatKey {
	return heartbeatKey{liveness.NewCodec(identity.HeartbeatKey(s)), s.Fingerprint()}
}

// monitor is the failure detector of one peer.
type monitor struct {
	p         *peer
	detector  *liveness.Detector
	lastMedia int64 // the last value seen of peer.lastMedia
	reported  peerStatus
	quality   Quality                                   // as last returned by AppendChanged
	secrets   [identity.MaxSecrets]identity.Fingerprint // from the last heartbeat
}

// peerStatus is the part of a detector's state that is reported to the peer object.
type peerStatus struct {
	wantsLink bool
	path      netip.AddrPort
	started   uint64
}

func (w *monitor) status() peerStatus {
	t := peerStatus{wantsLink: w.detector.LinkWanted(), started: w.detector.Started()}
	if w.detector.Receiving() {
		t.path = w.detector.Path()
	}
	return t
}

func newHeartbeats(e *Endpoint) *heartbeats {
	return &heartbeats{
		e: e, clock: liveness.NewClock(e.start), label: liveness.Label(e.self),
		receiveKeys: identity.Derived(e.cfg.Keyring, newHeartbeatKey), sendKeys: identity.Derived(e.cfg.Keyring, newHeartbeatKey), wake: make(chan struct{}, 1),
	}
}

// set replaces the peers, which are sorted by name.
func (b *heartbeats) set(now time.Time, peers []*peer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := b.byName
	b.all = make([]*monitor, 0, len(peers))
	b.byName = make(map[identity.Name]*monitor, len(peers))
	for _, p := range peers {
		w := before[p.name]
		if w == nil || w.p != p {
			w = &monitor{p: p, detector: liveness.NewDetector(now, b.clock, b.e.self, p.name, b.e.cfg.Hello.Started)}
		}
		p.mu.Lock()
		w.detector.Configure(now, p.want.Media, p.want.Link, p.want.Addrs)
		p.mu.Unlock()
		b.all = append(b.all, w)
		b.byName[p.name] = w
	}
	b.notify()
}

func (b *heartbeats) notify() {
	select {
	case b.wake <- struct{}{}:
	default:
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
	now := time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	w := b.byName[identity.Name(b.parsed.From[:])]
	if w == nil {
		b.nonMember.Add(1)
		return
	}
	if w.detector.Receive(now, netip.AddrPortFrom(from.Addr().Unmap(), from.Port()), &b.parsed) {
		w.secrets[0] = keys[signer].secret
		copy(w.secrets[1:], b.parsed.Secrets[:])
	}
	if rtt, _ := w.detector.RTT(now); rtt > 0 {
		w.p.rtt.Store(int64(rtt))
	}
	if w.detector.Changed() || w.status() != w.reported || w.detector.Next().Before(b.due) {
		b.notify()
	}
}

type outgoingHeartbeat struct {
	heartbeat liveness.Heartbeat
	to        []netip.AddrPort
}

// transition is a change of state or status to report.
type transition struct {
	p       *peer
	state   State
	changed bool
	after   peerStatus
	before  peerStatus
}

// run sends heartbeats until the endpoint ends.
func (b *heartbeats) run() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	var outgoing []outgoingHeartbeat
	var transitions []transition
	var datagram []byte
	for {
		select {
		case <-timer.C:
		case <-b.wake:
		case <-b.e.ctx.Done():
			return
		}
		now := time.Now()
		var next time.Time
		outgoing, transitions, next = b.tick(now, outgoing[:0], transitions[:0])
		keys := b.sendKeys()
		for i := range outgoing {
			for j, k := range keys[1:] {
				outgoing[i].heartbeat.Secrets[j] = k.secret
			}
			datagram = keys[0].Append(datagram[:0], &outgoing[i].heartbeat)
			for _, to := range outgoing[i].to {
				_ = b.e.socket.send(datagram, to) // an error counts as loss
			}
		}
		for _, t := range transitions {
			b.dispatch(now, t)
		}
		if next.IsZero() {
			timer.Stop()
		} else {
			timer.Reset(time.Until(next))
		}
	}
}

// tick returns the heartbeats to send, the transitions to report, and the next deadline.
func (b *heartbeats) tick(now time.Time, outgoing []outgoingHeartbeat, transitions []transition) ([]outgoingHeartbeat, []transition, time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var late time.Duration
	if !b.due.IsZero() {
		late = now.Sub(b.due)
	}
	var next time.Time
	for _, w := range b.all {
		if media := w.p.lastMedia.Load(); media != w.lastMedia {
			w.lastMedia = media
			w.detector.OnMedia(b.e.start.Add(time.Duration(media)))
		}
		w.detector.Tick(now, late)
		state, changed := w.detector.State()
		if changed && state != Alive {
			w.p.stats.outages.Add(1)
		}
		if status := w.status(); changed || status != w.reported {
			transitions = append(transitions, transition{w.p, state, changed, status, w.reported})
			w.reported = status
		}
		if w.detector.Due(now) {
			if len(outgoing) < cap(outgoing) {
				outgoing = outgoing[:len(outgoing)+1]
			} else {
				outgoing = append(outgoing, outgoingHeartbeat{})
			}
			l := &outgoing[len(outgoing)-1]
			l.heartbeat = w.detector.Send(now)
			l.to = w.detector.Targets(l.to[:0])
		}
		if at := w.detector.Next(); next.IsZero() || at.Before(next) {
			next = at
		}
	}
	b.due = next
	return outgoing, transitions, next
}

func (b *heartbeats) dispatch(now time.Time, t transition) {
	if t.p.ctx.Err() != nil {
		return
	}
	if t.after != t.before {
		t.p.onStatus(t.after.wantsLink, t.after.path)
	}
	if t.after.started != t.before.started {
		t.p.onStartTime(t.after.started)
	}
	if t.changed {
		t.p.onLiveness(t.state == Alive, now)
		b.e.cfg.Handler.Liveness(t.p.name, t.state)
	}
}
