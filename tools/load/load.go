// Package load generates meeting traffic without browsers, and runs the servers under test.
//
// A publisher's traffic matches reference measurements of other servers, so that figures are comparable: VP8 at 30 fps
// with 6 packets of 1050 bytes per frame (1.51 Mbit/s, a keyframe every 3 s and on request), and Opus with 50 packets
// of 90 bytes per second. Packets carry what a node needs: a valid VP8 descriptor with picture IDs, audio levels and
// transport-wide sequence numbers. Payloads carry their send time, so a window counts exactly the packets that were
// sent in it, and every packet gives its latency.
//
// Package bench measures what that traffic costs a node and other servers. This package has the server processes and
// three load patterns: [Crowd] fills a room, [Rush] joins all at once, and [Soak] keeps replacing participants.
package load

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/pion/rtp"
)

// Traffic of one publisher.
const (
	FramesPerSecond  = 30
	PacketsPerFrame  = 6
	VideoPayload     = 1050
	OpusPerSecond    = 50
	OpusPayload      = 90
	PacketsPerSecond = FramesPerSecond*PacketsPerFrame + OpusPerSecond

	payloadOpus    = 111
	payloadVP8     = 100
	payloadAV1     = 41
	extensionLevel = 1
	extensionTCC   = 5
	keyframePeriod = 3 * FramesPerSecond
	firstPictureID = 100
	clockVideo     = 90000
	clockAudio     = 48000
	oneByteProfile = 0xBEDE
	// audioLevelSpeak is 0 dBov, which a node treats as unmeasured. It forwards such audio from any number of senders.
	audioLevelSpeak = 0
	stampOffset     = 16 // payload offset of the send time, past every codec's descriptor
	minStamped      = stampOffset + 8
)

// Publisher generates the packets of one publisher. It is not safe for concurrent use.
type Publisher struct {
	Audio, Video       uint32 // SSRCs
	seqAudio, seqVideo uint16
	tsAudio, tsVideo   uint32
	pictureID          uint16
	tl0                uint8
	twccSeq            uint16
	frames             int
	payload            [VideoPayload]byte
	key                bool
}

// NewPublisher returns a publisher with the given SSRCs whose sequence numbers begin at seq.
func NewPublisher(audio, video uint32, seq uint16) *Publisher {
	return &Publisher{Audio: audio, Video: video, seqVideo: seq, seqAudio: seq, pictureID: firstPictureID, key: true}
}

// RequestKeyframe makes the next frame a keyframe.
func (p *Publisher) RequestKeyframe() { p.key = true }

// Frame returns the packets of the next video frame. now is written into each payload as nanoseconds, for latency.
func (p *Publisher) Frame(now time.Time) [][]byte {
	key := p.key || p.frames%keyframePeriod == 0
	p.key = false
	p.frames++
	p.pictureID = (p.pictureID + 1) & 0x7fff
	p.tl0++
	p.tsVideo += clockVideo / FramesPerSecond
	out := make([][]byte, 0, PacketsPerFrame)
	for i := range PacketsPerFrame {
		b := p.payload[:]
		// RFC 7741 4.2: X, S in the first packet; I, L, T; 15-bit picture id, TL0PICIDX, TID 0.
		b[0] = 0x80
		if i == 0 {
			b[0] |= 0x10
		}
		b[1] = 0xE0
		binary.BigEndian.PutUint16(b[2:], p.pictureID|0x8000)
		b[4] = p.tl0
		b[5] = 0x20
		// RFC 7741 4.3: the P bit is set except in a keyframe, which continues with a start code and 640x360.
		copy(b[6:stampOffset], []byte{1, 0, 0, 0, 0, 0, 0, 0, 0, 0})
		if key {
			copy(b[6:stampOffset], []byte{0x10, 0, 0, 0x9d, 0x01, 0x2a, 0x80, 0x02, 0x68, 0x01})
		}
		binary.BigEndian.PutUint64(b[stampOffset:], uint64(now.UnixNano()))
		h := rtp.Header{Version: 2, PayloadType: payloadVP8, SequenceNumber: p.seqVideo, Timestamp: p.tsVideo, SSRC: p.Video, Marker: i == PacketsPerFrame-1}
		out = append(out, p.packet(h, b))
		p.seqVideo++
	}
	return out
}

// Opus returns the next audio packet.
func (p *Publisher) Opus(now time.Time) []byte {
	var b [OpusPayload]byte
	b[0] = 0x78
	binary.BigEndian.PutUint64(b[stampOffset:], uint64(now.UnixNano()))
	p.tsAudio += clockAudio / OpusPerSecond
	h := rtp.Header{Version: 2, PayloadType: payloadOpus, SequenceNumber: p.seqAudio, Timestamp: p.tsAudio, SSRC: p.Audio}
	p.seqAudio++
	return p.packet(h, b[:], extensionLevel, 0x80|audioLevelSpeak)
}

// packet adds the transport-wide sequence number, and the one-byte extension id, value when given.
func (p *Publisher) packet(h rtp.Header, payload []byte, extension ...byte) []byte {
	h.Extension, h.ExtensionProfile = true, oneByteProfile
	err := h.SetExtension(extensionTCC, binary.BigEndian.AppendUint16(nil, p.twccSeq))
	if len(extension) == 2 {
		err = errors.Join(err, h.SetExtension(extension[0], extension[1:]))
	}
	if err != nil {
		panic(err) // the header is ours
	}
	p.twccSeq++
	raw, err := (&rtp.Packet{Header: h, Payload: payload}).Marshal()
	if err != nil {
		panic(err) // the header is ours
	}
	return raw
}
