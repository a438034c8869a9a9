package rewrite

import "time"

const (
	maxSegments     = 8
	windowSize      = 2048    // outgoing sequence numbers whose use is tracked
	maxLookback     = 1 << 15 // sequence numbers further back belong to an earlier cycle
	maxTimestampGap = time.Hour
)

// Packet holds the fields of an incoming packet that the engine reads.
type Packet struct {
	Seq         uint16
	TS          uint32
	Start       bool   // a segment may start with this packet
	PictureID   uint16 // VP8 and VP9
	TL0         uint8  // TL0PICIDX of VP8 and VP9
	FrameNumber uint16 // AV1
	PaddingOnly bool   // it lacks the three fields above and cannot start a segment
}

// Mapped holds the outgoing numbers of a packet. Sequence number and timestamp always apply, the others only if the
// packet has them. The picture ID is truncated to the packet's field width.
type Mapped struct {
	Seq         uint16
	TS          uint32
	PictureID   uint16
	TL0         uint8
	FrameNumber uint16
}

// Verdict says what to do with a packet.
type Verdict uint8

// The verdicts.
const (
	Forward Verdict = iota // send it with the mapped numbers
	Drop                   // too old, or already sent
	Wait                   // its stream cannot be forwarded until a packet starts a segment
)

// Location identifies the incoming packet behind an outgoing sequence number.
type Location[O comparable] struct {
	Sent   bool // the packet is known to have been forwarded, so its number was not merely reserved
	Origin O
	Seq    uint16 // in the incoming stream
	off    offsets
}

// Map returns the outgoing numbers that p, the packet at this location, was or would have been sent with.
func (l *Location[O]) Map(p *Packet) Mapped { return l.off.add(p) }

type offsets struct {
	ts      uint32
	seq     uint16
	picture uint16
	tl0     uint8
	frame   uint16
}

func (o *offsets) add(p *Packet) Mapped {
	return Mapped{
		Seq: p.Seq + o.seq, TS: p.TS + o.ts,
		PictureID: (p.PictureID + o.picture) & 0x7fff, TL0: p.TL0 + o.tl0, FrameNumber: p.FrameNumber + o.frame,
	}
}

// segment covers the outgoing indices first to last.
type segment[O comparable] struct {
	origin      O
	first, last uint64
	off         offsets
}

// index returns the outgoing index of the incoming sequence number seq.
func (g *segment[O]) index(seq uint16) uint64 {
	return g.last + uint64(int64(int16(seq+g.off.seq-uint16(g.last))))
}

// Stream is one outgoing stream. O identifies an origin: an incoming stream with its own sequence number space.
type Stream[O comparable] struct {
	ticksPerMs  uint32
	firstSeq    uint16
	*history[O] // nil before the first packet: most streams of a large room never get one
}

// history is the state of a stream that has sent packets. The fields that every packet needs come first, because the
// struct is rarely in the CPU cache.
type history[O comparable] struct {
	running  bool // the newest segment accepts packets
	started  bool
	newest   int // index of the newest segment
	count    int // segments in use
	highest  uint64
	skipped  *skipLog // nil until a packet is skipped
	last     Mapped   // numbers of the packet with the highest index
	packets  uint32
	octets   uint32
	lastAt   time.Time
	floor    uint64 // lower indices are no longer retransmitted
	segments [maxSegments]segment[O]
	sent     [windowSize / 64]uint64
}

// New returns a stream that starts with the sequence number seq. rate is the RTP clock rate in Hz.
func New[O comparable](rate uint32, seq uint16) *Stream[O] {
	return &Stream[O]{ticksPerMs: rate / 1000, firstSeq: seq}
}

// newHistory returns the history of a stream whose first packet gets the sequence number seq.
func newHistory[O comparable](seq uint16) *history[O] {
	// The index is offset by one cycle, so that looking back never underflows.
	return &history[O]{highest: 1<<16 + uint64(seq) - 1}
}

// Running returns the origin of the newest segment, and whether that segment still accepts packets.
func (s *Stream[O]) Running() (O, bool) {
	if s.history == nil || !s.running {
		var none O
		return none, false
	}
	return s.segments[s.newest].origin, true
}

// Stop ends the newest segment. The next packet must start a segment.
func (s *Stream[O]) Stop() {
	if s.history != nil {
		s.running = false
	}
}

// Map returns the outgoing numbers and the verdict for the packet p of origin, which arrived at the given time with
// length bytes of payload.
func (s *Stream[O]) Map(origin O, p *Packet, length int, at time.Time) (Mapped, Verdict) {
	if s.history == nil || !s.running || s.segments[s.newest].origin != origin {
		if p.Start && !p.PaddingOnly {
			return s.startSegment(origin, p, length, at), Forward
		}
		return s.mapLate(origin, p, length)
	}
	g := &s.segments[s.newest]
	i := g.index(p.Seq)
	if i < g.first || i <= g.last && s.skipped != nil {
		return s.mapLate(origin, p, length)
	}
	m := g.off.add(p)
	if i > g.last {
		s.advance(i)
		g.last = i
		s.recordHighest(m, p.PaddingOnly, length, at)
		return m, Forward
	}
	if !s.claim(i) {
		return Mapped{}, Drop
	}
	s.countPacket(length)
	return m, Forward
}

