package render

import (
	"image"
	"io"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

const (
	frameRate = 30
	// halfFrame lets a sender's frame count for the tick that is nearest to it.
	halfFrame = time.Second / frameRate / 2
	// The luma of the bars that ffmpeg adds, and that of the card.
	black, dark = 16, 35
)

var canvasSize = bitstream.Size{Width: 1280, Height: 720}

// picture is planar YUV 4:2:0 of an even size.
type picture struct {
	bitstream.Size
	pixels []byte
}

func newPicture(size bitstream.Size) picture {
	return picture{size, make([]byte, size.Width*size.Height*3/2)}
}

func (p picture) planes() [3][]byte {
	n := p.Width * p.Height
	return [3][]byte{p.pixels[:n], p.pixels[n : n+n/4], p.pixels[n+n/4:]}
}

func (p picture) fill(luma byte) {
	for i, plane := range p.planes() {
		plane[0] = [3]byte{luma, 128, 128}[i]
		for filled := 1; filled < len(plane); filled *= 2 {
			copy(plane[filled:], plane[:filled])
		}
	}
}

// paint copies a picture to an even position at which it fits.
func (p picture) paint(src picture, at image.Point) {
	from := src.planes()
	for i, plane := range p.planes() {
		shift := min(i, 1)
		width, stride := src.Width>>shift, p.Width>>shift
		for y := range src.Height >> shift {
			copy(plane[(at.Y>>shift+y)*stride+at.X>>shift:], from[i][y*width:][:width])
		}
	}
}

// rawWriter writes audio and pictures as Matroska.
type rawWriter struct {
	muxer  *webm.Muxer
	frames int64
}

func newRawWriter(dst io.Writer, start time.Time) *rawWriter {
	return &rawWriter{muxer: webm.NewMuxer(dst, start, bitstream.Format{Codec: bitstream.Raw, Size: canvasSize, Rate: frameRate})}
}

// next returns the time of the next frame.
func (w *rawWriter) next() time.Duration {
	return (time.Duration(w.frames) * time.Second / frameRate).Round(time.Millisecond)
}

// write appends the frames that are due before an audio packet ends, and the packet. draw may return nil to let the encoder repeat a frame.
func (w *rawWriter) write(audio bitstream.Frame, draw func(at time.Duration) ([]byte, error)) error {
	for ; w.next() < audio.At+webm.AudioFrame; w.frames++ {
		pixels, err := draw(w.next())
		if err == nil && pixels != nil {
			err = w.muxer.Write(bitstream.Frame{At: w.next(), Codec: bitstream.Raw, Keyframe: true, Data: pixels})
		}
		if err != nil {
			return err
		}
	}
	return w.muxer.Write(audio)
}
