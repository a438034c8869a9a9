// Package stripe decides how many stripes a link uses, and which of them carries a subscription. It is an engine.
//
// Subscriptions are hashed into 64 buckets, and each bucket is on one stripe. A link has one stripe, plus one for every
// 100 Mbit/s of the highest bitrate of the last 30 to 60 s, up to eight in all. Each update moves buckets from the
// fullest stripes to the emptiest. A stripe gains at most one that way, which gives its congestion window time to open.
// A stripe that is not ready loses its buckets at once. One that is no longer wanted is drained like the fullest, and
// stays connected for another 2 s.
package stripe

import "time"

// The size of a [Table].
const (
	Max     = 8
	Buckets = 64
)

const (
	bitratePerStripe = 100e6
	peakHold         = 30 * time.Second
	// lingerTime lets a stripe that has lost its last bucket send and repair what it holds.
	lingerTime = 2 * time.Second
)

// Bucket returns the bucket of a subscription (Fibonacci hashing).
func Bucket(sub uint32) int { return int(sub * 0x9e3779b1 >> 26) }

// Table assigns the buckets to stripes.
type Table struct {
	stripes        [Buckets]int
	counts         [Max]int
	usedAt         [Max]time.Time
	peak, lastPeak int
	peakSince      time.Time
}

// NewTable returns a table in which the first stripe has everything.
func NewTable() *Table { return &Table{counts: [Max]int{Buckets}} }

// Stripe returns the stripe of a bucket.
func (t *Table) Stripe(bucket int) int { return t.stripes[bucket] }

// Count returns the number of a stripe's buckets.
func (t *Table) Count(stripe int) int { return t.counts[stripe] }

// Needs reports whether a stripe is to be connected.
func (t *Table) Needs(now time.Time, stripe int) bool {
	return stripe < t.wanted() || now.Sub(t.usedAt[stripe]) < lingerTime
}

func (t *Table) wanted() int { return min(1+max(t.peak, t.lastPeak)/bitratePerStripe, Max) }

// Update takes the link's bitrate since the last call, and the stripes that can send. The first always can.
func (t *Table) Update(now time.Time, bitrate int, ready [Max]bool) {
	if now.Sub(t.peakSince) >= peakHold {
		t.lastPeak = t.peak
		t.peak = 0
		t.peakSince = now
	}
	t.peak = max(t.peak, bitrate)
	var received [Max]bool
	for bucket, from := range t.stripes {
		if !ready[from] {
			t.move(bucket, t.emptiest(ready, [Max]bool{}))
		}
	}
	for {
		from, to := t.fullest(), t.emptiest(ready, received)
		if to < 0 || from < t.wanted() && t.counts[from] <= t.counts[to]+1 {
			break
		}
		received[to] = true
		for bucket := range t.stripes {
			if t.stripes[bucket] == from {
				t.move(bucket, to)
				break
			}
		}
	}
	for i, n := range t.counts {
		if n > 0 {
			t.usedAt[i] = now
		}
	}
}

func (t *Table) move(bucket, to int) {
	t.counts[t.stripes[bucket]]--
	t.counts[to]++
	t.stripes[bucket] = to
}

// fullest returns a stripe that is no longer wanted, if one has buckets.
func (t *Table) fullest() (fullest int) {
	for i, n := range t.counts {
		if n > 0 && i >= t.wanted() {
			return i
		}
		if n > t.counts[fullest] {
			fullest = i
		}
	}
	return fullest
}

// emptiest returns a wanted stripe that is ready and not excluded, or -1.
func (t *Table) emptiest(ready, excluded [Max]bool) int {
	emptiest := -1
	for i, n := range t.counts[:t.wanted()] {
		if ready[i] && !excluded[i] && (emptiest < 0 || n < t.counts[emptiest]) {
			emptiest = i
		}
	}
	return emptiest
}
