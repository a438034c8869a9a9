package seglog

import (
	"bytes"
	"errors"
	"math"
	"os"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
)

// maxOverdue is how long expired records may wait for the rest of their segment, so that it is not rewritten every minute.
const maxOverdue = time.Hour

// sweep applies the limits to what is on disk.
func (w *writer) sweep(exactly bool) error {
	if w.loadErr != nil {
		w.loadErr = w.load()
		if w.loadErr != nil {
			return w.loadErr
		}
	}
	w.mu.Lock()
	horizon := w.horizon()
	w.mu.Unlock()
	overdue := horizon
	if !exactly {
		overdue -= min(w.limits.Retention/8, maxOverdue).Microseconds()
	}
	var failure error
	for _, s := range slices.Clone(w.segments) {
		var err error
		w.repair(s)
		switch {
		case w.limits.Retention <= 0, s.MaxEnd < horizon, time.Since(s.touched) > w.limits.Retention, s.isMissing():
			err = w.remove(s)
		case s.MinEnd < overdue:
			err = w.rewrite(s, horizon, 0)
		}
		if failure == nil {
			failure = err
		}
	}
	if w.limits.Retention <= 0 {
		_ = os.Remove(w.cfg.Dir) // unless it holds something else
		return failure
	}
	total, _ := w.cfg.space(w.cfg.Dir)
	capacity := w.capacity(total)
	return errors.Join(failure, w.makeRoom(capacity, segmentSize(capacity), nil))
}

// repair rebuilds the index of a segment in which a search has found damage.
func (w *writer) repair(s *segment) {
	w.mu.Lock()
	suspect := s.suspect
	w.mu.Unlock()
	if !suspect {
		return
	}
	if s == w.active {
		w.finish()
	}
	h := w.reindex(s.path, s.header)
	w.mu.Lock()
	defer w.mu.Unlock()
	s.header = h
	s.suspect = false
}

// rewrite replaces a segment with a copy that lacks the expired records, those before an offset, and the damaged lines, whose age nobody knows.
func (w *writer) rewrite(s *segment, horizon, offset int64) error {
	if s == w.active {
		w.finish()
	}
	contents, err := os.ReadFile(s.path)
	if err != nil {
		return err
	}
	var x index
	var kept []byte
	for text := range bytes.Lines(contents[min(offset, int64(len(contents))):]) {
		if l, ok := decodeLine(text); ok && max(l.Time.UnixMicro(), l.Until.UnixMicro()) >= horizon {
			x.add(l.Seq, l.Time, l.Until, l.Keys, len(text))
			kept = append(kept, text...)
		}
	}
	if x.Records == 0 {
		return w.remove(s)
	}
	w.files.Lock()
	defer w.files.Unlock()
	_ = os.Remove(indexPath(s.path)) // it holds the keys of the expired records
	if err := data.WritePrivate(s.path, kept); err != nil {
		return err
	}
	writeIndex(s.path, x)
	w.mu.Lock()
	defer w.mu.Unlock()
	s.header = x.header
	return nil
}

// makeRoom deletes the oldest segments, but not spared, until the others and the copy that a rewrite makes take at most limit bytes.
func (w *writer) makeRoom(limit, segmentSize int64, spared *segment) error {
	for len(w.segments) > 0 && w.segments[0] != spared {
		used, largest := int64(0), segmentSize
		for _, s := range w.segments {
			used, largest = used+s.footprint(), max(largest, s.Size)
		}
		if used+largest+blockSize <= limit {
			break
		}
		oldest, before := w.segments[0], w.Stats().Records
		// A segment from the time of a higher limit may be all that the log has, so it leaves by halves.
		isLarge := oldest.Size > segmentSize && used-oldest.footprint() < limit
		if !isLarge || w.rewrite(oldest, math.MinInt64, oldest.Size/2) != nil {
			if err := w.remove(oldest); err != nil {
				return err
			}
		}
		evicted := before - w.Stats().Records
		w.mu.Lock()
		w.stats.Evicted += uint64(evicted)
		w.mu.Unlock()
	}
	return nil
}
