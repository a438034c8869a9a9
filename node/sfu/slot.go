package sfu

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

// slot is one outgoing SSRC of a participant. There are up to a hundred for each: what is rare in it is a pointer.
type slot struct {
	down *downlink

	// Guarded by down.mu; source is written by the control side only, which may read it without.
	source   *source // what it holds
	stream   rewrite.Stream[origin]
	recent   *[recentSize]sentAgain
	since    stamp
	reported stamp
	asked    stamp // when a request for a key frame counted, last

	// The control side's.
	restored *session.Rewrite
	named    uint64 // the last round of placing in which its source was to be forwarded

	ssrc, rtx uint32
	height    atomic.Int32 // that is wanted of its source
	cap       atomic.Int32 // highest rung that the line has room for
	rank      atomic.Int32 // the lower the more important
	rate      atomic.Int32 // most frames a second, 0 no limit
	at        atomic.Int32 // rung that is forwarded, none when nothing is
	goal      int8         // rung that it should get, when the last tick looked; guarded by down.mu, as the next six
	most      uint8        // temporal layer that is forwarded
	slower    uint8        // so many temporal layers fewer, for want of room
	rtxSeq    uint16
	kind      room.Kind
	open      bool // packets of source go through
	waiting   bool // packets come that need a key frame first
	behind    bool // packets of its source came since it stood still
	on        bool // to be forwarded; the control side's, as what follows
	opening   bool // waits for Open
	takes     encodingSet
}

// aim returns the rung that s should get.
func (s *slot) aim() int { return s.goalOf(int(s.cap.Load())) }

// stop has the next packet of s begin a segment.
func (s *slot) stop() {
	s.stream.Stop()
	s.at.Store(none)
}

// skip leaves numbers out of the stream of s: those of n packets before in, or that end with it.
func (s *slot) skip(in *inbound, n int, before bool) {
	at, running := s.stream.Running()
	if !running || n == 0 || at.layer != in.origin.layer || at.run != in.origin.run {
		return
	}
	end := in.header.Seq
	if !before {
		end++
	}
	for n := uint16(n); n > 0; n-- {
		s.stream.Skip(at, end-n)
	}
}

// meet finds out what in is for s: the stream that it is of, whether it may begin a segment, and whether s needs it at all. Any packet of
// sound begins one, and of video a key frame of what s should get, or gets.
func (s *slot) meet(in *inbound) (from origin, begins, needed bool) {
	from = in.origin
	if s.kind == room.Audio {
		return from, !in.late, true
	}
	at := s.at.Load()
	if in.rungs&numbered == 0 {
		return from, in.key && (from.rung == at || int(from.rung) == s.aim()), true
	}
	if from.rung = at; in.key {
		from.rung = int32(s.aim())
		return from, from.rung != none, true
	}
	return from, false, in.rungs.has(int(at))
}

// fullRate is what a camera is taken to make, in frames a second. Each temporal layer doubles what those below it have.
const fullRate = 30

// thin reports whether in is of a temporal layer above the frame rate that s wants, or its line has room for. More layers begin with a picture of the lowest: those
// above refer to what came since.
func (s *slot) thin(in *inbound) bool {
	if s.kind != room.Video || in.header.PaddingOnly() {
		return false
	}
	tid := in.picture.TID
	if tid == 0 && in.picture.Start {
		s.most = mostLayer
		if rate := s.rate.Load(); rate > 0 || s.slower > 0 {
			highest := s.source.ladder.Load().temporal
			s.most = highest
			for full := fullRate; rate > 0 && full > int(rate) && s.most > 0; full /= 2 {
				s.most--
			}
			s.most = min(s.most, highest-min(highest, s.slower))
		}
	}
	return tid > s.most
}

// mostLayer is above every temporal layer.
const mostLayer = 7

// overtaken is how long a receiver that has a picture waits for the key frame of another encoding before one is asked for: it may
// be on its way.
const overtaken = 40 * time.Millisecond

// need returns the encoding that s needs a key frame of, if it does.
func (s *slot) need(now time.Time) (need, bool) {
	at, goal := int(s.at.Load()), s.aim()
	if goal != int(s.goal) {
		s.goal = int8(goal)
		if at != none {
			s.since = stampOf(now)
		}
	}
	if goal == none && (at == none || s.waiting) {
		goal = s.stillRung()
	}
	if goal == none || goal == at && !s.waiting {
		return need{}, false
	}
	n := need{s.source.layer(goal), s.since.time()}
	if at != none && !s.waiting && s.since.age(now) < overtaken {
		n.layer = nil
	}
	return n, true
}

// need is an encoding that a slot needs a key frame of.
type need struct {
	layer *layer
	since time.Time
}

// shows returns the encoding that s gets, or will in a moment; nil when nothing comes of its source.
func (s *slot) shows() *layer {
	i := int(s.at.Load())
	if i == none {
		i = s.aim()
	}
	if i == none {
		return nil
	}
	return s.source.layer(i)
}
