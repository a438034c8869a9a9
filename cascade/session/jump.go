package session

import (
	"math/bits"
	"slices"
)

// The amounts by which [Participant.Jump] advances the counters.
const (
	// JumpRTP is how many packets a holder may send on a stream after a record ([Ceilings]). It is less than half the sequence space, so a
	// receiver treats the next packet as newer and estimates the rollover counter correctly.
	JumpRTP = 1 << 14
	// JumpRTCP can be larger, because SRTCP packets carry their index.
	JumpRTCP = 1 << 16

	jumpPicture = 1 << 10
	jumpTL0     = 1 << 6
	jumpFrame   = 1 << 12
	jumpReports = 1 << 6
	// jumpICE covers the ICE restarts and nominations since the record. A client ignores those that are not newer.
	jumpICE = 16
)

// Jump advances the counters after a crash, so that no SRTP index repeats: the holder kept sending with the same keys after it took the
// record. Each stream resumes after the gap with a packet that can start one. Feedback to the client restarts at the next packet.
func (p *Participant) Jump() {
	m, f := &p.Media, &p.Forwarding
	sent := make(map[uint32]bool, len(m.Sent))
	for i := range m.Sent {
		m.Sent[i].Index += JumpRTP
		m.Sent[i].Window = [8]uint64{}
		sent[m.Sent[i].SSRC] = true
	}
	for i := range m.SentRTCP {
		m.SentRTCP[i].Next += JumpRTCP
	}
	f.Slots = slices.DeleteFunc(f.Slots, func(s Slot) bool { return !s.survivesJump(sent[s.SSRC]) })
	for i := range f.Slots {
		s := &f.Slots[i]
		s.RTXSeq += JumpRTP
		r := &s.Rewrite
		r.InSSRC = 0
		r.LastSeq += JumpRTP + 1 // leaves one number for the packet that shows the client the jump
		r.LastPicture = (r.LastPicture + jumpPicture) & 0x7fff
		r.LastTL0 += jumpTL0
		r.LastFrame += jumpFrame
		// The stream may have sent its first report since the record.
		if !slices.ContainsFunc(m.SentRTCP, func(c SentRTCP) bool { return c.SSRC == s.SSRC }) {
			m.SentRTCP = append(m.SentRTCP, SentRTCP{SSRC: s.SSRC, Next: JumpRTCP})
		}
	}
	if len(m.LocalKey) > 0 {
		m.Nomination += jumpICE
		p.Jingle.ICEGeneration += jumpICE
	}
	f.NextTransportSeq = 0
	f.SentTransportSeq += JumpRTP
	f.FeedbackCount += jumpReports
	p.Epoch += JumpEpoch
}

// survivesJump reports whether a slot continues after a jump. If its stream had sent nothing, it is unknown whether the client has received a
// packet since. After a sequence number wrap, the two sides could then disagree on the rollover counter.
func (s *Slot) survivesJump(hasSent bool) bool {
	return hasSent || s.Rewrite.LastSeq < 1<<16-2-JumpRTP
}

// Minimize clears the fields that [Participant.Jump] resets, which a standby record therefore does not need. It also rounds the bandwidth
// estimate down, by less than a fifth, so that its fluctuation does not change the record.
func (p *Participant) Minimize() {
	for i := range p.Media.Sent {
		p.Media.Sent[i].Window = [8]uint64{}
	}
	for i := range p.Forwarding.Slots {
		p.Forwarding.Slots[i].Rewrite.InSSRC = 0
	}
	p.Forwarding.NextTransportSeq = 0
	p.Forwarding.BandwidthEstimate = p.Forwarding.BandwidthEstimate.roundDown()
}

// roundDown keeps the three most significant bits of b.
func (b Bitrate) roundDown() Bitrate {
	dropped := max(bits.Len64(uint64(b))-3, 0)
	return b >> dropped << dropped
}
