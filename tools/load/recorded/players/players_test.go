//go:build load && linux

package players

import (
	"cmp"
	"flag"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/tools/load/actor"
)

var kept = flag.String("players.files", "", "an absolute folder in which the files are kept, and used again")

const (
	maxLengthError = 300 * time.Millisecond
	maxStretch     = 1.1
	// edge is the time around a change of scene that is not judged.
	edge = 300 * time.Millisecond
)

const (
	red, green, blue = 0, 1, 2
	sec              = time.Second
)

// meeting is what was recorded, and the size and frame rate that prevail in it. Both are 0 if it has no video.
type meeting struct {
	name                string
	width, height, rate int
	copied              render.Kind // the file that has an encoder's video as it was sent, whose frames also stand in for the time without video
	parts               []part
}

func camera(role, width, height, rate int, length time.Duration) scene {
	return scene{role: role, width: width, height: height, rate: rate, length: length, codec: vp8}
}

func (s scene) in(c *codec) scene {
	s.codec = c
	return s
}

func screen(moving, still time.Duration) scene {
	return scene{role: actor.Screen, width: 320, height: 180, rate: 5, length: moving + still, still: still, codec: vp8}
}

func nobody(length time.Duration) scene { return scene{role: actor.Nobody, length: length} }

var meetings = []meeting{
	{"late", 320, 180, 30, "", []part{{nobody(6 * sec), camera(red, 320, 180, 30, 3*sec)}}},
	{"early-end", 320, 180, 30, "", []part{{camera(red, 320, 180, 30, 3*sec), nobody(3*sec + sec/2)}}},
	{"low-layer", 640, 360, 30, "", []part{{camera(red, 160, 90, 15, 2*sec), camera(red, 640, 360, 30, 3*sec)}}},
	{"4to3-25", 320, 240, 25, "", []part{{nobody(2 * sec), camera(green, 320, 240, 25, 3*sec)}}},
	{"portrait-15", 180, 320, 15, "", []part{{nobody(2 * sec), camera(blue, 180, 320, 15, 3*sec)}}},
	{"60", 320, 180, 60, "", []part{{camera(red, 320, 180, 60, 3*sec)}}},
	{"shapes", 320, 180, 30, "", []part{{camera(blue, 180, 320, 30, 2*sec), camera(red, 320, 180, 30, 3*sec), camera(green, 320, 240, 30, 2*sec)}}},
	{"still-first", 320, 180, 30, "", []part{{screen(0, 6*sec), camera(red, 320, 180, 30, 3*sec)}}},
	{"still-middle", 320, 180, 30, "", []part{{camera(red, 320, 180, 30, 2*sec), screen(sec, 5*sec), camera(green, 320, 180, 30, 2*sec)}}},
	{"still-end", 320, 180, 30, "", []part{{camera(red, 320, 180, 30, 3*sec), screen(sec, 4*sec+sec/2)}}},
	{"audio-only", 0, 0, 0, "", []part{{nobody(3*sec + sec/2)}}},
	{"joined", 320, 240, 25, "", []part{{nobody(2 * sec), camera(red, 160, 120, 15, sec)}, {nobody(2 * sec), camera(green, 320, 240, 25, 4*sec)}}},
	{"h264", 320, 240, 25, render.MP4, []part{{nobody(2 * sec), camera(green, 320, 240, 25, 3*sec).in(h264)}}},
	{"h264-early-end", 320, 180, 60, "", []part{{camera(green, 320, 180, 60, 2*sec).in(h264), nobody(3 * sec)}}},
	{"av1", 320, 240, 25, render.WebM, []part{{nobody(6 * sec), camera(green, 320, 240, 25, 3*sec).in(av1), nobody(2 * sec)}}},
	{"codecs-joined", 320, 180, 30, "", []part{
		{camera(red, 320, 180, 30, 2*sec+40*time.Millisecond), camera(green, 320, 180, 30, 2*sec).in(h264)}, {camera(blue, 320, 240, 30, 2*sec).in(av1), camera(red, 320, 180, 30, 2*sec)},
	}},
}

// TestFiles has subtests named program/meeting/format.
func TestFiles(t *testing.T) {
	need(t, "ffmpeg")
	folder := cmp.Or(*kept, t.TempDir())
	for _, p := range programs {
		t.Run(p.name, func(t *testing.T) {
			open := p.start(t)
			for _, m := range meetings {
				for _, format := range []render.Kind{render.WebM, render.MP4} {
					t.Run(m.name+"/"+string(format), func(t *testing.T) {
						v := open(t, m.make(t, folder, format), m.seeks())
						t.Logf("%.4g fps, %d × %d, %v; the video ends at %v and the audio at %v", v.rate, v.width, v.height, v.length, v.video, v.audio)
						m.judge(t, p.name, format, v)
					})
				}
			}
		})
	}
}

