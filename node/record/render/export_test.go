package render

import (
	"bytes"
	"context"
	"errors"
	"image"
	"io"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/tracks"
	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// stage shows a new track alone.
func (s script) stage(at time.Duration, id bitstream.Codec, letters string) script {
	track := tracks.Track(len(s) + 1)
	s.layout(at, tracks.Layout{Stage: track, StageCodec: id, Grid: []tracks.Track{track}})
	s.play(track, at, lettered(id, letters))
	return s
}

const av1Copy Kind = "av1"

func (c *fakeConverter) export(ctx context.Context, t *testing.T, kind Kind, src Source) (err error) {
	t.Helper()
	dst := filepath.Join(t.TempDir(), "out")
	if kind == av1Copy {
		err = CopyAV1(ctx, src, dst)
	} else {
		err = Exporter{Log: slog.New(slog.NewTextHandler(&c.log, nil))}.export(ctx, c, kind, src, dst)
	}
	if info, missing := os.Stat(dst); missing == nil {
		equal(t, "error of an export that leaves a file", err, nil)
		equal(t, "mode", info.Mode(), 0o600)
		c.output, _ = summarize(bytes.NewReader(testfile.Read(t, dst)))
	}
	return err
}

func TestExportShowsEachVideoAtItsTimeAndPlace(t *testing.T) {
	meeting := script{}.stage(100*milli, bitstream.VP8, "Ab")
	meeting.play(1, 140*milli, []bitstream.Frame{{Codec: bitstream.VP8, Data: vp8.Repeat(vp8.Card(16, 16), 16, 16)}})
	meeting.layout(300*milli, tracks.Layout{Stage: 2, StageCodec: bitstream.VP8, Presenter: 1, Grid: []tracks.Track{2, 1}})
	meeting.play(2, 300*milli, lettered(bitstream.VP8, "S"))
	meeting.play(1, 300*milli, lettered(bitstream.VP8, "c"))
	meeting = meeting.stage(400*milli, bitstream.H264, "dEf").stage(700*milli, bitstream.VP8, "G")
	broken := script{}.stage(100*milli, bitstream.AV1, "AXb").stage(400*milli, bitstream.VP8, "C")
	for name, c := range map[string]struct {
		kind           Kind
		script         script
		length         time.Duration
		want, decoders string
	}{
		"stage": {
			MP4, meeting, 1800 * milli, "1280 720 0:### 100:AAA 200:bbb 300:SSc 400:=== 500:EEE 600:fff 700:GGG 1700:GGG 1767:GGG 1.8s",
			"+vp8{1280 720}+vp8{256 144}-+h264{1280 720}--",
		},
		"grid": {
			Grid, meeting, 800 * milli, "1280 720 0:... 100:.A. 200:.b. 300:Sc. 400:... 500:.E. 600:.f. 700:.G. 767:.G. 800ms",
			"+vp8{640 360}+vp8{640 360}--+h264{640 360}-+vp8{640 360}-",
		},
		"WebM":             {WebM, meeting, 800 * milli, "64 64 0:= 1:= 2:= 100:A 140:= 200:b 300:S 500:E 600:f 700:G 800ms", "30fps+h264{64 64}-"},
		"undecodable WebM": {WebM, broken, 500 * milli, "640 480 0:= 1:= 2:= 100:A 400:C 500ms", "30fps+av1{640 480}-"},
		"undecodable MP4":  {MP4, broken, 500 * milli, "1280 720 0:### 100:AAA 400:CCC 467:CCC 500ms", "+vp8{1280 720}+av1{1280 720}--"},
		"no video":         {MP4, nil, 100 * milli, "1280 720 0:### 67:### 100ms", "+vp8{1280 720}-"},
		"no keyframe":      {av1Copy, script{}.stage(0, bitstream.AV1, "a"), second, "1280 720 1s", ""},
		"AV1": {
			av1Copy, script{}.stage(600*milli, bitstream.AV1, "ABc"), 1140 * milli, "640 480 0:A 250:A 500:A 600:A 700:B 800:c 1060:B 1120:B 1.14s", "",
		},
		"H.264": {
			MP4, script{}.stage(200*milli, bitstream.H264, "Abcdefghijk"), 1520 * milli,
			"copy 64 64 0:A 100:A 200:A 300:b 400:c 500:d 600:e 700:f 800:g 900:h 1000:i 1100:j 1200:k 1.52s", "",
		},
	} {
		withConverter(t, func(t *testing.T, tool *fakeConverter) {
			equal(t, name, tool.export(t.Context(), t, c.kind, c.script.recordWith(speech, c.length)), nil)
			equal(t, name, tool.output, c.want)
			equal(t, name+": decoders", tool.decoders, c.decoders)
			equal(t, name+": warned", tool.log.Len() > 0, strings.HasPrefix(name, "undecodable"))
			equal(t, name+": subtitles", len(tool.subtitles), 0)
		})
	}
}

func TestLateAV1HasAtMost44Stills(t *testing.T) {
	var tool fakeConverter
	equal(t, "error", tool.export(t.Context(), t, av1Copy, script{}.stage(22*second, bitstream.AV1, "A").record(22100*milli)), nil)
	equal(t, "frames", strings.Count(tool.output, "A"), 45)
}

func TestLimitsOfCopyingH264(t *testing.T) {
	for late, want := range map[time.Duration]bool{0: true, 20 * milli: false} {
		begun := script{}.stage(0, bitstream.H264, "A")
		equal(t, "late start", mustOpen(t, script{}.stage(11*second+late, bitstream.H264, "A"), 12*second).fitsMP4(), want)
		equal(t, "early end", mustOpen(t, begun, 2*second+late).fitsMP4(), want)
		equal(t, "pause", mustOpen(t, begun.stage(2*second+late, bitstream.H264, "B"), 3*second).fitsMP4(), want)
	}
	unknown := script{}.stage(0, bitstream.H264, "")
	unknown.play(1, 0, numbered(bitstream.H264, "no parameters", 1))
	for name, s := range map[string]script{
		"no size": unknown, "AV1": script{}.stage(0, bitstream.AV1, "A"),
		"AV1 between": script{}.stage(0, bitstream.H264, "A").stage(100*milli, bitstream.AV1, "B").stage(200*milli, bitstream.H264, "C"),
	} {
		equal(t, name, mustOpen(t, s, second).fitsMP4(), false)
	}
}

func TestCaptionsReachEveryMP4(t *testing.T) {
	for id, kind := range map[bitstream.Codec]Kind{bitstream.H264: MP4, bitstream.VP8: MP4, bitstream.AV1: Grid} {
		tool := fakeConverter{onStart: func() {}}
		src := script{}.stage(0, id, "A").record(20 * milli)
		src.Captions = []timeline.Cue{{To: 20 * milli, Text: "Hello"}}
		equal(t, "error", tool.export(t.Context(), t, kind, src), nil)
		equal(t, id.String()+" has captions", bytes.Contains(tool.subtitles, []byte("Hello")), true)
	}
}

// failingFile fails once its context has ended.
type failingFile struct {
	io.ReaderAt
	ctx context.Context
}

func (f failingFile) ReadAt(b []byte, offset int64) (int, error) {
	if f.ctx.Err() != nil {
		return 0, errBroken
	}
	return f.ReaderAt.ReadAt(b, offset)
}

func TestOnlyASendersFaultIsExcused(t *testing.T) {
	for fault, kinds := range map[string][]Kind{
		"start": {MP4, WebM}, "tracks": {Grid, WebM}, "video": {Grid, WebM}, "stored frame": {MP4}, "encoder": {Grid}, "cancel": {Grid, WebM},
	} {
		for _, kind := range kinds {
			withConverter(t, func(t *testing.T, tool *fakeConverter) {
				src := script{}.stage(0, bitstream.AV1, "Ab").stage(200*milli, bitstream.VP8, "C").record(240 * milli)
				ctx := t.Context()
				untilStart, cancel := context.WithCancel(ctx)
				defer cancel()
				tool.onStart = cancel
				switch fault {
				case "start":
					tool.startErr = errBroken
				case "encoder":
					tool.encodeErr = errBroken
				case "tracks":
					src.Tracks = io.NewSectionReader(failingFile{src.Tracks, untilStart}, 0, src.Tracks.Size())
				case "video":
					src.Video = io.NewSectionReader(failingFile{src.Video, untilStart}, 0, src.Video.Size())
				case "stored frame":
					src = script{}.stage(0, bitstream.VP8, "X").record(20 * milli)
				case "cancel":
					ctx, src = untilStart, script{}.stage(0, bitstream.AV1, "X").record(20*milli)
				}
				if err := tool.export(ctx, t, kind, src); !errors.Is(err, errBroken) && !errors.As(err, new(decodeError)) {
					t.Errorf("%s in %s: got %v, want %v", fault, kind, err, errBroken)
				}
			})
		}
	}
}

func TestExportEndsWithItsContextAtAnyStage(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, kind := range []Kind{WebM, MP4} {
		for _, s := range []script{script{}.stage(0, bitstream.H264, "A"), script{}.stage(0, bitstream.H264, "Abc"), script{}.stage(200*milli, bitstream.H264, "A")} {
			withConverter(t, func(t *testing.T, tool *fakeConverter) {
				equal(t, "canceled", errors.Is(tool.export(ctx, t, kind, s.record(second)), context.Canceled), true)
			})
		}
	}
}

func TestVideoStopsWhereverItsReaderDoes(t *testing.T) {
	withConverter(t, func(t *testing.T, tool *fakeConverter) {
		r := mustOpen(t, script{}.stage(0, bitstream.VP8, "Ab").stage(200*milli, bitstream.AV1, "Cd").stage(400*milli, bitstream.VP8, "E"), second)
		for want, video := range map[string]iter.Seq2[bitstream.Frame, error]{
			"CCdCC": r.copied(second), "AbCdE": r.asVP8(t.Context(), tool, bitstream.Format{}), "Ab": r.frames(r.stageScenes()[0].tiles[0].shot),
		} {
			for last := range len(want) {
				var got string
				for f := range video {
					if got += look(f.Data); len(got) > last {
						break
					}
				}
				equal(t, "frames", got, want[:last+1])
			}
		}
	})
}

func TestEncoderIsMeasuredOnStageFromItsFirstKeyframe(t *testing.T) {
	s := script{}.stage(0, bitstream.H264, "").stage(3*second, bitstream.H264, "aBcdefghijk")
	s.play(9, 3*second, lettered(bitstream.AV1, "A"))
	s.play(2, 4100*milli, lettered(bitstream.H264, "lmnopqrstuv"))
	s.play(2, 4150*milli, lettered(bitstream.H264, "lmnopqrstuv"))
	r := mustOpen(t, s, 6*second)
	equal(t, "copied", r.fitsMP4(), true)
	equal(t, "highest rate", r.encoder.census.Rate(), 20)
}

func TestDecoderEndsWithItsShot(t *testing.T) {
	withConverter(t, func(t *testing.T, tool *fakeConverter) {
		s := script{}.stage(0, bitstream.AV1, "A").stage(40*milli, bitstream.H264, "C")
		s.play(1, 30*milli, lettered(bitstream.AV1, "b"))
		equal(t, "error", tool.export(t.Context(), t, Grid, s.record(80*milli)), nil)
		equal(t, "decoders", tool.decoders, "+av1{1280 720}-+h264{1280 720}-")
	})
}

func TestPaintCopiesAllThreePlanes(t *testing.T) {
	canvas := newPicture(bitstream.Size{Width: 4, Height: 4})
	canvas.fill('.')
	canvas.paint(picture{bitstream.Size{Width: 2, Height: 2}, []byte("abcdUV")}, image.Pt(2, 2))
	equal(t, "pixels", string(canvas.pixels), "..........ab..cd\x80\x80\x80U\x80\x80\x80V")
}
