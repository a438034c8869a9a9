package render

import (
	"bytes"
	"fmt"
	"io"
	"iter"
	"sort"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/tracks"
	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

// Source is the files of one copy of a recording.
type Source struct {
	Video  *io.SectionReader
	Tracks *io.SectionReader // nil if it has none
	// Captions become a subtitle track of an MP4 file.
	Captions []timeline.Cue
}

type interval struct{ from, to time.Duration }

// position is where the decoding of a track can begin.
type position struct {
	offset int64 // in the tracks
	at     time.Duration
}

type layout struct {
	tracks.Layout
	interval
	starts map[tracks.Track]position
}

// foreign reports whether the stage's video is in the tracks file, and not in the WebM file.
func (l layout) foreign() bool { return l.Stage != 0 && l.InWebM() == 0 }

// recording is the index of a [Source].
type recording struct {
	webm    *webm.Reader
	tracks  *io.SectionReader
	layouts []layout // from the start to the end
	codecs  map[tracks.Track]bitstream.Codec
	inWebM  map[tracks.Track][]interval
	encoder encoderVideo

	undecodable error // the last one that was ignored
}

// encoderVideo describes the video on stage that is not VP8.
type encoderVideo struct {
	census      bitstream.Census // including the VP8
	format      bitstream.Format // of the first keyframe
	varies      bool             // in its codec or its parameters
	first, last time.Duration
	longestGap  time.Duration

	size   bitstream.Size
	sample interval
	frames int // of the sample
}

func open(src Source) (*recording, error) {
	reader, err := webm.NewReader(src.Video)
	if err != nil {
		return nil, fmt.Errorf("index the recording: %w", err)
	}
	r := &recording{
		webm: reader, tracks: src.Tracks, layouts: []layout{{}}, encoder: encoderVideo{census: reader.Census()},
		codecs: make(map[tracks.Track]bitstream.Codec), inWebM: make(map[tracks.Track][]interval),
	}
	keyframes := make(map[tracks.Track]position)
	for record, err := range tracks.Read(src.Tracks, 0) {
		if err != nil {
			return nil, err
		}
		if record.At >= r.duration() {
			break
		}
		if record.Track == 0 {
			r.addLayout(record, keyframes)
		} else {
			r.addFrame(record, keyframes)
		}
	}
	r.endLayout(r.duration())
	return r, nil
}

func (r *recording) duration() time.Duration { return r.webm.Info().Duration }

func (r *recording) current() *layout { return &r.layouts[len(r.layouts)-1] }

func (r *recording) addFrame(record tracks.Record, keyframes map[tracks.Track]position) {
	l := r.current()
	if record.Keyframe {
		r.codecs[record.Track], keyframes[record.Track] = record.Codec, position{record.Offset, record.At}
		if _, shown := l.starts[record.Track]; shown && record.At == l.from {
			l.starts[record.Track] = keyframes[record.Track]
		}
	}
	if record.Track == l.Stage && l.foreign() {
		r.encoder.add(record.Frame)
	}
}

func (r *recording) addLayout(record tracks.Record, keyframes map[tracks.Track]position) {
	r.endLayout(record.At)
	here, before, l := position{record.Offset, record.At}, r.current().InWebM(), record.Layout
	if before != 0 {
		stretches := r.inWebM[before]
		keyframes[before] = position{record.Offset, max(stretches[len(stretches)-1].from, r.webm.KeyframeBefore(record.At))}
	}
	if l.InWebM() != before {
		keyframes[l.InWebM()] = here
	}
	r.codecs[l.Stage] = l.StageCodec
	starts := make(map[tracks.Track]position)
	for _, track := range append([]tracks.Track{l.Stage, l.Presenter}, l.Grid...) {
		if start, known := keyframes[track]; known {
			starts[track] = start
		} else {
			starts[track] = here
		}
	}
	r.layouts = append(r.layouts, layout{l, interval{from: record.At}, starts})
}

func (r *recording) endLayout(at time.Duration) {
	l := r.current()
	l.to = at
	track := l.InWebM()
	switch stretches := r.inWebM[track]; {
	case track == 0:
	case len(stretches) > 0 && stretches[len(stretches)-1].to == l.from:
		stretches[len(stretches)-1].to = at
	default:
		r.inWebM[track] = append(stretches, l.interval)
	}
}

func (v *encoderVideo) add(f bitstream.Frame) {
	if f.Keyframe {
		format := bitstream.Describe(f)
		if v.format.Codec == bitstream.None {
			v.format = format
			v.first = f.At
			v.last = f.At
		}
		v.size = format.Size
		v.varies = v.varies || format.Codec != v.format.Codec || !bytes.Equal(format.Private, v.format.Private)
	}
	if v.format.Codec == bitstream.None {
		return
	}
	v.census.Shown(v.size, min(max(f.At-v.last, time.Millisecond), time.Second))
	v.longestGap = max(v.longestGap, f.At-v.last)
	v.last = f.At
	if v.frames == 0 || f.At-v.sample.from >= time.Second {
		v.census.Sample(v.frames, v.sample.to-v.sample.from)
		v.sample.from = f.At
		v.frames = 0
	}
	v.sample.to = f.At
	v.frames++
}

// shot is a stretch in which a track is visible at one size. Track 0 is the video of the WebM file.
type shot struct {
	track tracks.Track
	codec bitstream.Codec
	size  bitstream.Size
	start position
	interval
}

// frames yields the frames of a shot, beginning with a keyframe that may precede it. A frame's data is valid until the next.
func (r *recording) frames(s *shot) iter.Seq2[bitstream.Frame, error] {
	return func(yield func(bitstream.Frame, error) bool) {
		begun := false
		pass := func(f bitstream.Frame, err error) bool {
			if err != nil {
				yield(bitstream.Frame{}, err)
				return false
			}
			if f.Codec != s.codec || f.Codec == bitstream.VP8 && vp8.IsRepeat(f.Data) {
				return true
			}
			begun = begun || f.Keyframe
			return !begun || yield(f, nil)
		}
		stretches, file := r.inWebM[s.track], r.tracks
		if s.track == 0 {
			stretches, file = []interval{s.interval}, nil
		}
		stretches = stretches[sort.Search(len(stretches), func(i int) bool { return stretches[i].to > s.start.at }):]
		passStretchesBefore := func(t time.Duration) bool {
			for ; len(stretches) > 0 && stretches[0].from < t; stretches = stretches[1:] {
				for f, err := range r.webm.Frames(max(stretches[0].from, s.start.at), min(stretches[0].to, s.to)) {
					if !pass(f, err) {
						return false
					}
				}
			}
			return true
		}
		for record, err := range tracks.Read(file, s.start.offset) {
			if err == nil && record.At >= s.to {
				break
			}
			if !passStretchesBefore(record.At) {
				return
			}
			if err == nil && record.Track != s.track {
				continue
			}
			if !pass(record.Frame, err) {
				return
			}
		}
		passStretchesBefore(s.to)
	}
}
