package compose

import (
	"bytes"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
)

// live is the sink of a live stream.
type live struct {
	frames  []bitstream.Frame
	showing bool
}

func (l *live) video(_ *videoSource, f bitstream.Frame, onStage bool) {
	if onStage {
		l.frames = append(l.frames, f)
		l.showing = true
	}
}

func (l *live) audio(f bitstream.Frame, s scene) {
	if l.showing && s.shown == nil {
		l.frames = append(l.frames, bitstream.Frame{At: f.At})
		l.showing = false
	}
	f.Data = bytes.Clone(f.Data)
	l.frames = append(l.frames, f)
}

func (*live) close() {}

func (l *live) take() (out Output) {
	out.Frames = l.frames
	l.frames = nil
	return out
}
