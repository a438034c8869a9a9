package rewrite

// mostSkips is how many places are remembered at which packets were left out: those of two seconds at 30 frames a second.
const mostSkips = 64

// skips are the places in the outgoing numbers from which on another offset holds, because packets were left out before or a segment began.
type skips struct {
	at     [mostSkips]skip
	newest int
	left   uint16 // id of the last picture that was left out whole
	any    bool
}

// skip holds from the outgoing index first on: what is added to sequence numbers and picture ids.
type skip struct {
	first        uint64
	seq, picture uint16
}

func (k *skips) add(first uint64, off offsets) {
	if k.at[k.newest].first != first {
		k.newest = (k.newest + 1) % mostSkips
	}
	k.at[k.newest] = skip{first, off.seq, off.picture}
}

// offset returns off as it was at the packet with the outgoing index i, as far as that is known.
func (k *skips) offset(i uint64, off offsets) offsets {
	for n := range mostSkips {
		if s := &k.at[(k.newest+mostSkips-n)%mostSkips]; s.first != 0 && s.first <= i {
			off.seq, off.picture = s.seq, s.picture
			break
		}
	}
	return off
}

// index returns the outgoing index, from first to last, that was left for the packet with the sequence number seq; 0 when there is none.
func (k *skips) index(first, last uint64, seq uint16) uint64 {
	for n := range mostSkips {
		s := &k.at[(k.newest+mostSkips-n)%mostSkips]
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

// SkipFrame leaves out the packet p of origin with its whole picture, so that picture ids have no hole either.
func (s *Stream[O]) SkipFrame(origin O, p *Packet) {
	if !s.Skip(origin, p.Seq) {
		return
	}
	k := s.skipped
	if k.any && k.left == p.PictureID {
		return
	}
	k.left, k.any = p.PictureID, true
	g := &s.segment[s.newest]
	g.off.picture = (g.off.picture - 1) & 0x7fff
	k.add(g.last+1, g.off)
}

// Skip leaves out the packet of origin with the sequence number seq: what follows has no hole where it was. Numbers are kept for packets
// before it that did not come yet. Whoever asks for one of those that turns out to be left out too is to be sent an empty packet. It reports
// false when there was nothing to leave out.
func (s *Stream[O]) Skip(origin O, seq uint16) bool {
	if s.past == nil || !s.running || s.segment[s.newest].origin != origin {
		return false
	}
	g := &s.segment[s.newest]
	i := g.index(seq)
	if i <= g.last {
		return false // late: its number stays a hole
	}
	if s.skipped == nil {
		s.skipped = new(skips)
		s.skipped.add(g.first, g.off)
	}
	if i > g.last+1 {
		s.advance(i - 1)
		s.sent[(i-1)/64%(window/64)] &^= 1 << ((i - 1) % 64)
		g.last = i - 1
	}
	g.off.seq--
	s.skipped.add(i, g.off)
	return true
}
