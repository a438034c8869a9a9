package compose

import (
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/tracks"
	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

const (
	cardInterval   = time.Second
	repeatInterval = 250 * time.Millisecond
	// gridTimeout is how long a camera without frames keeps its place in the grid.
	gridTimeout = 2 * time.Second
)

// trackState is a video source's track in a file.
type trackState struct {
	track     tracks.Track // 0 until a keyframe is written, and after a frame is left out
	codec     bitstream.Codec
	lastFrame time.Duration
}

// file is the sink of a recording. It divides the video between the WebM file and the tracks.
type file struct {
	webm      *webm.Writer
	tracks    tracks.Writer
	lastTrack tracks.Track
	layout    tracks.Layout
	grid      []tracks.Track // scratch space

	// Of the video in the WebM file.
	last     []byte // the frame; nil after the opening, whose size is not known yet
	repeat   []byte // of last, once it was needed
	lastAt   time.Duration
	size     bitstream.Size
	card     []byte // of size, once it was needed
	nextCard time.Duration
}

func newFile(start time.Time) *file {
	return &file{webm: webm.NewWriter(start), size: bitstream.DefaultSize, nextCard: cardInterval}
}

func (w *file) video(p *videoSource, f bitstream.Frame, onStage bool) {
	if !onStage && p.Screen {
		p.track = 0
		return
	}
	if f.Keyframe && (p.track == 0 || p.codec != f.Codec) {
		w.lastTrack++
		p.track = w.lastTrack
		p.codec = f.Codec
	}
	p.lastFrame = f.At
	if p.track == 0 || p.codec != f.Codec {
		return
	}
	switch {
	case onStage && w.layout.Stage != p.track:
		f.At = w.setStage(f.At, p.track, f.Codec)
	case !onStage && w.layout.Stage == p.track:
		w.setStage(f.At, 0, bitstream.None)
	}
	if onStage && f.Codec == bitstream.VP8 {
		w.write(f)
		w.nextCard = 0
	} else {
		w.tracks.Frame(p.track, f)
	}
}

// setStage returns the time from which the frames of the WebM file belong to the new layout.
func (w *file) setStage(at time.Duration, track tracks.Track, id bitstream.Codec) time.Duration {
	at = w.webm.Place(max(at, w.tracks.Time()))
	w.layout.Stage = track
	w.layout.StageCodec = id
	w.layout.Presenter = 0
	w.tracks.Layout(at, w.layout)
	return at
}

func (w *file) write(f bitstream.Frame) {
	if size := bitstream.Describe(f).Size; f.Keyframe && size != w.size {
		w.size = size
		w.card = nil
	}
	w.last = f.Data
	w.repeat = nil
	w.lastAt = w.webm.Place(f.At)
	w.webm.Video(f.At, f.Data, f.Keyframe)
}

func (w *file) audio(f bitstream.Frame, s scene) {
	if s.shown == nil && w.layout.Stage != 0 {
		w.setStage(f.At, 0, bitstream.None)
	}
	w.arrange(f.At, s)
	switch {
	case w.layout.InWebM() == 0 && f.At >= w.nextCard:
		if w.card == nil {
			w.card = vp8.Card(w.size.Width, w.size.Height)
		}
		w.write(bitstream.Frame{At: max(f.At, w.tracks.Time()), Codec: bitstream.VP8, Keyframe: true, Data: w.card})
		w.nextCard = f.At + cardInterval
	case f.At-w.lastAt >= repeatInterval:
		w.repeatAt(f.At)
	}
	w.webm.Audio(f.Data)
}

func (w *file) repeatAt(at time.Duration) {
	if w.repeat == nil && w.last != nil {
		w.repeat = vp8.Repeat(w.last, w.size.Width, w.size.Height)
	}
	w.lastAt = at
	if w.repeat != nil {
		w.webm.Video(at, w.repeat, false)
	}
}

// arrange writes the layout if it has changed. The grid has a screen on stage first. The presenter is whoever shares it, or else the speaker.
func (w *file) arrange(now time.Duration, s scene) {
	l := tracks.Layout{Stage: w.layout.Stage, StageCodec: w.layout.StageCodec, Grid: w.grid[:0]}
	shares := s.shown != nil && s.shown.Screen && l.Stage != 0
	if shares {
		l.Grid = append(l.Grid, l.Stage)
	}
	for _, p := range s.videos {
		isRecordedCamera := !p.Screen && p.track != 0 && !p.Done()
		timedOut := now-p.lastFrame >= gridTimeout && p != s.shown
		if !isRecordedCamera || timedOut {
			continue
		}
		if len(l.Grid) < tracks.MaxGrid {
			l.Grid = append(l.Grid, p.track)
		}
		who := p.Name.Endpoint()
		isFallback := who == s.speaker && l.Presenter == 0
		if shares && (who == s.shown.Name.Endpoint() || isFallback) {
			l.Presenter = p.track
		}
	}
	w.grid = l.Grid
	if !l.Equal(w.layout) {
		w.tracks.Layout(now, l)
		w.grid = w.layout.Grid
		w.layout = l
	}
}

// close lets the video last as long as the audio.
func (w *file) close() {
	if end := w.webm.Duration() - webm.AudioFrame; end-w.lastAt > 2*webm.AudioFrame {
		w.repeatAt(end)
	}
	w.webm.Flush()
}

func (w *file) take() Output { return Output{WebM: w.webm.Take(), Tracks: w.tracks.Take()} }
