package render

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/tracks"
)

// numbered returns frames that hold a name and their number. Every tenth is a keyframe.
func numbered(id bitstream.Codec, name string, n int) (frames []bitstream.Frame) {
	for i := range n {
		frames = append(frames, bitstream.Frame{Codec: id, Keyframe: i%10 == 0, Data: fmt.Append(nil, name, i)})
	}
	return frames
}

func mustOpen(t *testing.T, s script, length time.Duration) *recording {
	t.Helper()
	r, err := open(s.record(length))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// describe gives each tile its position, and the first and last of its frames, which must have no gap.
func describe(t *testing.T, r *recording, scenes []scene) (lines []string) {
	t.Helper()
	for _, s := range scenes {
		line := s.from.String()
		for _, tile := range s.tiles {
			var frames []string
			for f, err := range r.frames(tile.shot) {
				if err != nil {
					t.Fatal(err)
				}
				frames = append(frames, string(f.Data))
			}
			if tile.track != 0 {
				line += fmt.Sprintf(" %v:%s-%s/%d", tile.at, frames[0], frames[len(frames)-1], len(frames))
			}
		}
		lines = append(lines, line)
	}
	return lines
}

func TestTrackIsWholeAcrossBothFiles(t *testing.T) {
	var s script
	s.layout(second, tracks.Layout{Stage: 1, StageCodec: bitstream.VP8, Grid: []tracks.Track{1}})
	s.layout(3500*milli, tracks.Layout{Stage: 2, StageCodec: bitstream.VP8, Presenter: 1, Grid: []tracks.Track{2, 1}})
	s.layout(5*second, tracks.Layout{Stage: 1, StageCodec: bitstream.VP8, Grid: []tracks.Track{1}})
	s.layout(6500*milli, tracks.Layout{Stage: 3, StageCodec: bitstream.H264, Grid: []tracks.Track{1, 3}})
	s.play(1, second, numbered(bitstream.VP8, "a", 70))
	s.play(2, 3500*milli, numbered(bitstream.VP8, "s", 15))
	s.play(3, 6500*milli, numbered(bitstream.H264, "e", 15))
	r := mustOpen(t, s, 8*second)
	if diff := cmp.Diff([]string{"0s", "1s", "3.5s (1024,0):a20-a39/20", "5s", "6.5s (0,0):e0-e14/15"}, describe(t, r, r.stageScenes())); diff != "" {
		t.Error("the stage:", diff)
	}
	const a = ":a0-a69/70"
	want := []string{"0s", "1s (320,180)" + a, "3.5s (0,180):s0-s14/15 (640,180)" + a, "5s (320,180)" + a, "6.5s (0,180)" + a + " (640,180):e0-e14/15"}
	if diff := cmp.Diff(want, describe(t, r, r.gridScenes())); diff != "" {
		t.Error("the grid:", diff)
	}
}

func TestWhichH264IsCopied(t *testing.T) {
	const sets = "\x00\x00\x01\x67\x42\xc0\x0a\xda\x10\x99\x00\x00\x01\x68\xce\x38\x80\x00\x00\x01\x65"
	frames := numbered(bitstream.H264, sets, 30)
	for name, c := range map[string]struct {
		from, length time.Duration
		then         func(s *script)
		want         bool
	}{
		"throughout":       {0, 3 * second, nil, true},
		"after a keyframe": {10 * second, 14 * second, nil, true},
		"begins late":      {12 * second, 15 * second, nil, false},
		"ends early":       {0, 6 * second, nil, false},
		"pauses":           {0, 9 * second, func(s *script) { s.play(1, 6*second, frames) }, false},
		"other parameters": {0, 4 * second, func(s *script) {
			s.play(1, 3*second, numbered(bitstream.H264, strings.Replace(sets, "\x38", "\x3c", 1), 5))
		}, false},
		"with a presenter": {0, 3 * second, func(s *script) { s.layout(second, tracks.Layout{Stage: 1, StageCodec: bitstream.H264, Presenter: 2}) }, false},
		"then a browser":   {0, 4 * second, func(s *script) { s.layout(3*second, tracks.Layout{Stage: 2, StageCodec: bitstream.VP8}) }, false},
	} {
		var s script
		s.layout(c.from, tracks.Layout{Stage: 1, StageCodec: bitstream.H264})
		if s.play(1, c.from, frames); c.then != nil {
			c.then(&s)
		}
		if got := mustOpen(t, s, c.length).fitsMP4(); got != c.want {
			t.Errorf("%s: copied: %t", name, got)
		}
	}
}

func TestGridBeginsEachTrackOnceAtItsLastKeyframe(t *testing.T) {
	var s script
	s.layout(second, tracks.Layout{Grid: []tracks.Track{1}}) // replaced at once
	s.layout(second, tracks.Layout{Grid: []tracks.Track{1, 1, 9, 2, 3}})
	s.layout(2*second, tracks.Layout{}) // after the end
	s.play(1, 0, numbered(bitstream.VP8, "a", 30))
	s.play(2, 500*milli, numbered(bitstream.VP8, "b", 30))
	s.play(3, 1500*milli, numbered(bitstream.VP8, "c", 30))
	r, err := open(Source{Video: s.record(1800 * milli).Video, Tracks: s.record(3 * second).Tracks})
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "grid", fmt.Sprint(describe(t, r, r.gridScenes())), "[0s 1s (0,120):a10-a17/8 (214,360):b0-b12/13 (640,360):c0-c2/3]")
}

func TestTrackOnStageOutlastsAChangeOfTheGrid(t *testing.T) {
	var s script
	s.layout(second, tracks.Layout{Stage: 1, StageCodec: bitstream.VP8, Grid: []tracks.Track{1}})
	s.layout(1200*milli, tracks.Layout{Stage: 1, StageCodec: bitstream.VP8})
	s.layout(1400*milli, tracks.Layout{Stage: 1, StageCodec: bitstream.VP8, Grid: []tracks.Track{1}})
	s.layout(1600*milli, tracks.Layout{Grid: []tracks.Track{1}})
	s.layout(2*second, tracks.Layout{Stage: 1, StageCodec: bitstream.VP8, Grid: []tracks.Track{1}})
	s.play(1, 0, numbered(bitstream.VP8, "a", 22))
	r := mustOpen(t, s, 3*second)
	const a = " (0,0):a10-a21/12"
	equal(t, "grid", fmt.Sprint(describe(t, r, r.gridScenes())), "[0s 1s (0,0):a10-a11/2 1.2s 1.4s"+a+" 1.6s"+a+" 2s"+a+"]")
}
