package reception

import "time"

const (
	historySize            = 1024 // packets whose arrival is known
	longHistorySize        = 2048 // the same for long repair
	maxDropout             = 3000 // RFC 3550 A.1 MAX_DROPOUT
	minSequential          = 2    // consecutive packets that confirm a jump
	maxReorderAtStart      = 64   // packets before the first that are accepted when extended numbers are known
	extendedRestartTimeout = 2 * time.Second
	restartTimeout         = 200 * time.Millisecond // after this long without a newer packet, very old numbers may be a restart
)

// Verdict classifies a received packet.
type Verdict uint8

// The verdicts.
const (
	Newest    Verdict = iota // newer than all previous packets
	Late                     // older than the newest, and not seen before
	Duplicate                // seen before, or too old to tell
	Restarted                // the stream restarts with this packet; earlier state is void
	Probation                // an unconfirmed jump; the packet must not be used
)

// Stream holds the statistics of one incoming stream. Use [NewStream].
type Stream struct {
	clockRate      uint32 // Hz
	started        bool
	history        uint16 // how many of the packets in seen count
	highest        uint64 // extended sequence number, offset by one cycle
	base           uint64
	floor          uint64 // lower numbers predate the stream
	newestAt       time.Time
	origin         time.Time // base of the monotonic arrival times, so that a clock step is not jitter
	seen           [longHistorySize / 64]uint64
	probationSeq   uint16 // the sequence number that would confirm a jump
	probationCount int

	received      uint64
	priorExpected uint64
	priorReceived uint64
	transit       int64 // arrival minus timestamp, in clock ticks
	jitter        float64
	haveTransit   bool
	reportNTP     uint32 // middle 32 bits of the last sender report
	reportAt      time.Time
}

// NewStream returns the statistics of a stream with the given RTP clock rate in Hz.
func NewStream(clockRate uint32) *Stream { return &Stream{clockRate: clockRate, history: historySize} }

// SetLongRepair makes the stream accept packets that are twice as late.
func (s *Stream) SetLongRepair() { s.history = longHistorySize }

// Receive records a packet. recovered is true for a retransmission, which affects neither loss nor jitter.
func (s *Stream) Receive(seq uint16, ts uint32, at time.Time, recovered bool) Verdict {
	if !s.started {
		if recovered {
			return Probation
		}
		s.restart(seq, ts, at)
		return Newest
	}
	i := s.highest + uint64(int64(int16(seq-uint16(s.highest))))
	if i > s.highest && i-s.highest > maxDropout || i <= s.highest && s.highest-i >= uint64(s.history) && (s.highest-i >= maxDropout || at.Sub(s.newestAt) > restartTimeout) {
		return s.onJump(seq, ts, at, recovered)
	}
	return s.accept(i, ts, at, recovered)
}

// ReceiveExtended records a packet whose extended sequence number is known; the lower 40 bits are used. These numbers
// never go back, so a forward jump of any size needs no confirmation. Much older numbers are accepted only after two
// seconds without a newer packet.
func (s *Stream) ReceiveExtended(extended uint64, ts uint32, at time.Time) Verdict {
	if !s.started {
		s.restartExtended(extended, ts, at)
		return Newest
	}
	step := int64((extended-s.highest)<<24) >> 24
	if step > maxDropout || step <= -int64(s.history) && at.Sub(s.newestAt) > extendedRestartTimeout {
		s.restartExtended(extended, ts, at)
		return Restarted
	}
	if step <= -int64(s.history) {
		return Duplicate
	}
	return s.accept(s.highest+uint64(step), ts, at, false)
}

// restartExtended restarts the stream at an extended sequence number. Packets from shortly before it are still
// accepted, because they may have been reordered.
func (s *Stream) restartExtended(extended uint64, ts uint32, at time.Time) {
	s.restart(uint16(extended), ts, at)
	clear(s.seen[:])
	s.highest = 1<<40 + extended&(1<<40-1)
	s.base, s.floor = s.highest, s.highest-maxReorderAtStart
	s.seen[s.highest/64%(longHistorySize/64)] |= 1 << (s.highest % 64)
}

// Rebase sets the extended sequence number of the highest packet, so that the stream can continue with
// [Stream.ReceiveExtended]. The lower 40 bits are used, and the lower 16 must be those of the highest packet.
func (s *Stream) Rebase(extended uint64) {
	shift := 1<<40 + extended&(1<<40-1) - s.highest
	s.highest += shift
	s.base += shift
	s.floor += shift
}

// Resume continues a stream that another node received up to the given extended sequence number. Slightly late packets
// are still accepted.
func (s *Stream) Resume(extended uint64, at time.Time) {
	*s = Stream{clockRate: s.clockRate, history: s.history, started: true, highest: 1<<40 + extended&(1<<40-1), newestAt: at}
	s.base, s.floor = s.highest+1, s.highest-maxReorderAtStart
	s.seen[s.highest/64%(longHistorySize/64)] |= 1 << (s.highest % 64)
}

