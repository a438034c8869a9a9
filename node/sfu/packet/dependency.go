package packet

import "encoding/binary"

// shortest is the length of a dependency descriptor that has nothing but its mandatory fields.
const shortest = 3

// Dependency is what a forwarder reads of a dependency descriptor (RTP Payload Format For AV1, appendix A).
type Dependency struct {
	Offset      int    // offset, 0: the packet has none
	FrameNumber uint16 // frame number: counts the frames of all layers of an SSRC
	Start       bool   // the first packet of a frame
	End         bool   // the last one
	// Structure is what the packet brings: a key frame begins, and the packets from here on are read by it.
	Structure *Structure
	SID, TID  uint8 // spatial and temporal layer, when the structure is known
	// NeededLayers has bit i set when a receiver of spatial layer i needs the packet, as far as is known.
	NeededLayers uint8
	// ActiveLayers has bit i set when the sender goes on with spatial layer i; 0: it does not say.
	ActiveLayers uint8
}

// Dependency reads the dependency descriptor of the packet b, whose header is h, into d. known is the structure of before; nil: none.
func (h *Header) Dependency(b []byte, d *Dependency, known *Structure) {
	*d = Dependency{}
	if h.dependency == 0 {
		return
	}
	d.Offset, d.NeededLayers = h.dependency, 0xff
	d.Start, d.End = b[d.Offset]&0x80 != 0, b[d.Offset]&0x40 != 0
	id := b[d.Offset] & 0x3f
	d.FrameNumber = binary.BigEndian.Uint16(b[d.Offset+1:])
	r := bits{b: b[d.Offset+shortest : h.dependencyEnd]}
	var flags uint32
	if len(r.b) > 0 {
		flags = r.read(5)
	}
	const structure, active, indications = 0x10, 0x08, 0x04
	if flags&structure != 0 {
		if d.Structure = readStructure(&r); d.Structure == nil {
			d.Structure = new(Structure) // it is a key frame all the same
		}
		known = d.Structure
	}
	if known == nil || known.count == 0 {
		return
	}
	t := &known.templates[(id-known.offset)%mostTemplates]
	if (id-known.offset)%mostTemplates >= known.count {
		return
	}
	d.SID, d.TID, d.NeededLayers = t.sid, t.tid, t.needed
	if flags&active != 0 {
		d.ActiveLayers = known.needed(r.read(int(known.targets)))
	}
	if flags&indications != 0 {
		var present uint32
		for i := range known.targets {
			if r.read(2) != notPresent {
				present |= 1 << i
			}
		}
		if d.NeededLayers = known.needed(present); r.failed {
			d.NeededLayers = 0xff
		}
	}
}

// PatchFrameNumber writes n into the frame number of the packet b.
func (d *Dependency) PatchFrameNumber(b []byte, n uint16) {
	if d.Offset != 0 {
		binary.BigEndian.PutUint16(b[d.Offset+1:], n)
	}
}

// DropDependency makes the dependency descriptor of the packet b, whose header is h, into padding of its header extension
// (RFC 8285 4.1.2).
func (h *Header) DropDependency(b []byte) {
	if h.dependency != 0 {
		clear(b[h.dependencyHead:h.dependencyEnd])
		h.dependency = 0
	}
}
