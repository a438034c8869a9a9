package sfu

import (
	"encoding/binary"
	"time"
)

const (
	audioCacheSize      = 128                    // packets; half a second of five speakers
	maxAudioAge         = time.Second            // no jitter buffer waits longer
	maxAudioQueue       = 150 * time.Millisecond // behind a longer queue a retransmission would come too late
	maxAudioRetransmits = 3                      // per packet
	audioCacheTimeout   = time.Minute            // since the last audio NACK
)

// audioCache holds the latest audio packets sent to a receiver that sends NACKs for audio. Audio has no RTX stream and
// an SRTP index must be protected only once, so the cache stores protected packets.
type audioCache struct {
	ring     [audioCacheSize]sentAudio
	next     int
	lastNACK instant
	searches int // since the last insertion; bounded because one RTCP packet can NACK thousands
}

type sentAudio struct {
	protected               []byte
	twccOffset              int // of the TWCC sequence number, which is not encrypted
	sentAt, retransmittedAt instant
	retransmits             int
}

// nextAudioCacheEntry returns the buffer in which to keep the next audio packet, or nil if the receiver has sent no
// audio NACK recently.
func (d *downlink) nextAudioCacheEntry(in *inbound, now time.Time) *[]byte {
	c := d.audioCache
	if c == nil || c.lastNACK.age(now) > audioCacheTimeout {
		d.audioCache = nil
		return nil
	}
	e := &c.ring[c.next]
	c.next, c.searches = (c.next+1)%audioCacheSize, 0
	*e = sentAudio{protected: e.protected[:0], sentAt: instantOf(now)}
	if !in.late { // the NACK for a gap that arose before this node says nothing about the downlink
		e.twccOffset = in.header.TransportSeq
	}
	return &e.protected
}

// find returns a cached packet, or nil.
func (c *audioCache) find(ssrc uint32, seq uint16) *sentAudio {
	c.searches++
	if c.searches > audioCacheSize {
		return nil
	}
	for i := range c.ring {
		if b := c.ring[i].protected; len(b) > 0 && binary.BigEndian.Uint16(b[2:]) == seq && binary.BigEndian.Uint32(b[8:]) == ssrc {
			return &c.ring[i]
		}
	}
	return nil
}

// retransmitAudio answers an audio NACK. The first one creates the cache, because most receivers never need it.
func (d *downlink) retransmitAudio(s *slot, seq uint16, now time.Time) {
	if d.audioCache == nil {
		d.audioCache = new(audioCache)
	}
	d.audioCache.lastNACK = instantOf(now)
	e := d.audioCache.find(s.ssrc, seq)
	if e == nil || e.retransmits == maxAudioRetransmits || e.sentAt.age(now) > maxAudioAge ||
		e.retransmittedAt.age(now) < d.minRetransmitInterval() || d.estimator.QueueDelay() > maxAudioQueue {
		d.counters.RetransmitsRefused++
		return
	}
	if e.twccOffset != 0 && !d.estimator.IgnoresAudio() {
		d.estimator.OnRetransmit(binary.BigEndian.Uint16(e.protected[e.twccOffset:]))
	}
	e.retransmittedAt, e.retransmits = instantOf(now), e.retransmits+1
	d.counters.Retransmitted++
	d.pacer.charge(len(e.protected))
	if err := d.p.out.Resend(e.protected); err != nil {
		d.counters.SendErrors++
	}
}
