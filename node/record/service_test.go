package record

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/record/rtmp"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// disk is a store with one part, whose calls a test can fail or block.
type disk struct {
	create, write, sync func() error
	writes, syncs       atomic.Int32
	closed              chan bool
}

func call(f func() error) error {
	if f == nil {
		return nil
	}
	return f()
}

func (d *disk) Ready() error                                  { return nil }
func (d *disk) Link(time.Time, string, string) recording.Link { return recording.Link{} }
func (d *disk) Create(string, string) (Part, error)           { return d, call(d.create) }

func (d *disk) Write(_, _ []byte) error {
	d.writes.Add(1)
	return call(d.write)
}

func (d *disk) WriteTracks([]byte) error { return nil }

func (d *disk) Sync() error {
	d.syncs.Add(1)
	return call(d.sync)
}

func (d *disk) Close(ended bool) error {
	d.closed <- ended
	return nil
}

func start(d *disk) (*Service, *Recorder) {
	d.closed = make(chan bool, 1)
	s := &Service{Store: d}
	return s, s.Start(Job{ID: "id", Room: "room"})
}

func wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestFileIsWrittenEverySecondAndSyncedEveryFive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := new(disk)
		s, r := start(d)
		wait(23 * time.Second)
		if writes, syncs := d.writes.Load(), d.syncs.Load(); writes < 19 || syncs != 4 {
			t.Errorf("%d writes and %d syncs in 23 s", writes, syncs)
		}
		r.Stop(true)
		if err := errors.Join(s.Wait(t.Context()), r.Err()); err != nil || !<-d.closed {
			t.Errorf("the part is not closed as the end of the recording: %v", err)
		}
	})
}

func TestDiskErrorFailsThePart(t *testing.T) {
	full := func() error { return syscall.ENOSPC }
	for name, d := range map[string]*disk{"create": {create: full}, "write": {write: full}, "sync": {sync: full}} {
		synctest.Test(t, func(t *testing.T) {
			s, r := start(d)
			wait(syncInterval + tickInterval)
			if !errors.Is(r.Err(), syscall.ENOSPC) {
				t.Errorf("%s: the error is %v", name, r.Err())
			}
			r.Stop(true)
			if err := s.Wait(t.Context()); err != nil || d.create == nil && <-d.closed {
				t.Errorf("%s: the part is closed as the end of the recording: %v", name, err)
			}
		})
	}
}

func TestStalledDiskFailsThePartAndRefusesMore(t *testing.T) {
	for name, timeout := range map[string]time.Duration{"create": fileWriteTimeout, "write": fileWriteTimeout, "sync": syncInterval + syncTimeout} {
		synctest.Test(t, func(t *testing.T) {
			thaw := make(chan struct{})
			d := new(disk)
			*map[string]*func() error{"create": &d.create, "write": &d.write, "sync": &d.sync}[name] = func() error {
				<-thaw
				return nil
			}
			s, r := start(d)
			wait(timeout - tickInterval)
			if r.Err() != nil {
				t.Errorf("%s: too early: %v", name, r.Err())
			}
			wait(3 * tickInterval)
			if r.Err() == nil || !strings.Contains(r.Err().Error(), "stalled") || s.Status(recording.File) != wire.RecorderFailed {
				t.Errorf("%s: the error is %v, and the status %v", name, r.Err(), s.Status(recording.File))
			}
			r.Stop(false)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := s.Wait(ctx); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: waiting for the stalled disk: %v", name, err)
			}
			close(thaw)
			if err := s.Wait(t.Context()); err != nil || s.Status(recording.File) != wire.RecorderReady {
				t.Errorf("%s: when the disk is back, the status is %v: %v", name, s.Status(recording.File), err)
			}
		})
	}
}

type fullStreamer struct{ Streamer }

func (fullStreamer) Busy() bool { return true }

func TestNodeWithoutRoomForAStreamIsBusy(t *testing.T) {
	s := &Service{Store: new(disk), Streamer: fullStreamer{}}
	if stream, file := s.Status(recording.Stream), s.Status(recording.File); stream != wire.RecorderBusy || file != wire.RecorderReady {
		t.Errorf("the status is %v for a stream and %v for a file", stream, file)
	}
}

// starvedStreamer's encoder takes 10 s for each write.
type starvedStreamer struct {
	Streamer
	done <-chan struct{}
}

func (starvedStreamer) Destination(id string) (string, error) { return id, nil }
func (starvedStreamer) Close() error                          { return nil }

func (s starvedStreamer) Stream(ctx context.Context, _ string, _ rtmp.Options) (render.Stream, error) {
	s.done = ctx.Done()
	return s, nil
}

func (s starvedStreamer) Write([]bitstream.Frame) error {
	select {
	case <-s.done:
		return context.Canceled
	case <-time.After(10 * time.Second):
		return nil
	}
}

func TestStreamThatIsBehindEndsSoonAfterItsStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Service{Streamer: starvedStreamer{}}
		r := s.Start(Job{StreamID: "key"})
		wait(10 * time.Second)
		r.Stop(true)
		stopped := time.Now()
		if err := s.Wait(t.Context()); err != nil || time.Since(stopped) != streamStopTimeout {
			t.Errorf("%v after %v", err, time.Since(stopped))
		}
	})
}
