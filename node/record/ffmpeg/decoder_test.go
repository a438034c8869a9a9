package ffmpeg

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

var vga = bitstream.Size{Width: 640, Height: 480}

func decode(t *testing.T, from bitstream.Codec, script string) (*Decoder, string) {
	t.Helper()
	tool, folder := fake(t, `[ "$last" = long ] && exit; `+script)
	d, err := tool.Decode(t.Context(), from, vga)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return d, folder
}

func ivfFrame(ms uint64, data string) string {
	return string(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint32(nil, uint32(len(data))), ms)) + data
}

func TestDecoderGetsIVFWithRisingTimes(t *testing.T) {
	for id, c := range map[bitstream.Codec]struct{ name, prefix string }{bitstream.VP8: {"VP80", ""}, bitstream.H264: {"H264", ""}, bitstream.AV1: {"AV01", "\x12\x00"}} {
		d, folder := decode(t, id, "cat >input")
		for _, data := range []string{"a", "bc"} {
			wantErr(t, d.Write(bitstream.Frame{At: time.Second, Data: []byte(data)}), nil)
		}
		d.End()
		_, err := d.NextTime(time.Hour)
		wantErr(t, err, io.EOF)
		header := "DKIF\x00\x00\x20\x00" + c.name + "\x00\x00\x00\x00\xe8\x03\x00\x00\x01" + strings.Repeat("\x00", 11)
		equal(t, "input", contents(t, folder, "input"), header+ivfFrame(1000, c.prefix+"a")+ivfFrame(1001, c.prefix+"bc"))
	}
}

func TestPicturesComeWithTheirTimes(t *testing.T) {
	d, _ := decode(t, bitstream.VP8, `read go; printf 'frame:0 pts:40\na=b\nframe:1    pts:70 x\nframe:2 pts:9' >&3; printf aabb; exit 3`)
	_, err := d.NextTime(time.Nanosecond)
	wantErr(t, err, ErrNotYet)
	d.End()
	for _, want := range []string{"40ms aa", "70ms bb"} {
		pixels := make([]byte, 2)
		_, _ = d.NextTime(0)
		at, err := d.NextTime(0)
		wantErr(t, errors.Join(err, d.ReadRaw(pixels)), nil)
		equal(t, "picture", fmt.Sprintf("%v %s", at, pixels), want)
	}
	_, err = d.NextTime(0)
	equal(t, "error", fmt.Sprint(err), "ffmpeg failed (exit status 3)")
}

func TestVP8FramesHaveABoundedSize(t *testing.T) {
	for size, want := range map[uint32]string{0: "ffmpeg wrote a frame of 0 bytes", 8 << 20: "EOF", 8<<20 + 1: "ffmpeg wrote a frame of 8388609 bytes"} {
		d, folder := decode(t, bitstream.H264, "read go; cat output")
		output := binary.LittleEndian.AppendUint32([]byte(strings.Repeat("h", 32)+ivfFrame(5, "\x02")+ivfFrame(9, "\x01a")), size)
		testfile.Write(t, filepath.Join(folder, "output"), append(output, make([]byte, 8)...))
		d.End()
		equal(t, "keyframe", fmt.Sprint(d.ReadVP8()), "{5ms vp8 true [2]} <nil>")
		equal(t, "next frame", fmt.Sprint(d.ReadVP8()), "{9ms vp8 false [1 97]} <nil>")
		_, err := d.ReadVP8()
		equal(t, "error", fmt.Sprint(err), want)
	}
}

func TestDecoderThatStopsWritingIsKilled(t *testing.T) {
	for _, read := range []func(*Decoder) (any, error){
		func(d *Decoder) (any, error) { return d.NextTime(0) },
		func(d *Decoder) (any, error) { return d.ReadVP8() },
		func(d *Decoder) (any, error) {
			_, _ = io.WriteString(d.process, "half a line")
			return d.NextTime(time.Hour)
		},
	} {
		d, _ := decode(t, bitstream.VP8, "cat >&3")
		equal(t, "timeout", d.timeout, 10*time.Minute)
		d.timeout = time.Nanosecond
		_, err := read(d)
		wantErr(t, err, errStalled)
	}
}

func TestDecoderOptionsFitTheVersionAndTheSize(t *testing.T) {
	for help, option := range map[string]string{`\n-fps_mode`: "-fps_mode", "see -fps_mode": "-vsync"} {
		tool, folder := fake(t, `echo "$@" >>args; [ "$last" != long ] || printf '`+help+`'`)
		for _, rate := range []int{10, 30} {
			d, err := tool.ToVP8(t.Context(), bitstream.AV1, vga, rate)
			if err != nil {
				t.Fatal(err)
			}
			_, _ = d.ReadVP8()
			d.Close()
		}
		equal(t, "questions for the options", strings.Count(contents(t, folder, "args"), "-h long"), 1)
		wantOptions(t, folder, option+" passthrough", "pad=640:480", "-s 640x480", "-b:v 500000 ", "-b:v 1382400 ", "-protocol_whitelist pipe pipe:1")
	}
}

func TestDecoderThatCannotStartIsAnError(t *testing.T) {
	for want, c := range map[string]struct {
		from   bitstream.Codec
		script string
	}{"opus is not supported": {bitstream.Opus, ""}, "read the options": {bitstream.VP8, "exit 1"}, "decode vp8: start": {bitstream.VP8, `rm "$0"`}} {
		tool, _ := fake(t, c.script)
		wantPipesClosed(t)
		if _, err := tool.Decode(t.Context(), c.from, vga); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	_, err := New(Config{Path: filepath.Join(t.TempDir(), "none")}).Decode(t.Context(), bitstream.VP8, vga)
	wantErr(t, err, os.ErrNotExist)
}

func TestClosedDecoderLeavesNothing(t *testing.T) {
	wantPipesClosed(t)
	d, _ := decode(t, bitstream.VP8, "cat >/dev/null")
	d.Close()
	equal(t, "a write fails", d.Write(bitstream.Frame{}) != nil, true)
}
