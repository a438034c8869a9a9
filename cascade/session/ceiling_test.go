package session

import "testing"

func TestCeilingsAreWhereAJumpContinues(t *testing.T) {
	const running, idle, dropped, removed, rtx = 40, 30, 20, 10, 1
	p := Participant{
		Media: Media{
			LocalKey: []byte{1},
			Sent:     []SentRTP{{SSRC: running, Index: 1<<17 - 1}, {SSRC: removed, Index: 5}},
			SentRTCP: []SentRTCP{{SSRC: running, Next: 7}},
		},
		Forwarding: Forwarding{Slots: []Slot{
			{SSRC: running, RTX: running + rtx, RTXSeq: 60000, Rewrite: Rewrite{LastSeq: 1<<16 - 1}},
			{SSRC: idle, RTX: idle + rtx, RTXSeq: 9, Rewrite: Rewrite{LastSeq: 100}},
			{SSRC: dropped, RTX: dropped + rtx, Rewrite: Rewrite{LastSeq: 60000}},
		}},
	}
	c := p.Ceilings()
	p.Jump()
	slots := p.Forwarding.Slots
	for ssrc, want := range map[uint32]uint64{
		running:       p.Media.Sent[0].Index + 1,
		removed:       p.Media.Sent[1].Index + 1,
		running + rtx: uint64(slots[0].RTXSeq),
		idle:          uint64(slots[1].Rewrite.LastSeq),
		idle + rtx:    uint64(slots[1].RTXSeq),
		dropped:       NoCeiling,
		dropped + rtx: NoCeiling,
	} {
		if got := c.RTP(ssrc); got != want {
			t.Errorf("SRTP of ssrc %d: %d, want %d", ssrc, got, want)
		}
	}
	for _, s := range p.Media.SentRTCP {
		if got := c.RTCP(s.SSRC); got != uint64(s.Next) {
			t.Errorf("SRTCP of ssrc %d: %d, want %d", s.SSRC, got, s.Next)
		}
	}
	p.Media.Wipe()
	if c.IsZero() || !p.Ceilings().IsZero() {
		t.Error("want ceilings with keys, and none without")
	}
}