// startSegment starts a segment with p.
func (s *Stream[O]) startSegment(origin O, p *Packet, length int, at time.Time) Mapped {
	if s.history == nil {
		s.history = newHistory[O](s.firstSeq)
	}
	next := s.highest + 1
	off := offsets{seq: uint16(next) - p.Seq}
	if s.started {
		elapsed := min(max(at.Sub(s.lastAt), time.Millisecond), maxTimestampGap)
		off.ts = s.last.TS + s.ticksPerMs*uint32(elapsed/time.Millisecond) - p.TS
		off.picture = (s.last.PictureID + 1 - p.PictureID) & 0x7fff
		off.tl0 = s.last.TL0 + 1 - p.TL0
		off.frame = s.last.FrameNumber + 1 - p.FrameNumber
	}
	s.addSegment(segment[O]{origin: origin, first: next, last: next, off: off})
	s.running, s.started = true, true
	m := off.add(p)
	s.advance(next)
	s.recordHighest(m, false, length, at)
	return m
}

func (s *Stream[O]) addSegment(g segment[O]) {
	s.newest = (s.newest + 1) % maxSegments
	s.count = min(s.count+1, maxSegments)
	s.segments[s.newest] = g
	if s.skipped != nil {
		s.skipped.add(g.first, g.off)
	}
}

// mapLate maps p into an earlier segment of its origin.
func (s *Stream[O]) mapLate(origin O, p *Packet, length int) (Mapped, Verdict) {
	verdict := Wait
	if s.history == nil {
		return Mapped{}, verdict
	}
	if s.running {
		if s.segments[s.newest].origin == origin {
			verdict = Drop
		}
	}
	for n := range s.count {
		g := &s.segments[(s.newest+maxSegments-n)%maxSegments]
		if g.origin != origin {
			continue
		}
		i, off := g.index(p.Seq), g.off
		if s.skipped != nil {
			i = s.skipped.index(g.first, g.last, p.Seq)
			off = s.skipped.offset(i, off)
		}
		if i < g.first || i > g.last {
			continue
		}
		if !s.claim(i) {
			return Mapped{}, Drop
		}
		s.countPacket(length)
		return off.add(p), Forward
	}
	return Mapped{}, verdict
}

// recordHighest records m as the packet with the highest index. The frame number never decreases, because receivers
// reject numbers below the highest that they have seen.
func (s *Stream[O]) recordHighest(m Mapped, paddingOnly bool, length int, at time.Time) {
	if paddingOnly {
		m.PictureID, m.TL0, m.FrameNumber = s.last.PictureID, s.last.TL0, s.last.FrameNumber
	} else if int16(m.FrameNumber-s.last.FrameNumber) < 0 && s.packets > 0 {
		m.FrameNumber = s.last.FrameNumber
	}
	s.last, s.lastAt = m, at
	s.countPacket(length)
}

func (s *Stream[O]) countPacket(length int) {
	s.packets++
	s.octets += uint32(length)
}

// advance makes i, which is above all others, the highest used index.
func (s *Stream[O]) advance(i uint64) {
	if i-s.highest >= windowSize {
		clear(s.sent[:])
	} else {
		for n := s.highest + 1; n < i; n++ {
			s.sent[n/64%(windowSize/64)] &^= 1 << (n % 64)
		}
	}
	s.highest = i
	s.sent[i/64%(windowSize/64)] |= 1 << (i % 64)
}

// claim marks i as used and reports whether it was free.
func (s *Stream[O]) claim(i uint64) bool {
	if i > s.highest || s.highest-i >= windowSize {
		return false
	}
	word, bit := &s.sent[i/64%(windowSize/64)], uint64(1)<<(i%64)
	if *word&bit != 0 {
		return false
	}
	*word |= bit
	return true
}

// ExpireBefore declares that packets before the outgoing sequence number first need no retransmission.
func (s *Stream[O]) ExpireBefore(first uint16) { s.floor = s.highest - uint64(uint16(s.highest)-first) }

// Locate returns the origin of the packet with the outgoing sequence number seq. It fails for numbers that are in the
// future, too old, or expired.
func (s *Stream[O]) Locate(seq uint16) (Location[O], bool) {
	if s.history == nil {
		return Location[O]{}, false
	}
	back := uint64(uint16(s.highest) - seq)
	if !s.started || back >= maxLookback || back > s.highest {
		return Location[O]{}, false
	}
	i := s.highest - back
	if i < s.floor {
		return Location[O]{}, false
	}
	for n := range s.count {
		g := &s.segments[(s.newest+maxSegments-n)%maxSegments]
		if i >= g.first && i <= g.last {
			off := g.off
			if s.skipped != nil {
				off = s.skipped.offset(i, off)
			}
			sent := back < windowSize && s.sent[i/64%(windowSize/64)]&(1<<(i%64)) != 0
			return Location[O]{Origin: g.origin, Seq: seq - off.seq, Sent: sent, off: off}, true
		}
	}
	return Location[O]{}, false
}

// LastSourceSeq returns the incoming sequence number of the last packet of the newest segment, if that segment is
// running.
func (s *Stream[O]) LastSourceSeq() (seq uint16, running bool) {
	if s.history == nil || !s.running {
		return 0, false
	}
	g := &s.segments[s.newest]
	return uint16(g.last) - g.off.seq, true
}

// LastTimestamp returns the outgoing timestamp of the last packet, if the newest segment is running.
func (s *Stream[O]) LastTimestamp() (ts uint32, running bool) {
	if s.history == nil || !s.running {
		return 0, false
	}
	return s.last.TS, true
}

// Counts returns the packet and payload octet counts for a sender report.
func (s *Stream[O]) Counts() (packets, octets uint32) {
	if s.history == nil {
		return 0, 0
	}
	return s.packets, s.octets
}

// TimestampOffset returns the timestamp offset of the running segment, and the arrival time of its last packet.
func (s *Stream[O]) TimestampOffset() (ts uint32, at time.Time) {
	return s.segments[s.newest].off.ts, s.lastAt
}
