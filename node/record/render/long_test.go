//go:build long

package render

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
	"github.com/atoll-mesh/atoll/node/record/tracks"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

func run(t *testing.T, program, args string) []byte {
	t.Helper()
	var complaints bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, strings.Fields("-v error "+args)...)
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil || complaints.Len() > 0 {
		t.Fatalf("%v: %v\n%s", cmd, err, &complaints)
	}
	return out
}

// clip returns 10 frames in one color, of which the first is a keyframe.
func clip(t *testing.T, id bitstream.Codec, color, size string) (frames []bitstream.Frame) {
	t.Helper()
	source := "-f lavfi -i color=" + color + ":r=10:d=1:s=" + size
	if id == bitstream.H264 {
		const delimiter = "\x00\x00\x00\x01\x09"
		stream := run(t, "ffmpeg", source+" -vf scale=out_color_matrix=bt709 -colorspace bt709 -c:v libx264 -tune zerolatency -x264-params aud=1 -f h264 -")
		for i, unit := range bytes.Split(stream, []byte(delimiter))[1:] {
			frames = append(frames, bitstream.Frame{Codec: id, Keyframe: i == 0, Data: unit[1:]})
		}
		return frames
	}
	encoder := map[bitstream.Codec]string{bitstream.VP8: "libvpx", bitstream.AV1: "libaom-av1 -usage realtime -cpu-used 8"}[id]
	for ivf := run(t, "ffmpeg", source+" -c:v "+encoder+" -lag-in-frames 0 -f ivf -")[32:]; len(ivf) > 0; {
		end := 12 + binary.LittleEndian.Uint32(ivf)
		frames = append(frames, bitstream.Frame{Codec: id, Keyframe: len(frames) == 0, Data: bytes.TrimPrefix(ivf[12:end], []byte("\x12\x00"))})
		ivf = ivf[end:]
	}
	return frames
}

// withEachFFmpeg runs a test with Debian's ffmpeg and with the newest.
func withEachFFmpeg(t *testing.T, test func(t *testing.T, tool *ffmpeg.Tool)) {
	for name, path := range map[string]string{"debian": "ffmpeg", "newest": cmp.Or(os.Getenv("ATOLL_WHIP_FFMPEG"), "/opt/atoll-lab/ffmpeg/bin/ffmpeg")} {
		t.Run(name, func(t *testing.T) { test(t, ffmpeg.New(ffmpeg.Config{Path: path})) })
	}
}

// wantVideo checks a file's stream, and the colors of a 5x5 raster at some times. A key such as "1.5 2,2" is seconds, column and row.
func wantVideo(t *testing.T, file, stream string, colors map[string]string) {
	t.Helper()
	if got := strings.TrimSpace(string(run(t, "ffprobe", "-select_streams v -show_entries stream=codec_name,width,height -of csv=p=0 "+file))); got != stream {
		t.Errorf("the video is %s, want %s", got, stream)
	}
	pixels := run(t, "ffmpeg", "-reinit_filter 0 -i "+file+" -an -vf scale=5:5:flags=neighbor+full_chroma_int,fps=10 -pix_fmt rgb24 -f rawvideo -")
	for where, want := range colors {
		var seconds float64
		var x, y int
		_, _ = fmt.Sscanf(where, "%f %d,%d", &seconds, &x, &y)
		at := 3 * (int(seconds*10)*25 + y*5 + x)
		if at >= len(pixels) {
			t.Fatalf("the video ends after %d frames", len(pixels)/75)
		}
		if p := pixels[at:]; fmt.Sprintf("%d%d%d", p[0]/128, p[1]/128, p[2]/128) != want {
			t.Errorf("at %s the color is %v, want %s", where, p[:3], want)
		}
	}
}

func export(t *testing.T, tool *ffmpeg.Tool, kind Kind, src Source) string {
	t.Helper()
	dst := filepath.Join(t.TempDir(), "out")
	if err := (Exporter{tool, slog.New(slog.NewTextHandler(t.Output(), nil))}).Export(t.Context(), kind, src, dst); err != nil {
		t.Fatal(err)
	}
	return dst
}

