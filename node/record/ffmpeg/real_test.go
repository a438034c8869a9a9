//go:build long

package ffmpeg

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// scenes are the video of the sample. Between red and lime it pauses for three seconds.
var scenes = []struct {
	colour, size     string
	from, to         float64
	rate             int
	centre, leftEdge string
}{
	{"red", "640x360", 0, 2, 15, "100", "100"},
	{"lime", "361x641", 5, 6, 24, "010", "000"},
	{"blue", "1920x1080", 6, 7, 5, "001", "001"},
	{"white", "4000x2", 7, 8, 30, "", ""},
	{"yellow", "320x240", 8, 10, 30, "110", "000"},
}

const sampleSeconds = 10

func run(t *testing.T, program string, args ...string) []byte {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skip(err)
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, append([]string{"-v", "error"}, args...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %q: %v: %s", program, args, err, &stderr)
	}
	return out
}

// sample returns WebM as the recorder writes it: one VP8 track of changing size and rate, and continuous Opus.
func sample(t *testing.T) []byte {
	t.Helper()
	folder, list := t.TempDir(), ""
	for i, s := range scenes {
		source := fmt.Sprintf("color=%s:rate=%d:duration=%g,scale=%s,setsar=1", s.colour, s.rate, s.to-s.from, s.size)
		run(t, "ffmpeg", "-f", "lavfi", "-i", source, "-c:v", "libvpx", "-deadline", "realtime", filepath.Join(folder, s.colour+".webm"))
		if list += "file " + s.colour + ".webm\n"; i+1 < len(scenes) {
			list += fmt.Sprintf("duration %g\n", scenes[i+1].from-s.from)
		}
	}
	if err := os.WriteFile(filepath.Join(folder, "list"), []byte(list), 0o600); err != nil {
		t.Fatal(err)
	}
	return run(t, "ffmpeg", "-f", "concat", "-i", filepath.Join(folder, "list"), "-f", "lavfi", "-i", fmt.Sprint("sine=duration=", sampleSeconds),
		"-c:v", "copy", "-c:a", "libopus", "-cluster_time_limit", "1000", "-f", "webm", "-")
}

// inspect checks the codecs, the constant size and rate, and the scenes of a file, and returns its keyframes' numbers.
func inspect(t *testing.T, file string) (keyframes []int) {
	t.Helper()
	if got := strings.Fields(string(run(t, "ffprobe", "-show_entries", "stream=codec_name", "-of", "csv=p=0", file))); fmt.Sprint(got) != "[h264 aac]" {
		t.Errorf("codecs %q", got)
	}
	var probed struct {
		Frames []struct {
			Key           int    `json:"key_frame"`
			Time          string `json:"best_effort_timestamp_time"`
			Width, Height int
		}
	}
	if err := json.Unmarshal(run(t, "ffprobe", "-select_streams", "v", "-show_frames", "-of", "json", file), &probed); err != nil {
		t.Fatal(err)
	}
	if n := len(probed.Frames); math.Abs(float64(n-30*sampleSeconds)) > 2 {
		t.Fatalf("%d frames", n)
	}
	for i, f := range probed.Frames {
		if at, _ := strconv.ParseFloat(f.Time, 64); f.Width != 1280 || f.Height != 720 || math.Abs(at-float64(i)/30) > 0.03 {
			t.Fatalf("frame %d: %+v", i, f)
		}
		if f.Key == 1 {
			keyframes = append(keyframes, i)
		}
	}
	const width = 16
	pixels := run(t, "ffmpeg", "-i", file, "-vf", fmt.Sprintf("crop=1280:16,scale=%d:1:flags=area", width), "-pix_fmt", "rgb24", "-f", "rawvideo", "-")
	colour := func(frame, x int) string {
		p := pixels[3*(frame*width+x):]
		return fmt.Sprintf("%d%d%d", p[0]/128, p[1]/128, p[2]/128)
	}
	for i, s := range scenes {
		end := float64(sampleSeconds)
		if i+1 < len(scenes) {
			end = scenes[i+1].from
		}
		for _, frame := range []int{int(30*s.from) + 3, int(30*end) - 3} {
			if s.centre != "" && (colour(frame, width/2) != s.centre || colour(frame, 0) != s.leftEdge) {
				t.Errorf("frame %d has %s in the centre and %s at the edge; want %s", frame, colour(frame, width/2), colour(frame, 0), s.colour)
			}
		}
	}
	return keyframes
}

func TestRealMP4(t *testing.T) {
	webm, tool, dst := sample(t), New(Config{Path: "ffmpeg"}), filepath.Join(t.TempDir(), "out")
	if err := errors.Join(tool.Check(t.Context()), tool.MP4(t.Context(), bytes.NewReader(webm), nil, dst)); err != nil {
		t.Fatal(err)
	}
	inspect(t, dst)
	if mp4 := contents(t, dst); strings.Index(mp4, "moov") > strings.Index(mp4, "mdat") {
		t.Error("the index follows the media")
	}
	if err := tool.MP4(t.Context(), strings.NewReader("#EXTM3U\n"), nil, dst); err == nil {
		t.Error("a playlist was exported")
	}
}
