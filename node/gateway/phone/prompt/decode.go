package prompt

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/atoll-mesh/atoll/node/media/opus"
)

var errTooLong = fmt.Errorf("it is longer than %d s", maxSeconds)

// decode returns a WAV or Ogg Opus file as mono at [opus.Rate]. It goes by the contents, because people rename files to convert them.
func decode(data []byte) ([]float32, error) {
	has := func(offset int, magic string) bool {
		return bytes.HasPrefix(data[min(offset, len(data)):], []byte(magic))
	}
	format := "not audio in a known format"
	switch {
	case len(data) == 0:
		return nil, errors.New("it is empty")
	case (has(0, "RIFF") || has(0, "RF64")) && has(8, "WAVE"):
		return decodeWAV(data[12:])
	case has(0, "OggS") && has(28, "OpusHead"):
		return decodeOpus(data)
	case has(0, "OggS"):
		format = "Ogg without Opus, such as Vorbis"
	case has(0, "ID3"), len(data) > 1 && data[0] == 0xff && data[1] >= 0xe0:
		format = "MP3 or AAC"
	case has(4, "ftyp"):
		format = "MP4 or M4A"
	case has(0, "fLaC"):
		format = "FLAC"
	case has(0, "FORM"):
		format = "AIFF"
	case has(0, "\x1a\x45\xdf\xa3"):
		format = "WebM"
	}
	return nil, unsupported(format)
}

func unsupported(format string) error {
	return fmt.Errorf("it is %s; convert it to WAV, as by ffmpeg -i FILE NAME.wav", format)
}

// decodeOpus reads RFC 7845.
func decodeOpus(data []byte) (pcm []float32, err error) {
	const headerSize = 27 // of a page, whose last byte counts the segments
	var (
		decoder opus.Decoder
		packet  []byte
		packets int
		buffer  [opus.MaxSamples]float32
	)
	for len(data) > 0 {
		if len(data) < headerSize || len(data) < headerSize+int(data[headerSize-1]) {
			return nil, errors.New("it is cut off")
		}
		sizes := data[headerSize:][:data[headerSize-1]]
		data = data[headerSize+len(sizes):]
		for _, size := range sizes {
			if len(data) < int(size) {
				return nil, errors.New("it is cut off")
			}
			packet, data = append(packet, data[:size]...), data[size:]
			if size == 255 {
				continue
			}
			packets++
			if packets > 2 && len(packet) > 0 { // the first two are headers
				n, err := decoder.Decode(packet, buffer[:])
				if err != nil {
					return nil, unsupported("Opus that is damaged, or has more than two channels or very long packets")
				}
				pcm = append(pcm, buffer[:n]...)
				if len(pcm) > maxSeconds*opus.Rate {
					return nil, errTooLong
				}
			}
			packet = packet[:0]
		}
	}
	return pcm, nil
}

// decodeWAV reads the chunks of a RIFF file. A size beyond the end is what a program writes that cannot seek.
func decodeWAV(chunks []byte) ([]float32, error) {
	var format []byte
	for len(chunks) >= 8 {
		name, size := string(chunks[:4]), int(min(uint64(binary.LittleEndian.Uint32(chunks[4:])), uint64(len(chunks)-8)))
		switch body := chunks[8:][:size]; {
		case name == "fmt ":
			format = body
		case name == "data" && len(format) >= 16:
			return decodeSamples(format, body)
		}
		chunks = chunks[min(8+size+size%2, len(chunks)):]
	}
	return nil, errors.New("it is a WAV file without audio")
}

// sampleFormat is a WAVE format tag, and the bytes of a sample.
type sampleFormat struct{ tag, size int }

var sampleReaders = map[sampleFormat]func([]byte) float64{
	{1, 1}: func(b []byte) float64 { return (float64(b[0]) - 128) / (1 << 7) },
	{1, 2}: topBits,
	{1, 3}: topBits,
	{1, 4}: topBits,
	{3, 4}: func(b []byte) float64 { return float64(math.Float32frombits(binary.LittleEndian.Uint32(b))) },
	{3, 8}: func(b []byte) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(b)) },
	{6, 1}: aLaw,
	{7, 1}: muLaw,
}

func topBits(b []byte) float64 {
	return float64(int16(binary.LittleEndian.Uint16(b[len(b)-2:]))) / (1 << 15)
}

func aLaw(b []byte) float64 {
	x := int(b[0] ^ 0x55)
	magnitude := x&15<<4 + 8
	if segment := x >> 4 & 7; segment > 0 {
		magnitude = (magnitude + 256) << (segment - 1)
	}
	return math.Copysign(float64(magnitude), float64(x-128)) / (1 << 15)
}

func muLaw(b []byte) float64 {
	x := int(^b[0])
	return math.Copysign(float64((x&15<<3+132)<<(x>>4&7)-132), float64(127-x)) / (1 << 15)
}

func decodeSamples(format, data []byte) ([]float32, error) {
	field := func(offset int) int { return int(binary.LittleEndian.Uint16(format[offset:])) }
	f, channels, rate := sampleFormat{field(0), (field(14) + 7) / 8}, field(2), int(binary.LittleEndian.Uint32(format[4:]))
	if f.tag == 0xfffe && len(format) >= 26 { // WAVE_FORMAT_EXTENSIBLE
		f.tag = field(24)
	}
	read := sampleReaders[f]
	switch {
	case read == nil:
		return nil, unsupported(fmt.Sprintf("compressed WAV (format %#x), such as ADPCM or GSM", f.tag))
	case channels == 0 || rate < 4000 || rate > 384000:
		return nil, fmt.Errorf("it claims %d channels at %d Hz", channels, rate)
	case len(data)/f.size/channels > maxSeconds*rate:
		return nil, errTooLong
	}
	mono := make([]float32, len(data)/f.size/channels)
	for i := range len(mono) * channels {
		if x := read(data[i*f.size:][:f.size]); !math.IsNaN(x) {
			mono[i/channels] += float32(min(max(x, -1), 1)) / float32(channels)
		}
	}
	return interpolate(mono, rate), nil
}

// interpolate converts to [opus.Rate] by a Catmull-Rom spline. The reduction to a telephone's rate removes most of its error.
func interpolate(in []float32, rate int) []float32 {
	out := make([]float32, int64(len(in))*opus.Rate/int64(rate))
	at := func(i int64) float32 { return in[min(max(i, 0), int64(len(in)-1))] }
	for n := range out {
		position := int64(n) * int64(rate)
		i, t := position/opus.Rate, float32(position%opus.Rate)/opus.Rate
		a, b, c, d := at(i-1), at(i), at(i+1), at(i+2)
		out[n] = b + t/2*(c-a+t*(2*a-5*b+4*c-d+t*(3*(b-c)+d-a)))
	}
	return out
}
