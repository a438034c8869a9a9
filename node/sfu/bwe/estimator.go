package bwe

import (
	"math"
	"time"
)

const (
	kept = 1024 // packets whose sending is remembered

	lasting = 100 * time.Millisecond // that packets queue before it is a sign

	cutTo    = 0.85            // of what arrived
	growth   = 0.08            // a second
	drain    = 0.45            // of the limit is sent while more waits than should
	spare    = 1.5             // a limit above so much of what is sent is not known to hold
	forgiven = 5 * time.Second // after which a limit that nothing is near to is forgotten
	least    = 50_000          // bits a second

	manyLost = 0.25            // makes a line limited
	moreLost = 0.05            // is too much for one that is
	someLost = 0.02            // is too much when packets stand before the line too, and keeps a limit from growing
	mostOwn  = 0.5             // of the packets are taken to get lost at any rate, at most
	telling  = 40              // packets after a cut tell it
	soon     = 3 * time.Second // after a cut comes one that goes by what arrived after the first

	probeTo    = 1.5 // of the limit is tried
	probeTime  = 300 * time.Millisecond
	probeFirst = 700 * time.Millisecond // between two probes that find room
	probeLast  = 4 * time.Second        // and between those that don't
)

// sending is what is remembered of a packet.
type sending struct {
	at   uint16 // in 1/4096 s; 16 s go by before it comes again
	size uint16 // with the bits again and missed; 0 when it was reported
}

const second = 4096

// past is what is remembered of packets, from the first on.
type past struct {
	ring [kept]sending
	arrivals
	losses
}

const (
	again  = 1 << 15 // marks a packet that was sent more than once, or whose loss is counted already
	missed = 1 << 14 // marks one that the receiver asked for
)

// Estimator is the line to one receiver. The zero value is one without a limit.
type Estimator struct {
	*past
	last uint16 // packet that was sent

	limit    float64 // bits a second, 0: none is known
	received float64 // bits a second, and what the line loses anyway
	remb     Bitrate // bits a second by the last REMB, 0 while transport-wide feedback comes

	queue
	back     bool      // after an outage, by the last feedback
	standing time.Time // when nothing stood before the line, last
	sum, all float64   // of packets lately: lost, and all
	own      float64   // part that gets lost at any rate
	cut      time.Time
	until    uint16   // last packet before that
	first    [2]int32 // of the first packets after that: lost, and all
	remains  float32  // part of them, when it is known and too much
	lossThen float32  // what remained before the last cut
	grown    time.Time
	easy     time.Time // since when the limit is far above what is sent

	probe    time.Time // when the last one began
	probing  bool
	tried    float64       // limit when it did
	extra    float64       // bits a second that it takes
	calm     time.Duration // delay when it began
	interval time.Duration // until the next
}

// OnPacketSent takes note of a packet with the transport-wide sequence number seq and so many bytes. sent is its abs-send-time.
func (l *Estimator) OnPacketSent(seq uint16, size int, sent uint32) {
	if l.past == nil {
		l.past = new(past)
	}
	l.last = seq
	l.ring[seq%kept] = sending{uint16(sent >> 6), uint16(size)}
}

// OnDuplicatesSent takes note that the packet seq is sent so many times more. Then nobody can say whether it was lost; its copies are taken to arrive
// as other packets do.
func (l *Estimator) OnDuplicatesSent(seq uint16, times int) {
	s := &l.ring[seq%kept]
	s.size = uint16(min(float64(int(s.size)*(1+times))*(1-l.own), missed-1)) | again
}

// OnRetransmit takes note that the packet seq got lost and is sent again as it was. When it comes then says nothing about the line.
func (l *Estimator) OnRetransmit(seq uint16) {
	if s := &l.ring[seq%kept]; l.last-seq < kept && s.size != 0 {
		s.size |= missed
	}
}

// Loss returns which part of the packets gets lost, but for what too much does, and how long that lasts when it
// happens, 0 when it hits single ones.
func (l *Estimator) Loss() (part float64, burst time.Duration) {
	switch {
	case l.past == nil:
		return 0, 0
	case l.limit > 0 && l.crowded:
		return max(l.own, l.before.lately), l.before.lasts()
	}
	return l.lately, l.lasts()
}

