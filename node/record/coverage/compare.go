package coverage

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// In milliseconds.
const (
	maxSkew = 3000

	// A recorder has missed nothing if a source breaks off for breakSlack beyond its hold, or begins or ends edgeSlack apart: the other
	// node first has to subscribe. Video also waits for a keyframe.
	breakSlack = 200
	edgeSlack  = 750
	videoSlack = 2000
	// unknownSlack is how long other media may stand in for unknown audio. It lets the parts of a drained node and its successor be joined.
	unknownSlack = 10_000

	// A loss has begun up to leadIn before its note, and ends up to leadOut after it.
	leadIn, leadOut = 1000, 200
)

// Lacks reports whether other has something that c missed while it recorded.
func (c Copy) Lacks(other Copy) bool { return len(c.missed(other)) > 0 }

// Inferior returns the time in which another of the copies is better than copies[i]. If each has a source that the other missed, the
// better one has that which was heard longest, such as the lecturer.
func Inferior(copies []Copy, i int) (inferior Set) {
	ranked := rank(copies...)
	for k, other := range copies {
		if k == i {
			continue
		}
		missed := copies[i].missed(other)
		if len(missed) == 0 {
			continue
		}
		var better Set
		extra := other.missed(copies[i])
		for _, source := range ranked {
			worse := missed[source].moved(-leadIn, leadOut).Without(better)
			inferior = append(inferior, slices.DeleteFunc(worse, func(s Span) bool { return s.To-s.From <= edgeSlack })...)
			better = Union(better, extra[source].moved(-leadIn, leadOut))
		}
	}
	return Union(inferior)
}

// rank returns the sources of the copies, the most important first.
func rank(copies ...Copy) []string {
	heard := make(map[string]Set)
	for _, c := range copies {
		for source, spans := range c.sources {
			heard[source] = Union(heard[source], spans)
		}
	}
	class := func(source string) int {
		return slices.Index([]bool{isVoice(source), source == screen, source == camera, true}, true)
	}
	return slices.SortedFunc(maps.Keys(heard), func(a, b string) int {
		return cmp.Or(cmp.Compare(class(a), class(b)), cmp.Compare(heard[b].length(), heard[a].length()), cmp.Compare(a, b))
	})
}

func isVideo(source string) bool   { return source == camera || source == screen }
func isUnknown(source string) bool { return strings.HasPrefix(source, unknownPrefix) }
func isVoice(source string) bool   { return !isVideo(source) && !isUnknown(source) }

// missed returns by source when other received it and c, which was recording, did not.
func (c Copy) missed(other Copy) map[string]Set {
	all := make(map[string]Set)
	if len(c.recorded.intersect(other.recorded)) == 0 {
		return all
	}
	for source, theirs := range other.sources {
		gaps := c.recorded.Without(c.sources[source])
		if isUnknown(source) && theirs.intersect(gaps).length() <= unknownSlack {
			gaps = gaps.Without(c.anything())
		}
		for _, gap := range gaps {
			if gap.To-gap.From > other.grain && c.missedIn(gap, source, theirs) {
				all[source] = append(all[source], theirs.within(gap)...)
			}
		}
	}
	return all
}

func (c Copy) anything() Set { return Union(slices.Collect(maps.Values(c.sources))...) }

// missedIn reports whether more of theirs falls into a gap of c than delays and another clock explain.
func (c Copy) missedIn(gap Span, source string, theirs Set) bool {
	exceeds := func(theirs Set) bool {
		length := theirs.within(gap).length()
		if isVideo(source) {
			return length > videoSlack
		}
		return length > edgeSlack || length > breakSlack && length == gap.To-gap.From
	}
	if !exceeds(theirs) || isUnknown(source) { // that has the same clock in every copy
		return exceeds(theirs)
	}
	// The skew must fit what surrounds the gap too, or any pause nearby would explain it.
	window := Span{gap.From - 2*maxSkew, gap.To + 2*maxSkew}
	recorded, ours := c.recorded.within(window), c.sources[source].within(window)
	theirs = theirs.within(Span{window.From - maxSkew, window.To + maxSkew})
	mismatch := func(s Set) int64 { return ours.Without(s).length() + s.intersect(recorded).Without(ours).length() }
	best, least := theirs, mismatch(theirs)
	for skew := int64(-maxSkew); skew <= maxSkew; skew += unit {
		if moved := theirs.moved(skew, skew); mismatch(moved) < least {
			best, least = moved, mismatch(moved)
		}
	}
	return exceeds(best)
}
