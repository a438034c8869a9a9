package record

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/record/rtmp"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// recordersPerCore keeps recordings below about half of the node's CPU time.
const recordersPerCore = 25

// Part is one node's unbroken run of a recording.
type Part interface {
	Write(webm, timeline []byte) error
	WriteTracks(records []byte) error
	// Sync may be called during a Write.
	Sync() error
	// Close ends the part. With ended, the whole recording is over.
	Close(ended bool) error
}

// Store keeps files.
type Store interface {
	// Ready returns why no part can begin. It does not block.
	Ready() error
	Create(id, room string) (Part, error)
	Link(now time.Time, id, holder string) recording.Link
}

// Streamer sends live streams.
type Streamer interface {
	// Destination returns the URL of a client's stream ID, or why that is not allowed.
	Destination(streamID string) (string, error)
	Stream(ctx context.Context, url string, opts rtmp.Options) (render.Stream, error)
	// Busy reports whether no further stream can begin.
	Busy() bool
}

// Service starts the recorders of a node. The zero value offers nothing.
type Service struct {
	Store    Store    // nil without a store
	Streamer Streamer // nil without live streams
	Draining func() bool
	// CanConvert says that the node has ffmpeg, which some of what encoders send needs to appear in a file.
	CanConvert bool
	// Enabled, if set, says whether the settings allow new recordings of a mode.
	Enabled func(recording.Mode) bool
	// Cameras, if set, says how many cameras a file gets beside the stage. It must not block.
	Cameras func() int
	// OnFailure, if set, is told of a recording that has ended because no node could record it. It must not block.
	OnFailure func(id, room, reason string)
	// Revoke, if set, ends the links of a holder. It must not block.
	Revoke func(holder string)

	running    atomic.Int32 // including those that have stopped and still wait for their output
	stalled    atomic.Int32 // files whose disk has not answered since they failed
	goroutines sync.WaitGroup
}

// Job is what a recorder is to do.
type Job struct {
	ID, Room string
	StreamID string       // empty for a file
	Stream   rtmp.Options // without Report: see [Recorder.StreamState]
}

func (s *Service) offers(mode recording.Mode) bool {
	canStore := mode == recording.File && s.Store != nil
	canStream := mode == recording.Stream && s.Streamer != nil
	if !canStore && !canStream {
		return false
	}
	return s.Enabled == nil || s.Enabled(mode)
}

// Offer returns what the node's clients may ask for.
func (s *Service) Offer() (offer recording.Recorder) {
	if s.offers(recording.File) {
		offer.Link = s.Store.Link
	}
	if s.offers(recording.Stream) {
		offer.CheckStream = func(streamID string) error {
			_, err := s.Streamer.Destination(streamID)
			return err
		}
	}
	return offer
}

// Status says whether the node takes another recording.
func (s *Service) Status(mode recording.Mode) wire.RecorderStatus {
	switch {
	case !s.offers(mode):
		return wire.RecorderOff
	case s.Draining != nil && s.Draining():
		return wire.RecorderLeaving
	case mode == recording.File && (s.stalled.Load() > 0 || s.Store.Ready() != nil):
		return wire.RecorderFailed
	case int(s.running.Load()) >= recordersPerCore*runtime.GOMAXPROCS(0), mode == recording.Stream && s.Streamer.Busy():
		return wire.RecorderBusy
	}
	return wire.RecorderReady
}

// ReportFailure passes a failed recording on to OnFailure.
func (s *Service) ReportFailure(id, room, reason string) {
	if s.OnFailure != nil {
		s.OnFailure(id, room, reason)
	}
}

// RevokeLinks passes a holder on to Revoke.
func (s *Service) RevokeLinks(holder string) {
	if s.Revoke != nil {
		s.Revoke(holder)
	}
}

// Start starts a recorder, which runs until it is stopped. It does not block; [Recorder.Err] reports any failure.
func (s *Service) Start(job Job) *Recorder {
	r := newRecorder()
	job.Stream.Report = func(state wire.StreamState) { r.streamState.Store(uint32(state)) }
	out := s.newOutput(job)
	s.running.Add(1)
	s.goroutines.Go(func() { r.run(out) })
	s.goroutines.Go(func() {
		defer s.running.Add(-1)
		out.run()
	})
	return r
}

// Wait returns when all recorders have been stopped and have written everything.
func (s *Service) Wait(ctx context.Context) error {
	done := make(chan struct{})
	go func() {
		s.goroutines.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("finish the recordings: %w", ctx.Err())
	}
}
