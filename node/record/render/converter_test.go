package render

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

// speech differs from the silence with which a muxer replaces lost audio.
const speech = "speech"

var errBroken = errors.New("broken")

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s:\n got %v\nwant %v", what, got, want)
	}
}

// lettered returns a frame for each letter, which becomes the luma of its picture. Capitals are keyframes, and X does not decode.
func lettered(id bitstream.Codec, letters string) (frames []bitstream.Frame) {
	header := map[bitstream.Codec]string{
		bitstream.H264: "\x00\x00\x01\x67\x42\xc0\x0a\xda\x10\x99\x00\x00\x01\x68\xce\x38\x80\x00\x00\x01\x65", // 64x64
		bitstream.AV1:  "\x0a\x08\x02\x00\x00\x06\x66\x27\xfe\xf8\x32\x01",                                     // 640x480
	}[id]
	for _, letter := range letters {
		frames = append(frames, bitstream.Frame{Codec: id, Keyframe: unicode.IsUpper(letter), Data: []byte(header + string(letter))})
	}
	return frames
}

// look returns the letter of a frame, or those at the left, the right and the top right of a canvas. Black is ".", dark "#" and the card "=".
func look(data []byte) string {
	switch {
	case len(data) == 1280*720*3/2:
		return strings.ReplaceAll(string([]byte{data[360*1280+100], data[360*1280+900], data[1279]}), "\x10", ".")
	case vp8.IsCard(data), vp8.IsRepeat(data):
		return "="
	}
	return string(data[len(data)-1:])
}

// summarize returns the format of Matroska, each video frame with its milliseconds, and the length of the audio.
func summarize(matroska io.Reader) (string, error) {
	const segment, trackList, track, video, cluster = 0x8538067, 0x654ae6b, 0x2e, 0x60, 0xf43b675
	const width, height, timestamp, block = 0x30, 0x3a, 0x67, 0x23
	in := bufio.NewReader(matroska)
	number := func() int {
		first, _ := in.ReadByte()
		n := int(first & (0x7f >> bits.LeadingZeros8(first)))
		for range bits.LeadingZeros8(first) {
			next, _ := in.ReadByte()
			n = n<<8 | int(next)
		}
		return n
	}
	var text, body []byte
	var base uint64
	var audio time.Duration
	for {
		if _, err := in.Peek(1); errors.Is(err, io.EOF) {
			return string(text) + audio.String(), nil
		} else if err != nil {
			return "", err
		}
		id, size := number(), number()
		if slices.Contains([]int{segment, trackList, track, video, cluster}, id) {
			continue
		}
		body = slices.Grow(body[:0], size)[:size]
		_, _ = io.ReadFull(in, body)
		switch {
		case id == width, id == height:
			text = fmt.Appendf(text, "%d ", binary.BigEndian.Uint16(body))
		case id == timestamp:
			base = binary.BigEndian.Uint64(body)
		case id == block && string(body[4:]) == speech:
			audio += webm.AudioFrame
		case id == block:
			text = fmt.Appendf(text, "%d:%s ", int(base)+int(int16(binary.BigEndian.Uint16(body[1:]))), look(body[4:]))
		}
	}
}

type fakeConverter struct {
	startErr, encodeErr error
	onStart             func()
	delay               time.Duration // of each frame in a decoder

	decoders  string // "+" and the format for each start, and "-" for each end
	output    string
	subtitles []byte
	log       bytes.Buffer
}

func withConverter(t *testing.T, test func(*testing.T, *fakeConverter)) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeConverter{onStart: func() {}}
		test(t, c)
		equal(t, "closed decoders", strings.Count(c.decoders, "-"), strings.Count(c.decoders, "+"))
	})
}

func (c *fakeConverter) Decode(_ context.Context, from bitstream.Codec, size bitstream.Size) (videoDecoder, error) {
	if c.startErr != nil {
		return nil, c.startErr
	}
	c.onStart()
	c.decoders += fmt.Sprintf("+%v%v", from, size)
	return &fakeDecoder{owner: c, size: size, frames: make(chan bitstream.Frame), closed: make(chan struct{})}, nil
}

func (c *fakeConverter) ToVP8(ctx context.Context, from bitstream.Codec, size bitstream.Size, rate int) (videoDecoder, error) {
	c.decoders += fmt.Sprint(rate, "fps")
	return c.Decode(ctx, from, size)
}

func (c *fakeConverter) MP4(_ context.Context, matroska io.Reader, subtitles []byte, _ string) (err error) {
	if c.encodeErr != nil {
		return c.encodeErr
	}
	c.subtitles = subtitles
	c.output, err = summarize(matroska)
	return err
}

func (c *fakeConverter) CopyToMP4(ctx context.Context, matroska io.Reader, subtitles []byte, dst string) error {
	err := c.MP4(ctx, matroska, subtitles, dst)
	c.output = "copy " + c.output
	return err
}

type fakeDecoder struct {
	owner  *fakeConverter
	size   bitstream.Size
	frames chan bitstream.Frame
	closed chan struct{}
	next   *bitstream.Frame
	begun  bool
}

func (d *fakeDecoder) Write(f bitstream.Frame) error {
	select {
	case <-time.After(d.owner.delay):
	case <-d.closed:
	}
	select {
	case d.frames <- bitstream.Frame{At: f.At, Codec: bitstream.VP8, Keyframe: f.Keyframe, Data: []byte(look(f.Data))}:
		return nil
	case <-d.closed:
		return io.ErrClosedPipe
	}
}

func (d *fakeDecoder) NextTime(wait time.Duration) (time.Duration, error) {
	if d.next == nil {
		select {
		case f, more := <-d.frames:
			if !more && d.begun {
				return 0, io.EOF
			} else if !d.begun && !f.Keyframe || f.Data[0] == 'X' {
				return 0, errBroken
			}
			d.next, d.begun = &f, true
		case <-time.After(cmp.Or(wait, time.Hour)):
			return 0, ffmpeg.ErrNotYet
		}
	}
	return d.next.At, nil
}

func (d *fakeDecoder) ReadRaw(pixels []byte) error {
	picture{d.size, pixels}.fill(d.next.Data[0])
	d.next = nil
	return nil
}

func (d *fakeDecoder) ReadVP8() (f bitstream.Frame, err error) {
	if _, err = d.NextTime(0); err == nil {
		f, d.next = *d.next, nil
	}
	return f, err
}

func (d *fakeDecoder) End() { close(d.frames) }

func (d *fakeDecoder) Close() {
	d.owner.decoders += "-"
	close(d.closed)
}
