package spool

import (
	"errors"
	"fmt"
	"os"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

// Writer appends to a part. Only Sync may run beside another method.
type Writer struct {
	spool                   *Spool
	copy                    *reconcile.Copy
	video, tracks, timeline *os.File
	size                    int64
	scan                    webm.Scan
	err                     error
}

// Create begins a part.
func (s *Spool) Create(id, room string) (*Writer, error) {
	if !catalog.ValidID(id) {
		return nil, fmt.Errorf("begin a recording: invalid ID %q", id)
	}
	w := &Writer{spool: s, copy: s.newCopy(id, room, reconcile.Writing)}
	err := s.watch(func() (err error) {
		if err = s.save(*w.copy); err == nil {
			w.video, w.tracks, w.timeline, err = s.create(w.copy.Record)
		}
		return err
	})
	if err != nil {
		_ = s.Remove(w.copy.Record) // otherwise the next start finds it empty
		return nil, fmt.Errorf("begin a recording: %w", err)
	}
	s.add(w.copy)
	return w, nil
}

func (s *Spool) create(r catalog.Record) (video, tracks, timeline *os.File, err error) {
	var files [3]*os.File
	for i, kind := range []catalog.Kind{catalog.Video, catalog.Tracks, catalog.Timeline} {
		if files[i], err = os.OpenFile(s.path(r.ID, r.Tag, kind), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
			for _, file := range files[:i] {
				err = errors.Join(err, file.Close())
			}
			return nil, nil, nil, err
		}
	}
	return files[0], files[1], files[2], nil
}

// WriteTracks appends whole records to the tracks, and fails like Write.
func (w *Writer) WriteTracks(records []byte) error {
	if w.err != nil || len(records) == 0 {
		return w.err
	}
	if err := w.spool.watch(func() error { return appendTo(w.tracks, records) }); err != nil {
		w.err = fmt.Errorf("write a recording: %w", err)
		return w.err
	}
	w.spool.mu.Lock()
	defer w.spool.mu.Unlock()
	w.copy.TracksBytes += int64(len(records))
	w.copy.Tracks.Add(records)
	return nil
}

// Write appends to the timeline and then to the video, so that a crash leaves no video without its notes.
// After a failure it appends nothing more, because a file is readable only up to its first tear.
func (w *Writer) Write(video, timeline []byte) error {
	if w.err != nil || len(video)+len(timeline) == 0 {
		return w.err
	}
	err := w.spool.watch(func() error { return errors.Join(appendTo(w.timeline, timeline), appendTo(w.video, video)) })
	if err != nil {
		w.err = fmt.Errorf("write a recording: %w", err)
		return w.err
	}
	w.size += int64(len(video))
	_ = w.scan.Advance(w.video, w.size) // Finish reads what the scan lacks
	w.spool.mu.Lock()
	defer w.spool.mu.Unlock()
	w.copy.Bytes = w.size
	return nil
}

func appendTo(file *os.File, p []byte) (err error) {
	if len(p) > 0 {
		_, err = file.Write(p)
	}
	return err
}

// Sync makes what was written survive a power loss.
func (w *Writer) Sync() error {
	err := w.spool.watch(func() error {
		if err := errors.Join(w.video.Sync(), w.tracks.Sync(), w.timeline.Sync()); !errors.Is(err, os.ErrClosed) {
			return err
		}
		return nil // Finish syncs
	})
	if err != nil {
		return fmt.Errorf("sync a recording: %w", err)
	}
	return nil
}

// Close leaves the part to [Spool.Finish], also if it fails. ended says that the whole recording is over.
func (w *Writer) Close(ended bool) error {
	err := errors.Join(w.video.Close(), w.tracks.Close(), w.timeline.Close())
	if errors.Is(err, os.ErrClosed) {
		return nil
	}
	if ended {
		c := *w.copy
		c.Ended = true
		_ = w.spool.save(c) // the disk may be full; without the flag, a restarted node merely waits a little longer
	}
	w.spool.mu.Lock()
	defer w.spool.mu.Unlock()
	w.copy.State = reconcile.Finishing
	w.copy.Ended = ended
	if w.err != nil {
		w.spool.cutShort++
		w.spool.lastCut = w.copy.ID + ": " + w.err.Error()
	}
	w.spool.scans[w.video.Name()] = w.scan
	if err != nil {
		return fmt.Errorf("close a recording: %w", err)
	}
	return nil
}
