// Package twcc generates transport-wide congestion control (TWCC) feedback
// (draft-holmer-rmcat-transport-wide-cc-extensions-01 3.1). A [Recorder] records the arrival times of one sender's
// packets and writes the feedback from which that sender estimates the bandwidth of its uplink.
//
// # Feedback
//
// A feedback packet covers the transport-wide sequence numbers from the first unreported one to the highest received;
// those that did not arrive are reported as lost. A packet that arrives after it was reported as lost is reported in
// the next feedback, which repeats all packets after it: senders ignore what they have already seen. The last 1024
// numbers are remembered, and one feedback packet covers at most 400. Times are in steps of 250 us from a reference
// time in steps of 64 ms. They are measured from the first arrival on the monotonic clock, so that a step of the system
// clock does not look like queuing delay.
//
// # Hand-over
//
// [Recorder.State] and [Resume] carry the next number to report and the feedback packet count to another node. The
// reference time must then jump by more than 3 s: senders take a small step (measured: 10 ms) for queuing delay and
// divide their bitrate by seven, whereas a large one resets their delay filter. Every [Resume] adds 10 s.
//
// A Recorder is an engine: it has no clocks and no locks, and does not allocate after the first packet.
package twcc

import (
	"encoding/binary"
	"time"
)

const (
	handoverJump     = 10 * time.Second // added to the reference time at every hand-over
	historySize      = 1024
	maxReorder       = 128    // a packet up to this late is reported even if it was reported as lost
	maxStatusCount   = 400    // keeps a feedback packet below 1000 bytes
	deltaUnit        = 250    // microseconds
	referenceUnit    = 64_000 // microseconds
	notReceived      = int64(-1 << 63)
	feedbackInterval = 50 * time.Millisecond
	minPause         = 250 * time.Millisecond
	maxPending       = 128 // this many unreported packets trigger feedback at once
)

// State is what another node needs to continue the feedback.
type State struct {
	// Next is the first transport-wide sequence number of the next feedback. 0 means the first that arrives: the
	// packets sent in the meantime reached no node.
	Next  uint16
	Count uint8  // of the next feedback packet
	Moves uint16 // number of hand-overs so far
}

// Recorder records the packet arrivals of one sender. Use [New] or [Resume].
type Recorder struct {
	ssrc         uint32 // sender SSRC of the feedback
	moves        uint16
	started      bool
	next         int64 // first unreported sequence number, unwrapped
	end          int64 // one above the highest received
	pending      int   // packets received and not yet reported
	count        uint8
	lastFeedback time.Time
	origin       time.Time // the first arrival, from which all times are measured
	arrivals     []int64   // microseconds, by unwrapped number modulo historySize
	scratch      *scratch  // nil, like arrivals, until the first packet: viewers send none
}

// scratch is the space in which a feedback packet is assembled.
type scratch struct {
	symbols [maxStatusCount]uint8
	deltas  [maxStatusCount]int16
}

// New returns a recorder whose feedback has the sender SSRC ssrc.
func New(ssrc uint32) *Recorder { return &Recorder{ssrc: ssrc} }

// Resume returns a recorder that continues from st at another node. Its reference time jumps.
func Resume(ssrc uint32, st State) *Recorder {
	r := New(ssrc)
	r.moves, r.count = st.Moves+1, st.Count
	if st.Next != 0 {
		r.start(st.Next)
	}
	return r
}

// State returns the state for a hand-over, or false if nothing was recorded.
func (r *Recorder) State() (State, bool) {
	return State{Next: uint16(r.next), Count: r.count, Moves: r.moves}, r.started
}

func (r *Recorder) start(seq uint16) {
	r.started = true
	r.next = 1<<16 + int64(seq)
	r.end = r.next
	r.pending = 0
	if r.arrivals == nil {
		r.arrivals, r.scratch = make([]int64, historySize), new(scratch)
	}
	for i := range r.arrivals {
		r.arrivals[i] = notReceived
	}
}

