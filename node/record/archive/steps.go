package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/archive/spool"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/record/timeline"
)

const maxTimelineBytes = 64 << 20

func (a *Archive) take(step reconcile.Step, copies []reconcile.Copy) error {
	c := step.Copy
	switch {
	case step.Action == reconcile.Join:
		err := a.deletions.unlessDeleted(a.running, c.ID, a.joins, func(ctx context.Context) error { return a.join(ctx, step.Inputs, copies) })
		if err != nil && a.running.Err() == nil && !errors.Is(err, errDeleted) {
			return joinError{err}
		}
		return nil
	case step.Action == reconcile.Store:
		c.Generation = step.Generation
		if step.Shield {
			c.Version = catalog.Shielded
		}
		switch err := a.deletions.unlessDeleted(a.alive, c.ID, a.uploads, func(ctx context.Context) error { return a.upload(ctx, c.Record) }); {
		case errors.Is(err, errDeleted):
			return nil
		case err != nil:
			return err
		}
		return a.release(c.Record, copies)
	case c.State == reconcile.Stored:
		return a.store().Remove(a.alive, c.ID, c.Tag)
	}
	if i := slices.IndexFunc(copies, func(s reconcile.Copy) bool { return s.Tag == c.Tag && s.State == reconcile.Stored }); i >= 0 {
		return a.release(copies[i].Record, copies) // the upload had succeeded before a crash or a time-out
	}
	if err := a.spool.Remove(c.Record); err != nil {
		return err
	}
	// An attempt to store this spare may have left files without a record.
	ctx, cancel := context.WithTimeout(a.alive, lookupTimeout)
	defer cancel()
	_, _ = useStore(ctx, a, func() (struct{}, error) { return struct{}{}, a.store().Abandon(ctx, c.ID, c.Tag) }) // else they go with the recording
	return nil
}

func (a *Archive) upload(ctx context.Context, r catalog.Record) error {
	a.ownership.saveOrigins()
	r.Cluster = a.cfg.Keyring.Primary().Fingerprint().String()
	video, err := a.spool.Open(r, catalog.Video)
	if err != nil {
		return err
	}
	defer func() { _ = video.Close() }()
	lines, err := a.spool.Open(r, catalog.Timeline)
	if err != nil {
		return err
	}
	defer func() { _ = lines.Close() }()
	events, err := timeline.Parse(io.NewSectionReader(lines, 0, maxTimelineBytes))
	if err != nil {
		return err
	}
	var tracks *os.File
	if r.TracksBytes > 0 {
		if tracks, err = a.spool.Open(r, catalog.Tracks); err != nil {
			return err
		}
		defer func() { _ = tracks.Close() }()
	}
	return a.store().Put(ctx, r, video, tracks, lines, timeline.Chapters(events, r.Duration()))
}

// release announces a copy that is in the store, and only then takes it from the spool, so that a crash repeats the announcement.
func (a *Archive) release(r catalog.Record, copies []reconcile.Copy) error {
	if r.Generation > 0 && len(a.spool.Deleted(r.ID)) == 0 {
		a.mu.Lock()
		a.totals.Stored++
		a.totals.StoredBytes += uint64(r.Bytes + r.TracksBytes)
		a.mu.Unlock()
		a.cfg.Log.Info("stored a recording", "recording", r.ID, "duration", r.Duration(), "bytes", r.Bytes, "parts", len(r.Parts))
		if a.cfg.OnStored != nil {
			stored := reconcile.Copy{Record: r, Holder: a.self, State: reconcile.Stored}
			e := a.describe([]reconcile.Copy{stored})
			e.Copies = listCopies(stored, copies)
			a.cfg.OnStored(e)
		}
	}
	signal(a.limitsDue)
	return a.spool.Remove(r)
}

func (a *Archive) join(ctx context.Context, sources, copies []reconcile.Copy) error {
	var size int64
	for _, c := range sources {
		size += c.Bytes + c.TracksBytes // in the result
		if c.Holder != a.self || c.State == reconcile.Stored && a.state.Load().Store.S3 != nil {
			size += c.Bytes + c.TracksBytes
		}
	}
	if err := a.spool.Fits(size); err != nil { // or the join would end the recordings that are running
		return fmt.Errorf("join the parts of a recording: %w", err)
	}
	var inputs []spool.Input
	for _, c := range sources {
		files, closeFiles, err := a.downloadMedia(ctx, copies, c.Record)
		if err != nil {
			return fmt.Errorf("get part %s from node %s: %w", c.Tag, c.Holder, err)
		}
		defer closeFiles()
		defer context.AfterFunc(ctx, closeFiles)() // interrupts the join
		events, err := a.events(ctx, copies, c.Record)
		if err != nil {
			return fmt.Errorf("get the timeline of part %s from node %s: %w", c.Tag, c.Holder, err)
		}
		inputs = append(inputs, spool.Input{Record: c.Record, Video: files.Video, TracksFile: files.Tracks, Events: events})
	}
	return a.spool.Join(inputs)
}

// downloadMedia returns the video and the tracks of a copy as local files, and the function that closes them.
func (a *Archive) downloadMedia(ctx context.Context, copies []reconcile.Copy, r catalog.Record) (render.Source, func(), error) {
	video, err := a.download(ctx, copies, r, catalog.Video)
	if err != nil {
		return render.Source{}, nil, err
	}
	src := render.Source{Video: io.NewSectionReader(video, 0, r.Bytes)}
	if r.TracksBytes == 0 {
		return src, func() { _ = video.Close() }, nil
	}
	tracks, err := a.download(ctx, copies, r, catalog.Tracks)
	if err != nil {
		return render.Source{}, nil, errors.Join(err, video.Close())
	}
	src.Tracks = io.NewSectionReader(tracks, 0, r.TracksBytes)
	return src, func() { _, _ = video.Close(), tracks.Close() }, nil
}

func (a *Archive) download(ctx context.Context, copies []reconcile.Copy, r catalog.Record, kind catalog.Kind) (*os.File, error) {
	content, err := a.open(ctx, copies, r, kind, 0)
	if file, local := content.(*os.File); local || err != nil {
		return file, err
	}
	defer func() { _ = content.Close() }()
	file, err := a.spool.Temp()
	if err != nil {
		return nil, err
	}
	if err = os.Remove(file.Name()); err == nil {
		_, err = io.CopyN(file, content, r.Size(kind))
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func (a *Archive) events(ctx context.Context, copies []reconcile.Copy, r catalog.Record) ([]timeline.Event, error) {
	content, err := a.open(ctx, copies, r, catalog.Timeline, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = content.Close() }()
	return timeline.Parse(io.LimitReader(content, maxTimelineBytes))
}
