package bwe

import "time"

// rateWindow is the period over which the received bitrate is measured.
const rateWindow = 300 * time.Millisecond

const (
	bucketTime     = int64(rateWindow/time.Microsecond) / 10 // microseconds
	clockWrap      = 1 << 24 * 64_000                        // microseconds after which the receiver's clock wraps: 12 days
	stallThreshold = 80_000                                  // microseconds without an arrival, while packets are in flight, that make a stall
)

// rateMeter measures the received bitrate over a sliding window of the receiver's clock. It excludes stalls: a radio
// link that resumes after one has the same capacity as before.
type rateMeter struct {
	buckets     [10]int32
	newest      int   // index into buckets
	bucketStart int64 // start time of the newest bucket
	bytes       int   // sum of all buckets
	lastArrival int64 // arrival time of the last packet
	stalled     int64 // total length of the stalls, in microseconds

	busyBytes int   // size of the latest run of consecutive queued packets
	busyTime  int64 // microseconds over which that run arrived
}

// addToBusyRun records a packet that arrived gap microseconds after the previous one. Between queued packets the
// bottleneck is fully used; a packet that was not queued ends the run.
func (a *rateMeter) addToBusyRun(queued bool, gap int64, size int) {
	switch {
	case !queued:
		a.busyBytes, a.busyTime = 0, 0
		return
	case a.busyTime > rateWindow.Microseconds():
		a.busyBytes, a.busyTime = a.busyBytes/2, a.busyTime/2
	}
	a.busyBytes, a.busyTime = a.busyBytes+size, a.busyTime+max(gap, 0)
}

// busyRate returns the capacity of the bottleneck in bits per second, or 0 if the run of queued packets is too short.
func (a *rateMeter) busyRate() float64 {
	if a.busyTime < minOveruseTime.Microseconds()/2 {
		return 0
	}
	return 8e6 * float64(a.busyBytes) / float64(a.busyTime)
}

// unwrapClock returns the receiver's time at on a scale that does not wrap.
func (a *rateMeter) unwrapClock(at int64) int64 {
	if back := a.lastArrival - at; back > clockWrap/2 {
		at += (back + clockWrap/2) / clockWrap * clockWrap
	}
	a.lastArrival = at
	return at
}

// addBytes counts size bytes that arrived at the given time.
func (a *rateMeter) addBytes(at int64, size int) {
	at -= a.stalled
	if at < a.bucketStart || at >= a.bucketStart+bucketTime {
		a.rotate(at - at%bucketTime)
	}
	a.buckets[a.newest] += int32(size)
	a.bytes += size
}

// rotate starts the bucket that begins at the given time. It never returns to an earlier bucket: slightly late packets
// go into the newest one.
func (a *rateMeter) rotate(at int64) {
	if at < a.bucketStart && a.bucketStart-at < int64(len(a.buckets))*bucketTime {
		return
	}
	steps := (at - a.bucketStart) / bucketTime
	if steps < 0 || steps > int64(len(a.buckets)) {
		steps = int64(len(a.buckets)) // the first packet, or a clock step
	}
	for range steps {
		a.newest = (a.newest + 1) % len(a.buckets)
		a.bytes -= int(a.buckets[a.newest])
		a.buckets[a.newest] = 0
	}
	a.bucketStart = at
}

// rate returns the received bitrate in bits per second.
func (a *rateMeter) rate() float64 { return float64(8*a.bytes) / rateWindow.Seconds() }

// recentRate returns the received bitrate of the second half of the window, in bits per second.
func (a *rateMeter) recentRate() float64 {
	const half = int64(len(a.buckets)) / 2
	bytes := int32(0)
	for i := range half {
		bytes += a.buckets[(a.newest+len(a.buckets)-int(i))%len(a.buckets)]
	}
	return 8e6 * float64(bytes) / float64((half-1)*bucketTime+max(a.lastArrival-a.stalled-a.bucketStart, bucketTime/2))
}
