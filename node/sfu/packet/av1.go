package packet

import "errors"

// ErrAV1 is returned for an empty AV1 payload.
var ErrAV1 = errors.New("av1 payload: too short")

// ParseAV1 reads the aggregation header of the AV1 payload b[at:end] into d (RTP Payload Format For AV1, 4.4). Its N
// bit identifies a keyframe when there is no dependency descriptor.
func ParseAV1(b []byte, at, end int, d *Descriptor) error {
	*d = Descriptor{}
	if at < 0 || end > len(b) || at >= end {
		return ErrAV1
	}
	d.Keyframe = b[at]&0x88 == 0x08 // N without Z
	return nil
}
