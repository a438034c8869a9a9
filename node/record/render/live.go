package render

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
	"github.com/atoll-mesh/atoll/node/record/rtmp"
)

const (
	// decodeLead is how long before it is shown a frame goes to its decoder.
	decodeLead = 400 * time.Millisecond
	// Each frame of the stream may wait for waitPerFrame, which is less than it lasts, and save up to maxWait of that.
	waitPerFrame, maxWait = 25 * time.Millisecond, 500 * time.Millisecond
	maxQueuedFrames       = 256
	// restartDelay keeps a sender that changes its codec, or that breaks its decoder, from starting programs without end.
	restartDelay = time.Second
)

// Stream takes the frames of compose. Close must be called.
type Stream interface {
	Write([]bitstream.Frame) error
	Close() error
}

// Streamer sends live streams with an ffmpeg.
type Streamer struct{ *ffmpeg.Tool }

// Stream is [ffmpeg.Tool.Stream] for the frames of compose.
func (s Streamer) Stream(ctx context.Context, url string, opts rtmp.Options) (Stream, error) {
	encoder, err := s.Tool.Stream(ctx, url, opts)
	if err != nil {
		return nil, err
	}
	return newLive(ctx, s.Tool, encoder), nil
}

// live turns the frames of a live stream into steady raw video with Opus, as Matroska.
type live struct {
	encoder io.Closer
	start   func(bitstream.Codec) (videoDecoder, error)
	out     *rawWriter

	audio   []bitstream.Frame // that waits for its video
	cuts    []cut             // the first is current
	decoder *liveDecoder      // that gets the frames, or nil
	startAt time.Duration     // the earliest time to replace it
	canvas  picture
}

// cut says which decoder is shown from a time on, or nil for none.
type cut struct {
	at      time.Duration
	decoder *liveDecoder
}

func newLive(ctx context.Context, tool *ffmpeg.Tool, dst io.WriteCloser) *live {
	l := &live{encoder: dst, out: newRawWriter(dst, time.Now()), cuts: []cut{{}}, canvas: newPicture(canvasSize)}
	l.start = func(id bitstream.Codec) (videoDecoder, error) { return tool.Decode(ctx, id, canvasSize) }
	l.canvas.fill(dark)
	return l
}

func (l *live) Write(frames []bitstream.Frame) error {
	for _, f := range frames {
		if f.Codec == bitstream.Opus {
			l.audio = append(l.audio, f)
		} else if err := l.decode(f); err != nil {
			return err
		}
	}
	return l.play(decodeLead)
}

func (l *live) Close() error {
	err := l.play(0)
	for _, c := range l.cuts {
		c.decoder.close()
	}
	return cmp.Or(err, l.encoder.Close())
}

func (l *live) decode(f bitstream.Frame) error {
	switch d := l.decoder; {
	case f.Codec == bitstream.None:
		l.decoder = nil
		l.cuts = append(l.cuts, cut{at: f.At})
		return nil
	case d != nil && d.codec == f.Codec && !d.failed:
	case !f.Keyframe:
		return nil
	case d != nil && f.At < l.startAt:
		d.awaitsKeyframe = true
		return nil
	default:
		decoder, err := l.start(f.Codec)
		if err != nil {
			return err
		}
		if d != nil {
			l.startAt = f.At + restartDelay
		}
		l.decoder = newLiveDecoder(decoder, f.Codec)
		l.cuts = append(l.cuts, cut{f.At, l.decoder})
	}
	l.decoder.push(f)
	return nil
}

func (l *live) play(lead time.Duration) error {
	for len(l.audio) > 0 && l.audio[len(l.audio)-1].At-l.audio[0].At >= lead {
		if err := l.out.write(l.audio[0], l.draw); err != nil {
			return err
		}
		l.audio = slices.Delete(l.audio, 0, 1)
	}
	return l.out.muxer.Flush()
}

func (l *live) draw(at time.Duration) ([]byte, error) {
	for len(l.cuts) > 1 && l.cuts[1].at <= at {
		l.cuts[0].decoder.close()
		l.cuts = slices.Delete(l.cuts, 0, 1)
		if l.cuts[0].decoder == nil {
			l.canvas.fill(dark)
		}
	}
	if d := l.cuts[0].decoder; d != nil {
		d.advance(at+halfFrame, l.canvas)
	}
	return l.canvas.pixels, nil
}

// liveDecoder is a decoder that never holds up its caller for long.
type liveDecoder struct {
	videoDecoder
	codec          bitstream.Codec
	queue          chan bitstream.Frame
	pending        []time.Duration // the times of the frames that have not come out
	waitBudget     time.Duration   // how long advance may block
	awaitsKeyframe bool
	failed         bool
}

func newLiveDecoder(decoder videoDecoder, id bitstream.Codec) *liveDecoder {
	d := &liveDecoder{
		videoDecoder: decoder, codec: id, queue: make(chan bitstream.Frame, maxQueuedFrames), waitBudget: maxWait,
	}
	go func() {
		for f := range d.queue {
			_ = decoder.Write(f) // advance learns of a failure
		}
	}()
	return d
}

func (d *liveDecoder) push(f bitstream.Frame) {
	if f.Keyframe {
		d.awaitsKeyframe = false
	}
	if len(d.queue) == cap(d.queue) { // the decoder is behind
		d.awaitsKeyframe = true
	}
	if d.awaitsKeyframe {
		return
	}
	d.queue <- f
	d.pending = append(d.pending[max(0, len(d.pending)-2*maxQueuedFrames):], f.At.Truncate(time.Millisecond))
}

func (d *liveDecoder) hasFrameDue(at time.Duration) bool {
	return len(d.pending) > 0 && d.pending[0] <= at
}

// advance reads the pictures up to a time into the canvas.
func (d *liveDecoder) advance(to time.Duration, canvas picture) {
	d.waitBudget = min(d.waitBudget+waitPerFrame, maxWait)
	for d.waitBudget > 0 && !d.failed && d.hasFrameDue(to) {
		began := time.Now()
		at, err := d.NextTime(d.waitBudget)
		d.waitBudget -= time.Since(began)
		if errors.Is(err, ffmpeg.ErrNotYet) || err == nil && at > to {
			return
		}
		d.failed = err != nil || d.ReadRaw(canvas.pixels) != nil
		for d.hasFrameDue(at) {
			d.pending = d.pending[1:]
		}
	}
}

func (d *liveDecoder) close() {
	if d != nil {
		d.Close()
		close(d.queue)
	}
}
