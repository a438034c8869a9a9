package packet

import "encoding/binary"

// OSNSize is the length of the original sequence number that stands before the payload of a retransmission (RFC 4588 4).
const OSNSize = 2

// UnwrapRTX turns the retransmission b, whose header is h, in place into the packet that it carries: payload type and SSRC
// become pt and ssrc, the sequence number becomes the original one. It returns the original packet, which is a part of
// b, and false when b carries none (a probe of padding alone).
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

// AppendRTX appends to dst a retransmission of the packet b, whose payload starts at offset payload: payload type pt, osn as
// original sequence number. Sequence number, timestamp and SSRC are still those of b; what stands in the payload of b
// stands [OSNSize] bytes later.
func AppendRTX(dst, b []byte, payload int, pt uint8, osn uint16) []byte {
	at := len(dst)
	dst = append(dst, b[:payload]...)
	dst = binary.BigEndian.AppendUint16(dst, osn)
	dst = append(dst, b[payload:]...)
	dst[at+1] = b[1]&0x80 | pt&0x7f
	return dst
}

// PaddingSize is how long a packet of [AppendPadding] is.
const PaddingSize = 12 + 4 + 8 + 255

// AppendPadding appends a packet that has nothing but padding, with room for a transport-wide sequence number and an abs-send-time when e has
// ids for them. It returns their offsets.
func AppendPadding(dst []byte, e Extensions, pt uint8, seq uint16, ts, ssrc uint32) (b []byte, transportSeq, sendTime int) {
	at := len(dst)
	b = append(dst, 0xb0, pt&0x7f)
	b = binary.BigEndian.AppendUint16(b, seq)
	b = binary.BigEndian.AppendUint32(b, ts)
	b = binary.BigEndian.AppendUint32(b, ssrc)
	b = binary.BigEndian.AppendUint32(b, oneByte<<16|2)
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

// AppendMinimalPadding appends the smallest packet that has nothing but padding.
func AppendMinimalPadding(dst []byte, pt uint8, seq uint16, ts, ssrc uint32) []byte {
	b := append(dst, 0xa0, pt&0x7f)
	b = binary.BigEndian.AppendUint16(b, seq)
	b = binary.BigEndian.AppendUint32(b, ts)
	b = binary.BigEndian.AppendUint32(b, ssrc)
	return append(b, 0, 0, 0, 4)
}
