//go:build load && linux

package players

import (
	"encoding/json"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"math"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/actor"
	"github.com/atoll-mesh/atoll/tools/load/recorded/judge"
)

// picture is what a frame shows.
type picture struct {
	at    time.Duration
	role  int
	shape float64 // of the square, as displayed: width by height
	level uint8   // of the square
}

// missing stands for a seek that gave no frame.
var missing = picture{role: math.MinInt}

func (p picture) String() string {
	switch p.role {
	case missing.role:
		return "no frame"
	case actor.Nobody:
		return "nobody"
	}
	return actor.Roles[p.role].Name
}

// graph returns the filters that make a scene's video.
func (s scene) graph() string {
	back := fmt.Sprintf("color=0x%x:s=%dx%d:r=%d", actor.Roles[s.role].Colour[:], s.width, s.height, s.rate)
	square := fmt.Sprintf("color=s=16x16:r=%d,geq=lum='145+mod(N,4)*30':cb=128:cr=128,scale=%d:%[2]d", s.rate, min(s.width, s.height)/4*2)
	return back + "[back];" + square + "[square];[back][square]overlay=(W-w)/2:(H-h)/2,format=yuv420p"
}

// look measures the square in an image whose pixels are displayed with the given ratio of width to height.
func look(img image.Image, pixelShape float64) picture {
	middle := img.Bounds().Max.Div(2)
	colour := func(p image.Point) [3]uint8 {
		c := color.RGBAModel.Convert(img.At(p.X, p.Y)).(color.RGBA)
		return [3]uint8{c.R, c.G, c.B}
	}
	reach := func(step image.Point) (n int) {
		for p := middle; p.In(img.Bounds()); p = p.Add(step) {
			if c := colour(p); slices.Min(c[:]) < 95 {
				break
			}
			n++
		}
		return n
	}
	up := reach(image.Pt(0, -1))
	if up == 0 {
		return picture{role: actor.Nobody}
	}
	width, height := reach(image.Pt(-1, 0))+reach(image.Pt(1, 0))-1, up+reach(image.Pt(0, 1))-1
	return picture{
		role:  judge.Recognize(colour(middle.Sub(image.Pt(0, up*3/2)))),
		shape: pixelShape * float64(width) / float64(height),
		level: colour(middle)[1],
	}
}

func lookAtPNG(t *testing.T, path string) picture {
	t.Helper()
	file, err := os.Open(path)
	if os.IsNotExist(err) {
		return missing
	}
	check(t, err)
	defer func() { check(t, file.Close()) }()
	img, err := png.Decode(file)
	check(t, err)
	return look(img, 1)
}

// measure decodes what a program has made of a file. That has one size, which makes ffmpeg a fair instrument.
func (v *view) measure(t *testing.T, path string) {
	t.Helper()
	var probed struct {
		Streams []struct {
			Width, Height float64
			Pixel         string `json:"sample_aspect_ratio"`
		}
		Packets []struct {
			At float64 `json:"pts_time,string"`
		}
	}
	check(t, json.Unmarshal(run(t, "ffprobe", "-v", "error", "-of", "json", "-select_streams", "v", "-show_entries",
		"stream=width,height,sample_aspect_ratio:packet=pts_time", path), &probed))
	if len(probed.Packets) == 0 {
		t.Fatal("the conversion has no video")
	}
	var times []time.Duration
	for _, p := range probed.Packets {
		times = append(times, seconds(p.At))
	}
	slices.Sort(times)
	stream := probed.Streams[0]
	shape := stream.Width / stream.Height
	if pixel := ratio(stream.Pixel); pixel > 0 {
		shape *= pixel
	}
	const side = 192
	raw := run(t, "ffmpeg", "-v", "error", "-i", path, "-an", "-vf", fmt.Sprintf("scale=%d:%[1]d:flags=neighbor", side),
		"-fps_mode", "passthrough", "-enc_time_base", "1:90000", "-pix_fmt", "rgba", "-f", "rawvideo", "-")
	if len(raw) != len(times)*side*side*4 {
		t.Fatalf("%d of the conversion's %d frames decode", len(raw)/(side*side*4), len(times))
	}
	for i, at := range times {
		p := look(&image.RGBA{Pix: raw[i*side*side*4:], Stride: side * 4, Rect: image.Rect(0, 0, side, side)}, shape)
		p.at = at
		v.converted = append(v.converted, p)
	}
	v.video = times[len(times)-1]
	v.audio = time.Duration(len(run(t, "ffmpeg", "-v", "error", "-i", path, "-vn", "-ar", "8000", "-ac", "1", "-f", "u8", "-"))) * time.Second / 8000
}

// ratio reads 30/1 or 4:3, and returns 0 for anything else.
func ratio(text string) float64 {
	var a, b int
	var separator rune
	if _, err := fmt.Sscanf(text, "%d%c%d", &a, &separator, &b); err != nil || b == 0 {
		return 0
	}
	return float64(a) / float64(b)
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
