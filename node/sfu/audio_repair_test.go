package sfu

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/node/sfu/twcc"
)

// loseAudio builds n packets of speech in real time, and returns them instead of sending them.
func (r *rig) loseAudio(n int, p *client) (lost [][]byte) {
	for range n {
		lost = append(lost, p.audioPacket(speechLevel))
		r.wait(audioPacketInterval)
	}
	return lost
}

// requestedAudio returns the packets of its microphone that p was asked for since the last call.
func (p *client) requestedAudio() (seqs []uint16) {
	for _, feedback := range p.egress.takeRTCP(p.r.t) {
		nack, ok := feedback.(*rtcp.TransportLayerNack)
		if !ok || nack.MediaSSRC != micSSRC {
			continue
		}
		for _, pair := range nack.Nacks {
			seqs = append(seqs, pair.PacketList()...)
		}
	}
	return seqs
}

// Lost speech is requested without a tick, and until it arrives. It then fills its gap at the listener, once.
func TestSpeakerRepairsAudio(t *testing.T) {
	atEachPlacement(t, func(t *testing.T, r *rig) {
		c, a := r.join(1, 1), r.joinSenders(1)[0]
		r.talk(5, speechLevel, a)
		got := c.heard()
		for _, dtxPackets := range []int{0, 2, 8} { // within speech, after a pause, and after the gate has closed
			for range dtxPackets {
				a.sendAudio(mutedLevel)
				r.wait(400 * time.Millisecond)
			}
			want := []uint16{a.seq[3], a.seq[3] + 1, a.seq[3] + 2, a.seq[3] + 3}
			lost := r.loseAudio(4, a)
			a.sendAudio(speechLevel)
			first := a.requestedAudio()
			r.talk(3, speechLevel, a)
			second := a.requestedAudio()
			a.send(slices.Concat(lost, lost)...)
			got = append(got, c.heard()...)
			if !slices.Equal(first, want) || !slices.Equal(second, want) || a.requestedAudio() != nil {
				t.Errorf("%d of DTX: requested %d and %d, want %d just twice", dtxPackets, first, second, want)
			}
		}
		if len(got) != 5+3*8+2+5 || missing(t, got) != 0 {
			t.Errorf("%d packets, %d missing", len(got), missing(t, got))
		}
		// Opus FEC and the warning of a weak connection depend on the reported loss.
		report, _ := a.up.sources[0].encodings[0].stats.Report(r.now)
		if report.TotalLost != 12 || a.Counters().Lost != 12 {
			t.Errorf("%d packets are reported as lost and %d counted, want 12", report.TotalLost, a.Counters().Lost)
		}
	})
}

func TestWhichAudioIsRequested(t *testing.T) {
	for _, c := range []struct {
		level      uint8
		lost, want int
	}{{speechLevel, 25, 25}, {speechLevel, 26, 0}, {mutedLevel, 4, 0}} {
		r := newRig(t)
		a := r.joinSenders(2)[0]
		a.sendAudio(c.level)
		r.loseAudio(c.lost, a)
		a.sendAudio(c.level)
		requested := a.requestedAudio()
		if len(requested) != c.want {
			t.Errorf("%+v: requested %d", c, requested)
		}
		r.wait(time.Second)
		if a.up.tick(r.now) {
			t.Errorf("%+v: the uplink still waits after a second without an answer", c)
		}
	}
}

// What a link loses comes from the cache before it, which a silence frees. The silence itself is not requested.
func TestLinkRepairsAudio(t *testing.T) {
	r := threeLinks.rig(t)
	c, a := r.join(1, 1), r.joinSenders(1)[0]
	r.talk(5, speechLevel, a)
	r.talk(hangoverPackets+10, mutedLevel, a)
	r.talk(5, speechLevel, a)
	if r.upstream.links[0].nacks != 0 {
		t.Error("omitted silence was requested")
	}
	for _, link := range r.upstream.links {
		link.cut = true
		r.talk(4, speechLevel, a)
		link.cut = false
		r.talk(10, speechLevel, a)
	}
	lost := missing(t, c.heard())
	if lost != 0 || a.Counters().NACKsSent != 0 {
		t.Errorf("%d packets are missing, and the speaker was asked for %d", lost, a.Counters().NACKsSent)
	}
	r.talk(hangoverPackets+110, mutedLevel, a)
	if a.up.sources[0].encodings[0].cache.Size() != 0 {
		t.Error("a muted microphone keeps its cache")
	}
}

// A listener requests the speaker's gaps too. They are no loss of its downlink.
func TestNACKCrossesRepairedAudio(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	a.sendAudio(speechLevel)
	lost := r.loseAudio(1, a)
	a.sendAudio(speechLevel)
	first := b.egress.takeRTP(t)[0]
	nack := &rtcp.TransportLayerNack{MediaSSRC: first.SSRC, Nacks: []rtcp.NackPair{{PacketID: first.SequenceNumber + 1}}}
	b.sendRTCP(nack)
	a.send(lost...)
	b.sendRTCP(nack)
	recorder := twcc.New(9)
	for n := range uint16(3) {
		recorder.Record(binary.BigEndian.Uint16(first.GetExtension(5))+n, r.now)
	}
	b.RTCP(recorder.AppendFeedback(nil, 1, r.now), r.now)
	got := b.Counters()
	if got.Reported != 3 || got.ReportedLost != 0 {
		t.Errorf("%d of %d packets count as lost, want 0 of 3", got.ReportedLost, got.Reported)
	}
}

// The level of a repaired packet is out of date. It neither counts for the speaker nor wins a place on a thin downlink.
func TestLateAudioHasNoLevel(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	a.sendAudio(quietLevel)
	lost := r.loseAudio(1, a)
	b.slot(a.mic()).entryLevel = speechLevel
	a.sendAudio(quietLevel)
	a.send(lost...)
	if a.up.levels[len(a.up.levels)-1].level != quietLevel {
		t.Errorf("levels %v", a.up.levels)
	}
	a.sendAudio(quietLevel)
	if len(b.egress.takeRTP(t)) != 1 {
		t.Error("a withheld microphone is forwarded again")
	}
}
