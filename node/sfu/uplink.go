package sfu

import (
	"cmp"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/reception"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

const (
	mostLevels   = 64                     // audio levels kept between two ticks of the room
	reportsApart = 900 * time.Millisecond // between two sender reports of an encoding that are passed on to other nodes
)

// incoming is what an SSRC of a sender means.
type incoming struct {
	layer *layer
	rtx   bool
}

// level is one audio level.
type level struct {
	at    time.Time
	level uint8
}

// uplink is what one participant sends.
type uplink struct {
	p  *Participant
	mu sync.Mutex

	streams  map[uint32]incoming
	named    map[room.SourceName]*source // of a Remote
	sources  []*source
	from     supply
	offset   clockOffset
	levels   []level // of who speaks: grows to mostLevels once
	voice    *source
	tidied   time.Time
	counters Counters

	rtcp []byte
	lost []uint16
}

// supply is where the packets of a participant come from: local or remote. Its methods are called under the lock of the uplink.
type supply interface {
	// notice takes note of the mark of a packet of a video encoding.
	notice(l *layer, m packet.RelayExtension, now time.Time)
	// whole reports whether every layer of a scalable stream comes that the sender makes.
	whole() bool
	// spacing returns the least time between two requests for key frames, and after which one is sent again while somebody waits.
	spacing() (apart, again time.Duration)
	// ask sends a compound that is about an encoding to where it comes from.
	ask(l *layer, compound []byte) error
	// tick tells how the packets came. It reports whether something waits for the next.
	tick(now time.Time) (waiting bool)
}

// inbound is a packet on its way to the receivers.
type inbound struct {
	bytes   []byte
	copy    *[2048]byte // where bytes are, when they are a copy
	from    string      // the node that sent it; "" for a participant
	to      *table
	header  packet.Header
	picture picture
	mark    packet.RelayExtension
	marked  bool        // bytes may have the mark in them, which is not for participants
	key     bool        // a key frame begins
	late    bool        // others that were sent after it came before
	rungs   encodingSet // that need it
	origin  origin
	rtp     rewrite.Packet
	at      time.Time
	sent    uint32 // at, as an abs-send-time
}

// await returns when every packet that was being taken in has been.
func (u *uplink) await() {
	u.mu.Lock()
	defer u.mu.Unlock()
}

// accept takes in the packet b of l, whose header and, from another node, mark are in in, and reports whether it goes anywhere.
func (u *uplink) accept(l *layer, c Codec, b []byte, now time.Time, in *inbound, recovered bool) bool {
	h := &in.header
	verdict := u.take(l, h, in.mark, now, recovered)
	if verdict == reception.Duplicate || verdict == reception.Probation {
		return false
	}
	src := l.source
	key := false
	if src.kind == room.Video && !h.PaddingOnly() {
		var layers packet.Dependency
		if c != AV1 {
			if c == VP8 { // browsers that send one leave the layers out of VP8's own descriptor
				h.Dependency(b, &layers, l.structure.Load())
			}
			h.DropDependency(b)
		}
		err := in.picture.read(c, b, h, h.Payload, l.structure.Load())
		in.picture.TID = max(in.picture.TID, layers.TID)
		switch {
		case in.mark.Present():
			if err != nil {
				in.picture = picture{}
			}
			key, in.picture.TID = in.mark.Keyframe(), in.mark.Temporal()
		case err != nil:
			u.counters.Malformed++
			return false
		default:
			key = l.begins(h, &in.picture)
		}
		if l.broken && verdict == reception.Late { // the packets that overtook a late keyframe are gone
			return false
		}
		if !l.speaks(c, h.Seq, key) {
			return false
		}
		u.from.notice(l, in.mark, now)
		if key {
			l.keyframe(&in.picture, layers.Structure)
		}
		src.step(l, &in.picture, key, now)
	}
	ladder := src.ladder.Load()
	in.rungs = ladder.needs(l, h, &in.picture)
	for i := range ladder.count {
		if in.rungs.has(i) {
			src.octets[i] += len(b) + around
		}
	}
	if src.kind == room.Video && !src.takes(in.rungs) {
		return false
	}
	in.rtp = in.picture.numbers(h)
	level, heard := uint8(0), false
	if src.kind == room.Audio {
		if level, heard = in.mark.Level(); !heard {
			level, heard = h.Level(b)
		}
		if heard {
			u.hear(src, level, now)
		}
	}
	t := src.table.Load()
	in.to = t
	if t.empty() {
		return false
	}
	if len(t.pulls) > 0 && !in.marked {
		in.mark = l.mark(h.Seq, key, &in.picture.Descriptor)
		if heard {
			in.mark = in.mark.WithLevel(level)
		}
	}
	if src.caches(l) {
		l.put(h.Seq, b, in.mark, in.marked, now)
	}
	in.bytes, in.at = b, now
	in.sent = packet.SendTime(now)
	in.origin = origin{l, l.run, int32(l.index)}
	in.key, in.late = key, verdict == reception.Late
	return true
}

// take counts the packet and says whether it was seen before.
func (u *uplink) take(l *layer, h *packet.Header, m packet.RelayExtension, now time.Time, recovered bool) reception.Verdict {
	started, before, left := l.stats.Started(), l.stats.Highest(), 0
	if l.source.kind == room.Video {
		left = m.Skipped()
	}
	var verdict reception.Verdict
	if m.Present() {
		verdict = l.stats.ReceiveExtended(m.Extended(h.Seq), h.TS, now)
	} else {
		verdict = l.stats.Receive(h.Seq, h.TS, now, recovered)
	}
	switch verdict {
	case reception.Newest:
		l.extend(started, h.Seq-before, now)
		if l.source.kind == room.Audio && m.Resumes() {
			l.restart() // receivers would take the gap for loss
		}
		if started && l.source.kind == room.Video && l.source.caches(l) && !l.broken && !l.follows(before, h.Seq-uint16(left), recovered, now) {
			l.pending = true
		}
	case reception.Late:
		l.missing.OnLate(h.Seq)
	case reception.Restarted:
		l.extend(false, 0, now)
		l.restart()
	case reception.Duplicate, reception.Probation:
		u.counters.Duplicates++
		return verdict
	}
	if recovered {
		u.counters.Recovered++
	} else {
		l.sent = now
	}
	l.last = now
	return verdict
}

// An outage takes so many packets at least, and lasts so long.
const (
	outageLeast = 8
	outageTime  = 500 * time.Millisecond
)

// follows takes note that seq came after before, and reports whether asking for what is missing between them makes sense. After an outage it does not,
// and clients begin with old packets, to find out what the line carries. Who saw these pictures so late would see all others late.
func (l *layer) follows(before, seq uint16, recovered bool, now time.Time) bool {
	anew := recovered && l.ended && l.end == before // what completes a picture is welcome
	if gap := int16(seq-before) - 1; now.Sub(l.sent) >= outageTime && (gap >= outageLeast || anew) {
		l.broken = true
		return false
	}
	return l.missing.OnNewest(before, seq, now)
}

// keyframe takes note of the first packet of a key frame of l.
func (l *layer) keyframe(p *picture, layers *packet.Structure) {
	if h := p.Height(); h > 0 {
		l.height = h
	}
	if s := cmp.Or(p.dependency.Structure, layers); s != nil {
		l.structure.Store(s)
	}
	l.pending = false
}

// hear keeps a level for the room's next tick.
func (u *uplink) hear(s *source, v uint8, now time.Time) {
	u.voice = s
	if len(u.levels) == mostLevels {
		copy(u.levels, u.levels[1:])
		u.levels = u.levels[:mostLevels-1]
	}
	u.levels = append(u.levels, level{now, v})
}

// tick asks for what is missing, tells how packets came, and lets go of what is old. It reports whether something is left to do.
func (u *uplink) tick(now time.Time) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.ask(now)
	waiting := u.from.tick(now)
	since := now.Sub(u.tidied)
	tidy := since >= time.Second
	if tidy {
		u.tidied = now
	}
	for _, s := range u.sources {
		if tidy {
			s.measure(now, since)
		}
		for _, l := range s.layers {
			if tidy && !l.last.IsZero() && now.Sub(l.last) > idle {
				l.release()
			}
			waiting = waiting || l.pending || l.missing.HasMissing()
		}
	}
	return waiting
}

