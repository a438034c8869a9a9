package judge

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/actor"
)

// Frame is one decoded picture.
type Frame struct {
	At    time.Duration
	Role  int
	Flash bool
	Same  bool // as the picture before
}

// Film is a decoded file.
type Film struct {
	Path   string
	Length time.Duration // as the file states it
	Codecs []string
	Frames []Frame
	Tones  []int                         // the role that is heard, for each hop
	Beeps  [actor.People][]time.Duration // onsets

	packets []packet // of the picture
}

type packet struct {
	at  time.Duration
	key bool
	crc uint32
}

// Decode decodes a whole file. Any complaint of ffprobe or ffmpeg is an error.
func Decode(ctx context.Context, path string) (*Film, error) {
	f := &Film{Path: path}
	if err := f.probe(ctx); err != nil {
		return nil, err
	}
	var err error
	if f.Frames, err = pictures(ctx, "-i", path); err != nil {
		return nil, err
	}
	if len(f.Frames) != len(f.packets) {
		return nil, fmt.Errorf("%d of %d frames decode", len(f.Frames), len(f.packets))
	}
	for i, p := range f.packets {
		f.Frames[i].At = p.at
	}
	// The filter places the samples by their timestamps, as a player does.
	pcm, err := run(ctx, "ffmpeg", "-i", path, "-map", "0:a:0", "-af", "aresample=8000:async=1:min_hard_comp=0.005:first_pts=0", "-ac", "1", "-f", "s16le", "-")
	if err != nil {
		return nil, err
	}
	f.listen(pcm)
	return f, nil
}

func (f *Film) probe(ctx context.Context) error {
	raw, err := run(ctx, "ffprobe", "-of", "json", "-show_data_hash", "CRC32", "-show_entries",
		"format=duration:stream=codec_name:packet=codec_type,pts_time,flags,data_hash", f.Path)
	if err != nil {
		return err
	}
	var probed struct {
		Format struct {
			Duration float64 `json:"duration,string"`
		}
		Streams []struct {
			Codec string `json:"codec_name"`
		}
		Packets []struct {
			Kind  string  `json:"codec_type"`
			At    float64 `json:"pts_time,string"`
			Flags string
			Hash  string `json:"data_hash"`
		}
	}
	if err := json.Unmarshal(raw, &probed); err != nil {
		return fmt.Errorf("read what ffprobe says: %w", err)
	}
	f.Length = seconds(probed.Format.Duration)
	for _, s := range probed.Streams {
		f.Codecs = append(f.Codecs, s.Codec)
	}
	slices.Sort(f.Codecs)
	for _, p := range probed.Packets {
		crc, err := strconv.ParseUint(strings.TrimPrefix(p.Hash, "CRC32:"), 16, 32)
		if err != nil {
			return fmt.Errorf("read what ffprobe says: %w", err)
		}
		if p.Kind == "video" {
			f.packets = append(f.packets, packet{seconds(p.At), strings.HasPrefix(p.Flags, "K"), uint32(crc)})
		}
	}
	if !slices.Contains(f.Codecs, "vp8") { // other codecs store frames out of order
		slices.SortFunc(f.packets, func(a, b packet) int { return int(a.at - b.at) })
	}
	if len(f.packets) == 0 {
		return fmt.Errorf("%s has no picture", f.Path)
	}
	return nil
}

// Seek has ffmpeg seek, and returns the role in the first picture from there on.
func (f *Film) Seek(ctx context.Context, to time.Duration) (role int, err error) {
	frames, err := pictures(ctx, "-ss", fmt.Sprint(to.Seconds()), "-i", f.Path, "-frames:v", "1")
	if err != nil {
		return 0, err
	}
	if len(frames) == 0 {
		return 0, fmt.Errorf("no picture after a seek to %v", to)
	}
	return frames[0].Role, nil
}

// Areas returns the share of a picture that has each role's colour. A role that fills the picture has 3/8.
func (f *Film) Areas(ctx context.Context, at time.Duration) (areas [len(actor.Roles)]float64, err error) {
	const width, height = 320, 180
	raw, err := run(ctx, "ffmpeg", "-ss", fmt.Sprint(at.Seconds()), "-i", f.Path, "-frames:v", "1", "-vf", fmt.Sprintf("scale=%d:%d:flags=neighbor", width, height),
		"-pix_fmt", "rgb24", "-f", "rawvideo", "-")
	for pixel := range slices.Chunk(raw, 3) {
		// The pure colours of the moving part are 30 away.
		if role := nearest([3]uint8(pixel), 12); role != actor.Nobody {
			areas[role] += 1.0 / (width * height)
		}
	}
	return areas, err
}

// pictures samples the middle column, which no padding covers.
func pictures(ctx context.Context, input ...string) (frames []Frame, err error) {
	const side = 16
	raw, err := run(ctx, "ffmpeg", append(input, "-map", "0:v:0", "-vf", fmt.Sprintf("scale=%d:%[1]d:flags=neighbor", side),
		"-fps_mode", "passthrough", "-enc_time_base", "1:90000", "-pix_fmt", "rgb24", "-f", "rawvideo", "-")...)
	var before []byte
	for picture := range slices.Chunk(raw, side*side*3) {
		pixel := func(row int) [3]uint8 { return [3]uint8(picture[(row*side+side/2)*3:]) }
		frames = append(frames, Frame{Role: Recognize(pixel(3)), Flash: pixel(8)[1] > 128, Same: bytes.Equal(picture, before)})
		before = picture
	}
	return frames, err
}

// Recognize returns the role that has a colour.
func Recognize(colour [3]uint8) int { return nearest(colour, 50) }

func nearest(colour [3]uint8, tolerance float64) int {
	for role, r := range actor.Roles {
		distance := 0.0
		for i, c := range colour {
			distance = max(distance, math.Abs(float64(c)-float64(r.Colour[i])))
		}
		if distance < tolerance {
			return role
		}
	}
	return actor.Nobody
}

func run(ctx context.Context, program string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, program, append([]string{"-v", "error"}, args...)...)
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("run %s: %w: %.1000s", program, err, &said)
	}
	if said.Len() > 0 {
		return nil, fmt.Errorf("%s complains: %.1000s", program, &said)
	}
	return out, nil
}

func seconds(s float64) time.Duration { return time.Duration(math.Round(s*1e6)) * time.Microsecond }
