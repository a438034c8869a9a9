package chaos

import (
	"encoding/binary"
	"encoding/json"
	"strings"
	"sync"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// Media is sparse, since every packet costs real CPU: one audio packet per interval, and one packet per frame in every second one.
const mediaInterval = 100 * time.Millisecond

const (
	payloadOpus, payloadVP8, payloadRTX = 111, 100, 96

	screenSSRC = 30
	// tagOffset is where a payload names its true source, behind the VP8 descriptor and the keyframe header.
	tagOffset = 16
)

// ownSSRCs are the same for all clients: they are scoped to their participant.
var ownSSRCs = participant.SSRCs{Audio: 1, Video: []uint32{10, 11, 12}, RTX: []uint32{20, 21, 22}}

// encoding is one outgoing RTP stream.
type encoding struct {
	ssrc     uint32
	source   string // a0, v0 or v1
	height   int
	seq      uint16
	keyframe bool
}

// sender encodes as a browser does: only the layers that the node asks for, and keyframes on request.
type sender struct {
	mu        sync.Mutex
	transport *participant.Transport
	encodings []encoding
	maxHeight map[string]int // by source; without an entry there is no limit
	ticks     uint32
}

func newSender() *sender { return &sender{maxHeight: map[string]int{}} }

func (s *sender) onBridge(raw []byte) {
	var m struct {
		Class     string `json:"colibriClass"`
		Source    string `json:"sourceName"`
		MaxHeight int    `json:"maxHeight"`
	}
	if json.Unmarshal(raw, &m) != nil || m.Class != "SenderSourceConstraints" {
		return
	}
	_, source, _ := strings.Cut(m.Source, "-")
	s.mu.Lock()
	defer s.mu.Unlock()
	s.maxHeight[source] = m.MaxHeight
}

// newSession forgets the limits of the previous media session.
func (s *sender) newSession() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.maxHeight)
}

func (s *sender) onRTCP(compound []byte) {
	packets, _ := rtcp.Unmarshal(compound) // what cannot be read asks for nothing
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range packets {
		if pli, ok := p.(*rtcp.PictureLossIndication); ok {
			for i := range s.encodings {
				s.encodings[i].keyframe = s.encodings[i].keyframe || s.encodings[i].ssrc == pli.MediaSSRC
			}
		}
	}
}

func (s *sender) send(transport *participant.Transport, endpoint string, want intent) {
	s.mu.Lock()
	if s.transport != transport {
		s.transport = transport
		s.encodings = []encoding{{ssrc: ownSSRCs.Audio, source: "a0"}, {ssrc: screenSSRC, source: "v1", height: 720, keyframe: true}}
		for i, ssrc := range ownSSRCs.Video {
			s.encodings = append(s.encodings, encoding{ssrc: ssrc, source: "v0", height: 180 << i, keyframe: true})
		}
	}
	s.ticks++
	var packets [][]byte
	for i := range s.encodings {
		switch e := &s.encodings[i]; {
		case e.source == "a0":
			packets = append(packets, e.audio(endpoint, s.ticks, want.microphone))
		case !s.active(e, want):
			e.keyframe = true
		case s.ticks%2 == 0:
			packets = append(packets, e.video(endpoint, s.ticks))
		}
	}
	s.mu.Unlock()
	for _, p := range packets {
		_ = transport.WriteRTP(p) // it fails while the session connects
	}
}

func (s *sender) active(e *encoding, want intent) bool {
	limit, limited := s.maxHeight[e.source]
	switch {
	case e.source == "v0" && !want.camera, e.source == "v1" && !want.screen, limited && limit == 0:
		return false
	case !limited || limit < 0 || e.source == "v1":
		return true
	}
	return e.height <= max(limit, 180)
}

// audio returns an Opus packet. A muted microphone sends silence, and an open one pauses, or it would count as noise.
func (e *encoding) audio(endpoint string, tick uint32, open bool) []byte {
	level := byte(127)
	switch {
	case open && (tick+uint32(endpoint[0]))%30 < 20:
		level = 0x80 | 30
	case open:
		level = 65 // background noise
	}
	h := rtp.Header{PayloadType: payloadOpus, Timestamp: tick * 4800}
	if err := h.SetExtension(1, []byte{level}); err != nil {
		panic(err)
	}
	return e.packet(h, [tagOffset]byte{0x78}, endpoint)
}

// video returns a VP8 frame (RFC 7741).
func (e *encoding) video(endpoint string, tick uint32) []byte {
	head := [tagOffset]byte{0x90, 0xe0, 0x80 | byte(e.seq>>8), byte(e.seq), byte(e.seq), 0x20, 1}
	if e.keyframe {
		e.keyframe = false
		copy(head[6:], []byte{0x10, 0, 0, 0x9d, 0x01, 0x2a})
	}
	binary.LittleEndian.PutUint16(head[12:], uint16(e.height*16/9))
	binary.LittleEndian.PutUint16(head[14:], uint16(e.height))
	return e.packet(rtp.Header{PayloadType: payloadVP8, Timestamp: tick * 9000, Marker: true}, head, endpoint)
}

func (e *encoding) packet(h rtp.Header, head [tagOffset]byte, endpoint string) []byte {
	h.Version, h.SSRC, h.SequenceNumber = 2, e.ssrc, e.seq
	e.seq++
	raw, err := (&rtp.Packet{Header: h, Payload: append(head[:], endpoint+"-"+e.source...)}).Marshal()
	if err != nil {
		panic(err)
	}
	return raw
}
