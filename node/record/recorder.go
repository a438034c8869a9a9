package record

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/record/compose"
	"github.com/atoll-mesh/atoll/node/record/coverage"
	"github.com/atoll-mesh/atoll/node/record/timeline"
)

const tickInterval = 100 * time.Millisecond

// Recorder records one room at this node. It is an sfu.Egress. No method blocks.
type Recorder struct {
	queue
	requestKeyframe atomic.Pointer[func(ssrc uint32)]
	err             atomic.Pointer[error]
	listener        *coverage.Listener // of the composing goroutine
	streamState     atomic.Uint32

	stopOnce sync.Once
	stopped  chan bool // carries whether the recording has ended
}

func newRecorder() *Recorder { return &Recorder{stopped: make(chan bool, 1)} }

// OnKeyframeRequest sets the function that sends a PLI for a slot. The recorder's goroutine calls it.
func (r *Recorder) OnKeyframeRequest(f func(ssrc uint32)) { r.requestKeyframe.Store(&f) }

// SetSource says what a slot carries from now on.
func (r *Recorder) SetSource(ssrc uint32, name room.SourceName, screen bool) {
	r.call(func(c *compose.Composer, at time.Time) {
		c.SetSource(at, ssrc, compose.Source{Name: name, Screen: screen})
		r.listener.SetSource(ssrc, name, screen)
	})
}

// SetStage says which video is shown, "" for none.
func (r *Recorder) SetStage(name room.SourceName) {
	r.call(func(c *compose.Composer, at time.Time) { c.SetStage(at, name) })
}

// SetReceived says which videos the stage still needs. The recorder keeps names.
func (r *Recorder) SetReceived(names []room.SourceName) {
	r.call(func(c *compose.Composer, at time.Time) { c.SetReceived(at, names) })
}

// Note adds an event to the timeline.
func (r *Recorder) Note(e timeline.Event) {
	r.call(func(c *compose.Composer, at time.Time) { c.Note(at, e) })
}

// Say adds a caption to the timeline: see [compose.Composer.Say].
func (r *Recorder) Say(e timeline.Event, isFinal bool) {
	r.call(func(c *compose.Composer, _ time.Time) { c.Say(e, isFinal) })
}

// EndMedia ends the audio and the video. The recorder takes the captions of its last words until it is stopped.
func (r *Recorder) EndMedia() { r.call((*compose.Composer).End) }

func (r *Recorder) call(f func(*compose.Composer, time.Time)) { r.put(entry{at: time.Now(), call: f}) }

// Stop has the recorder write what it has, and end. With ended, the recording is over at all nodes.
func (r *Recorder) Stop(ended bool) {
	r.stopOnce.Do(func() {
		r.close()
		r.stopped <- ended
	})
}

// Err returns why the recorder has failed, or nil. One that has failed must still be stopped.
func (r *Recorder) Err() error {
	if err := r.err.Load(); err != nil {
		return *err
	}
	return nil
}

// StreamState returns the state of a live stream, or 0. It shows a failure before [Recorder.Err] does.
func (r *Recorder) StreamState() wire.StreamState { return wire.StreamState(r.streamState.Load()) }

func (r *Recorder) run(out *output) {
	ended, err := r.compose(out)
	if err != nil {
		r.close()
		r.err.Store(&err)
	}
	out.finish(ended)
}

// compose returns when the recorder is stopped or fails.
func (r *Recorder) compose(out *output) (ended bool, err error) {
	defer func() {
		if value := recover(); value != nil { // a fault in a codec costs one part, and not the node
			ended, err = false, fmt.Errorf("compose: panic: %v", value)
		}
	}()
	c, err := compose.New(compose.Config{Start: time.Now(), Live: out.isLive})
	if err != nil {
		return false, err
	}
	r.listener = coverage.NewListener(c.Note)
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	var batch []entry
	for {
		stopped := false
		select {
		case <-ticker.C:
		case ended = <-r.stopped:
			stopped = true
		}
		batch = r.swap(batch)
		r.feed(c, batch)
		now := time.Now()
		r.listener.Tick(now)
		if stopped {
			return ended, out.put(now, c.Close(now))
		}
		result := c.Tick(now)
		if request := r.requestKeyframe.Load(); request != nil {
			for _, ssrc := range result.Keyframes {
				(*request)(ssrc)
			}
		}
		if err := out.put(now, result); err != nil {
			return false, err
		}
	}
}

func (r *Recorder) feed(c *compose.Composer, batch []entry) {
	for _, e := range batch {
		switch {
		case e.call != nil:
			e.call(c, e.at)
		case e.isRTCP:
			c.RTCP(e.at, e.packet)
		default:
			c.RTP(e.at, e.packet)
			r.listener.RTP(e.at, e.packet)
		}
	}
}
