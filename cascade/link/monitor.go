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
	beats   *heartbeats
	changes atomic.Uint64 // of the state, so it is odd while the peer is alive

	mu       sync.Mutex
	detector *liveness.Detector
	timer    *timer
	due      time.Time // of tick; zero unless it is running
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

func (w *monitor) setRunning(running bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if running {
		w.schedule(w.detector.Next())
	} else {
		w.schedule(time.Time{})
	}
}

func (w *monitor) schedule(due time.Time) {
	w.due = due
	w.timer.set(due)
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

// tick checks for a timeout, and sends a heartbeat if one is due.
func (w *monitor) tick() { w.step(false) }

// onMediaSent follows a packet that the peer counts as a sign of life. It does the work of the timer, and postpones it.
func (w *monitor) onMediaSent() { w.step(true) }

func (w *monitor) step(mediaSent bool) {
	var buffer [liveness.MaxAddrs + 1]netip.AddrPort
	if heartbeat, targets := w.advance(mediaSent, buffer[:0]); len(targets) > 0 {
		w.beats.send(heartbeat, targets)
	}
}

// advance runs the detector. If a heartbeat is due, it returns it and appends its destinations.
func (w *monitor) advance(mediaSent bool, to []netip.AddrPort) (b liveness.Heartbeat, _ []netip.AddrPort) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.due.IsZero() {
		return b, to
	}
	now := time.Now()
	if mediaSent {
		w.detector.OnMediaSent(now)
	}
	w.detector.Tick(now, now.Sub(w.due))
	if w.detector.Due(now) {
		b = w.detector.Send(now)
		to = w.detector.Targets(to)
	}
	w.schedule(w.detector.Next())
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
	if due := w.detector.Next(); due.Before(w.due) {
		w.schedule(due)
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
