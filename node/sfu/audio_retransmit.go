package sfu

import (
	"encoding/binary"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	audioCacheSize      = 128         // packets: half a second of five speakers
	maxAudioAge         = time.Second // after which no jitter buffer waits for one
	maxAudioRetransmits = 3           // times that one packet goes again
	audioCacheTimeout   = time.Minute // after the last NACK of sound
)

// audioCache is the last sound that went to a receiver who asks for some again. Sound has no RTX stream, and an SRTP index is sealed only
// once, so the sealed packets are kept.
type audioCache struct {
	ring     [audioCacheSize]sentAudio
	next     int
	lastNACK instant
	searches int // since the last packet was kept: one RTCP packet can ask for thousands
}

type sentAudio struct {
	protected               []byte
	twccOffset              int // offset of its transport-wide sequence number, which is in clear
	sentAt, retransmittedAt instant
	retransmits             int
}

// nextAudioCacheEntry returns where the next packet of sound is to be kept, nil when the receiver has not asked for any lately.
func (d *downlink) nextAudioCacheEntry(h *packet.Header, now time.Time) *[]byte {
	c := d.audioCache
	if c == nil || c.lastNACK.age(now) > audioCacheTimeout {
		d.audioCache = nil
		return nil
	}
	e := &c.ring[c.next]
	c.next, c.searches = (c.next+1)%audioCacheSize, 0
	*e = sentAudio{protected: e.protected[:0], twccOffset: h.TransportSeq, sentAt: instantOf(now)}
	return &e.protected
}

// find returns a packet, nil when it is not kept.
func (c *audioCache) find(ssrc uint32, seq uint16) *sentAudio {
	if c.searches++; c.searches > audioCacheSize {
		return nil
	}
	for i := range c.ring {
		if b := c.ring[i].protected; len(b) > 0 && binary.BigEndian.Uint16(b[2:]) == seq && binary.BigEndian.Uint32(b[8:]) == ssrc {
			return &c.ring[i]
		}
	}
	return nil
}

// retransmitAudio answers a NACK of sound. The first one begins the cache: most receivers never need one.
func (d *downlink) retransmitAudio(s *slot, seq uint16, now time.Time) {
	if d.audioCache == nil {
		d.audioCache = new(audioCache)
	}
	d.audioCache.lastNACK = instantOf(now)
	e := d.audioCache.find(s.ssrc, seq)
	if e == nil || e.retransmits == maxAudioRetransmits || e.sentAt.age(now) > maxAudioAge || e.retransmittedAt.age(now) < d.minRetransmitInterval() || d.estimator.Overusing() {
		d.counters.RetransmitsRefused++
		return
	}
	if e.twccOffset != 0 {
		d.estimator.OnRetransmit(binary.BigEndian.Uint16(e.protected[e.twccOffset:]))
	}
	e.retransmittedAt, e.retransmits = instantOf(now), e.retransmits+1
	d.counters.Retransmitted++
	d.chargePacer(len(e.protected))
	if err := d.p.out.Resend(e.protected); err != nil {
		d.counters.SendErrors++
	}
}
