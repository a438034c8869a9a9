package sfu

import "github.com/pion/rtp"

// offered lists the payload types of every test room.
var offered = []Format{{111, Opus, 0}, {100, VP8, 96}, {101, VP9, 97}, {107, H264, 99}, {41, AV1, 42}}

func payloadType(c Codec) uint8 {
	for _, f := range offered {
		if f.Codec == c {
			return f.PayloadType
		}
	}
	return 0
}

// codecPacket builds packet i of a three-packet frame for a codec other than VP8.
func (p *client) codecPacket(layer, i int, key bool) []byte {
	h := rtp.Header{
		Version: 2, PayloadType: payloadType(p.codec), SSRC: cameraSSRC(layer),
		SequenceNumber: p.seq[layer], Timestamp: p.ts[layer], Marker: i == 2,
	}
	p.seq[layer]++
	var body []byte
	switch p.codec {
	case VP9:
		body = p.payloadVP9(layer, i, key)
	case H264:
		body = p.payloadH264(layer, i, key)
	case AV1:
		body = p.payloadAV1(layer, i, key)
		d := []byte{0xc0, byte(p.frameNum[layer] >> 8), byte(p.frameNum[layer])} // a one-packet frame
		p.frameNum[layer]++
		if key && i == 0 {
			d = append(d, 0x80, 0x00, 0x3a, 0x8e, 0x10, 0x49, 0xfc)
		}
		if err := h.SetExtension(11, d); err != nil {
			p.r.t.Fatal(err)
		}
	}
	return p.marshal(h, append(body, p.tail...))
}

// payloadVP9 returns the payload of spatial layer i. In keyframes the upper layers reference only the lower ones, as in
// L3T3_KEY.
func (p *client) payloadVP9(layer, i int, key bool) []byte {
	pic := p.pictureID[layer] & 0x7fff
	if p.noSpatialLayers {
		part := layerPacket{key: key, start: i == 0, announce: key && i == 0, heights: []int{180 << layer}, active: 1}
		head := part.headerVP9(pic | 0x8000)
		head[0], head[4] = head[0]&^bitIf(i == 1, 0x04), byte(pic) // only the third packet ends the frame
		return append(head, byte(i), p.n, byte(layer))
	}
	first, above := byte(0xac), byte(0) // I, L, B, E
	if !key {
		first |= 0x40
	} else if i > 0 {
		above = 1
	}
	head := []byte{first, byte(pic>>8) | 0x80, byte(pic), byte(i<<1) | above, byte(pic)}
	if key && i == 0 {
		head[0] |= 2
		head = append(head, 2<<5|0x10)
		for s := range 3 {
			w, h := 320<<s, 180<<s
			head = append(head, byte(w>>8), byte(w), byte(h>>8), byte(h))
		}
	}
	return append(head, byte(i), p.n, byte(layer))
}

// payloadH264 returns part i of a frame: a parameter set and two slices for a keyframe, otherwise three slices.
func (p *client) payloadH264(layer, i int, key bool) []byte {
	unit := byte(0x41)
	if key {
		unit = []byte{0x67, 0x65, 0x65}[i]
	}
	return []byte{unit, p.n, byte(layer)}
}

func (p *client) payloadAV1(layer, i int, key bool) []byte {
	first := byte(0x10)
	if key && i == 0 {
		first |= 8
	}
	return []byte{first, p.n, byte(layer)}
}
