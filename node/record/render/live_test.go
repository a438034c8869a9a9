package render

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

// sink is an encoder that counts its input.
type sink struct {
	bytes              int
	writeErr, closeErr error
}

func (s *sink) Write(b []byte) (int, error) {
	s.bytes += len(b)
	return len(b), s.writeErr
}

func (s *sink) Close() error { return s.closeErr }

func (c *fakeConverter) live(t *testing.T, encoder *sink) *live {
	l := newLive(t.Context(), nil, encoder)
	l.start = func(id bitstream.Codec) (videoDecoder, error) { return c.Decode(t.Context(), id, canvasSize) }
	return l
}

func frameAt(at time.Duration, id bitstream.Codec, letter string) []bitstream.Frame {
	frames := lettered(id, letter)
	frames[0].At = at
	return frames
}

func TestLiveHas30FramesASecond400msBehindItsAudio(t *testing.T) {
	withConverter(t, func(t *testing.T, tool *fakeConverter) {
		encoder := sink{closeErr: errBroken}
		l := tool.live(t, &encoder)
		for at := time.Duration(0); at < 500*milli; at += webm.AudioFrame {
			equal(t, "write", l.Write(frameAt(at, bitstream.Opus, "a")), nil)
			equal(t, fmt.Sprint("video at ", at), encoder.bytes > len(l.canvas.pixels), at >= 400*milli)
		}
		equal(t, "close", l.Close(), errBroken)
		equal(t, "frames", encoder.bytes/len(l.canvas.pixels), 15)

		tool.startErr = errBroken
		l = tool.live(t, &sink{writeErr: errBroken})
		equal(t, "write to a broken encoder", l.Write(frameAt(0, bitstream.Opus, "a")), errBroken)
		equal(t, "close of a broken encoder", l.Close(), errBroken)
		equal(t, "write without a decoder", tool.live(t, new(sink)).Write(frameAt(0, bitstream.VP8, "A")), errBroken)
	})
}

func TestLiveReplacesADecoderAtAKeyframeOnceASecond(t *testing.T) {
	withConverter(t, func(t *testing.T, tool *fakeConverter) {
		l, start, before := tool.live(t, new(sink)), time.Now(), "###"
		for _, step := range []struct {
			ms          time.Duration
			codec       bitstream.Codec
			sent, shown string
		}{
			{100, bitstream.VP8, "a", "#"},
			{200, bitstream.VP8, "B", "B"},
			{300, bitstream.VP8, "c", "c"},
			{400, bitstream.AV1, "D", "D"},
			{500, bitstream.VP8, "E", "D"}, // too soon
			{600, bitstream.AV1, "f", "D"},
			{700, bitstream.AV1, "G", "G"},
			{800, bitstream.AV1, "X", "G"},
			{1399, bitstream.AV1, "H", "G"},
			{1400, bitstream.AV1, "I", "I"},
			{1500, bitstream.None, "j", "#"},
			{1600, bitstream.AV1, "K", "K"},
		} {
			at := step.ms * milli
			equal(t, "write", l.Write(frameAt(at, step.codec, step.sent)), nil)
			pixels, _ := l.draw(at - 17*milli)
			equal(t, "before "+step.sent, look(pixels), before)
			pixels, _ = l.draw(at)
			before = look(pixels)
			equal(t, "after "+step.sent, before, strings.Repeat(step.shown, 3))
		}
		equal(t, "close", l.Close(), nil)
		equal(t, "decoders", strings.ReplaceAll(tool.decoders, "{1280 720}", ""), "+vp8+av1-+av1--+av1-")
		equal(t, "wait", time.Since(start), 0)
	})
}

func TestLateDecoderFreezesTheVideoAndHasABoundedQueue(t *testing.T) {
	withConverter(t, func(t *testing.T, tool *fakeConverter) {
		tool.delay = time.Minute
		canvas := newPicture(bitstream.Size{Width: 2, Height: 2})
		slow, _ := tool.Decode(t.Context(), bitstream.VP8, canvas.Size)
		d := newLiveDecoder(slow, bitstream.VP8)
		defer d.close()
		for i := range time.Duration(300) {
			d.push(frameAt(second+i*milli, bitstream.VP8, "A")[0])
			synctest.Wait()
		}
		equal(t, "frames in the decoder and its queue", len(d.pending), 257)
		wait := func(to time.Duration) time.Duration {
			start := time.Now()
			d.advance(to, canvas)
			return time.Since(start)
		}
		equal(t, "waits", fmt.Sprint(wait(0), wait(second), wait(second), wait(0), wait(second)), "0s 500ms 25ms 0s 50ms")
		time.Sleep(time.Minute)
		equal(t, "wait for a frame that is there", wait(second), 0)
		equal(t, "luma", canvas.pixels[0], 'A')
	})
}

func TestFramesThatNeverComeOutAreForgotten(t *testing.T) {
	withConverter(t, func(t *testing.T, tool *fakeConverter) {
		l := tool.live(t, new(sink))
		for i := range time.Duration(600) {
			equal(t, "write", l.Write(frameAt(i*milli, bitstream.VP8, "A")), nil)
			_, _ = l.decoder.ReadVP8()
		}
		equal(t, "pending frames", len(l.decoder.pending), 513)
		equal(t, "write", l.Write(frameAt(second, bitstream.VP8, "B")), nil)
		early, _ := l.draw(second - 17*milli)
		equal(t, "over half a frame early", look(early), "###")
		due, _ := l.draw(second - 16*milli)
		equal(t, "within half a frame", look(due), "BBB")
		equal(t, "pending frames", len(l.decoder.pending), 0)
		equal(t, "close", l.Close(), nil)
	})
}

func TestLiveKeepsItsPictureUntilTheNextDecoderHasOne(t *testing.T) {
	withConverter(t, func(t *testing.T, tool *fakeConverter) {
		l := tool.live(t, new(sink))
		equal(t, "write", l.Write(slices.Concat(frameAt(0, bitstream.VP8, "A"), frameAt(second, bitstream.VP8, "b"), frameAt(2*second, bitstream.AV1, "X"))), nil)
		for i, want := range []string{"AAA", "bbb", "bbb"} {
			pixels, _ := l.draw(time.Duration(i) * second)
			equal(t, "picture", look(pixels), want)
		}
		equal(t, "close", l.Close(), nil)
	})
}
