package audience

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/media/stage"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	// cardInterval is below the second after which the SFU takes a layer for inactive.
	cardInterval   = 500 * time.Millisecond
	cardPacketSize = 1000
	videoClockRate = 90000
)

var (
	cardSource   = room.Source{VideoType: room.Camera, Encodings: []room.Encoding{{SSRC: cardSSRC}}}
	vp8Format, _ = findFormat(roomFormats, sfu.VP8)
)

// card is the RTP stream that stands in for missing video.
type card struct {
	start, sentAt  time.Time
	seq, pictureID uint16
}

// tick emits a frame if one is due.
func (c *card) tick(now time.Time, emit func([]byte)) {
	if now.Sub(c.sentAt) < cardInterval {
		return
	}
	c.sentAt = now
	c.pictureID++
	descriptor := []byte{0x90, 0x80, 0x80 | byte(c.pictureID>>8), byte(c.pictureID)} // RFC 7741 4.2
	left := len(stage.Card)
	for chunk := range slices.Chunk(stage.Card, cardPacketSize) {
		left -= len(chunk)
		c.seq++
		h := packet.Header{PayloadType: vp8Format.PayloadType, SSRC: cardSSRC, Seq: c.seq, TS: ticks(now.Sub(c.start), videoClockRate), Marker: left == 0}
		emit(newPacket(&h, descriptor, chunk))
		descriptor[0] = 0x80
	}
}