// send sends the compound in u.rtcp, which is about l.
func (u *uplink) send(l *layer) {
	if err := u.from.ask(l, u.rtcp); err != nil {
		u.counters.SendErrors++
	}
}

// senderReport takes the sender's clock from one of its reports. It returns the encoding that the report is about, when
// it is one that other nodes are to get it of.
func (u *uplink) senderReport(ssrc uint32, ntp uint64, rtp uint32, now time.Time) (*layer, *table) {
	u.mu.Lock()
	defer u.mu.Unlock()
	s, ok := u.streams[ssrc]
	if !ok || s.rtx {
		return nil, nil
	}
	s.layer.stats.OnSenderReport(packet.ShortNTP(ntp), now)
	at := u.offset.ours(packet.FromNTP(ntp), now)
	withLock(&s.layer.mu, func() { s.layer.report = senderReport{at: at, rtp: rtp, valid: true} })
	t := s.layer.source.table.Load()
	if len(t.pulls) == 0 || now.Sub(s.layer.passed) < reportsApart {
		return nil, nil
	}
	s.layer.passed = now
	return s.layer, t
}

// clockOffset is what must be added to a sender's clock to get ours. All streams of a sender share it.
type clockOffset struct {
	offset time.Duration
	known  bool
}

// ours returns the time that the sender's time theirs was at, of a report that arrived at now. The report that was the
// quickest counts; slower ones pull only slowly, for clocks that drift.
func (c *clockOffset) ours(theirs, now time.Time) time.Time {
	seen := now.Sub(theirs)
	switch d := seen - c.offset; {
	case !c.known || d < 0 || d > 5*time.Second:
		c.offset, c.known = seen, true
	default:
		c.offset += d / 32
	}
	return theirs.Add(c.offset)
}
