package webm

import (
	"bytes"
	"testing"
	"time"

	"github.com/at-wat/ebml-go"
	"github.com/at-wat/ebml-go/webm"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/vp8"
)

// lateCamera returns a file with 20 s of cards, 1 s of a low layer, and 5 s of a camera at 25 frames per second.
func lateCamera(size bitstream.Size) []byte {
	w, card := NewWriter(epoch), vp8.Card(1280, 720)
	keyframe := func(width, height int) []byte {
		return append(vp8.AppendSize([]byte("\x10\x00\x00\x9d\x01\x2a"), width, height), make([]byte, 20)...)
	}
	for at := w.Duration(); at < 26*second; at = w.Duration() {
		switch {
		case at < 20*second && at%second == 0:
			w.Video(at, card, true)
		case at == 20*second:
			w.Video(at, keyframe(size.Width/4, size.Height/4), true)
		case at == 21*second:
			w.Video(at, keyframe(size.Width, size.Height), true)
		case at > 20*second && at%(40*milli) == 0:
			w.Video(at, append([]byte{0x11}, make([]byte, 20)...), false)
		}
		w.Audio([]byte(Silence))
	}
	w.Flush()
	return w.Take()
}

func TestHeadAndFirstFrameDescribeTheSendersVideo(t *testing.T) {
	for sent, want := range map[bitstream.Size]bitstream.Size{
		{Width: 480, Height: 640}:   {Width: 480, Height: 640},
		{Width: 2160, Height: 3840}: {Width: 2160, Height: 3840},
		{Width: 5120, Height: 2880}: {Width: 2560, Height: 1440},
	} {
		whole := finished(t, lateCamera(sent))
		joined, _ := join(t, whole)
		for _, b := range [][]byte{whole, joined} {
			var file struct{ Segment webm.Segment }
			if err := ebml.Unmarshal(bytes.NewReader(b), &file); err != nil {
				t.Fatal(err)
			}
			track, first := file.Segment.Tracks.TrackEntry[0], file.Segment.Cluster[0].SimpleBlock[0].Data[0]
			stated := bitstream.Size{Width: int(track.Video.PixelWidth), Height: int(track.Video.PixelHeight)}
			opens := bitstream.Describe(bitstream.Frame{Codec: bitstream.VP8, Data: first}).Size
			if stated != want || opens != want || time.Duration(track.DefaultDuration) != 40*milli {
				t.Errorf("%v: the head says %v and %d ns per frame, and the first frame %v", sent, stated, track.DefaultDuration, opens)
			}
			var checker vp8.Checker
			for i, block := range file.Segment.Cluster[0].SimpleBlock {
				if err := checker.Check(0, block.Data[0]); err != nil {
					t.Errorf("%v: frame %d: %v", sent, i, err)
				}
			}
		}
	}
}

func TestOpeningHasRoomForEveryShape(t *testing.T) {
	for width := 2; width < 1<<14; width = width*3/2 + 1 {
		height := min(maxOpeningWidth*maxOpeningHeight/16/((width+15)/16)&^15, 1<<14-1)
		if repeat := vp8.Repeat(openingCard, width, height); len(repeat) > openingRepeatSize {
			t.Errorf("%dx%d: a repeat has %d bytes", width, height, len(repeat))
		}
	}
}
