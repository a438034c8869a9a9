package seglog

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
)

// maxOverdue is how long expired records may wait for the rest of their segment, so that it is not rewritten every minute.
const maxOverdue = time.Hour

// maxScrubbed is how many bytes one sweep checks.
const maxScrubbed = 16 << 20

// olderThan returns a test for the end of a record, in microseconds.
func (l *Log) olderThan(limit time.Duration) func(end int64) bool {
	horizon := l.cfg.now().Add(-limit).UnixMicro()
	return func(end int64) bool { return end < horizon && l.cfg.Expiry.IsOlder(time.UnixMicro(end), limit) }
}

func (l *Log) sweepSoon() {
	l.mu.Lock()
	l.changed = l.limited
	l.mu.Unlock()
	l.signal()
}

// sweep applies the limits to what is on disk.
func (w *writer) sweep(exactly bool) error {
	if w.loadErr != nil {
		w.loadErr = w.load()
		if w.loadErr != nil {
			return w.loadErr
		}
	}
	isExpired := w.olderThan(w.limits.Retention)
	isOverdue := isExpired
	if !exactly {
		isOverdue = w.olderThan(w.limits.Retention + min(w.limits.Retention/8, maxOverdue))
	}
	w.scrub()
	if w.cfg.Expiry.IsHeld() { // the limits may be outdated too
		return nil
	}
	var failure error
	for _, s := range slices.Clone(w.segments) {
		var err error
		w.repair(s)
		// The lowest time may be that of the newest record, if the clock was behind.
		hasEnded := isExpired(s.MinEnd) && isExpired(s.MaxEnd) || time.Since(s.touched) > w.limits.Retention
		switch {
		case w.limits.Retention <= 0, hasEnded:
			err = w.remove(s)
		case s.isMissing():
			w.drop(s.count(), ErrMissing)
			err = w.remove(s)
		case isOverdue(s.MinEnd), isOverdue(s.MaxEnd) && s.Records > 0:
			err = w.rewrite(func(e entry) bool { return !isExpired(e.end) }, s)
		}
		if failure == nil {
			failure = err
		}
	}
	if w.limits.Retention <= 0 {
		for _, name := range slices.Concat(spareFiles, []string{tallyFile, "."}) {
			_ = os.Remove(filepath.Join(w.cfg.Dir, name)) // the folder stays if it holds something else
		}
		w.tally = tally{}
		return failure
	}
	w.makeSpares()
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

// scrub marks the segments whose checksums are wrong. It reads each once in a run, the newest first and a few at a
// time.
func (w *writer) scrub() {
	left := int64(maxScrubbed)
	for _, s := range slices.Backward(w.segments) {
		if s.scrubbed || s == w.active || left <= 0 {
			continue
		}
		left -= s.Size
		contents, _ := os.ReadFile(s.path) // what cannot be read is not intact
		var intact uint32
		for text := range bytes.Lines(contents) {
			if isIntact(text) {
				intact++
			}
		}
		w.mu.Lock()
		s.scrubbed = true
		s.suspect = s.suspect || intact < s.Records
		w.mu.Unlock()
	}
}

// rewrite replaces adjacent segments with one that has the records to keep. Of damaged lines, whose age nobody knows,
// only the number stays. A crash may leave records in two segments.
func (w *writer) rewrite(keep func(entry) bool, segments ...*segment) error {
	s := segments[len(segments)-1]
	if s == w.active {
		w.finish()
	}
	var x index
	var kept []byte
	for _, source := range segments {
		contents, err := os.ReadFile(source.path)
		if err != nil {
			return err
		}
		found := buildIndex(contents)
		x.Damaged += uint32(max(source.count()-int(found.Records), 0))
		for e := range found.all() {
			if keep(e) {
				x.add(e.Seq, time.UnixMicro(e.Micros), time.UnixMicro(e.end), e.keys, int(e.size))
				kept = append(kept, contents[e.offset:e.offset+e.size]...)
			}
		}
	}
	if x.Records > 0 {
		if err := w.replace(s, x, kept); err != nil {
			return err
		}
		segments = segments[:len(segments)-1]
	}
	for _, source := range segments {
		if err := w.remove(source); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) replace(s *segment, x index, contents []byte) error {
	w.saveTally(s.count())
	w.files.Lock()
	defer w.files.Unlock()
	_ = os.Remove(indexPath(s.path)) // it holds the keys of the deleted records
	if err := data.WritePrivate(s.path, contents); err != nil {
		return err
	}
	writeIndex(s.path, x)
	w.mu.Lock()
	defer w.mu.Unlock()
	s.header = x.header
	return nil
}
