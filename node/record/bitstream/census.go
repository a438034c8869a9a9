package bitstream

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"
)

const (
	// A size or rate counts if it has a tenth of the video.
	minShare = 10
	// Sizes have the same shape if their aspect ratios differ by less than this factor, as those of simulcast layers do.
	shapeTolerance = 1.03
	minSampleSpan  = 400 * time.Millisecond
	maxSizes       = 256
)

// DefaultSize and DefaultRate are those of a recording without video.
var DefaultSize, DefaultRate = Size{1280, 720}, 30

// rates are the usual frame rates, each with the highest measurement that it stands for.
var rates = [...]struct {
	rate int
	upTo float64
}{{10, 11.5}, {15, 17}, {20, 21.5}, {24, 24.5}, {25, 26}, {30, 40}, {50, 53}, {60, math.Inf(1)}}

// Census finds the one size and rate that suit a video which changes both. Converters and editors force all frames into them. The zero value has
// seen nothing.
type Census struct {
	sizes   map[Size]time.Duration
	samples [len(rates)]int
}

// Shown counts a time for which the video had a size.
func (c *Census) Shown(size Size, d time.Duration) {
	if c.sizes == nil {
		c.sizes = make(map[Size]time.Duration)
	}
	if size.Width <= 0 || size.Height <= 0 {
		return
	}
	if _, known := c.sizes[size]; known || len(c.sizes) < maxSizes {
		c.sizes[size] += d
	}
}

// Sample counts a stretch of about a second by its frames, and the time between the first and the last of them.
func (c *Census) Sample(frames int, span time.Duration) {
	if span < minSampleSpan {
		return
	}
	for i, r := range rates {
		if float64(frames-1)/span.Seconds() <= r.upTo {
			c.samples[i]++
			return
		}
	}
}

// IsEmpty reports whether no video was shown.
func (c *Census) IsEmpty() bool { return len(c.sizes) == 0 }

// Size returns the largest size that counts within the shape that was shown longest. Both sides are even, as H.264 encoders need.
func (c *Census) Size() Size {
	sizes := slices.SortedFunc(maps.Keys(c.sizes), func(a, b Size) int {
		return cmp.Or(cmp.Compare(b.Width*b.Height, a.Width*a.Height), cmp.Compare(b.Width, a.Width))
	})
	best, longest := DefaultSize, time.Duration(0)
	for _, shape := range sizes {
		alike := slices.DeleteFunc(slices.Clone(sizes), func(s Size) bool {
			return math.Abs(math.Log(float64(s.Width*shape.Height)/float64(s.Height*shape.Width))) >= math.Log(shapeTolerance)
		})
		var total, larger time.Duration
		for _, s := range alike {
			total += c.sizes[s]
		}
		for _, s := range alike {
			larger += c.sizes[s]
			if total > longest && larger*minShare >= total {
				best, longest = s, total
			}
		}
	}
	return Size{max(2, best.Width&^1), max(2, best.Height&^1)}
}

// Rate returns the highest rate that counts.
func (c *Census) Rate() int {
	total, faster := 0, 0
	for _, n := range c.samples {
		total += n
	}
	for i, n := range slices.Backward(c.samples[:]) {
		faster += n
		if faster > 0 && faster*minShare >= total {
			return rates[i].rate
		}
	}
	return DefaultRate
}
