package coverage

import (
	"cmp"
	"slices"
	"sort"
)

// Span is a stretch of wall-clock time, in Unix milliseconds.
type Span struct{ From, To int64 }

// Set is spans in order, none of which touch. No method changes it.
type Set []Span

// Union returns the time that is in any of the sets, which need not be in order.
func Union(sets ...Set) (union Set) {
	all := slices.Concat(sets...)
	slices.SortFunc(all, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	for _, s := range all {
		switch last := len(union) - 1; {
		case s.To <= s.From:
		case last >= 0 && s.From <= union[last].To:
			union[last].To = max(union[last].To, s.To)
		default:
			union = append(union, s)
		}
	}
	return union
}

func (s Set) length() (total int64) {
	for _, span := range s {
		total += span.To - span.From
	}
	return total
}

func (s Set) within(bounds Span) (inside Set) {
	for _, span := range s[sort.Search(len(s), func(i int) bool { return s[i].To > bounds.From }):] {
		if span.From >= bounds.To {
			break
		}
		inside = append(inside, Span{max(span.From, bounds.From), min(span.To, bounds.To)})
	}
	return inside
}

// Without returns the time that is in s and not in other.
func (s Set) Without(other Set) (rest Set) {
	for _, span := range s {
		for _, hole := range other.within(span) {
			if hole.From > span.From {
				rest = append(rest, Span{span.From, hole.From})
			}
			span.From = hole.To
		}
		if span.From < span.To {
			rest = append(rest, span)
		}
	}
	return rest
}

func (s Set) intersect(other Set) Set { return s.Without(s.Without(other)) }

// moved adds an offset to the start of each span, and another to its end.
func (s Set) moved(from, to int64) Set {
	result := make(Set, len(s))
	for i, span := range s {
		result[i] = Span{span.From + from, span.To + to}
	}
	return Union(result)
}
