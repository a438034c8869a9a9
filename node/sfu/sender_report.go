package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// senderReport maps an encoding's RTP timestamps to the local clock.
type senderReport struct {
	at    time.Time
	rtp   uint32
	valid bool
}

// recordSenderReport learns the sender's clock from a sender report. If the report is to be relayed, it returns the
// encoding and its forwarding table.
func (u *uplink) recordSenderReport(ssrc uint32, ntp uint64, rtp uint32, now time.Time) (*encodingState, *forwardingTable) {
	u.mu.Lock()
	defer u.mu.Unlock()
	s, ok := u.streams[ssrc]
	if !ok || s.rtx {
		return nil, nil
	}
	s.encoding.stats.OnSenderReport(packet.ShortNTP(ntp), now)
	at := u.offset.toLocal(packet.FromNTP(ntp), now)
	withLock(&s.encoding.mu, func() { s.encoding.report = senderReport{at: at, rtp: rtp, valid: true} })
	t := s.encoding.source.table.Load()
	if len(t.subscriptions) == 0 || now.Sub(s.encoding.reportRelayedAt) < relayedReportInterval {
		return nil, nil
	}
	s.encoding.reportRelayedAt = now
	return s.encoding, t
}

// clockOffset is the difference between the local clock and a sender's. All streams of a sender share it.
type clockOffset struct {
	offset time.Duration
	known  bool
}

// toLocal converts senderTime, from a report that arrived at now, to the local clock. The fastest report sets the
// offset. Slower ones move it gradually, to follow clock drift.
func (c *clockOffset) toLocal(senderTime, now time.Time) time.Time {
	sample := now.Sub(senderTime)
	switch d := sample - c.offset; {
	case !c.known || d < 0 || d > 5*time.Second:
		c.offset, c.known = sample, true
	default:
		c.offset += d / 32
	}
	return senderTime.Add(c.offset)
}

// sendSenderReport sends an RTCP SR for s with the current time and the RTP timestamp of a sample captured now.
func (d *downlink) sendSenderReport(s *slot, now time.Time) {
	from, _ := s.stream.Running()
	offset, last := s.stream.TimestampOffset()
	if now.Sub(last) > 2*time.Second {
		s.reportedAt = instantOf(now) // a silent microphone is not looked at in every tick
		return
	}
	enc := from.encoding
	var r senderReport
	withLock(&enc.mu, func() { r = enc.report })
	if !r.valid {
		return
	}
	s.reportedAt = instantOf(now)
	rtp := r.rtp + offset + rtpTicks(now.Sub(r.at), clockRate(s.kind))
	packets, octets := s.stream.Counts()
	cname := string(s.source.name.Endpoint())
	d.rtcp = packet.AppendSR(d.rtcp[:0], s.ssrc, d.ntp(now), rtp, packets, octets, cname)
	if x := s.rtxStream; x != nil && x.packets != x.reported { // RFC 3550 6.4
		x.reported = x.packets
		d.rtcp = packet.AppendSR(d.rtcp, s.rtx, d.ntp(now), rtp, x.packets, x.octets, cname)
	}
	if err := d.p.out.SendRTCP(d.rtcp); err != nil {
		d.counters.SendErrors++
	}
}

// ntp returns the NTP time for sender reports. It ignores steps of the system clock, which would break lip sync.
func (d *downlink) ntp(now time.Time) uint64 {
	if d.ntpBase.IsZero() {
		d.ntpBase = now
	}
	return packet.NTP(d.ntpBase.Add(now.Sub(d.ntpBase)))
}

// rtpTicks converts d to ticks of an RTP clock.
func rtpTicks(d time.Duration, rate uint32) uint32 {
	return uint32(int64(d/time.Microsecond) * int64(rate) / 1e6)
}
