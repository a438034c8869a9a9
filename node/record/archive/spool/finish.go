package spool

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/tracks"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

// Finish makes a closed part playable, or removes it if it has nothing to play.
func (s *Spool) Finish(r catalog.Record) error {
	err := s.finish(&r)
	if errors.Is(err, webm.ErrEmpty) {
		s.passOnEnd(r)
		return s.Remove(r)
	}
	if err != nil {
		return fmt.Errorf("finish a recording: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.copies[r.ID] {
		if c.Tag == r.Tag {
			c.Record = r
			c.State = reconcile.Spooled
		}
	}
	return nil
}

// passOnEnd lets the other parts say that the recording is over, if an empty one does: it was stopped during a pause.
func (s *Spool) passOnEnd(empty catalog.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if copies := s.copies[empty.ID]; slices.ContainsFunc(copies, func(c *reconcile.Copy) bool { return c.Tag == empty.Tag && c.Ended }) {
		for _, c := range copies {
			if c.State != reconcile.Writing {
				c.Ended = true
			}
		}
	}
}

func (s *Spool) finish(r *catalog.Record) error {
	video, err := os.OpenFile(s.path(r.ID, r.Tag, catalog.Video), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return webm.ErrEmpty
	} else if err != nil {
		return err
	}
	defer func() { _ = video.Close() }()
	stat, err := video.Stat()
	if err != nil {
		return err
	}
	s.mu.Lock()
	scan := s.scans[video.Name()]
	delete(s.scans, video.Name())
	s.mu.Unlock()
	info, err := scan.Finish(video, stat.Size())
	if err != nil {
		return err
	}
	intervals, err := webm.Coverage(io.NewSectionReader(video, 0, info.Size))
	if err != nil {
		return err
	}
	r.Started = info.Start.UTC()
	r.Milliseconds = info.Duration.Milliseconds()
	r.Bytes = info.Size
	r.Coverage = nil
	for _, i := range intervals {
		r.Coverage = append(r.Coverage, catalog.Interval{From: i.From.UTC(), To: i.To.UTC()})
	}
	r.TimelineBytes, err = dropTornLine(s.path(r.ID, r.Tag, catalog.Timeline))
	if err == nil {
		err = s.readNotes(r, io.NewSectionReader(video, 0, info.Size))
	}
	return errors.Join(err, s.finishTracks(r), video.Sync(), data.SyncDir(s.dir))
}

// finishTracks reads the tracks only if this process has not seen all of them being written.
func (s *Spool) finishTracks(r *catalog.Record) error {
	file, err := s.Open(*r, catalog.Tracks)
	if errors.Is(err, fs.ErrNotExist) {
		r.TracksBytes = 0
		r.Tracks = tracks.Summary{}
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	stat, err := file.Stat()
	if err == nil && stat.Size() != r.TracksBytes {
		r.Tracks, err = tracks.Summarize(io.NewSectionReader(file, 0, stat.Size()))
	}
	if err != nil {
		return err
	}
	r.TracksBytes = stat.Size()
	return file.Sync()
}

// dropTornLine truncates a file after its last newline, and returns its size.
func dropTornLine(name string) (size int64, err error) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return 0, err
	}
	defer func() { _ = file.Close() }()
	if size, err = file.Seek(0, io.SeekEnd); err != nil {
		return 0, err
	}
	for block, newline := make([]byte, 4096), -1; size > 0 && newline < 0; size += int64(newline + 1) {
		tail := block[:min(size, int64(len(block)))]
		size -= int64(len(tail))
		if _, err := file.ReadAt(tail, size); err != nil {
			return 0, err
		}
		newline = bytes.LastIndexByte(tail, '\n')
	}
	return size, errors.Join(file.Truncate(size), file.Sync())
}

// Input is a finished copy to be joined.
type Input struct {
	catalog.Record
	Video      *io.SectionReader
	TracksFile *io.SectionReader // nil if it has none
	Events     []timeline.Event
}

// Join adds a finished copy that is made of the inputs, of which there is at least one.
func (s *Spool) Join(inputs []Input) error {
	c := s.newCopy(inputs[0].ID, inputs[0].Room, reconcile.Spooled)
	c.Parts = nil
	for _, in := range inputs {
		c.Parts = append(c.Parts, in.Parts...)
	}
	slices.Sort(c.Parts)
	c.Parts = slices.Compact(c.Parts)
	err := s.join(&c.Record, inputs)
	if err == nil {
		err = s.finish(&c.Record)
	}
	if err == nil {
		err = s.save(*c)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("join the parts of a recording: %w", err), s.Remove(c.Record))
	}
	s.add(c)
	return nil
}

func (s *Spool) join(r *catalog.Record, inputs []Input) (err error) {
	video, tracksFile, lines, err := s.create(*r)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, video.Close(), tracksFile.Close(), lines.Close()) }()
	videos, events := make([]*io.SectionReader, len(inputs)), make([][]timeline.Event, len(inputs))
	for i, in := range inputs {
		// webm.Join would skip a damaged input, which the result would then replace.
		if _, err := webm.Coverage(in.Video); err != nil {
			return fmt.Errorf("read part %s: %w", in.Tag, err)
		}
		videos[i], events[i] = in.Video, in.Events
	}
	_, spans, err := webm.Join(video, videos, inferior(inputs)...)
	if err != nil {
		return err
	}
	r.Heard = joinNotes(inputs, spans)
	parts := make([]*io.SectionReader, len(inputs))
	for i, in := range inputs {
		parts[i] = in.TracksFile
		if in.TracksFile != nil {
			continue
		}
		reader, err := webm.NewReader(in.Video)
		if err != nil {
			return fmt.Errorf("read part %s: %w", in.Tag, err)
		}
		if census := reader.Census(); !census.IsEmpty() {
			parts[i] = tracks.OnlyWebM()
		}
	}
	buffered := bufio.NewWriterSize(tracksFile, 64<<10)
	if err := errors.Join(tracks.Join(buffered, parts, spans), buffered.Flush()); err != nil {
		return err
	}
	var text []byte
	for _, e := range timeline.Join(events, spans) {
		text = timeline.Append(text, e)
	}
	return appendTo(lines, text)
}
