package replica

import (
	"cmp"
	"encoding/json"
	"slices"
	"sort"
)

const rangesKind = "dropped"

// ranges is the value of a range tombstone: the first and last position of each range, in order.
type ranges [][2]int

func parseRanges(value []byte) ranges {
	var all ranges
	if json.Unmarshal(value, &all) != nil {
		return nil
	}
	return all
}

// encode also sorts the ranges, and joins those that touch.
func (rs ranges) encode() []byte {
	slices.SortFunc(rs, func(a, b [2]int) int { return cmp.Compare(a[0], b[0]) })
	var joined ranges
	for _, r := range rs {
		if last := len(joined) - 1; last >= 0 && r[0] <= joined[last][1]+1 {
			joined[last][1] = max(joined[last][1], r[1])
		} else {
			joined = append(joined, r)
		}
	}
	value, _ := json.Marshal(joined) // cannot fail: only numbers
	return value
}

func (rs ranges) contains(position int) bool {
	i := sort.Search(len(rs), func(i int) bool { return rs[i][1] >= position })
	return i < len(rs) && rs[i][0] <= position
}

func mergeRanges(older, newer []byte) []byte {
	return append(parseRanges(older), parseRanges(newer)...).encode()
}

func (r *Replica) noteRanges(tombstone *Record) {
	key, all := string(tombstone.Key()), parseRanges(tombstone.Value())
	r.isDirty = r.isDirty || !slices.Equal(all, r.dropped[key])
	r.dropped[key] = all
}

func (r *Replica) isDropped(dot string) bool {
	key, position := locate(dot)
	return r.dropped[key].contains(position)
}
