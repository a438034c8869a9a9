package link

import (
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
)

// monitor drives the failure detector of one peer. Nothing blocks under its lock.
type monitor struct {
	beats     *heartbeats
	due       atomic.Int64  // of tick, since Endpoint.start
	mediaSent atomic.Int64  // when the last proof of life left the socket, since Endpoint.start
	changes   atomic.Uint64 // of the state, so it is odd while the peer is alive

	mu       sync.Mutex
	detector *liveness.Detector
	status   peerStatus
	watched  bool
	linked   bool
	quality  Quality                                   // as last returned by AppendChanged
	secrets  [identity.MaxSecrets]identity.Fingerprint // from the last heartbeat
}

// peerStatus is the part of a detector's state that is reported to the peer object.
type peerStatus struct {
	path    netip.AddrPort
	started uint64
}

func (w *monitor) configure(want Peer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.watched = want.Watched
	w.detector.Configure(time.Now(), want.Media, want.Addrs)
	w.allowSparse()
}

func (w *monitor) onLinkUp() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.linked = true
	w.allowSparse()
}

func (w *monitor) onLinkDown(closedHere bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if closedHere {
		w.detector.OnMediaRefused()
	}
	w.linked = false
	w.allowSparse()
}

func (w *monitor) allowSparse() {
	w.detector.AllowSparse(time.Now(), w.linked && !w.watched)
	w.publish()
}

// onHeartbeat returns the smoothed RTT.
func (w *monitor) onHeartbeat(from netip.AddrPort, b *liveness.Heartbeat, signer identity.Fingerprint) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if w.detector.Receive(now, from, b) {
		w.secrets[0] = signer
		copy(w.secrets[1:], b.Secrets[:])
	}
	w.publish()
	rtt, _ := w.detector.RTT(now)
	return rtt
}

func (w *monitor) onPlainMedia(now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.detector.OnMedia(now)
}

func (w *monitor) onShimPacket(now time.Time, from netip.AddrPort, reportsLoss bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.detector.OnMediaFrom(now, from)
	if reportsLoss {
		w.detector.OnMediaLost(now)
	}
	if from != w.status.path {
		w.publish()
	}
}

// tick checks for a timeout. If a heartbeat is due, it returns it and appends its destinations.
func (w *monitor) tick(to []netip.AddrPort) (b liveness.Heartbeat, _ []netip.AddrPort) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, start := time.Now(), w.beats.e.start
	w.detector.OnMediaSent(start.Add(time.Duration(w.mediaSent.Load())))
	w.detector.Tick(now, now.Sub(start)-time.Duration(w.due.Load()))
	if w.detector.Due(now) {
		b = w.detector.Send(now)
		to = w.detector.Targets(to)
	}
	w.due.Store(int64(w.detector.Next().Sub(start)))
	w.publish()
	return b, to
}

// publish wakes the goroutines that a change of the detector concerns. The lock is held.
func (w *monitor) publish() {
	_, changed := w.detector.State()
	if changed {
		w.changes.Add(1)
		signal(w.beats.wakeHandler)
	}
	status := peerStatus{started: w.detector.Started()}
	if w.detector.Receiving() {
		status.path = w.detector.Path()
	}
	if changed || status != w.status {
		w.status = status
		signal(w.beats.wakePeers)
	}
	if due := int64(w.detector.Next().Sub(w.beats.e.start)); due < w.due.Load() {
		w.due.Store(due)
		signal(w.beats.wake)
	}
}

func (w *monitor) lastStatus() peerStatus {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.status
}

// replay reports the changes of state after the first seen ones, and returns the new count. It merges several outages
// into one.
func (w *monitor) replay(seen uint64, report func(State)) uint64 {
	changes := w.changes.Load()
	if changes == seen {
		return seen
	}
	states := [2]State{Dead, Alive}
	if changes%2 == seen%2 {
		report(states[(seen+1)%2])
	}
	report(states[changes%2])
	return changes
}
