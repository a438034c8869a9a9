package sfu

import (
	"cmp"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	// maxAudioGap is half a second of packets. No jitter buffer waits for the start of a longer gap.
	maxAudioGap = 25
	// defaultAudioRTT is for a speaker who receives nothing, and so reports no round-trip time. It is low, because a
	// needless retransmission of audio costs little and a late one is useless.
	defaultAudioRTT = 40 * time.Millisecond
)

// requestAudio requests the packets between previous and seq, the newest, if the microphone is forwarded. It does not
// wait for a tick, because every listener's jitter buffer would have to cover that time.
func (u *uplink) requestAudio(enc *encodingState, previous, seq uint16, now time.Time) {
	gap := seq - previous - 1
	if gap == 0 || gap > maxAudioGap || enc.source.gate.paused {
		return
	}
	enc.missing.OnNewest(previous, seq, now)
	u.sendAudioNACK(enc, now)
}

func (u *uplink) sendAudioNACK(enc *encodingState, now time.Time) {
	u.sendNACK(enc, cmp.Or(u.p.RTT(), defaultAudioRTT), now)
}

// sendNACK requests the missing packets of enc. Giving up on video schedules a keyframe request.
func (u *uplink) sendNACK(enc *encodingState, rtt time.Duration, now time.Time) {
	due, gaveUp := enc.missing.Due(now, rtt, u.lost[:0])
	u.lost = due
	if gaveUp && enc.source.kind == room.Video {
		enc.keyframePending = true
	}
	if len(due) == 0 {
		return
	}
	u.counters.NACKsSent += uint64(len(due))
	u.rtcp = packet.AppendRR(u.rtcp[:0], u.p.ssrc, nil)
	u.rtcp = packet.AppendNACK(u.rtcp, u.p.ssrc, enc.ssrc, due)
	u.sendFeedback(enc)
}

// handleNACK answers one NACK pair (packet ID and bitmask) for the outgoing SSRC media.
func (d *downlink) handleNACK(media uint32, first, bitmask uint16, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := d.bySSRC[media]
	if s == nil || !d.connected || d.frozen {
		return
	}
	d.nackedAt = instantOf(now)
	d.pacer.refill(now)
	if !d.limited {
		d.rtxBudget.credit(uint32(d.octets), downlinkRTXBurst)
	}
	d.retransmit(s, first, now)
	for i := range uint16(16) {
		if bitmask>>i&1 != 0 {
			d.retransmit(s, first+1+i, now)
		}
	}
	d.drainPacer(now)
}

// handleNACK answers one NACK pair (packet ID and bitmask) for an encoding.
func (sub *subscription) handleNACK(encoding int, first, bitmask uint16, now time.Time) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.source == nil || encoding < 0 || encoding >= len(sub.streams) {
		return
	}
	sub.retransmit(encoding, first, now)
	for i := range uint16(16) {
		if bitmask>>i&1 != 0 {
			sub.retransmit(encoding, first+1+i, now)
		}
	}
}