// span is a scene at its place in the file.
type span struct {
	scene
	from, to time.Duration
}

func (m meeting) spans() (all []span) {
	var at time.Duration
	for _, p := range m.parts {
		for i, s := range p {
			// A part waits a second for its video before it turns dark.
			if i == 0 && s.role == actor.Nobody {
				at, s.length = at+sec, s.length-sec
			}
			all = append(all, span{s, at, at + s.length})
			at += s.length
		}
	}
	return all
}

// seeks returns a time in each scene, from the last to the first.
func (m meeting) seeks() (all []time.Duration) {
	for _, s := range slices.Backward(m.spans()) {
		all = append(all, s.from+s.length*55/100)
	}
	return all
}

func (m meeting) judge(t *testing.T, program string, format render.Kind, v view) {
	width, height, rate := m.width, m.height, float64(m.rate)
	if format == render.MP4 && m.copied != format {
		width, height, rate = 1280, 720, 30
	}
	if width != 0 && (v.width != width || v.height != height) {
		t.Errorf("the size is %d × %d, want %d × %d", v.width, v.height, width, height)
	}
	switch {
	case v.rate < 0:
	case rate != 0 && math.Abs(v.rate/rate-1) > 0.01:
		t.Errorf("the frame rate is %.4g, want %g", v.rate, rate)
	case v.rate < 10 || v.rate > 60:
		t.Errorf("the frame rate is %.4g, which no editor's project has", v.rate)
	}
	spans := m.spans()
	want := spans[len(spans)-1].to
	for what, got := range map[string]time.Duration{"the stated length": v.length, "the video": v.video, "the audio": v.audio} {
		if (got - want).Abs() > maxLengthError {
			t.Errorf("%s ends at %v, want %v", what, got, want)
		}
	}
	if limit := 1.1 * max(rate, 30) * want.Seconds(); float64(len(v.converted)) > limit {
		t.Errorf("the conversion has %d frames, want at most %.0f", len(v.converted), limit)
	}
	if !slices.ContainsFunc(spans, func(s span) bool { return s.role == actor.Nobody }) {
		if i := slices.IndexFunc(v.converted, func(p picture) bool { return p.role == actor.Nobody && p.at > edge && p.at < want-edge }); i >= 0 {
			t.Errorf("the conversion has a dark frame at %v", v.converted[i].at)
		}
	}
	for i, s := range spans {
		if s.role == actor.Nobody && m.copied == format {
			s.role, s.still = green, s.length
		}
		// Only transcoding would give a WebM file one shape. ffmpeg forces the others into it, and MLT the first frame after a seek.
		odd := format == render.WebM && s.width*height != s.height*width
		back := len(spans) - 1 - i
		if got := v.seeks[back]; got.role != s.role || stretched(got) && (!odd || program != "mlt") {
			t.Errorf("a seek to %v shows %v in the shape %.2f, want %v", m.seeks()[back], got, got.shape, picture{role: s.role})
		}
		if v.converted != nil {
			s.judge(t, v.converted, rate, odd && strings.HasPrefix(program, "ffmpeg"))
		}
	}
}

func stretched(p picture) bool {
	return p.role >= 0 && (p.shape > maxStretch || p.shape < 1/maxStretch)
}

// judge checks the frames that a conversion shows during the span.
func (s span) judge(t *testing.T, converted []picture, fileRate float64, mayStretch bool) {
	changes := 0
	for i, p := range converted {
		if p.at > s.to-edge || i+1 < len(converted) && converted[i+1].at < s.from+edge {
			continue
		}
		if p.role != s.role || stretched(p) && !mayStretch {
			t.Errorf("at %v the conversion shows %v in the shape %.2f, want %v", p.at, p, p.shape, picture{role: s.role})
			return
		}
		if i > 0 && math.Abs(float64(p.level)-float64(converted[i-1].level)) > 15 {
			changes++
		}
	}
	moving := s.length - max(s.still, edge) - edge
	if want := int(min(float64(s.rate), fileRate) * moving.Seconds()); changes < want*9/10 {
		t.Errorf("of %d frames from %v on, the conversion has %d", want, s.from+edge, changes)
	}
}
