package seglog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
)

const (
	maxSegment    = 4 << 20
	minSegments   = 16 // in a full log, so that making room costs little of it
	maxReserve    = 64 << 20
	sweepInterval = time.Minute
	minRetryPause = time.Second
)

var errInvalid = errors.New("invalid record")

// writer is the log's goroutine. It alone changes files and segments, so it reads segments without the lock, except for what a search sets.
type writer struct {
	*Log
	limits    Limits
	loadErr   error
	seq       uint64 // the last one used
	warned    uint64 // drops that the node's log has been told of
	tally     tally  // on disk
	inherited int64  // bytes of earlier runs

	waiting [Ranks][]queued
	retryAt time.Time // the earliest time for their next attempt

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
		flushed := w.flushed
		w.flushed = make(chan struct{})
		w.queue = nil
		clear(w.queued[:])
		w.changed = false
		w.limits = w.stats.Limits
		w.mu.Unlock()
		if changed || due && limited {
			w.setErr(w.sweep(changed))
		}
		if changed || closed || !time.Now().Before(w.retryAt) {
			batch = append(slices.Concat(w.waiting[:]...), batch...)
			clear(w.waiting[:])
			w.retryAt = time.Now().Add(minRetryPause)
		}
		for len(batch) > 0 {
			batch = w.write(batch)
		}
		w.saveTally(0)
		close(flushed)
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
	size := segmentSize(capacity)
	if free < MaxRecord {
		size = MaxRecord // of a spare file
	}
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
		if err := w.refusal(q, free-int64(len(lines)) > reserve(total)); err != nil {
			w.acknowledge(batch[:1], err)
			continue
		}
		text, err := encodeLine(w.seq+1, q.Record)
		if err != nil {
			w.acknowledge(batch[:1], fmt.Errorf("%w: %w", errInvalid, err))
			continue
		}
		if x.Size+int64(len(text)) > size {
			break
		}
		w.seq++
		x.add(w.seq, q.Time, q.Until, q.Keys, len(text))
		lines, taken = append(lines, text...), append(taken, q)
	}
	if len(taken) > 0 {
		wasActive := w.active != nil
		err := w.extend(x, lines, capacity)
		if data.Full(err) && wasActive { // the next segment may be a spare file
			return append(taken, batch...)
		}
		w.acknowledge(taken, err)
	}
	if len(batch) > 0 {
		w.finish()
	}
	return batch
}

// refusal returns why a record is not to be written now.
func (w *writer) refusal(q queued, hasRoom bool) error {
	switch {
	case w.limits.Retention <= 0:
		return ErrOff
	case !hasRoom && !w.isUrgent(q):
		return ErrDiskFull
	}
	return w.loadErr
}

// reserve is what the log leaves free on a volume.
func reserve(volume int64) int64 { return min(volume/8, maxReserve) }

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
	// An eviction may need room for a copy, which must not hold up an urgent record.
	if err := w.makeRoom(capacity-growth, segmentSize(capacity), w.active); err != nil && !data.Full(err) {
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
	w.makeSpares()
	path := filepath.Join(w.cfg.Dir, segmentName(firstSeq))
	file, err := w.createSegment(path)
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

// acknowledge settles an attempt to write records, and keeps those that a later one may write.
func (w *writer) acknowledge(records []queued, err error) {
	w.mu.Lock()
	hadWaiting := w.stats.Waiting > 0
	for _, q := range records {
		if q.isWaiting {
			w.stats.Waiting--
		}
		switch {
		case err == nil:
			w.stats.Written++
		case errors.Is(err, ErrOff):
		case errors.Is(err, errInvalid), len(w.waiting[q.rank]) >= maxQueued:
			w.noteDrops(1, err)
		default:
			q.isWaiting = true
			w.waiting[q.rank] = append(w.waiting[q.rank], q)
			w.stats.Waiting++
			w.stats.WaitErr = err
		}
	}
	hasWaiting := w.stats.Waiting > 0
	w.mu.Unlock()
	if hasWaiting && !hadWaiting {
		w.cfg.Log.Warn("records wait in memory until the disk takes them", "folder", w.cfg.Dir, "error", err)
	}
}
