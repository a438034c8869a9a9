package sfu

import (
	"encoding/binary"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// handleTWCC feeds transport-wide congestion control feedback to the bandwidth estimator (BWE).
func (d *downlink) handleTWCC(body []byte, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.counters.Feedback++
	d.twccAt = instantOf(now)
	before := d.estimator.Estimate()
	if len(body) < 8 || !d.estimator.OnFeedback(body[8:], now) {
		d.counters.MalformedRTCP++
	}
	if d.estimator.OutageEnded() {
		d.outages.Add(1)
		d.resyncVideo(true, now)
	}
	d.updateRedundancy(now)
	d.applyEstimate(before, now)
}

// stampExtensions writes the TWCC sequence number and abs-send-time at the given offsets, where 0 means absent. It also
// reports the packet to the bandwidth estimator and the pacer.
func (d *downlink) stampExtensions(b []byte, twccOffset, sendTimeOffset int, absSendTime uint32, now time.Time) {
	isAudio, size := b[1]&0x7f == d.p.settings.audio, len(b)+packetOverheadBytes
	if twccOffset != 0 && isAudio && d.estimator.IgnoresAudio() { // its number would be reported as lost
		packet.DropTransportSeq(b, twccOffset)
		twccOffset = 0
	}
	if twccOffset == 0 {
		d.estimator.OnUnnumberedSent(size, now)
	} else {
		packet.PatchTransportSeq(b, twccOffset, d.nextTWCCSeq)
		d.estimator.OnPacketSent(d.nextTWCCSeq, size, now)
		d.estimator.SetStream(d.nextTWCCSeq, binary.BigEndian.Uint32(b[8:]), isAudio)
		d.nextTWCCSeq++
	}
	if d.isPaced(twccOffset) {
		d.pacer.charge(len(b))
	}
	if sendTimeOffset != 0 {
		packet.PatchSendTime(b, sendTimeOffset, absSendTime)
	}
}

// sendTWCC sends transport-wide feedback for the client's congestion control.
func (o *localIngest) sendTWCC(now time.Time) {
	for range 4 {
		if !o.recorder.Due(now) {
			return
		}
		o.rtcp = packet.AppendRR(o.rtcp[:0], o.up.p.ssrc, nil)
		o.rtcp = o.recorder.AppendFeedback(o.rtcp, o.mediaSSRC, now)
		o.send()
	}
}
