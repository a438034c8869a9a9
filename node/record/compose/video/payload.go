package video

import (
	"encoding/binary"
	"errors"

	"github.com/pion/rtp/codecs"

	"github.com/atoll-mesh/atoll/node/media/jitter"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// The payload types of the room.
const payloadTypeVP8, payloadTypeH264, payloadTypeAV1 = 100, 107, 41

var errOBU = errors.New("av1 payload: malformed obu")

func codecOf(payloadType uint8) bitstream.Codec {
	switch payloadType {
	case payloadTypeVP8:
		return bitstream.VP8
	case payloadTypeH264:
		return bitstream.H264
	case payloadTypeAV1:
		return bitstream.AV1
	}
	return bitstream.None
}

// fragment says which part of a frame a packet holds.
type fragment struct {
	codec         bitstream.Codec
	start         bool // known only with VP8; other frames begin where one has ended
	end, keyframe bool
	picture       int // its 15-bit ID, or -1
}

// parseFragment takes an IDR picture without parameter sets for a keyframe only with hasSets.
func parseFragment(id bitstream.Codec, hasSets bool, h *packet.Header, b []byte) (payload []byte, f fragment, err error) {
	var d packet.Descriptor
	payload, f = b[h.Payload:h.End], fragment{codec: id, end: h.Marker, picture: -1}
	switch id {
	case bitstream.H264:
		err = packet.ParseH264(b, h.Payload, h.End, &d)
	case bitstream.AV1:
		err = packet.ParseAV1(b, h.Payload, h.End, &d)
	default:
		if err = packet.ParseVP8(b, h.Payload, h.End, &d); err == nil {
			payload = payload[descriptorSize(payload):]
			f.start = d.Start
		}
	}
	f.keyframe = d.Keyframe
	if d.Keyframe && d.BareIDR {
		f.keyframe = hasSets && beginsPicture(payload)
	}
	if d.LongPictureID {
		f.picture = int(d.PictureID)
	}
	return payload, f, err
}

// beginsPicture reports whether the slice with which a valid H.264 payload begins is the first of its picture. Aggregated ones count as that.
func beginsPicture(payload []byte) bool {
	const stapA, fuA = 24, 28
	switch payload[0] & 0x1f {
	case stapA:
		return true
	case fuA:
		payload = payload[1:]
	}
	return len(payload) > 1 && payload[1]&0x80 != 0 // first_mb_in_slice is 0
}

// descriptorSize returns the length of a valid payload descriptor (RFC 7741 4.2).
func descriptorSize(b []byte) int {
	if b[0]&0x80 == 0 {
		return 1
	}
	n := 2
	if b[1]&0x80 != 0 {
		n += 1 + int(b[2]>>7)
	}
	if b[1]&0x40 != 0 {
		n++
	}
	if b[1]&0x30 != 0 {
		n++
	}
	return n
}

// partial is a frame that is being assembled. The zero value is between frames.
type partial struct {
	Frame
	size int // of its packets

	h264     codecs.H264Packet
	hasSlice bool
	obu      []byte // the fragments so far
}

func (f *partial) begun() bool { return f.Codec != bitstream.None }

// endsBefore reports whether the frame is whole although it had no marker, on which receivers must not rely (RFC 6184 5.1). Before a keyframe it
// may have been cut short by a switch of layers.
func (f *partial) endsBefore(p jitter.Packet[fragment]) bool {
	mayBeWhole := f.hasSlice || f.Codec == bitstream.AV1 && len(f.obu) == 0
	isNextFrame := f.Codec == p.Info.codec && f.Timestamp != p.Timestamp
	return mayBeWhole && isNextFrame && !p.Info.keyframe
}

// add appends the next packet. ok is false if the frame is lost.
func (f *partial) add(p jitter.Packet[fragment]) (whole, ok bool) {
	isVP8 := p.Info.codec == bitstream.VP8
	// Parameter sets may come as a frame of their own.
	awaitsSlice := f.Codec == bitstream.H264 && !f.hasSlice
	continues := f.Codec == p.Info.codec && (p.Timestamp == f.Timestamp || awaitsSlice)
	switch {
	case continues && !p.Info.start:
		f.Timestamp = p.Timestamp
		f.Keyframe = f.Keyframe || p.Info.keyframe
	case p.Info.keyframe, !f.begun() && (p.Info.start || !isVP8): // a switch of layers may cut the frame before a keyframe short
		*f = partial{Frame: Frame{Stamp: p.Stamp, Codec: p.Info.codec, Keyframe: p.Info.keyframe}}
	default:
		return false, false
	}
	f.size += len(p.Payload)
	if f.append(p.Payload) != nil || max(f.size, len(f.Data)) > webm.MaxFrameSize {
		return false, false
	}
	return p.Info.end && (f.Codec != bitstream.H264 || f.hasSlice), true
}

func (f *partial) append(payload []byte) error {
	switch f.Codec {
	case bitstream.H264:
		units, err := f.h264.Unmarshal(payload)
		f.Data = append(f.Data, units...)
		f.hasSlice = f.hasSlice || hasSlice(units)
		return err
	case bitstream.AV1:
		return f.appendOBUs(payload)
	default:
		f.Data = append(f.Data, payload...)
		return nil
	}
}

// hasSlice reports whether NAL units in the form of Annex B hold a part of a picture.
func hasSlice(units []byte) bool {
	for i := 3; i < len(units); i++ {
		if kind := units[i] & 0x1f; string(units[i-3:i]) == "\x00\x00\x01" && kind >= 1 && kind <= 5 {
			return true
		}
	}
	return false
}

// appendOBUs reads the elements of a packet (RTP Payload Format For AV1, 4.4). pion's depacketizer copies all fragments of an OBU again with
// each of them, which a sender could use to occupy a core.
func (f *partial) appendOBUs(payload []byte) error {
	continues, isContinued, count := payload[0]&0x80 != 0, payload[0]&0x40 != 0, int(payload[0]>>4&3)
	if continues != (len(f.obu) > 0) {
		return errOBU
	}
	for rest, i := payload[1:], 1; len(rest) > 0; i++ {
		size, n := uint64(len(rest)), 0
		if i != count {
			size, n = binary.Uvarint(rest)
			if n <= 0 || size > uint64(len(rest)-n) {
				return errOBU
			}
		}
		f.obu = append(f.obu, rest[n:][:size]...)
		rest = rest[n:][size:]
		if len(f.obu) > 0 && (len(rest) > 0 || !isContinued) {
			if err := f.endOBU(); err != nil {
				return err
			}
		}
	}
	return nil
}

// endOBU appends the OBU with its size, which senders may or may not have left in (AV1 5.3).
func (f *partial) endOBU() error {
	const hasExtension, hasSize, temporalDelimiter, tileList = 0x04, 0x02, 2, 8
	obu, headerSize := f.obu, 1
	f.obu = f.obu[:0]
	if obu[0]&hasExtension != 0 {
		headerSize++
	}
	if len(obu) < headerSize {
		return errOBU
	}
	content := obu[headerSize:]
	if obu[0]&hasSize != 0 {
		_, n := binary.Uvarint(content)
		if n <= 0 {
			return errOBU
		}
		content = content[n:]
	}
	if kind := obu[0] >> 3 & 0xf; kind != temporalDelimiter && kind != tileList {
		obu[0] |= hasSize
		f.Data = append(binary.AppendUvarint(append(f.Data, obu[:headerSize]...), uint64(len(content))), content...)
	}
	return nil
}