// Estimate returns what the line carries in bits a second, 0 when it has shown no limit.
func (l *Estimator) Estimate() Bitrate { return Bitrate(l.limit) }

// TargetBitrate returns what may be sent just now in bits a second, and whether the line is known to have a limit. While much stands before it, that is less
// than it carries.
func (l *Estimator) TargetBitrate() (target Bitrate, known bool) {
	if l.delay > full {
		return Bitrate(l.limit * drain), l.limit > 0
	}
	return Bitrate(l.limit), l.limit > 0
}

// Overusing reports whether much stands before the line just now.
func (l *Estimator) Overusing() bool { return l.delay > full }

// OutageEnded reports whether the last feedback is the first after an outage. What was sent before it has not arrived, and the way may be another one.
func (l *Estimator) OutageEnded() bool { return l.back }

// SetDemand says how much would be sent over a line without a limit, in bits a second. A limit far above that is forgotten after a while.
func (l *Estimator) SetDemand(demand Bitrate, now time.Time) {
	switch {
	case l.limit < spare*float64(demand) || l.delay > rising/2:
		l.easy = time.Time{}
	case l.easy.IsZero():
		l.easy = now
	case now.Sub(l.easy) > forgiven:
		l.limit, l.easy = 0, time.Time{}
	}
}

// ProbeBitrate returns how much is to be sent beside everything else just now, in bits a second, to find out whether the line carries more. It is
// for somebody who would send more.
func (l *Estimator) ProbeBitrate(now time.Time) Bitrate {
	if l.probing {
		if now.Sub(l.probe) < probeTime && l.delay < l.calm+rising/2 {
			return Bitrate(l.extra)
		}
		l.probing = false
	}
	if l.limit > 1.15*l.tried { // the last one found room
		l.interval = probeFirst
	}
	if l.limit == 0 || l.delay > rising || now.Sub(l.cut) < time.Second || now.Sub(l.probe) < l.interval {
		return 0
	}
	l.interval = min(2*l.interval, probeLast)
	l.probe, l.probing, l.tried, l.calm = now, true, l.limit, l.delay
	l.extra = max(probeTo*l.limit-l.received, 0)
	return Bitrate(l.extra)
}

// OnFeedback takes the feedback control information of a transport-wide feedback packet, and reports whether it could be read. rtt is the
// round trip time to the receiver.
func (l *Estimator) OnFeedback(b []byte, rtt time.Duration, now time.Time) bool {
	if l.past == nil {
		return true // about packets of another node
	}
	l.back = false
	came, known, gone := 0, 0, 0 // known: to have come the first time, as the lost ones since the last cut
	settled := now.Sub(l.cut) > soon
	ok := parse(b, func(a arrival) {
		s := &l.ring[a.seq%kept]
		if l.last-a.seq >= kept || s.size == 0 {
			return
		}
		once := s.size&again == 0
		counts := once && (settled || int16(a.seq-l.until) > 0)
		if a.at == lost || s.size&missed != 0 {
			if once {
				l.miss(s.at, counts)
			}
			s.size |= again // after a late packet browsers report all behind it once more
			return
		}
		if counts {
			known++
		}
		came++
		last, before := l.clock, l.passed
		at := l.goesOn(a.at)
		transit := l.transit(s.at, at)
		after := at - last
		if after > standing && last != 0 && (l.missing || 2*(l.passed-before)*1e6/second > after) {
			l.stood += after
			after = 0
		}
		l.transited(transit, at)
		l.busy(l.stands(), after, int(s.size&^again))
		l.arrived(at, int(s.size&^again))
		if once {
			n, dead := l.hit(l.stands())
			if gone += n; dead {
				l.back, l.queue = true, queue{passage: l.passage, passed: l.passed}
			}
		}
		s.size = 0
	})
	if !ok || came+gone == 0 {
		return ok
	}
	l.sum, l.all = 0.9*l.sum+float64(gone), 0.9*l.all+float64(known+gone)
	if now.Sub(l.probe) > probeTime+rtt {
		l.learn(gone, known+gone)
	}
	if came > 0 {
		l.received = l.rate() / (1 - l.own)
		if longer := l.waits(l.received, now); longer {
			l.keep()
		}
	}
	l.judge(rtt, now)
	return true
}

