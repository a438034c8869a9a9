package packet

import "encoding/binary"

// OSNSize is the length of the original sequence number that precedes the payload of an RTX packet (RFC 4588 4).
const OSNSize = 2

// UnwrapRTX converts the RTX packet b, whose header is h, in place into the original packet, with the payload type pt,
// the SSRC ssrc and the original sequence number. It returns that packet, a subslice of b, or false if b is a
// padding-only probe.
func UnwrapRTX(b []byte, h *Header, pt uint8, ssrc uint32) ([]byte, bool) {
	if h.End-h.Payload < OSNSize {
		return nil, false
	}
	seq := binary.BigEndian.Uint16(b[h.Payload:])
	copy(b[OSNSize:], b[:h.Payload])
	b = b[OSNSize:]
	b[1] = b[1]&0x80 | pt&0x7f
	binary.BigEndian.PutUint16(b[2:], seq)
	binary.BigEndian.PutUint32(b[8:], ssrc)
	return b, true
}

// AppendRTX appends to dst an RTX packet for the packet b, whose payload starts at offset payload, with the payload
// type pt and the original sequence number osn. Sequence number, timestamp and SSRC are still those of b; payload
// offsets move by [OSNSize].
func AppendRTX(dst, b []byte, payload int, pt uint8, osn uint16) []byte {
	at := len(dst)
	dst = append(dst, b[:payload]...)
	dst = binary.BigEndian.AppendUint16(dst, osn)
	dst = append(dst, b[payload:]...)
	dst[at+1] = b[1]&0x80 | pt&0x7f
	return dst
}

// PaddingSize is the length of a packet from [AppendPadding].
const PaddingSize = 12 + 4 + 8 + 255

// AppendPadding appends a padding-only packet, with space for a transport-wide sequence number and an abs-send-time if
// e has IDs for them. It returns their offsets.
func AppendPadding(dst []byte, e Extensions, pt uint8, seq uint16, ts, ssrc uint32) (b []byte, transportSeq, sendTime int) {
	at := len(dst)
	b = append(dst, 0xb0, pt&0x7f)
	b = binary.BigEndian.AppendUint16(b, seq)
	b = binary.BigEndian.AppendUint32(b, ts)
	b = binary.BigEndian.AppendUint32(b, ssrc)
	b = binary.BigEndian.AppendUint32(b, oneByteProfile<<16|2)
	if e.TransportSeq != 0 {
		b = append(b, e.TransportSeq<<4|1)
		transportSeq = len(b) - at
		b = append(b, 0, 0)
	}
	if e.SendTime != 0 {
		b = append(b, e.SendTime<<4|2)
		sendTime = len(b) - at
		b = append(b, 0, 0, 0)
	}
	b = append(b, make([]byte, at+PaddingSize-len(b))...)
	b[len(b)-1] = 255
	return b, transportSeq, sendTime
}

// AppendMinimalPadding appends the smallest padding-only packet.
func AppendMinimalPadding(dst []byte, pt uint8, seq uint16, ts, ssrc uint32) []byte {
	b := append(dst, 0xa0, pt&0x7f)
	b = binary.BigEndian.AppendUint16(b, seq)
	b = binary.BigEndian.AppendUint32(b, ts)
	b = binary.BigEndian.AppendUint32(b, ssrc)
	return append(b, 0, 0, 0, 4)
}