// Extended returns the 40-bit extended sequence number of the highest packet, for a stream whose extended numbers are
// known.
func (s *Stream) Extended() uint64 { return s.highest & (1<<40 - 1) }

// accept records a packet that is close to the highest.
func (s *Stream) accept(i uint64, ts uint32, at time.Time, recovered bool) Verdict {
	switch {
	case i > s.highest:
		for n := s.highest + 1; n < i && n-s.highest <= longHistorySize; n++ {
			s.seen[n/64%(longHistorySize/64)] &^= 1 << (n % 64)
		}
		if i-s.highest > longHistorySize {
			clear(s.seen[:])
		}
		s.highest, s.newestAt = i, at
		s.seen[i/64%(longHistorySize/64)] |= 1 << (i % 64)
		s.updateStats(ts, at, recovered)
		return Newest
	case s.highest-i >= uint64(s.history) || i < s.floor:
		return Duplicate
	}
	word, bit := &s.seen[i/64%(longHistorySize/64)], uint64(1)<<(i%64)
	if *word&bit != 0 {
		return Duplicate
	}
	*word |= bit
	s.updateStats(ts, at, recovered)
	return Late
}

// ForgetAfter forgets that the packets after seq, a late packet, have arrived. They count as late if they arrive again.
func (s *Stream) ForgetAfter(seq uint16) {
	for n := range uint64(min(s.Highest()-seq, s.history)) {
		i := s.highest - n
		s.seen[i/64%(longHistorySize/64)] &^= 1 << (i % 64)
	}
}

// Started reports whether any packet has arrived.
func (s *Stream) Started() bool { return s.started }

// Highest returns the highest sequence number received.
func (s *Stream) Highest() uint16 { return uint16(s.highest) }

func (s *Stream) onJump(seq uint16, ts uint32, at time.Time, recovered bool) Verdict {
	if recovered {
		return Probation
	}
	if s.probationCount == 0 || seq != s.probationSeq {
		s.probationCount = 0
	}
	s.probationCount++
	s.probationSeq = seq + 1
	if s.probationCount < minSequential {
		return Probation
	}
	s.restart(seq, ts, at)
	return Restarted
}

func (s *Stream) restart(seq uint16, ts uint32, at time.Time) {
	*s = Stream{clockRate: s.clockRate, history: s.history, reportNTP: s.reportNTP, reportAt: s.reportAt, jitter: s.jitter}
	s.started = true
	s.highest = 1<<16 + uint64(seq)
	s.base, s.floor, s.newestAt, s.origin = s.highest, s.highest, at, at
	s.seen[s.highest/64%(longHistorySize/64)] |= 1 << (s.highest % 64)
	s.updateStats(ts, at, false)
}

func (s *Stream) updateStats(ts uint32, at time.Time, recovered bool) {
	s.probationCount = 0
	if recovered {
		return
	}
	s.received++
	// Times are whole ticks modulo 2^32, as in A.8: only differences matter.
	since := at.Sub(s.origin)
	arrival := uint32(since/time.Second)*s.clockRate + uint32(int64(since%time.Second)*int64(s.clockRate)/1e9)
	transit := int64(int32(arrival - ts))
	if s.haveTransit {
		d := int64(int32(uint32(transit) - uint32(s.transit)))
		if d < 0 {
			d = -d
		}
		s.jitter += (float64(d) - s.jitter) / 16
	}
	s.transit, s.haveTransit = transit, true
}

// OnSenderReport records the middle 32 bits of the NTP time of a sender report.
func (s *Stream) OnSenderReport(ntp uint32, at time.Time) { s.reportNTP, s.reportAt = ntp, at }

// Report is a report block (RFC 3550 6.4.1) without the SSRC.
type Report struct {
	FractionLost uint8
	TotalLost    uint32 // 24 bits
	HighestSeq   uint32
	Jitter       uint32
	LSR          uint32
	DLSR         uint32 // in 1/65536 s
}

// Report returns the report block for the time since the last one, or false if no packet has ever arrived.
func (s *Stream) Report(now time.Time) (Report, bool) {
	if !s.started {
		return Report{}, false
	}
	expected := s.highest - s.base + 1
	var fraction uint8
	interval := expected - s.priorExpected
	lost := int64(interval) - int64(s.received-s.priorReceived)
	if interval > 0 && lost > 0 {
		fraction = uint8(min(lost*256/int64(interval), 255))
	}
	s.priorExpected, s.priorReceived = expected, s.received
	total := min(max(int64(expected)-int64(s.received), -1<<23), 1<<23-1)
	r := Report{
		FractionLost: fraction, TotalLost: uint32(total) & 0xffffff,
		HighestSeq: uint32(s.highest - 1<<16), Jitter: uint32(s.jitter),
	}
	if !s.reportAt.IsZero() {
		r.LSR = s.reportNTP
		r.DLSR = uint32(max(now.Sub(s.reportAt), 0) * 65536 / time.Second)
	}
	return r, true
}
