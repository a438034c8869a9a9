package seglog

import (
	"os"
	"slices"
	"time"
)

// usage is the size of records, by rank.
type usage [Ranks]int64

// makeRoom evicts records, but none of spared, until the segments and the copy that a rewrite makes take at most limit
// bytes.
func (w *writer) makeRoom(limit, segmentSize int64, spared *segment) error {
	if w.cfg.Expiry.IsHeld() {
		limit += 2 * w.inherited // and their copy
	}
	for len(w.segments) > 0 && w.segments[0] != spared {
		used, largest := int64(0), segmentSize
		for _, s := range w.segments {
			used, largest = used+s.footprint(), max(largest, s.Size)
		}
		if used+largest+blockSize <= limit {
			break
		}
		s, rank := w.chooseVictim(limit, spared)
		size := w.usageOf(s)[rank]
		// A segment from the time of a higher limit may be all that the log has, so it leaves by halves.
		if s.Size > segmentSize && used-s.footprint() < limit {
			size /= 2
		}
		if err := w.evict(s, rank, size); err != nil {
			return err
		}
		w.joinWithPrevious(s, segmentSize)
	}
	return nil
}

// chooseVictim returns the lowest rank that has more than its eighth, or else any records, and its oldest segment.
func (w *writer) chooseVictim(limit int64, spared *segment) (*segment, int) {
	var total usage
	var oldest [Ranks]*segment
	for _, s := range slices.Backward(w.segments) {
		if s == spared {
			continue
		}
		for rank, size := range w.usageOf(s) {
			if size > 0 {
				total[rank] += size
				oldest[rank] = s
			}
		}
	}
	for _, share := range []int64{limit / 8, 0} {
		for rank, size := range total {
			if size > share {
				return oldest[rank], rank
			}
		}
	}
	return w.segments[0], 0
}

// usageOf counts damaged lines as rank 0, and a file that cannot be read now as the highest.
func (w *writer) usageOf(s *segment) usage {
	if w.cfg.Rank == nil {
		return usage{s.Size}
	}
	if s.measured == s.header {
		return s.usage
	}
	x, ok := readIndex(indexPath(s.path))
	if !ok || x.Size != s.Size {
		contents, err := os.ReadFile(s.path)
		if err != nil {
			return usage{Ranks - 1: s.Size}
		}
		x = buildIndex(contents)
	}
	s.measured = s.header
	s.usage = usage{s.Size}
	for e := range x.all() {
		s.usage[0] -= e.size
		s.usage[w.rank(e.keys)] += e.size
	}
	return s.usage
}

// evict deletes the first size bytes that a segment has of a rank.
func (w *writer) evict(s *segment, rank int, size int64) (err error) {
	before, until := w.Stats().Records, s.MaxEnd
	hasOneRank, takesAll := w.usageOf(s)[rank] == s.Size, size == s.Size
	if !takesAll {
		until = s.MinEnd
		err = w.rewrite(func(e entry) bool {
			if size <= 0 || w.rank(e.keys) != rank {
				return true
			}
			size -= e.size
			until = max(until, e.end)
			return false
		}, s)
	}
	if takesAll || err != nil && hasOneRank {
		until = s.MaxEnd
		err = w.remove(s)
	}
	evicted := before - w.Stats().Records
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stats.Evicted += uint64(max(evicted, 0))
	if evicted > 0 && until > w.stats.EvictedUntil.UnixMicro() {
		w.stats.EvictedUntil = time.UnixMicro(until).UTC()
	}
	return err
}

// joinWithPrevious keeps the few records that evictions leave from taking two blocks each.
func (w *writer) joinWithPrevious(s *segment, segmentSize int64) {
	if i := slices.Index(w.segments, s); i > 0 && w.segments[i-1].Size+s.Size <= segmentSize {
		_ = w.rewrite(func(entry) bool { return true }, w.segments[i-1], s) // they can as well stay apart
	}
}
