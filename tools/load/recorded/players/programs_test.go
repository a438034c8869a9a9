//go:build load && linux

package players

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// patience is for a program that hangs. It is no bar.
const patience = 3 * time.Minute

// view is what a program makes of a file.
type view struct {
	rate          float64 // -1 in a program that states none
	width, height int
	length        time.Duration
	video, audio  time.Duration // where they end, when all is converted or played
	converted     []picture     // nil in a player
	seeks         []picture
}

// opener has a program open a file, and seek to each of the times.
type opener func(t *testing.T, path string, seeks []time.Duration) view

var programs = []struct {
	name  string
	start func(*testing.T) opener
}{
	{"ffmpeg", func(t *testing.T) opener { return ffmpegAt(need(t, "ffmpeg")) }},
	{"ffmpeg9", func(t *testing.T) opener {
		return ffmpegAt(need(t, cmp.Or(os.Getenv("ATOLL_WHIP_FFMPEG"), "/opt/atoll-lab/ffmpeg/bin/ffmpeg")))
	}},
	{"gstreamer", func(t *testing.T) opener { need(t, "gst-launch-1.0"); return gstreamer }},
	{"mlt", func(t *testing.T) opener { need(t, "melt"); return mlt }},
	{"mpv", func(t *testing.T) opener { need(t, "mpv"); return mpv }},
	{"chromium", func(t *testing.T) opener { return browser(t, "chromium", "chromium") }},
	{"firefox", func(t *testing.T) opener { return browser(t, "firefox", "firefox-esr") }},
	{"webkit", func(t *testing.T) opener { return browser(t, "webkit", "WebKitWebDriver") }},
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// need returns the path of a program, and skips the test without it.
func need(t *testing.T, program string) string {
	t.Helper()
	path, err := exec.LookPath(program)
	if err != nil {
		t.Skipf("tools/lab/install.sh long installs it: %v", err)
	}
	return path
}

func run(t *testing.T, argv ...string) []byte {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v: %.2000s", argv, err, &said)
	}
	return out
}

func ffmpegAt(ffmpeg string) opener {
	return func(t *testing.T, path string, seeks []time.Duration) view {
		var probed struct {
			Format struct {
				Duration float64 `json:"duration,string"`
			}
			Streams []struct {
				Width, Height int
				Rate          string `json:"r_frame_rate"`
			}
		}
		check(t, json.Unmarshal(run(t, filepath.Join(filepath.Dir(ffmpeg), "ffprobe"), "-v", "error", "-of", "json", "-select_streams", "v",
			"-show_entries", "format=duration:stream=width,height,r_frame_rate", path), &probed))
		stream := probed.Streams[0]
		v := view{rate: ratio(stream.Rate), width: stream.Width, height: stream.Height, length: seconds(probed.Format.Duration)}
		out := filepath.Join(t.TempDir(), "out.mp4")
		run(t, ffmpeg, "-v", "error", "-xerror", "-i", path, "-preset", "ultrafast", out)
		v.measure(t, out)
		for _, at := range seeks {
			shot := filepath.Join(t.TempDir(), "shot.png")
			run(t, ffmpeg, "-v", "error", "-ss", fmt.Sprint(at.Seconds()), "-i", path, "-frames:v", "1", "-vf", "scale=iw*sar:ih", shot)
			v.seeks = append(v.seeks, lookAtPNG(t, shot))
		}
		return v
	}
}

// job is what the scripts for GStreamer and the browsers are asked to do.
type job struct {
	Source    string    `json:"source"`
	Seeks     []float64 `json:"seeks"`
	Shots     []string  `json:"shots"` // a PNG file for each seek
	Converted string    `json:"converted"`
}

func newJob(t *testing.T, source string, seeks []time.Duration) job {
	folder := t.TempDir()
	j := job{Source: source, Converted: filepath.Join(folder, "out.mkv")}
	for i, at := range seeks {
		j.Seeks, j.Shots = append(j.Seeks, at.Seconds()), append(j.Shots, filepath.Join(folder, fmt.Sprintf("%d.png", i)))
	}
	return j
}

