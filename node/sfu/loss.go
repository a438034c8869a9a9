package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// This file counts what the network between a client and this node loses. Each packet counts once, however often it is
// requested and whether or not it is repaired.

const (
	// twccSilence is the time without TWCC feedback after which receiver reports tell the downlink's loss.
	twccSilence = 3 * time.Second
	// maxReportLag is how many packets a receiver report may be behind its stream.
	maxReportLag = 1000
)

// countNewest counts a packet that is step ahead of the one before it. The original of a retransmission was lost too.
func (u *uplink) countNewest(step uint16, recovered bool) {
	u.counters.Expected += uint64(step)
	u.counters.Lost += uint64(step)
	if !recovered {
		u.counters.Lost--
	}
}

// answersNACK reports whether a late packet is a retransmission. A sender without RTX retransmits the original, which
// then comes a round trip after its request.
func (u *uplink) answersNACK(requestedSince, now time.Time) bool {
	return !requestedSince.IsZero() && now.Sub(requestedSince) >= u.p.RTT()*3/4
}

// countLate takes back the loss of a packet that was only overtaken.
func (u *uplink) countLate(retransmitted bool) {
	if !retransmitted && u.counters.Lost > 0 {
		u.counters.Lost--
	}
}

// reportMark is where an outgoing stream stood at its receiver's last report.
type reportMark struct {
	sent    uint32 // packets
	lastSeq uint16
	lost    int32 // as reported
	excess  int32 // gaps that no report has shown yet
}

// countReportedLoss takes the loss from a report block, if the receiver sends no TWCC feedback. The block also counts the
// gaps that the stream had when it left this node, which are no loss of the downlink.
func (d *downlink) countReportedLoss(s *slot, b packet.Block, now time.Time) {
	if d.twccAt.age(now) < twccSilence {
		d.reportMarks = nil
		return
	}
	state := s.stream.State()
	if state.LastSeq-b.HighestSeq > maxReportLag { // as after the jump of a failover
		delete(d.reportMarks, s.ssrc)
		return
	}
	mark := reportMark{sent: state.Packets, lastSeq: state.LastSeq, lost: b.TotalLost}
	if last, ok := d.reportMarks[s.ssrc]; ok {
		sent := int32(mark.sent - last.sent)
		gaps := int32(mark.lastSeq-last.lastSeq) - sent
		lost := mark.lost - last.lost - gaps - last.excess
		mark.excess = min(max(-lost, 0), maxReportLag)
		d.counters.Reported += uint64(max(sent, 0))
		d.counters.ReportedLost += uint64(max(min(lost, sent), 0))
	}
	if d.reportMarks == nil {
		d.reportMarks = make(map[uint32]reportMark)
	}
	d.reportMarks[s.ssrc] = mark
}
