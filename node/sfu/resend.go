package sfu

import (
	"encoding/binary"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	soundsKept = 128         // packets: half a second of five speakers
	soundAge   = time.Second // after which no jitter buffer waits for one
	mostResent = 3           // times that one packet goes again
	keepFor    = time.Minute // after the last NACK of sound
)

// soundCache is the last sound that went to a receiver who asks for some again. Sound has no RTX stream, and an SRTP index is sealed only
// once, so the sealed packets are kept.
type soundCache struct {
	ring     [soundsKept]sentSound
	next     int
	asked    stamp
	searches int // since the last packet was kept: one RTCP packet can ask for thousands
}

type sentSound struct {
	sealed      []byte
	transport   int // offset of its transport-wide sequence number, which is in clear
	sent, again stamp
	times       int
}

// keep returns where the next packet of sound is to be kept, nil when the receiver has not asked for any lately.
func (d *downlink) keep(h *packet.Header, now time.Time) *[]byte {
	c := d.sounds
	if c == nil || c.asked.age(now) > keepFor {
		d.sounds = nil
		return nil
	}
	e := &c.ring[c.next]
	c.next, c.searches = (c.next+1)%soundsKept, 0
	*e = sentSound{sealed: e.sealed[:0], transport: h.TransportSeq, sent: stampOf(now)}
	return &e.sealed
}

// find returns a packet, nil when it is not kept.
func (c *soundCache) find(ssrc uint32, seq uint16) *sentSound {
	if c.searches++; c.searches > soundsKept {
		return nil
	}
	for i := range c.ring {
		if b := c.ring[i].sealed; len(b) > 0 && binary.BigEndian.Uint16(b[2:]) == seq && binary.BigEndian.Uint32(b[8:]) == ssrc {
			return &c.ring[i]
		}
	}
	return nil
}

// resend answers a NACK of sound. The first one begins the cache: most receivers never need one.
func (d *downlink) resend(s *slot, seq uint16, now time.Time) {
	if d.sounds == nil {
		d.sounds = new(soundCache)
	}
	d.sounds.asked = stampOf(now)
	e := d.sounds.find(s.ssrc, seq)
	if e == nil || e.times == mostResent || e.sent.age(now) > soundAge || e.again.age(now) < d.repeatsApart() || d.line.Overusing() {
		d.counters.RetransmitsRefused++
		return
	}
	if e.transport != 0 {
		d.line.OnRetransmit(binary.BigEndian.Uint16(e.sealed[e.transport:]))
	}
	e.again, e.times = stampOf(now), e.times+1
	d.counters.Retransmitted++
	d.spend(len(e.sealed))
	if err := d.p.out.Resend(e.sealed); err != nil {
		d.counters.SendErrors++
	}
}
