package sfu

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtp"
)

// encoderConfig is how a browser encodes a camera for which it has signaled three SSRCs.
type encoderConfig struct {
	codec     Codec
	heights   []int // lowest first
	simulcast bool  // one SSRC per height; otherwise they are spatial layers on the first SSRC
	fullSVC   bool  // spatial layers reference each other in every frame (L3T3), not only in keyframes (L3T3_KEY)
}

// layeredEncoder models libwebrtc's encoders with three temporal layers. Every payload names its entry in frames, so that
// a layeredDecoder can tell what it depends on.
type layeredEncoder struct {
	*client
	config      encoderConfig
	active      int  // layers that the uplink has bandwidth for
	announce    bool // active has changed since the last base-layer frame
	keyframeDue [3]bool
	phase       [3]int    // frames since the last keyframe, per SSRC
	references  [3][2]int // per layer, the last frames of temporal layers 0 and 1
	frames      []encodedFrame
	plis        []uint32

	throttled bool // like libwebrtc, it takes one PLI per 300 ms and answers on all SSRCs
	lastPLI   time.Time
}

// encodedFrame is one layer of one picture.
type encodedFrame struct {
	height     int
	pictureID  uint16
	references []int
}

const layeredFrameInterval = 40 * time.Millisecond

// layerBitrateOf is the payload bitrate of a layer: 97, 389 and 1555 kbit/s for 180p, 360p and 720p.
func layerBitrateOf(height int) int { return 3 * height * height }

// configure restarts the encoder.
func (e *layeredEncoder) configure(c encoderConfig) {
	e.config, e.active, e.keyframeDue = c, len(c.heights), [3]bool{true, true, true}
}

// setActive stops or resumes the upper layers. Only full SVC can resume one without a keyframe.
func (e *layeredEncoder) setActive(n int) {
	e.keyframeDue[0] = e.keyframeDue[0] || n > e.active && !e.config.fullSVC
	e.active, e.announce = n, true
}

// play encodes and sends for d.
func (e *layeredEncoder) play(d time.Duration) {
	for range d / layeredFrameInterval {
		e.send(e.encode()...)
		e.r.wait(layeredFrameInterval)
	}
}

// encode returns the packets of the next picture.
func (e *layeredEncoder) encode() (packets [][]byte) {
	for _, ssrc := range e.egress.takePLIs(e.r.t) {
		switch {
		case !e.throttled:
			e.keyframeDue[ssrc-cameraSSRC(0)] = true
		case e.r.now.Sub(e.lastPLI) >= 300*time.Millisecond:
			e.keyframeDue, e.lastPLI = [3]bool{true, true, true}, e.r.now
		}
		e.plis = append(e.plis, ssrc)
	}
	if !e.config.simulcast {
		return e.encodeSSRC(0, e.config.heights, e.active)
	}
	for i := range e.active {
		packets = append(packets, e.encodeSSRC(i, e.config.heights[i:i+1], 1)...)
	}
	return packets
}

// layerPacket describes one of the two packets of a frame.
type layerPacket struct {
	encoding, sid, tid int
	key, start         bool
	announce           bool  // it carries the active layers
	heights            []int // of all spatial layers of its SSRC
	active             int
}

func (e *layeredEncoder) encodeSSRC(encoding int, heights []int, active int) (packets [][]byte) {
	key := e.keyframeDue[encoding]
	if key {
		e.keyframeDue[encoding], e.phase[encoding] = false, 0
	}
	phase := e.phase[encoding] % 4
	tid := int(temporalPattern[phase])
	e.phase[encoding]++
	e.ts[encoding] += 3600
	e.pictureID[encoding]++
	announce := key || e.announce && tid == 0
	e.announce = e.announce && !announce
	for sid, height := range heights[:active] {
		id, last := len(e.frames), &e.references[encoding+sid]
		f := encodedFrame{height: height, pictureID: e.pictureID[encoding]}
		switch {
		case key:
		case phase == 3:
			f.references = append(f.references, last[1])
		default:
			f.references = append(f.references, last[0])
		}
		if sid > 0 && (key || e.config.fullSVC) {
			f.references = append(f.references, id-1)
		}
		if tid < 2 {
			last[tid] = id
		}
		e.frames = append(e.frames, f)
		for _, start := range []bool{true, false} {
			p := layerPacket{encoding, sid, tid, key, start, announce && start && sid == 0, heights, active}
			packets = append(packets, e.packetize(p, id, layerBitrateOf(height)/8/25/2))
		}
		e.frameNum[encoding]++
	}
	return packets
}

// packetize builds a packet whose payload ends with the frame's ID.
func (e *layeredEncoder) packetize(p layerPacket, id, size int) []byte {
	h := rtp.Header{
		Version: 2, PayloadType: payloadType(e.config.codec), SSRC: cameraSSRC(p.encoding),
		SequenceNumber: e.seq[p.encoding], Timestamp: e.ts[p.encoding], Marker: !p.start && p.sid == p.active-1,
	}
	e.seq[p.encoding]++
	var payload []byte
	switch pictureID := e.pictureID[p.encoding] | 0x8000; e.config.codec {
	case VP8:
		payload = p.headerVP8(pictureID)
	case VP9:
		payload = p.headerVP9(pictureID)
	default:
		payload = []byte{0x10}
		h.Extension, h.ExtensionProfile = true, rtp.ExtensionProfileTwoByte
		if err := h.SetExtension(11, p.dependencyDescriptor(e.frameNum[p.encoding], e.config.fullSVC)); err != nil {
			e.r.t.Fatal(err)
		}
	}
	return e.marshal(h, binary.BigEndian.AppendUint32(append(payload, make([]byte, size)...), uint32(id)))
}

