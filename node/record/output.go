package record

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/record/compose"
	"github.com/atoll-mesh/atoll/node/record/render"
)

const (
	syncInterval = 5 * time.Second
	// A disk has stalled when a write takes fileWriteTimeout, or a sync, which waits for the writes of others too,
	// syncTimeout.
	fileWriteTimeout = 3 * time.Second
	syncTimeout      = 30 * time.Second
	// streamWriteTimeout includes the time that ffmpeg takes to start.
	streamWriteTimeout = 15 * time.Second
	// streamStopTimeout keeps an encoder that is far behind from sending on, and from shutting out the next publisher.
	streamStopTimeout = 8 * time.Second
	// maxQueuedOutputs is more than a recorder can produce until a write times out.
	maxQueuedOutputs = 256
)

// ErrStalled fails a recorder whose disk or encoder has taken nothing for too long.
var ErrStalled = errors.New("write: the output has stalled")

// output writes a recorder's results on a goroutine of its own.
type output struct {
	open         func() (destination, error)
	abort        func() // ends a write that is blocked, where that is possible
	writeTimeout time.Duration
	isLive       bool
	stalled      *atomic.Int32 // the service's count, nil for a stream

	results chan compose.Output
	ended   bool // set before results is closed

	mu                         sync.Mutex
	writingSince, syncingSince time.Time // zero between calls
	err                        error
	isStalled                  bool
}

func (s *Service) newOutput(job Job) *output {
	o := &output{results: make(chan compose.Output, maxQueuedOutputs)}
	if job.StreamID == "" {
		o.writeTimeout = fileWriteTimeout
		o.stalled = &s.stalled
		o.abort = func() {}
		o.open = func() (destination, error) {
			if s.Store == nil {
				return nil, errors.New("this node has no store")
			}
			part, err := s.Store.Create(job.ID, job.Room)
			return file{part}, err
		}
		return o
	}
	ctx, cancel := context.WithCancel(context.Background())
	o.writeTimeout = streamWriteTimeout
	o.isLive = true
	o.abort = cancel
	o.open = func() (destination, error) { return s.openStream(ctx, job) }
	return o
}

// openStream checks the destination again: the node that took the request may allow other hosts.
func (s *Service) openStream(ctx context.Context, job Job) (destination, error) {
	if s.Streamer == nil {
		return nil, errors.New("this node does not stream")
	}
	url, err := s.Streamer.Destination(job.StreamID)
	if err != nil {
		return nil, err
	}
	w, err := s.Streamer.Stream(ctx, url, job.Stream)
	return stream{w}, err
}

// destination is a file or a live stream.
type destination interface {
	write(compose.Output) error
	Sync() error
	Close(ended bool) error
}

type file struct{ Part }

func (f file) write(result compose.Output) error {
	return errors.Join(f.WriteTracks(result.Tracks), f.Write(result.WebM, result.Timeline))
}

type stream struct{ render.Stream }

func (s stream) write(result compose.Output) error { return s.Write(result.Frames) }
func (s stream) Sync() error                       { return nil }
func (s stream) Close(bool) error                  { return s.Stream.Close() }

// put queues a result, and returns why the output has failed.
func (o *output) put(now time.Time, result compose.Output) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	blocked := func(since time.Time, timeout time.Duration) bool { return !since.IsZero() && now.Sub(since) >= timeout }
	switch {
	case o.err != nil:
	case blocked(o.writingSince, o.writeTimeout), blocked(o.syncingSince, syncTimeout), len(o.results) == cap(o.results):
		o.err = ErrStalled
		o.abort()
		if o.stalled != nil {
			o.isStalled = true
			o.stalled.Add(1)
		}
	case len(result.WebM)+len(result.Tracks)+len(result.Timeline)+len(result.Frames) > 0:
		o.results <- result
	}
	return o.err
}

// finish ends the output once the queued results are written.
func (o *output) finish(ended bool) {
	o.ended = ended
	close(o.results)
	if o.isLive {
		time.AfterFunc(streamStopTimeout, o.abort)
	}
}

func (o *output) run() {
	var part destination
	err := o.timed(&o.writingSince, func() (err error) {
		part, err = o.open()
		return err
	})
	if err == nil {
		err = o.write(part)
		// Whoever reads the error has gone by now, or has seen an earlier one. The archive repairs the file later.
		_ = part.Close(err == nil && o.ended)
	}
	for range o.results { // until the recorder has noticed the error
	}
	o.abort()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.isStalled {
		o.stalled.Add(-1)
	}
}

// write returns nil when results is closed.
func (o *output) write(part destination) error {
	var syncing sync.WaitGroup
	defer syncing.Wait()
	done := make(chan struct{})
	defer close(done)
	syncing.Go(func() {
		ticker := time.NewTicker(syncInterval)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				_ = o.timed(&o.syncingSince, part.Sync) // put returns it
			case <-done:
				return
			}
		}
	})
	for result := range o.results {
		if err := o.timed(&o.writingSince, func() error { return part.write(result) }); err != nil {
			return err
		}
	}
	return nil
}

// timed runs f, which put then watches, and keeps its error.
func (o *output) timed(since *time.Time, f func() error) error {
	o.mu.Lock()
	*since = time.Now()
	o.mu.Unlock()
	err := f()
	o.mu.Lock()
	defer o.mu.Unlock()
	*since = time.Time{}
	if err != nil && o.err == nil {
		o.err = fmt.Errorf("write: %w", err)
	}
	return err
}
