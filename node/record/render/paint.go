package render

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

// fedDecoder is a decoder that a goroutine feeds with the frames of a shot.
type fedDecoder struct {
	videoDecoder
	done chan struct{}

	// Valid once done is closed.
	readErr error // of the recording
	fed     bool
}

func (r *recording) feed(d videoDecoder, s *shot) *fedDecoder {
	f := &fedDecoder{videoDecoder: d, done: make(chan struct{})}
	go func() {
		defer close(f.done)
		defer d.End()
		for frame, err := range r.frames(s) {
			if err != nil {
				f.readErr = err
				return
			}
			f.fed = true
			if d.Write(frame) != nil { // whoever reads the decoder learns why
				return
			}
		}
	}()
	return f
}

// end closes the decoder after its output has ended with err. It returns nil if the shot is whole.
func (f *fedDecoder) end(err error) error {
	f.Close()
	<-f.done
	if f.readErr != nil || errors.Is(err, io.EOF) || !f.fed {
		return f.readErr
	}
	return decodeError{err}
}

// decodeError is the failure of a decoder that has got its frames.
type decodeError struct{ error }

// ignoreUndecodable returns nil for a sender's track that does not decode. The frames of the WebM file have
// been checked, so its failure is ffmpeg's.
func (r *recording) ignoreUndecodable(ctx context.Context, s *shot, err error) error {
	if s.track == 0 || ctx.Err() != nil || !errors.As(err, new(decodeError)) {
		return err
	}
	r.undecodable = fmt.Errorf("%v at %v: %w", s.codec, s.from, err)
	return nil
}

// playback holds the current picture of a shot.
type playback struct {
	decoder *fedDecoder // nil after its end
	picture picture
	visible bool
}

// advance reports whether the picture has changed.
func (p *playback) advance(to time.Duration) (changed bool, err error) {
	for p.decoder != nil {
		at, err := p.decoder.NextTime(0)
		if err == nil && at > to {
			break
		}
		if err == nil {
			err = p.decoder.ReadRaw(p.picture.pixels)
		}
		if err != nil {
			return changed, p.end(err)
		}
		p.visible = true
		changed = true
	}
	return changed, nil
}

func (p *playback) end(err error) error {
	if p.decoder == nil {
		return nil
	}
	err = p.decoder.end(err)
	p.decoder = nil
	return err
}

// painter draws the scenes of a recording, in order.
type painter struct {
	tool      converter
	recording *recording
	scenes    []scene
	playing   map[*shot]*playback
	canvas    picture
	drawnAt   time.Duration
}

// paint writes the scenes with the recording's audio.
func (r *recording) paint(ctx context.Context, tool converter, scenes []scene, dst io.Writer) error {
	p := painter{tool: tool, recording: r, scenes: scenes, playing: make(map[*shot]*playback), canvas: newPicture(canvasSize), drawnAt: -time.Hour}
	defer p.release(r.duration())
	out := newRawWriter(dst, r.webm.Info().Start)
	for f, err := range r.webm.Frames(0, r.duration()) {
		if err == nil && f.Codec == bitstream.Opus {
			err = out.write(f, func(at time.Duration) ([]byte, error) { return p.draw(ctx, at) })
		}
		if err != nil {
			return err
		}
	}
	return out.muxer.Flush()
}

// release ends the decoders of the shots that are over.
func (p *painter) release(now time.Duration) {
	maps.DeleteFunc(p.playing, func(s *shot, playing *playback) bool {
		if s.to <= now {
			_ = playing.end(io.EOF) // nothing more of it is needed
		}
		return s.to <= now
	})
}

// draw returns nil for a picture that has not changed, unless that would make the encoder hold audio back, or end early.
func (p *painter) draw(ctx context.Context, at time.Duration) ([]byte, error) {
	changed := at-p.drawnAt >= time.Second || p.recording.duration()-at <= 2*halfFrame+webm.AudioFrame
	// Scenes and frames go by the same time, or the card below an encoder's video would flash before it.
	until := at + halfFrame
	for len(p.scenes) > 1 && p.scenes[0].to <= until {
		p.scenes = p.scenes[1:]
		changed = true
		p.release(until)
	}
	tiles := p.scenes[0].tiles
	for _, t := range tiles {
		moved, err := p.advance(ctx, t, until)
		if err = p.recording.ignoreUndecodable(ctx, t.shot, err); err != nil {
			return nil, fmt.Errorf("decode the video at %v: %w", at, err)
		}
		changed = changed || moved
	}
	if !changed {
		return nil, nil
	}
	p.drawnAt = at
	p.canvas.fill(black)
	for _, t := range tiles {
		switch playing := p.playing[t.shot]; {
		case playing.visible:
			p.canvas.paint(playing.picture, t.at)
		case t.track == 0:
			p.canvas.fill(dark)
		}
	}
	return p.canvas.pixels, nil
}

func (p *painter) advance(ctx context.Context, t tile, to time.Duration) (changed bool, err error) {
	if p.playing[t.shot] == nil {
		p.playing[t.shot] = &playback{picture: newPicture(t.size)}
		decoder, err := p.tool.Decode(ctx, t.codec, t.size)
		if err != nil {
			return false, err
		}
		p.playing[t.shot].decoder = p.recording.feed(decoder, t.shot)
	}
	return p.playing[t.shot].advance(to)
}
