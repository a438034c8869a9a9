package focus

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// sourceSet holds a participant's sources in announcement order. It is copy-on-write: neither the slice nor its sources are modified.
type sourceSet []room.Source

func (a sourceSet) add(added []room.Source, l Limits) (sourceSet, *stanzaError) {
	all := append(slices.Clip(slices.Clone(a)), added...)
	ssrcs := map[uint32]bool{}
	count := map[room.Kind]int{}
	for i, s := range all {
		count[s.Name.Kind()]++
		if count[s.Name.Kind()] > l.Sources {
			return nil, tooMany(s.Name.Kind().String()+" sources", l.Sources)
		}
		if slices.ContainsFunc(all[:i], func(o room.Source) bool { return o.Name == s.Name }) {
			return nil, badRequest("source %s is announced already", s.Name)
		}
		for _, e := range s.Encodings {
			for _, ssrc := range []uint32{e.SSRC, e.RTX} {
				if ssrc != 0 && ssrcs[ssrc] {
					return nil, badRequest("ssrc %d is in use by this participant", ssrc)
				}
				if ssrc != 0 {
					ssrcs[ssrc] = true
				}
			}
		}
	}
	if len(ssrcs) > l.SSRCs {
		return nil, tooMany("SSRCs", l.SSRCs)
	}
	return all, nil
}

// remove returns the set without the given SSRCs, and each affected source with the encodings that it lost. An encoding
// that loses only its RTX stream does not count as removed.
func (a sourceSet) remove(ssrcs map[uint32]bool) (remaining sourceSet, removed []room.Source, changed bool) {
	for _, s := range a {
		kept, lost := s, s
		kept.Encodings = nil
		lost.Encodings = nil
		for _, e := range s.Encodings {
			switch {
			case ssrcs[e.SSRC]:
				lost.Encodings = append(lost.Encodings, e)
				changed = true
				continue
			case e.RTX != 0 && ssrcs[e.RTX]:
				e.RTX = 0
				changed = true
			}
			kept.Encodings = append(kept.Encodings, e)
		}
		if len(kept.Encodings) > 0 {
			remaining = append(remaining, kept)
		}
		if len(lost.Encodings) > 0 {
			removed = append(removed, lost)
		}
	}
	return remaining, removed, changed
}