// learn takes note of packets that were sent after a cut, while few stand before the line. What still gets lost of them after two cuts gets lost
// at any rate.
func (l *Estimator) learn(gone, all int) {
	if l.limit == 0 || l.first[1] >= telling || l.delay > rising {
		return
	}
	l.first[0], l.first[1] = l.first[0]+int32(gone), l.first[1]+int32(all)
	if l.first[1] < telling {
		return
	}
	switch part := float32(l.first[0]) / float32(l.first[1]); {
	case l.lossThen > 0 && part > 0.7*l.lossThen:
		l.own = min(float64(part), mostOwn)
	case part > float32(l.own)+2*moreLost:
		l.remains = part
	}
}

// judge sets the limit.
func (l *Estimator) judge(rtt time.Duration, now time.Time) {
	before := l.grown
	passed := min(now.Sub(before), time.Second).Seconds()
	l.grown, l.remb = now, 0
	loss := l.sum / max(l.all, 1)
	queued := l.delay > full || l.delay > rising && now.Sub(l.marked) < lasting
	if !queued {
		l.standing = now
	}
	// A busy receiver looks like a line that is, for a moment: one feedback does not tell, however long ago the one before was.
	queued = queued && now.Sub(l.standing) >= lasting && l.standing.Before(before)
	chance := 2 * math.Sqrt(max(loss*(1-loss), l.own*(1-l.own))/max(l.all, 1))
	sure := loss - l.own - chance
	told := l.all > 10 && (l.limit == 0 || l.first[1] >= telling)
	lossy := told && (sure > manyLost || l.limit > 0 && sure > moreLost || l.delay > rising/3 && sure > someLost)
	probed := now.Sub(l.probe) < probeTime+rtt+window
	if probed && queued { // what arrives then is what the line carries
		l.limit = max(l.limit, cutTo*min(l.received, l.recentRate()/(1-l.own)))
	}
	if queued || lossy || l.remains > 0 {
		if now.Sub(l.cut) < rtt+window || probed && l.delay < full || queued && l.shrank {
			return // it takes so long to show, or a probe did it, or it is getting better
		}
		if l.lossThen = l.remains; lossy && now.Sub(l.cut) < soon {
			l.lossThen = max(float32(loss), l.remains)
		}
		l.cut, l.until = now, l.last
		l.sum, l.all, l.first, l.remains = 0, 0, [2]int32{}, 0
		l.fall(queued, probed)
		if !probed {
			l.interval = probeFirst
		}
		return
	}
	if loss+chance < l.own {
		l.own = loss + chance/2
	}
	if l.limit == 0 {
		return
	}
	if l.delay < rising/2 && sure < someLost {
		if probed {
			l.limit = max(l.limit, l.received) // so much has been seen to pass
		}
		if l.limit < spare*l.received {
			l.limit *= 1 + growth*passed
		}
	}
}

// fall lowers the limit to what arrives. When packets queue up the line may have been a better one not long ago, and after a probe nearly as
// much as before it is known to fit.
func (l *Estimator) fall(queued, probed bool) {
	arrives := l.received
	if recent := l.recentRate() / (1 - l.own); queued && recent < arrives {
		arrives = recent
	} else if queued { // little was sent before
		arrives = (arrives + recent) / 2
	}
	if queued { // it may have stood before the line only for a part of that time
		arrives = max(arrives, l.busyRate()/(1-l.own))
	}
	fits := cutTo * arrives
	if probed && fits > 0.6*l.tried {
		fits = max(fits, 0.95*l.tried)
	}
	if l.limit == 0 || fits < l.limit {
		l.limit = max(fits, least)
	}
}
