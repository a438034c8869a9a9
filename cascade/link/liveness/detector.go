package liveness

import (
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// State reports whether heartbeats flow in both directions.
type State uint8

// The states. A peer that was never alive is Dead.
const (
	Dead State = iota
	Alive
)

func (s State) String() string {
	if s == Alive {
		return "alive"
	}
	return "dead"
}

const (
	slowInterval       = time.Second
	fastInterval       = 20 * time.Millisecond
	slowTimeout        = 3 * time.Second
	lingerHeartbeats   = 10 // sent at the fast rate to announce its end
	fastRateTimeout    = 30 * time.Second
	lateTickGrace      = 40 * time.Millisecond
	recoveryHeartbeats = 3  // needed to come alive at the fast rate
	maxGraces          = 16 // a starved node is always late, and must still notice a death
	maxRTT             = time.Minute
)

// MaxAddrs is the maximum number of a peer's addresses that are tried.
const MaxAddrs = 8

// Clock provides the timestamps of a node's heartbeats.
type Clock struct{ start time.Time }

// NewClock returns a clock that starts now.
func NewClock(now time.Time) Clock { return Clock{now} }

// at returns microseconds. It never steps if now has a monotonic reading.
func (c Clock) at(now time.Time) uint64 {
	return uint64(c.start.UnixMicro() + now.Sub(c.start).Microseconds())
}

// Detector is one node's failure detector for one peer.
type Detector struct {
	from, to  [nameSize]byte
	started   uint64 // of this node
	clock     Clock
	createdAt time.Time

	wantFast        bool
	allowSparse     bool
	fastRequestedAt time.Time
	addrs           []netip.AddrPort

	// Sending.
	sequence    uint32
	sentFlags   Flags
	sentAt      time.Time
	mediaSentAt time.Time
	next        time.Time
	lingerLeft  int // see lingerHeartbeats
	interval    time.Duration

	// Receiving.
	state         State
	receiving     bool
	lastActivity  time.Time // heartbeat or media
	lastHeartbeat time.Time
	graceUntil    time.Time // no timeout is declared before
	recoveryCount int
	peerFlags     Flags
	peerReceiving bool
	peerStart     uint64
	lastSent      uint64 // by the peer's clock
	lastEcho      uint64 // by this node's clock
	received      uint32
	highest       uint32
	intervals     intervalStats
	path          netip.AddrPort
	pathActiveAt  time.Time

	longestSilence time.Duration // since lastHeartbeat
	lossyUntil     time.Time

	rtt rttStats

	graces         int // that have postponed the timeout of the silence since gracedActivity
	gracedActivity time.Time
	loss           lossStats
}

// NewDetector returns a detector for a peer. Started is this node's start time in Unix milliseconds.
func NewDetector(now time.Time, clock Clock, self, peer identity.Name, started uint64) *Detector {
	return &Detector{
		from: Label(self), to: Label(peer), started: started, clock: clock, createdAt: now, next: now, interval: slowInterval,
	}
}

// Configure sets the peer's addresses, and whether this node wants the fast rate.
func (w *Detector) Configure(now time.Time, fastRate bool, addrs []netip.AddrPort) {
	if fastRate && !w.wantFast {
		w.fastRequestedAt = now
	}
	w.wantFast = fastRate
	if len(addrs) > MaxAddrs {
		addrs = addrs[:MaxAddrs]
	}
	if !slices.Equal(addrs, w.addrs) {
		w.addrs = slices.Clone(addrs)
	}
	w.expedite(now)
}

// Receive handles a heartbeat, and reports whether it was accepted.
func (w *Detector) Receive(now time.Time, from netip.AddrPort, b *Heartbeat) bool {
	validEcho := b.Echo >= w.clock.at(w.clock.start) && b.Echo <= w.clock.at(now)
	newEcho := validEcho && b.Echo > w.lastEcho
	if b.Sent <= w.lastSent && !newEcho {
		return false
	}
	w.OnMedia(now)
	if b.Flags&w.peerFlags&SendsFast != 0 && w.receiving {
		w.intervals.add(w.fastGap(now, b))
	}
	w.longestSilence = 0
	if b.Started != w.peerStart {
		w.peerStart = b.Started
		w.received = 0
		w.highest = 0
		w.loss.rebase()
	}
	if w.received == 0 || int32(b.Sequence-w.highest) > 0 {
		w.highest = b.Sequence
	}
	w.received++
	w.lastSent = b.Sent

	if !w.receiving && now.Sub(w.lastHeartbeat) > maxRecoveryGap {
		w.recoveryCount = 0
	}
	w.updatePath(now, from)
	w.peerFlags = b.Flags
	w.lastHeartbeat = now
	w.recoveryCount++
	if !w.receiving && (!w.fastDetection() || w.recoveryCount >= recoveryHeartbeats) {
		w.receiving = true
		w.intervals = intervalStats{}
	}
	w.peerReceiving = b.Flags&Receiving != 0 && validEcho
	if newEcho {
		w.lastEcho = b.Echo
		w.rtt.add(now, time.Duration(w.clock.at(now)-b.Echo)*time.Microsecond-time.Duration(b.Hold)*time.Microsecond)
	}
	if validEcho {
		w.loss.report(b.Highest, b.Received, w.state == Alive, w.interval == fastInterval)
	}
	w.expedite(now)
	return true
}

// maxRecoveryGap is the gap that restarts the count toward recoveryHeartbeats.
const maxRecoveryGap = 250 * time.Millisecond

// updatePath switches to a new source address once the current one is silent.
func (w *Detector) updatePath(now time.Time, from netip.AddrPort) {
	if from != w.path {
		if w.receiving && w.path.IsValid() && now.Sub(w.pathActiveAt) <= w.timeout()/2 {
			return
		}
		w.path = from
	}
	w.pathActiveAt = now
}

// Tick checks for a timeout. Late is the caller's delay after the time that Next returned.
func (w *Detector) Tick(now time.Time, late time.Duration) {
	if w.lastActivity != w.gracedActivity {
		w.graces = 0
		w.gracedActivity = w.lastActivity
	}
	if late > fastInterval && w.graces < maxGraces {
		w.graceUntil = later(w.graceUntil, now.Add(lateTickGrace))
		if now.Sub(w.lastActivity) >= w.timeout() {
			w.graces++
		}
	}
	if w.receiving && !now.Before(w.deadline()) {
		w.receiving = false
		w.peerReceiving = false
		w.recoveryCount = 0
	}
	w.expedite(now)
}

// State returns the peer's state, and whether it has changed since the last call.
func (w *Detector) State() (s State, changed bool) {
	before := w.state
	w.state = Dead
	if w.receiving && w.peerReceiving {
		w.state = Alive
	}
	return w.state, w.state != before
}

// LastState returns the last result of State.
func (w *Detector) LastState() State { return w.state }

func (w *Detector) timeout() time.Duration {
	if w.fastDetection() {
		return w.intervals.timeout()
	}
	return slowTimeout
}

// fastDetection reports whether the fast rate is both requested and in use.
func (w *Detector) fastDetection() bool { return w.wantFast && w.peerFlags&SendsFast != 0 }

func (w *Detector) deadline() time.Time {
	end := w.lastActivity.Add(w.timeout())
	if due, ok := w.replyDeadline(); ok && due.Before(end) {
		end = due
	}
	return later(end, w.graceUntil)
}

// replyDeadline returns the timeout of a peer that has been silent since the fast rate was requested.
func (w *Detector) replyDeadline() (due time.Time, asked bool) {
	if !w.wantFast || w.lastActivity.After(w.fastRequestedAt) || w.rtt.smoothed == 0 {
		return time.Time{}, false
	}
	return w.fastRequestedAt.Add(2*w.rtt.smoothed + maxFastTimeout), true
}

// Next returns when to call Tick, and Send if it is due.
func (w *Detector) Next() time.Time {
	if w.receiving && w.deadline().Before(w.next) {
		return w.deadline()
	}
	return w.next
}

// Due reports whether it is time to send a heartbeat.
func (w *Detector) Due(now time.Time) bool { return !now.Before(w.next) }

// Send returns the next heartbeat.
func (w *Detector) Send(now time.Time) Heartbeat {
	interval := w.currentInterval(now)
	switch {
	case interval == slowInterval && w.interval == fastInterval:
		if w.lingerLeft == 0 {
			w.lingerLeft = lingerHeartbeats
		}
		w.lingerLeft--
		if w.lingerLeft > 0 {
			interval = fastInterval
		}
	default:
		w.lingerLeft = 0
	}
	w.interval = interval
	w.sentFlags = w.flags(now)
	w.sequence++
	w.sentAt = now
	w.next = w.nextTick(now, interval)
	w.followMedia(now)
	b := Heartbeat{
		Flags: w.sentFlags, From: w.from, To: w.to, Started: w.started, Sequence: w.sequence,
		Sent: w.clock.at(now), Received: w.received, Highest: w.highest,
	}
	if w.lastSent != 0 {
		b.Echo = w.lastSent
		b.Hold = uint32(min(now.Sub(w.lastHeartbeat).Microseconds(), 1<<32-1))
	}
	return b
}

// nextTick aligns the heartbeats to all peers, so that the node wakes only once for them.
func (w *Detector) nextTick(now time.Time, interval time.Duration) time.Time {
	return now.Add(interval - now.Sub(w.clock.start)%interval)
}

func (w *Detector) currentInterval(now time.Time) time.Duration {
	if !w.wantFast && (!w.receiving || w.peerFlags&WantsFast == 0) {
		return slowInterval
	}
	last := w.lastActivity
	if last.Before(w.createdAt) {
		last = w.createdAt
	}
	if now.Sub(last) > fastRateTimeout {
		return slowInterval
	}
	return fastInterval
}

func (w *Detector) flags(now time.Time) Flags {
	var f Flags
	if w.receiving {
		f |= Receiving
	}
	if w.wantFast {
		f |= WantsFast
	}
	if w.currentInterval(now) == fastInterval {
		f |= SendsFast
	}
	if f&SendsFast != 0 && w.allowSparse && w.isSteady(now) {
		f |= Sparse
	}
	return f | WantsLink
}

// expedite schedules the next heartbeat early if its flags have changed.
func (w *Detector) expedite(now time.Time) {
	if w.flags(now) == w.sentFlags {
		return
	}
	soon := w.sentAt.Add(fastInterval)
	if soon.Before(now) {
		soon = now
	}
	if soon.Before(w.next) {
		w.next = soon
	}
}

// Targets appends the destination addresses of the next heartbeat.
func (w *Detector) Targets(dst []netip.AddrPort) []netip.AddrPort {
	if w.receiving && w.path.IsValid() {
		return append(dst, w.path)
	}
	start := len(dst)
	dst = append(dst, w.addrs...)
	if w.path.IsValid() && !slices.Contains(dst[start:], w.path) {
		dst = append(dst, w.path)
	}
	return dst
}

// Contact is the last sign of life in each direction.
type Contact struct {
	Alive bool
	// Heard is when a heartbeat or media last arrived from the peer.
	Heard time.Time
	// Confirmed is when this node sent the last heartbeat that the peer has echoed. The peer heard it no earlier.
	// It lags by up to 400 ms while heartbeats are sparse.
	Confirmed time.Time
	RTT       time.Duration // smoothed; 0 if unknown
	Started   uint64        // the peer's start time; 0 if unknown
}

// Contact returns the last signs of life.
func (w *Detector) Contact() Contact {
	c := Contact{Alive: w.state == Alive, Heard: w.lastActivity, RTT: w.rtt.smoothed, Started: w.peerStart}
	if w.lastEcho != 0 {
		c.Confirmed = w.clock.start.Add(time.Duration(w.lastEcho-w.clock.at(w.clock.start)) * time.Microsecond)
	}
	return c
}

// Path returns the peer's last source address.
func (w *Detector) Path() netip.AddrPort { return w.path }

// Receiving reports whether the peer's heartbeats arrive.
func (w *Detector) Receiving() bool { return w.receiving }

// Started returns the peer's start time, or 0 before the first accepted heartbeat.
func (w *Detector) Started() uint64 { return w.peerStart }

// RTT returns the smoothed RTT and the minimum of the last 10 s; 0 if unknown.
func (w *Detector) RTT(now time.Time) (smoothed, minimum time.Duration) {
	return w.rtt.smoothed, w.rtt.min(now)
}

// Loss returns the loss rate of heartbeats to the peer, 0 to 1.
func (w *Detector) Loss() float64 { return w.loss.rate }
