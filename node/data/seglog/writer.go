package seglog

import (
	"errors"
	"os"
	"path/filepath"
	"time"
)

const (
	maxSegment    = 4 << 20
	minSegments   = 16 // in a full log, so that making room costs little of it
	maxReserve    = 64 << 20
	sweepInterval = time.Minute
)

// writer is the log's goroutine. It alone changes files and segments, so it reads segments without the lock, except for what a search sets.
type writer struct {
	*Log
	limits  Limits
	loadErr error
	seq     uint64 // the last one used
	warned  uint64 // drops that the node's log has been told of

	active *segment
	file   *os.File
	opened time.Time
}

func (w *writer) run() {
	defer close(w.done)
	defer w.finish()
	w.loadErr = w.load()
	w.setErr(w.loadErr)
	close(w.loaded)
	ticker := time.NewTicker(sweepInterval)
	defer ticker.Stop()
	for {
		due := false
		select {
		case <-w.wake:
		case <-ticker.C:
			due = true
		}
		w.mu.Lock()
		batch, limited, changed, closed := w.queue, w.limited, w.changed, w.closed
		w.queue = nil
		w.changed = false
		w.limits = w.stats.Limits
		w.mu.Unlock()
		if changed || due && limited {
			w.setErr(w.sweep(changed))
		}
		for len(batch) > 0 {
			batch = w.write(batch)
		}
		if due || closed || w.warned == 0 {
			w.warnOfDrops()
		}
		if closed {
			return
		}
	}
}

func (w *writer) setErr(err error) {
	w.mu.Lock()
	before := w.stats.Err
	w.stats.Err = err
	w.mu.Unlock()
	if err != nil && before == nil {
		w.cfg.Log.Error("cannot read or delete kept records", "folder", w.cfg.Dir, "error", err)
	}
}

func (w *writer) warnOfDrops() {
	w.mu.Lock()
	dropped, why := w.stats.Dropped, w.stats.DropErr
	w.mu.Unlock()
	if dropped > w.warned {
		w.cfg.Log.Warn("records were not kept", "folder", w.cfg.Dir, "records", dropped-w.warned, "error", why)
		w.warned = dropped
	}
}

// write puts as much of a batch on disk as one segment takes, and returns the rest.
func (w *writer) write(batch []queued) (rest []queued) {
	total, free := w.cfg.space(w.cfg.Dir)
	capacity := w.capacity(total)
	if w.active != nil && (time.Since(w.opened) > w.limits.Retention/8 || w.active.isMissing()) {
		w.finish()
	}
	var x index
	if w.active != nil {
		x = w.active.index
	}
	var lines []byte
	var taken []queued
	for ; len(batch) > 0; batch = batch[1:] {
		q := batch[0]
		text, err := encodeLine(w.seq+1, q.Record)
		if err != nil {
			w.acknowledge(batch[:1], err)
			continue
		}
		if x.Size+int64(len(text)) > segmentSize(capacity) {
			break
		}
		w.seq++
		x.add(w.seq, q.Time, q.Until, q.Keys, len(text))
		lines, taken = append(lines, text...), append(taken, q)
	}
	switch {
	case len(taken) == 0:
	case w.limits.Retention <= 0:
		w.acknowledge(taken, ErrOff)
	case w.loadErr != nil:
		w.acknowledge(taken, w.loadErr)
	case free-int64(len(lines)) < min(total/8, maxReserve):
		w.acknowledge(taken, ErrDiskFull)
		return batch
	default:
		w.acknowledge(taken, w.extend(x, lines, capacity))
	}
	if len(batch) > 0 {
		w.finish()
	}
	return batch
}

func (w *writer) capacity(volume int64) int64 {
	capacity := max(min(w.limits.MaxSize, volume/3), MinSize)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stats.Capacity = capacity
	return capacity
}

func segmentSize(capacity int64) int64 { return min(capacity/minSegments, maxSegment) }

// extend appends lines to the active segment, or to a new one, whose index is then x.
func (w *writer) extend(x index, lines []byte, capacity int64) error {
	growth := x.footprint()
	if w.active != nil {
		growth -= w.active.footprint()
	}
	if err := w.makeRoom(capacity-growth, segmentSize(capacity), w.active); err != nil {
		return err
	}
	if w.active == nil {
		if err := w.begin(w.seq - uint64(x.Records) + 1); err != nil {
			return err
		}
	}
	s := w.active
	_, err := w.file.Write(lines)
	if err == nil {
		err = w.cfg.sync(w.file)
	}
	if err != nil { // after a failed sync, the kernel may report success for pages that it has lost, so the file is not used again
		_ = w.file.Truncate(s.Size)
		w.finish()
		if s.Records == 0 {
			_ = w.remove(s) // or the next sweep does
		}
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	x.Damaged = s.Damaged
	s.index = x
	s.touched = time.Now()
	return nil
}

func (w *writer) begin(firstSeq uint64) error {
	if err := os.MkdirAll(w.cfg.Dir, 0o700); err != nil {
		return err
	}
	path := filepath.Join(w.cfg.Dir, segmentName(firstSeq))
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(w.syncDir(w.cfg.Dir), w.syncDir(filepath.Dir(w.cfg.Dir))); err != nil {
		return errors.Join(err, file.Close(), os.Remove(path))
	}
	w.active = &segment{path: path, touched: time.Now()}
	w.file = file
	w.opened = time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.segments = append(w.segments, w.active)
	return nil
}

// finish ends the active segment, if there is one.
func (w *writer) finish() {
	s := w.active
	if s == nil {
		return
	}
	_ = w.file.Close() // everything is synced
	writeIndex(s.path, s.index)
	w.active = nil
	w.file = nil
	w.mu.Lock()
	defer w.mu.Unlock()
	s.entries = nil
}

func (w *writer) acknowledge(records []queued, err error) {
	w.mu.Lock()
	if err == nil {
		w.stats.Written += uint64(len(records))
	} else if !errors.Is(err, ErrOff) {
		w.noteDrops(len(records), err)
	}
	w.mu.Unlock()
	for _, q := range records {
		if q.result != nil {
			q.result <- err
		}
	}
}
