package load

import "time"

// Histogram counts latencies in buckets of 50 µs up to 200 ms. Longer ones fall into the last bucket.
type Histogram struct {
	buckets [4000]uint32
	total   int64
}

const bucketWidth = 50 * time.Microsecond

func (h *Histogram) add(d time.Duration) {
	h.buckets[min(max(0, int(d/bucketWidth)), len(h.buckets)-1)]++
	h.total++
}

func (h *Histogram) merge(o *Histogram) {
	for i, n := range o.buckets {
		h.buckets[i] += n
	}
	h.total += o.total
}

// Quantile returns the upper bound of the bucket that holds the q-quantile, or 0 if the histogram is empty.
func (h *Histogram) Quantile(q float64) time.Duration {
	rank, seen := int64(q*float64(h.total)), int64(0)
	for i, n := range h.buckets {
		if seen += int64(n); seen > rank {
			return time.Duration(i+1) * bucketWidth
		}
	}
	return 0
}

// Within returns how many latencies are at most d, which must be below 200 ms.
func (h *Histogram) Within(d time.Duration) (n int64) {
	for _, count := range h.buckets[:min(int(d/bucketWidth), len(h.buckets)-1)] {
		n += int64(count)
	}
	return n
}
