package webm

import (
	"slices"
	"time"
)

// avoiding cuts the intervals avoid[i] out of the pieces of each part i, as far as those of other parts have that time.
func avoiding(pieces []piece, avoid [][]Interval) []piece {
	for part, intervals := range avoid {
		for _, unwanted := range intervals {
			for _, substitute := range slices.Clone(pieces) {
				from := slices.MaxFunc([]time.Time{unwanted.From, substitute.start}, time.Time.Compare)
				to := slices.MinFunc([]time.Time{unwanted.To, substitute.end()}, time.Time.Compare)
				if substitute.part != part && from.Before(to) {
					pieces = cut(pieces, part, Interval{from, to})
				}
			}
		}
	}
	return pieces
}

// cut removes the audio packets that are wholly within an interval from the pieces of a part.
func cut(pieces []piece, part int, unwanted Interval) (rest []piece) {
	for _, p := range pieces {
		from := (max(unwanted.From.Sub(p.start), 0) + AudioFrame - 1).Truncate(AudioFrame)
		to := min(unwanted.To.Sub(p.start), p.length).Truncate(AudioFrame)
		if p.part != part || from >= to {
			rest = append(rest, p)
			continue
		}
		before, after := p, p
		before.length = from
		after.run = run{start: p.start.Add(to), at: p.at + to, length: p.length - to}
		after.isRemainder = true
		rest = append(rest, slices.DeleteFunc([]piece{before, after}, func(p piece) bool { return p.length == 0 })...)
	}
	return rest
}