func bitIf(set bool, bit byte) byte {
	if set {
		return bit
	}
	return 0
}

func (p layerPacket) headerVP8(pictureID uint16) []byte {
	b := []byte{0x80 | bitIf(p.start, 0x10), 0xa0, byte(pictureID >> 8), byte(pictureID), byte(p.tid << 6), bitIf(!p.key, 1), 0, 0, 0x9d, 1, 0x2a}
	b = binary.LittleEndian.AppendUint16(b, uint16(p.heights[0]*16/9))
	return binary.LittleEndian.AppendUint16(b, uint16(p.heights[0]))
}

// headerVP9 lists only the active layers in the scalability structure, as libwebrtc does.
func (p layerPacket) headerVP9(pictureID uint16) []byte {
	first := 0xa0 | bitIf(!p.key, 0x40) | bitIf(p.start, 0x08) | bitIf(!p.start, 0x04) | bitIf(p.announce, 0x02)
	b := []byte{first, byte(pictureID >> 8), byte(pictureID), byte(p.tid<<5 | p.sid<<1), 0}
	if p.announce {
		b = append(b, byte(p.active-1)<<5|0x10)
		for _, height := range p.heights[:p.active] {
			b = binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(b, uint16(height*16/9)), uint16(height))
		}
	}
	return b
}

// dependencyDescriptor uses four templates per spatial layer: one for keyframes and one for each temporal layer. There
// is one decode target per spatial layer.
func (p layerPacket) dependencyDescriptor(frameNumber uint16, fullSVC bool) []byte {
	template := 4*p.sid + 1 + p.tid
	if p.key {
		template = 4 * p.sid
	}
	b := []byte{bitIf(p.start, 0x80) | bitIf(!p.start, 0x40) | byte(template), byte(frameNumber >> 8), byte(frameNumber)}
	if !p.announce {
		return b
	}
	w, layers := &bitWriter{}, len(p.heights)
	w.put(1, uint32(bitIf(p.key, 1)), 1, 0, 0, 0)
	if p.key {
		w.put(6, 0) // template ID offset
		w.put(5, uint32(layers-1))
		for sid := range layers {
			w.put(2, 0, 1, 1, 2+uint32(bitIf(sid == layers-1, 1)))
		}
		for i := range 4 * layers {
			for target := range layers {
				w.put(2, uint32(bitIf(target == i/4 || target > i/4 && (fullSVC || i%4 == 0), 2)))
			}
		}
		w.put(4*layers, 0)       // frame differences
		w.put(1+(layers-1)/2, 0) // no chains
		w.put(1, 1)
		for _, height := range p.heights {
			w.put(16, uint32(height*16/9-1), uint32(height-1))
		}
	}
	w.put(layers, 1<<p.active-1)
	return append(b, w.b...)
}

// layeredDecoder decodes what a client receives of a layeredEncoder.
type layeredDecoder struct {
	*client
	from       *layeredEncoder
	parts      map[int]int    // packets received, by frame
	pictureIDs map[int]uint16 // of the decoded frames, as received
	nextSeq    uint16
}

// playback is what a layeredDecoder showed in some period.
type playback struct {
	heights []int // of each picture
	gaps    int   // in the sequence numbers
	octets  int
}

func (e *layeredEncoder) newDecoder(c *client) *layeredDecoder {
	return &layeredDecoder{client: c, from: e, parts: map[int]int{}, pictureIDs: map[int]uint16{}}
}

// decode consumes the packets received since the last call. A picture is shown at its marker bit if everything that it
// references was decoded. VP9 names references by the distance of their picture IDs.
func (d *layeredDecoder) decode(t testing.TB) (p playback) {
	for _, m := range d.egress.takeRTP(t) {
		if m.isRTX || m.codec == Opus || len(m.Payload) == 0 {
			continue
		}
		if len(d.parts) > 0 && m.SequenceNumber != d.nextSeq {
			p.gaps++
		}
		d.nextSeq = m.SequenceNumber + 1
		p.octets += len(m.Payload)
		id := int(binary.BigEndian.Uint32(m.Payload[len(m.Payload)-4:]))
		f := d.from.frames[id]
		d.parts[id]++
		if d.parts[id] < 2 || slices.ContainsFunc(f.references, func(ref int) bool {
			received, decoded := d.pictureIDs[ref]
			return !decoded || m.codec == VP9 && (m.vp9.PictureID-received)&0x7fff != f.pictureID-d.from.frames[ref].pictureID
		}) {
			continue
		}
		d.pictureIDs[id] = m.vp9.PictureID
		if m.Marker {
			p.heights = append(p.heights, f.height)
		}
	}
	return p
}

// steadyAt reports whether exactly the given number of pictures were shown, all at one height and without gaps.
func (p playback) steadyAt(height, pictures int) bool {
	return p.gaps == 0 && slices.Equal(p.heights, slices.Repeat([]int{height}, pictures))
}
