package rewrite

// maxSkips is the number of offset changes that are remembered: two seconds' worth at 30 frames per second.
const maxSkips = 64

// skipLog records the outgoing indices at which the offsets change, because packets were skipped or a segment started.
type skipLog struct {
	entries     [maxSkips]skip
	newest      int
	lastPicture uint16 // picture ID of the last frame that was skipped whole
	hasPicture  bool
}

// skip holds the sequence number and picture ID offsets that apply from the outgoing index first on.
type skip struct {
	first        uint64
	seq, picture uint16
}

func (k *skipLog) add(first uint64, off offsets) {
	if k.entries[k.newest].first != first {
		k.newest = (k.newest + 1) % maxSkips
	}
	k.entries[k.newest] = skip{first, off.seq, off.picture}
}

// offset returns off as it was at the outgoing index i, as far as that is known.
func (k *skipLog) offset(i uint64, off offsets) offsets {
	for n := range maxSkips {
		if s := &k.entries[(k.newest+maxSkips-n)%maxSkips]; s.first != 0 && s.first <= i {
			off.seq, off.picture = s.seq, s.picture
			break
		}
	}
	return off
}

// index returns the outgoing index between first and last that is reserved for the sequence number seq, or 0 if there
// is none.
func (k *skipLog) index(first, last uint64, seq uint16) uint64 {
	for n := range maxSkips {
		s := &k.entries[(k.newest+maxSkips-n)%maxSkips]
		if s.first == 0 || s.first < first {
			break
		}
		if s.first > last {
			continue
		}
		if i := s.first + uint64(int64(int16(seq+s.seq-uint16(s.first)))); i >= s.first && i <= last {
			return i
		}
		last = s.first - 1
	}
	return 0
}

// SkipFrame skips the packet p of origin as part of a frame that is skipped whole, so that picture IDs have no gap
// either.
func (s *Stream[O]) SkipFrame(origin O, p *Packet) {
	if !s.Skip(origin, p.Seq) {
		return
	}
	k := s.skipped
	if k.hasPicture && k.lastPicture == p.PictureID {
		return
	}
	k.lastPicture, k.hasPicture = p.PictureID, true
	g := &s.segments[s.newest]
	g.off.picture = (g.off.picture - 1) & 0x7fff
	k.add(g.last+1, g.off)
}

// Skip omits the packet of origin with the sequence number seq and leaves no gap in the outgoing numbers. Numbers stay
// reserved for earlier packets that have not arrived yet; if one of those is then skipped too, the caller must answer a
// NACK for it with a padding-only packet. Skip returns false if there was nothing to skip.
func (s *Stream[O]) Skip(origin O, seq uint16) bool {
	if s.history == nil || !s.running || s.segments[s.newest].origin != origin {
		return false
	}
	g := &s.segments[s.newest]
	i := g.index(seq)
	if i <= g.last {
		return false // a late packet: its number stays a gap
	}
	if s.skipped == nil {
		s.skipped = new(skipLog)
		s.skipped.add(g.first, g.off)
	}
	if i > g.last+1 {
		s.advance(i - 1)
		s.sent[(i-1)/64%(windowSize/64)] &^= 1 << ((i - 1) % 64)
		g.last = i - 1
	}
	g.off.seq--
	s.skipped.add(i, g.off)
	return true
}

// SkipTo omits all packets of origin between the last one and the one with the sequence number next, however many they
// are, and leaves no gap in the outgoing numbers. Timestamps keep their offset.
func (s *Stream[O]) SkipTo(origin O, next uint16) {
	if s.history == nil || !s.running || s.segments[s.newest].origin != origin {
		return
	}
	off := s.segments[s.newest].off
	off.seq = uint16(s.highest+1) - next
	s.addSegment(segment[O]{origin: origin, first: s.highest + 1, last: s.highest, off: off})
}
