package sfu

import (
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/rewrite"
)

// videoInfo holds the payload descriptor and dependency descriptor of a video packet. It is zero for other packets.
type videoInfo struct {
	packet.Descriptor
	dependency packet.Dependency
}

// parse reads packet b, whose header is h and whose payload starts at offset. structure is the stream's template
// structure, or nil if none is known yet.
func (v *videoInfo) parse(c Codec, b []byte, h *packet.Header, offset int, structure *packet.Structure) error {
	end := h.End + offset - h.Payload
	switch c {
	case VP8:
		return packet.ParseVP8(b, offset, end, &v.Descriptor)
	case VP9:
		return packet.ParseVP9(b, offset, end, &v.Descriptor)
	case H264:
		return packet.ParseH264(b, offset, end, &v.Descriptor)
	case AV1:
		if err := packet.ParseAV1(b, offset, end, &v.Descriptor); err != nil {
			return err
		}
		h.Dependency(b, &v.dependency, structure)
		if d := &v.dependency; d.Offset != 0 {
			v.Start, v.End, v.Keyframe = d.Start, d.End, d.Start && d.Structure != nil
			v.SID, v.TID = d.SID, d.TID
			if d.Structure != nil {
				v.Sizes = d.Structure.Sizes
			}
		}
	}
	return nil
}

// rewriteInput returns the fields of a packet that the rewriter needs.
func (v *videoInfo) rewriteInput(h *packet.Header) rewrite.Packet {
	return rewrite.Packet{Seq: h.Seq, TS: h.TS, PictureID: v.PictureID, TL0: v.TL0, FrameNumber: v.dependency.FrameNumber, PaddingOnly: h.PaddingOnly()}
}

// patch writes the rewritten picture ID, TL0PICIDX and frame number into b.
func (v *videoInfo) patch(b []byte, m *rewrite.Mapped) {
	v.Patch(b, m.PictureID, m.TL0)
	v.dependency.PatchFrameNumber(b, m.FrameNumber)
}