// A red camera presents a still blue screen. Then come a green H.264 encoder in 4:3 and a yellow AV1 one, which falls silent.
func TestMixedMeeting(t *testing.T) {
	var s script
	s.layout(500*milli, tracks.Layout{Stage: 1, StageCodec: bitstream.VP8, Grid: []tracks.Track{1}})
	s.layout(second, tracks.Layout{Stage: 2, StageCodec: bitstream.VP8, Presenter: 1, Grid: []tracks.Track{2, 1}})
	s.layout(2*second, tracks.Layout{Stage: 3, StageCodec: bitstream.H264, Grid: []tracks.Track{1, 3}})
	s.layout(3*second, tracks.Layout{Stage: 4, StageCodec: bitstream.AV1, Grid: []tracks.Track{1, 3, 4}})
	s.play(1, 500*milli, slices.Repeat(clip(t, bitstream.VP8, "red", "320x180"), 3))
	s.play(2, second, clip(t, bitstream.VP8, "blue", "640x360")[:1])
	s.play(3, 2*second, clip(t, bitstream.H264, "lime", "320x240"))
	s.play(4, 3*second, clip(t, bitstream.AV1, "yellow", "320x180")[:3])
	src := s.record(4 * second)
	withEachFFmpeg(t, func(t *testing.T, tool *ffmpeg.Tool) {
		stage := map[string]string{"0.2 2,2": "000", "0.7 0,0": "100", "1.8 2,2": "001", "2.1 2,2": "010", "2.5 0,2": "000", "3.1 0,0": "110"}
		wantVideo(t, export(t, tool, WebM, src), "vp8,640,360", stage)
		stage["1.1 4,0"], stage["1.8 4,0"], stage["1.8 4,1"], stage["3.9 2,2"] = "100", "100", "001", "110"
		wantVideo(t, export(t, tool, MP4, src), "h264,1280,720", stage)
		wantVideo(t, export(t, tool, Grid, src), "h264,1280,720", map[string]string{
			"0.7 2,2": "100", "0.7 0,0": "000", "1.5 1,2": "001", "1.5 3,2": "100", "3.9 1,1": "100", "3.9 3,1": "010", "3.9 2,4": "110", "3.9 0,4": "000",
		})
	})
}

func TestUndecodableStretchIsDark(t *testing.T) {
	var s script
	s.layout(0, tracks.Layout{Stage: 1, StageCodec: bitstream.H264})
	s.layout(500*milli, tracks.Layout{Stage: 2, StageCodec: bitstream.VP8})
	s.play(1, 0, numbered(bitstream.H264, "\x00\x00\x01\x65nonsense", 5))
	s.play(2, 500*milli, clip(t, bitstream.VP8, "red", "320x180")[:5])
	withEachFFmpeg(t, func(t *testing.T, tool *ffmpeg.Tool) {
		for kind, stream := range map[Kind]string{WebM: "vp8,320,180", MP4: "h264,1280,720"} {
			wantVideo(t, export(t, tool, kind, s.record(second)), stream, map[string]string{"0.2 2,2": "000", "0.7 2,2": "100"})
		}
	})
}

func alone(t *testing.T, id bitstream.Codec) (Source, []bitstream.Frame) {
	t.Helper()
	var s script
	frames := slices.Concat(clip(t, id, "lime", "320x240"), clip(t, id, "blue", "320x240"))
	s.layout(second, tracks.Layout{Stage: 1, StageCodec: id})
	s.play(1, second, frames)
	return s.record(4 * second), frames
}

var aloneColors = map[string]string{"0.1 0,0": "010", "1.8 2,2": "010", "2.1 2,2": "001", "3.9 2,2": "001"}

func TestH264IsCopiedToMP4(t *testing.T) {
	src, frames := alone(t, bitstream.H264)
	withEachFFmpeg(t, func(t *testing.T, tool *ffmpeg.Tool) {
		file := export(t, tool, MP4, src)
		wantVideo(t, file, "h264,320,240", aloneColors)
		if b, _ := os.ReadFile(file); !bytes.Contains(b, bitstream.LengthPrefixed(frames[10].Data)) {
			t.Error("the file lacks the encoder's bytes")
		}
	})
}

func TestAV1IsCopiedToWebM(t *testing.T) {
	src, _ := alone(t, bitstream.AV1)
	file := filepath.Join(t.TempDir(), "out")
	if err := CopyAV1(t.Context(), src, file); err != nil {
		t.Fatal(err)
	}
	wantVideo(t, file, "av1,320,240", aloneColors)
}

// A screen sends one frame, an encoder takes over, and then nothing is shown. The input has no clock, so the test waits for the decoders itself.
func TestLiveIsSteady(t *testing.T) {
	video := map[time.Duration]bitstream.Frame{500 * milli: clip(t, bitstream.VP8, "blue", "640x360")[0], 2500 * milli: {}}
	for i, f := range clip(t, bitstream.H264, "lime", "320x240") {
		video[1500*milli+time.Duration(i)*100*milli] = f
	}
	withEachFFmpeg(t, func(t *testing.T, tool *ffmpeg.Tool) {
		file, err := os.Create(filepath.Join(t.TempDir(), "out"))
		if err != nil {
			t.Fatal(err)
		}
		live := newLive(t.Context(), tool, file)
		for at := time.Duration(0); at < 3*second; at += webm.AudioFrame {
			frames := []bitstream.Frame{{At: at, Codec: bitstream.Opus, Data: []byte(webm.Silence)}}
			f, due := video[at]
			if f.At = at; due {
				frames = slices.Insert(frames, 0, f)
			}
			if err = live.Write(frames); err == nil && f.Keyframe {
				_, err = live.decoder.NextTime(30 * second) // which also shows that one frame suffices
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := live.Close(); err != nil {
			t.Fatal(err)
		}
		wantVideo(t, file.Name(), "rawvideo,1280,720", map[string]string{"0.3 2,2": "000", "0.6 2,2": "001", "1.3 2,2": "001", "1.6 2,2": "010", "2.7 2,2": "000"})
		if n := bytes.Count(run(t, "ffprobe", "-select_streams v -show_entries packet=pts -of csv "+file.Name()), []byte("packet")); n != 90 {
			t.Errorf("%d frames in 3 s", n)
		}
	})
}
