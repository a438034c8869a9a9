package liveness

import (
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// State says whether heartbeats go both ways.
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
	slowTimeout        = 3 * time.Second // slow
	lingerHeartbeats   = 10              // heartbeats at the fast pace that say it ends
	fastRateTimeout    = 30 * time.Second
	lateTickGrace      = 40 * time.Millisecond
	recoveryHeartbeats = 3 // heartbeats, when the peer sends fast
	maxRTT             = time.Minute
)

// MaxAddrs is how many addresses of a peer are tried.
const MaxAddrs = 8

// Clock is the clock that a node's heartbeats tell.
type Clock struct{ start time.Time }

// NewClock returns a clock that starts now.
func NewClock(now time.Time) Clock { return Clock{now} }

// at returns microseconds. A time with a monotonic reading steps never.
func (c Clock) at(now time.Time) uint64 {
	return uint64(c.start.UnixMicro() + now.Sub(c.start).Microseconds())
}

// Detector is what one node knows of one peer.
type Detector struct {
	from, to  [nameSize]byte
	started   uint64 // of this node
	clock     Clock
	createdAt time.Time

	wantFast, wantLink bool
	fastRequestedAt    time.Time // when the fast pace was first wanted
	addrs              []netip.AddrPort

	// Sending.
	sequence   uint32
	sentFlags  Flags
	sentAt     time.Time
	next       time.Time
	lingerLeft int // heartbeats left that say that the fast pace ends
	interval   time.Duration

	// Receiving.
	state         State
	receiving     bool
	lastActivity  time.Time // heartbeat or media
	lastHeartbeat time.Time // heartbeat
	graceUntil    time.Time // silence is not concluded before
	recoveryCount int
	peerFlags     Flags
	peerReceiving bool
	peerStart     uint64
	lastSent      uint64 // of the peer's clock
	lastEcho      uint64 // of ours
	received      uint32
	highest       uint32
	intervals     intervalStats
	path          netip.AddrPort
	pathActiveAt  time.Time

	rtt  rttStats
	loss lossStats
}

// NewDetector returns the watch of the node self, which started at a time in Unix milliseconds, over a peer.
func NewDetector(now time.Time, clock Clock, self, peer identity.Name, started uint64) *Detector {
	return &Detector{
		from: Label(self), to: Label(peer), started: started, clock: clock, createdAt: now, next: now, interval: slowInterval,
	}
}

// Configure sets what this node wants of the peer: heartbeats at the fast pace, a link; and where it may be found.
func (w *Detector) Configure(now time.Time, fastRate, link bool, addrs []netip.AddrPort) {
	if fastRate && !w.wantFast {
		w.fastRequestedAt = now
	}
	w.wantFast, w.wantLink = fastRate, link
	if len(addrs) > MaxAddrs {
		addrs = addrs[:MaxAddrs]
	}
	if !slices.Equal(addrs, w.addrs) {
		w.addrs = slices.Clone(addrs)
	}
	w.expedite(now)
}