// view reads the answer to the job.
func (j job) view(t *testing.T, answer []byte) view {
	t.Helper()
	var a struct {
		Rate, Length, Video, Audio float64
		Width, Height              int
		Error                      string
	}
	if err := json.Unmarshal(answer, &a); err != nil || a.Error != "" {
		t.Fatalf("the answer is %s", answer)
	}
	v := view{rate: a.Rate, width: a.Width, height: a.Height, length: seconds(a.Length), video: seconds(a.Video), audio: seconds(a.Audio)}
	for _, shot := range j.Shots {
		v.seeks = append(v.seeks, lookAtPNG(t, shot))
	}
	return v
}

func gstreamer(t *testing.T, path string, seeks []time.Duration) view {
	j := newJob(t, "file://"+path, seeks)
	text, err := json.Marshal(j)
	check(t, err)
	v := j.view(t, run(t, "/usr/bin/python3", "testdata/gstreamer.py", string(text)))
	v.measure(t, j.Converted)
	return v
}

// mlt lets melt choose the profile, as Shotcut and Kdenlive do for the first clip of a project.
func mlt(t *testing.T, path string, seeks []time.Duration) view {
	var project struct {
		Profile struct {
			Width  int     `xml:"width,attr"`
			Height int     `xml:"height,attr"`
			Frames float64 `xml:"frame_rate_num,attr"`
			Per    float64 `xml:"frame_rate_den,attr"`
		} `xml:"profile"`
		Entry []struct {
			Last float64 `xml:"out,attr"`
		} `xml:"playlist>entry"`
	}
	check(t, xml.Unmarshal(run(t, "melt", "-quiet", path, "-consumer", "xml"), &project))
	if len(project.Entry) != 1 {
		t.Fatalf("the project is %+v, want one clip", project)
	}
	v := view{rate: project.Profile.Frames / project.Profile.Per, width: project.Profile.Width, height: project.Profile.Height}
	v.length = seconds((project.Entry[0].Last + 1) / v.rate)
	out := filepath.Join(t.TempDir(), "out.mp4")
	run(t, "melt", "-quiet", path, "-consumer", "avformat:"+out, "vcodec=libx264", "preset=ultrafast", "acodec=aac")
	v.measure(t, out)
	for _, at := range seeks {
		shot, frame := filepath.Join(t.TempDir(), "shot.png"), int(at.Seconds()*v.rate)
		run(t, "melt", "-quiet", path, fmt.Sprint("in=", frame), fmt.Sprint("out=", frame), "-consumer", "avformat:"+shot, "vcodec=png", "an=1")
		v.seeks = append(v.seeks, lookAtPNG(t, shot))
	}
	return v
}

func mpv(t *testing.T, path string, seeks []time.Duration) view {
	sound := filepath.Join(t.TempDir(), "sound")
	run(t, "mpv", "--no-config", "--no-video",
		"--ao=pcm", "--ao-pcm-waveheader=no", "--ao-pcm-file="+sound, "--audio-samplerate=8000", "--audio-channels=mono", "--audio-format=u8", path)
	said := string(run(t, "mpv", "--no-config", "--quiet", "--untimed", "--vo=null", "--no-audio", "--keep-open", "--script=testdata/mpv.lua", path))
	var v view
	var length, video float64
	_, facts, _ := strings.Cut(said, "facts:")
	if _, err := fmt.Sscan(facts, &v.rate, &v.width, &v.height, &length, &video); err != nil {
		t.Fatalf("%v: mpv says %s", err, said)
	}
	info, err := os.Stat(sound)
	check(t, err)
	v.length, v.video, v.audio = seconds(length), seconds(video), time.Duration(info.Size())*time.Second/8000
	for _, at := range seeks {
		folder := t.TempDir()
		run(t, "mpv", "--no-config", "--no-audio", fmt.Sprint("--start=", at.Seconds()), "--frames=1", "--vo=image", "--vo-image-format=png",
			"--vo-image-png-compression=1", "--vo-image-outdir="+folder, path)
		v.seeks = append(v.seeks, lookAtPNG(t, filepath.Join(folder, "00000001.png")))
	}
	return v
}
