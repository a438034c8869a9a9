package rewrite

import "github.com/atoll-mesh/atoll/cascade/session"

// State returns the state of the stream for a hand-over. InSSRC is 1 if the newest segment is running and 0 otherwise;
// the caller, which knows the origin, fills in the real SSRC.
func (s *Stream[O]) State() session.Rewrite {
	if s.history == nil {
		return session.Rewrite{LastSeq: s.firstSeq - 1}
	}
	st := session.Rewrite{
		Started: s.started,
		LastSeq: uint16(s.highest), LastTS: s.last.TS, LastPicture: s.last.PictureID, LastTL0: s.last.TL0, LastFrame: s.last.FrameNumber, LastSent: s.lastAt,
		Packets: s.packets, Octets: s.octets,
	}
	if s.running {
		off := &s.segments[s.newest].off
		st.InSSRC, st.SeqOffset, st.TSOffset = 1, off.seq, off.ts
		st.PictureOffset, st.TL0Offset, st.FrameOffset = off.picture, off.tl0, off.frame
	}
	return st
}

// Resume returns a stream that continues from st. rate is the RTP clock rate in Hz. If running is true, the segment
// that st describes continues with packets of origin; otherwise the next packet must start a segment.
func Resume[O comparable](rate uint32, st *session.Rewrite, origin O, running bool) *Stream[O] {
	s := New[O](rate, st.LastSeq+1)
	s.history = newHistory[O](s.firstSeq)
	s.highest = 1<<16 + uint64(st.LastSeq)
	s.started = st.Started
	s.last = Mapped{Seq: st.LastSeq, TS: st.LastTS, PictureID: st.LastPicture, TL0: st.LastTL0, FrameNumber: st.LastFrame}
	s.lastAt = st.LastSent
	s.packets, s.octets = st.Packets, st.Octets
	for i := range s.sent {
		s.sent[i] = ^uint64(0)
	}
	if st.Started && running {
		s.running, s.count = true, 1
		s.segments[s.newest] = segment[O]{
			origin: origin, first: s.highest, last: s.highest,
			off: offsets{seq: st.SeqOffset, ts: st.TSOffset, picture: st.PictureOffset, tl0: st.TL0Offset, frame: st.FrameOffset},
		}
	}
	return s
}