// Receive takes a heartbeat that came from an address. It reports whether it counted.
func (w *Detector) Receive(now time.Time, from netip.AddrPort, b *Heartbeat) bool {
	validEcho := b.Echo >= w.clock.at(w.clock.start) && b.Echo <= w.clock.at(now)
	newEcho := validEcho && b.Echo > w.lastEcho
	if b.Sent <= w.lastSent && !newEcho {
		return false
	}
	if b.Started != w.peerStart {
		w.peerStart, w.received, w.highest = b.Started, 0, 0
		w.loss.rebase()
	}
	if w.received == 0 || int32(b.Sequence-w.highest) > 0 {
		w.highest = b.Sequence
	}
	w.received++
	w.lastSent = b.Sent

	gap := now.Sub(w.lastHeartbeat)
	if b.Flags&w.peerFlags&SendsFast != 0 && w.receiving {
		w.intervals.add(gap)
	}
	if !w.receiving && gap > maxRecoveryGap {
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
	w.OnMedia(now)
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

// maxRecoveryGap is the gap after which heartbeats that revive a peer are counted anew.
const maxRecoveryGap = 250 * time.Millisecond

// updatePath follows the peer to another address when the one that is known is silent.
func (w *Detector) updatePath(now time.Time, from netip.AddrPort) {
	if from != w.path {
		if w.receiving && w.path.IsValid() && now.Sub(w.pathActiveAt) <= w.timeout()/2 {
			return
		}
		w.path = from
	}
	w.pathActiveAt = now
}

// OnMedia says that media came from the peer.
func (w *Detector) OnMedia(at time.Time) {
	if at.After(w.lastActivity) {
		w.lastActivity = at
	}
}

// Tick concludes what follows from silence. late is how much later than at Next it is called.
func (w *Detector) Tick(now time.Time, late time.Duration) {
	if late > fastInterval {
		w.graceUntil = now.Add(lateTickGrace)
	}
	if w.receiving && !now.Before(w.deadline()) {
		w.receiving, w.peerReceiving, w.recoveryCount = false, false, 0
	}
	w.expedite(now)
}

// State returns whether the peer is alive, and whether that is different from what it was at the last call.
func (w *Detector) State() (s State, changed bool) {
	before := w.state
	w.state = Dead
	if w.receiving && w.peerReceiving {
		w.state = Alive
	}
	return w.state, w.state != before
}

// Changed reports whether State would tell something new.
func (w *Detector) Changed() bool { return (w.receiving && w.peerReceiving) != (w.state == Alive) }

// LastState returns what State returned last.
func (w *Detector) LastState() State { return w.state }

// timeout is how long silence may last.
func (w *Detector) timeout() time.Duration {
	if w.fastDetection() {
		return w.intervals.timeout()
	}
	return slowTimeout
}

// fastDetection reports whether the peer's silence is to be noticed quickly, and can be.
func (w *Detector) fastDetection() bool { return w.wantFast && w.peerFlags&SendsFast != 0 }

func (w *Detector) deadline() time.Time {
	end := w.lastActivity.Add(w.timeout())
	if due, ok := w.replyDeadline(); ok && due.Before(end) {
		end = due
	}
	if w.graceUntil.After(end) {
		return w.graceUntil
	}
	return end
}

// replyDeadline returns when a peer has to have answered that was asked to send fast, and has been silent since.
func (w *Detector) replyDeadline() (due time.Time, asked bool) {
	if !w.wantFast || w.lastActivity.After(w.fastRequestedAt) || w.rtt.smoothed == 0 {
		return time.Time{}, false
	}
	return w.fastRequestedAt.Add(2*w.rtt.smoothed + maxFastTimeout), true
}

// Next returns when Tick, and Send if it is due, are to be called.
func (w *Detector) Next() time.Time {
	if w.receiving && w.deadline().Before(w.next) {
		return w.deadline()
	}
	return w.next
}

// Due reports whether a heartbeat is to be sent.
func (w *Detector) Due(now time.Time) bool { return !now.Before(w.next) }

// Send returns the heartbeat to be sent now.
func (w *Detector) Send(now time.Time) Heartbeat {
	interval := w.currentInterval(now)
	switch {
	case interval == slowInterval && w.interval == fastInterval:
		if w.lingerLeft == 0 {
			w.lingerLeft = lingerHeartbeats
		}
		if w.lingerLeft--; w.lingerLeft > 0 {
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

// nextTick returns the next of the times at which all heartbeats of a node go: it wakes for them once.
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
	if w.wantLink {
		f |= WantsLink
	}
	return f
}

// expedite brings the next heartbeat forward when it says something new.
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

// Targets appends the addresses that a heartbeat is to be sent to.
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

// Path returns the address that the peer was last heard from.
func (w *Detector) Path() netip.AddrPort { return w.path }

// Receiving reports whether heartbeats of the peer arrive.
func (w *Detector) Receiving() bool { return w.receiving }

// LinkWanted reports whether the peer says that it wants a link.
func (w *Detector) LinkWanted() bool { return w.receiving && w.peerFlags&WantsLink != 0 }

// Started returns when the peer started, by its heartbeats; 0 when none counted.
func (w *Detector) Started() uint64 { return w.peerStart }

// RTT returns the smoothed round trip and the least one of the last 10 s, 0 when unknown.
func (w *Detector) RTT(now time.Time) (smoothed, minimum time.Duration) {
	return w.rtt.smoothed, w.rtt.min(now)
}

// Loss returns the share of heartbeats to the peer that are lost, 0 to 1.
func (w *Detector) Loss() float64 { return w.loss.rate }
