// Package bitstream names the codecs of a recording, and reads from a keyframe what a container must know. It is an engine.
package bitstream

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/av1"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"

	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	maxPixels         = 1 << 24 // as for ffmpeg
	maxSide           = 8192
	obuSequenceHeader = 1
)

// Codec identifies a codec. Stored files hold these values.
type Codec uint8

// The codecs.
const (
	None Codec = iota
	Opus
	VP8
	H264 // access units as in Annex B
	AV1  // temporal units of OBUs with sizes, without a temporal delimiter
	Raw  // planar YUV 4:2:0
)

func (id Codec) String() string {
	if id > Raw {
		return "unknown"
	}
	return [...]string{"none", "opus", "vp8", "h264", "av1", "raw"}[id]
}

// Frame is a video frame or an audio packet.
type Frame struct {
	At       time.Duration // since the start of the recording
	Codec    Codec
	Keyframe bool
	Data     []byte
}

// Size is a size in pixels.
type Size struct{ Width, Height int }

// Format describes a video track.
type Format struct {
	Codec Codec
	Size
	Rate int // frames per second
	// Private is the track's CodecPrivate in Matroska, and its configuration record in MP4.
	Private []byte
}

// Describe returns the format of a keyframe, without a rate. The size is zero if the frame does not tell, or claims too much.
func Describe(f Frame) Format {
	format := Format{Codec: f.Codec}
	switch f.Codec {
	case VP8:
		format.Width, format.Height = vp8.Size(f.Data)
	case H264:
		format.Size, format.Private = describeH264(f.Data)
	case AV1:
		format.Size, format.Private = describeAV1(f.Data)
	default:
	}
	if min(format.Width, format.Height) < 0 || max(format.Width, format.Height) > maxSide || format.Width*format.Height > maxPixels {
		format.Size = Size{}
	}
	return format
}

// describeH264 returns an AVCDecoderConfigurationRecord (ISO/IEC 14496-15 5.3.3.1).
func describeH264(frame []byte) (Size, []byte) {
	const maxSets = 31
	var sequences, pictures [][]byte
	for _, unit := range nalUnits(frame) {
		switch kind := h264.NALUType(unit[0] & 0x1f); {
		case len(unit) > 0xffff:
		case kind == h264.NALUTypeSPS && len(sequences) < maxSets:
			sequences = append(sequences, unit)
		case kind == h264.NALUTypePPS && len(pictures) < maxSets:
			pictures = append(pictures, unit)
		}
	}
	var sps h264.SPS
	if len(sequences) == 0 || len(pictures) == 0 || sps.Unmarshal(sequences[0]) != nil {
		return Size{}, nil
	}
	appendSets := func(b []byte, reserved byte, sets [][]byte) []byte {
		b = append(b, reserved|byte(len(sets)))
		for _, set := range sets {
			b = append(binary.BigEndian.AppendUint16(b, uint16(len(set))), set...)
		}
		return b
	}
	record := slices.Concat([]byte{1}, sequences[0][1:4], []byte{0xff}) // version; profile and level; lengths of 4 bytes
	record = appendSets(appendSets(record, 0xe0, sequences), 0, pictures)
	if sps.ProfileIdc >= 100 {
		record = append(record, 0xfc|byte(sps.ChromaFormatIdc), 0xf8|byte(sps.BitDepthLumaMinus8), 0xf8|byte(sps.BitDepthChromaMinus8), 0)
	}
	return Size{sps.Width(), sps.Height()}, record
}

func nalUnits(frame []byte) (units [][]byte) {
	for unit := range bytes.SplitSeq(frame, []byte{0, 0, 1}) {
		unit = bytes.TrimRight(unit, "\x00")
		if len(unit) > 0 {
			units = append(units, unit)
		}
	}
	return units
}

// ParameterSets returns the SPS and PPS of an H.264 frame, as in Annex B, or nil if it has no SPS.
func ParameterSets(frame []byte) (sets []byte) {
	hasSequence := false
	for _, unit := range nalUnits(frame) {
		if kind := h264.NALUType(unit[0] & 0x1f); kind == h264.NALUTypeSPS || kind == h264.NALUTypePPS {
			sets, hasSequence = append(append(sets, 0, 0, 0, 1), unit...), hasSequence || kind == h264.NALUTypeSPS
		}
	}
	if !hasSequence {
		return nil
	}
	return sets
}

// LengthPrefixed returns an H.264 frame in the form that Matroska and MP4 store.
func LengthPrefixed(frame []byte) []byte {
	b := make([]byte, 0, len(frame)+16)
	for _, unit := range nalUnits(frame) {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(unit))), unit...)
	}
	return b
}

// describeAV1 returns an AV1CodecConfigurationRecord (AV1 Codec ISO Media File Format Binding 2.3.3).
func describeAV1(frame []byte) (Size, []byte) {
	obu, content := findSequenceHeader(frame)
	width, height := packet.ParseSequenceHeader(content)
	if width == 0 {
		return Size{}, nil
	}
	const anyLevel, subsampled = 31, 0b11
	level, flags, position := byte(anyLevel), byte(subsampled), byte(0)
	// The library refuses headers with a decoder model or a display delay. Decoders go by the header itself, which follows.
	if h := new(av1.SequenceHeader); h.Unmarshal(append([]byte{obuSequenceHeader << 3}, content...)) == nil {
		c := h.ColorConfig
		level, flags, position = h.SeqLevelIdx[0], 0, byte(c.ChromaSamplePosition)
		for _, set := range []bool{h.SeqTier[0], c.HighBitDepth, c.TwelveBit, c.MonoChrome, c.SubsamplingX, c.SubsamplingY} {
			flags <<= 1
			if set {
				flags |= 1
			}
		}
	}
	return Size{width, height}, append([]byte{0x81, content[0]&0xe0 | level, flags<<2 | position, 0}, obu...)
}

// findSequenceHeader returns a frame's sequence header OBU, whole and without its header and size (AV1 5.3).
func findSequenceHeader(frame []byte) (obu, content []byte) {
	for len(frame) > 2 {
		headerSize := 1 + int(frame[0]>>2&1)
		size, n := binary.Uvarint(frame[headerSize:])
		if n <= 0 || size > uint64(len(frame)-headerSize-n) {
			break
		}
		end := headerSize + n + int(size)
		if frame[0]>>3&0xf == obuSequenceHeader {
			return frame[:end], frame[headerSize+n : end]
		}
		frame = frame[end:]
	}
	return nil, nil
}
