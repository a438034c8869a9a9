package render

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/tracks"
	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

const second, milli = time.Second, time.Millisecond

// script is what a recorder would write.
type script []tracks.Record

func (s *script) layout(at time.Duration, l tracks.Layout) {
	*s = append(*s, tracks.Record{Frame: bitstream.Frame{At: at}, Layout: l})
}

// play adds frames at 10 a second.
func (s *script) play(track tracks.Track, from time.Duration, frames []bitstream.Frame) {
	for i, f := range frames {
		f.At = from + time.Duration(i)*100*milli
		*s = append(*s, tracks.Record{Frame: f, Track: track})
	}
}

func (s script) record(length time.Duration) Source { return s.recordWith(webm.Silence, length) }

func (s script) recordWith(audio string, length time.Duration) Source {
	slices.SortStableFunc(s, func(a, b tracks.Record) int { return cmp.Compare(a.At, b.At) })
	var others tracks.Writer
	var current tracks.Layout
	file := webm.NewWriter(time.Unix(1798332060, 0))
	for file.Duration() < length {
		for ; len(s) > 0 && s[0].At <= file.Duration(); s = s[1:] {
			switch r := s[0]; r.Track {
			case 0:
				others.Layout(r.At, r.Layout)
				if current = r.Layout; current.InWebM() == 0 {
					file.Video(r.At, vp8.Card(16, 16), true)
				}
			case current.InWebM():
				file.Video(r.At, r.Data, r.Keyframe)
			default:
				others.Frame(r.Track, r.Frame)
			}
		}
		file.Audio([]byte(audio))
	}
	file.Flush()
	section := func(b []byte) *io.SectionReader { return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b))) }
	return Source{Video: section(file.Take()), Tracks: section(others.Take())}
}
