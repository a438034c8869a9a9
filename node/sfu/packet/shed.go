package packet

import "encoding/binary"

const (
	typeApp  = 204 // RFC 3550 6.7
	shedName = "SHED"
	shedSize = 16
)

// ShedNotice tells the next node which layers of a video source a congested link does not carry. It is an RTCP APP packet.
type ShedNotice struct {
	Sender uint32 // SSRC of the node that sends the notice
	Time   uint32 // its clock in milliseconds, which orders its notices
	Layers uint8  // bit i: layer i is shed
}

// Append appends the notice to dst.
func (n ShedNotice) Append(dst []byte) []byte {
	dst = append(dst, 0x80, typeApp, 0, shedSize/4)
	dst = binary.BigEndian.AppendUint32(dst, n.Sender)
	dst = append(dst, shedName...)
	dst = binary.BigEndian.AppendUint32(dst, n.Time)
	return append(dst, n.Layers, 0, 0, 0)
}

// ShedNotice returns the notice in p, if p is one.
func (p *RTCP) ShedNotice() (ShedNotice, bool) {
	if p.Type != typeApp || p.Count != 0 || len(p.Body) < shedSize || string(p.Body[4:8]) != shedName {
		return ShedNotice{}, false
	}
	return ShedNotice{binary.BigEndian.Uint32(p.Body), binary.BigEndian.Uint32(p.Body[8:]), p.Body[12]}, true
}
