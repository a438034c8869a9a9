package render

import (
	"context"
	"io"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
)

// converter is the subset of [ffmpeg.Tool] that an export uses.
type converter interface {
	Decode(ctx context.Context, from bitstream.Codec, size bitstream.Size) (videoDecoder, error)
	ToVP8(ctx context.Context, from bitstream.Codec, size bitstream.Size, rate int) (videoDecoder, error)
	MP4(ctx context.Context, matroska io.Reader, subtitles []byte, dst string) error
	CopyToMP4(ctx context.Context, matroska io.Reader, subtitles []byte, dst string) error
}

// videoDecoder is [ffmpeg.Decoder].
type videoDecoder interface {
	Write(bitstream.Frame) error
	End()
	NextTime(wait time.Duration) (time.Duration, error)
	ReadRaw(pixels []byte) error
	ReadVP8() (bitstream.Frame, error)
	Close()
}

type ffmpegConverter struct{ *ffmpeg.Tool }

func (c ffmpegConverter) Decode(ctx context.Context, from bitstream.Codec, size bitstream.Size) (videoDecoder, error) {
	return c.Tool.Decode(ctx, from, size)
}

func (c ffmpegConverter) ToVP8(ctx context.Context, from bitstream.Codec, size bitstream.Size, rate int) (videoDecoder, error) {
	return c.Tool.ToVP8(ctx, from, size, rate)
}