// Record records the arrival of the packet with the transport-wide sequence number seq.
func (r *Recorder) Record(seq uint16, at time.Time) {
	if !r.started {
		r.start(seq)
	}
	n := r.end + int64(int16(seq-uint16(r.end)))
	switch {
	case n-r.end >= historySize:
		r.start(seq) // the history is too old to report
		n = r.end
	case r.end-n > historySize:
		return
	}
	for ; r.end <= n; r.end++ {
		r.arrivals[r.end%historySize] = notReceived
	}
	r.next = max(r.next, r.end-historySize)
	if n < r.next-maxReorder {
		return
	}
	slot := &r.arrivals[n%historySize]
	if *slot != notReceived {
		return
	}
	if r.origin.IsZero() {
		r.origin = at
	}
	*slot = r.origin.Add(at.Sub(r.origin) + time.Duration(r.moves)*handoverJump).UnixMicro()
	if r.pending == 0 && !r.lastFeedback.IsZero() && at.Sub(r.lastFeedback) >= minPause {
		r.lastFeedback = at // DTX sends pairs, which share one feedback
	}
	r.pending++
	r.next = min(r.next, n)
}

// HasPending reports whether there are unreported packets.
func (r *Recorder) HasPending() bool { return r.pending > 0 }

// Due reports whether feedback should be sent now: 50 ms after the last or after the end of a pause, or when many
// packets are pending.
func (r *Recorder) Due(now time.Time) bool {
	return r.pending > 0 && (r.pending >= maxPending || now.Sub(r.lastFeedback) >= feedbackInterval || now.Before(r.lastFeedback))
}

// AppendFeedback appends one feedback packet for the unreported packets to dst, or nothing if there are none. media
// must be an SSRC of the sender, which ignores feedback for other SSRCs. If more packets remain, [Recorder.Due] keeps
// reporting true.
func (r *Recorder) AppendFeedback(dst []byte, media uint32, now time.Time) []byte {
	if r.pending == 0 {
		return dst
	}
	first := r.next
	for r.arrivals[first%historySize] == notReceived && r.end-first > maxStatusCount {
		first++ // a feedback packet must contain a received packet
	}
	reference := r.referenceTime(first)
	if reference == notReceived {
		r.pending = 0
		return dst
	}
	clock, n := reference*referenceUnit, 0
	received := 0
	for ; n < maxStatusCount && first+int64(n) < r.end; n++ {
		at := r.arrivals[(first+int64(n))%historySize]
		if at == notReceived {
			r.scratch.symbols[n] = 0
			continue
		}
		d := floorDiv(at-clock+deltaUnit/2, deltaUnit)
		if d < -1<<15 || d >= 1<<15 {
			break // the delta does not fit: the next feedback gets its own reference time
		}
		clock += d * deltaUnit
		r.scratch.deltas[received] = int16(d)
		received++
		if d >= 0 && d <= 255 {
			r.scratch.symbols[n] = 1
		} else {
			r.scratch.symbols[n] = 2
		}
	}
	at := len(dst)
	dst = append(dst, 0x8f, 205, 0, 0)
	dst = binary.BigEndian.AppendUint32(dst, r.ssrc)
	dst = binary.BigEndian.AppendUint32(dst, media)
	dst = binary.BigEndian.AppendUint16(dst, uint16(first))
	dst = binary.BigEndian.AppendUint16(dst, uint16(n))
	dst = append(dst, byte(reference>>16), byte(reference>>8), byte(reference), r.count)
	dst = appendChunks(dst, r.scratch.symbols[:n])
	i := 0
	for _, s := range r.scratch.symbols[:n] {
		switch s {
		case 1:
			dst = append(dst, byte(r.scratch.deltas[i]))
			i++
		case 2:
			dst = binary.BigEndian.AppendUint16(dst, uint16(r.scratch.deltas[i]))
			i++
		}
	}
	if pad := -(len(dst) - at) & 3; pad > 0 {
		dst[at] |= 0x20
		for range pad - 1 {
			dst = append(dst, 0)
		}
		dst = append(dst, byte(pad))
	}
	binary.BigEndian.PutUint16(dst[at+2:], uint16((len(dst)-at)/4-1))
	r.count++
	r.lastFeedback = now
	r.next = first + int64(n)
	r.pending = 0
	for m := r.next; m < r.end; m++ {
		if r.arrivals[m%historySize] != notReceived {
			r.pending++
		}
	}
	return dst
}

// referenceTime returns the reference time of feedback that starts at the number first: the last multiple of 64 ms
// before the first arrival.
func (r *Recorder) referenceTime(first int64) int64 {
	for n := first; n < min(r.end, first+maxStatusCount); n++ {
		if at := r.arrivals[n%historySize]; at != notReceived {
			return floorDiv(at, referenceUnit)
		}
	}
	return notReceived
}

func floorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}
