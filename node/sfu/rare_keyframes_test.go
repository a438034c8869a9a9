package sfu

import (
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// studio is an encoder that ignores PLIs and answers NACKs, and a viewer of it.
type studio struct {
	*rig
	sender   *client
	viewer   *viewer
	bitrates []int // by encoding
	gop      int   // frames, of which there are 25 a second

	frames    int
	history   map[[2]uint32][]byte // by SSRC and sequence number
	uplinkCut bool
	nacked    int
}

func newStudio(t *testing.T, where placement, gop int, bitrates ...int) *studio {
	r := where.rig(t)
	s := &studio{rig: r, sender: r.joinSender(1, len(bitrates)), bitrates: bitrates, gop: gop, history: map[[2]uint32][]byte{}}
	sources := s.sender.sources(len(bitrates))
	sources[1].RareKeyframes = true
	rigs := []*rig{r}
	if r.upstream != nil {
		rigs = nil
		for _, n := range r.upstream.nodes {
			rigs = append(rigs, n.rig)
		}
	}
	for _, list := range [][]room.Source{nil, sources} {
		for _, at := range rigs {
			at.apply(at.room.SetSources(at.now, s.sender.id, list))
		}
	}
	s.viewer = newViewer(newSimDownlink(r.join(2, 1), 20e6, 250_000))
	s.viewer.setRTT(60 * time.Millisecond)
	r.wait(time.Second)
	return s
}

func (s *studio) sendFrame() {
	p, key := s.sender, s.frames%s.gop == 0
	s.frames++
	for l, bitrate := range s.bitrates {
		size := bitrate / 8 / 25
		if key {
			size *= 5
		}
		p.ts[l] += 3600
		p.pictureID[l]++
		for first := true; size > 0; first = false {
			n := min(size, 1150)
			size -= n
			id := [2]uint32{cameraSSRC(l), uint32(p.seq[l])}
			s.history[id] = append(p.packet(l, first, key, size == 0), make([]byte, n)...)
			if !s.uplinkCut {
				p.send(s.history[id])
			}
		}
	}
}

func (s *studio) answerNACKs() {
	for _, p := range s.sender.egress.takeRTCP(s.t) {
		nack, ok := p.(*rtcp.TransportLayerNack)
		if !ok || s.uplinkCut {
			continue
		}
		for _, pair := range nack.Nacks {
			for _, seq := range pair.PacketList() {
				s.nacked++
				s.sender.send(s.history[[2]uint32{nack.MediaSSRC, uint32(seq)}])
			}
		}
	}
}

func (s *studio) isOutsideReplayWindow(m receivedPacket) bool {
	return m.codec == VP8 && !m.isRTX && len(s.viewer.decoders) > 0 && int16(s.viewer.decoders[0].highest-m.SequenceNumber) >= 1024
}

// run returns how many frames were sent and shown in d, and the longest freeze that ended in it.
func (s *studio) run(d time.Duration) (sent, shown int, freeze time.Duration) {
	before := s.frames
	for k := range int(d / simStep) {
		if k%8 == 0 {
			s.sendFrame()
			s.answerNACKs()
		}
		if k%4 == 0 && !s.uplinkCut {
			s.sender.send(append(s.sender.audioPacket(100), make([]byte, 80)...))
		}
		s.step()
		s.viewer.advance(s.t, s.now)
		s.viewer.got = slices.DeleteFunc(s.viewer.got, s.isOutsideReplayWindow)
		s.viewer.process(s.now)
	}
	shown, freeze = s.viewer.takeStats()
	return s.frames - before, shown, freeze
}

func TestRareKeyframesSurviveAnOutage(t *testing.T) {
	tier.Sim(t)
	downlink := func(s *studio, cut bool) {
		s.viewer.loss = 0
		if cut {
			s.viewer.loss = 1
		}
	}
	for _, c := range []struct {
		name     string
		where    placement
		recovery time.Duration
		cut      func(*studio, bool)
	}{
		{"uplink", sameNode, 4 * time.Second, func(s *studio, cut bool) { s.uplinkCut = cut }},
		{"uplink at another node", oneLink, 4 * time.Second, func(s *studio, cut bool) { s.uplinkCut = cut }},
		{"link", threeLinks, 4 * time.Second, func(s *studio, cut bool) { s.upstream.links[1].cut = cut }},
		{"downlink", sameNode, 4 * time.Second, downlink},
		{"downlink without TWCC", sameNode, 4 * time.Second, func(s *studio, cut bool) { s.viewer.noTWCC = true; downlink(s, cut) }},
		{"downlink of 8 Mbit/s, both ways", sameNode, 14 * time.Second, func(s *studio, cut bool) {
			downlink(s, cut)
			s.viewer.feedbackLoss, s.viewer.rate = s.viewer.loss, 8e6
		}},
	} {
		for _, outage := range []time.Duration{720 * time.Millisecond, 1600 * time.Millisecond} {
			t.Run(c.name+"/"+outage.String(), func(t *testing.T) {
				s := newStudio(t, c.where, 1000, 6e6)
				c.cut(s, false)
				s.run(2 * time.Second)
				c.cut(s, true)
				missed, early, _ := s.run(outage)
				c.cut(s, false)
				sent, shown, freeze := s.run(c.recovery)
				t.Logf("%d of %d frames, a freeze of %v, %d packets NACKed and %d retransmitted", early+shown, missed+sent, freeze, s.nacked, s.viewer.Counters().Retransmitted)
				if early+shown < missed+sent-5 || freeze > outage+700*time.Millisecond {
					t.Error("the video was not repaired in time")
				}
			})
		}
	}
}

func TestRareKeyframesResumeAfterALongOutage(t *testing.T) {
	s := newStudio(t, sameNode, 50, 1e6)
	for _, cut := range []func(bool){
		func(on bool) { s.uplinkCut = on },
		func(on bool) { s.viewer.loss = map[bool]float64{true: 1}[on] },
	} {
		s.run(2 * time.Second)
		cut(true)
		s.run(8 * time.Second)
		cut(false)
		s.run(4 * time.Second)
		if sent, shown, _ := s.run(2 * time.Second); shown < sent-3 {
			t.Errorf("%d of %d frames", shown, sent)
		}
	}
}

// A sender may answer a PLI after all, and have too short a history for the NACKs.
func TestRareKeyframesAreStillRequestedAfterAnOutage(t *testing.T) {
	s := newStudio(t, sameNode, 250, 1e6)
	s.run(time.Second)
	s.uplinkCut = true
	s.run(time.Second)
	s.uplinkCut = false
	s.sendFrame()
	s.wait(40 * time.Millisecond)
	if !slices.Contains(s.sender.egress.takePLIs(t), cameraSSRC(0)) {
		t.Error("no PLI")
	}
}

func TestRareKeyframesOverALossyDownlink(t *testing.T) {
	tier.Sim(t)
	for _, c := range []struct {
		loss float64
		rtt  time.Duration
	}{{0.02, 20 * time.Millisecond}, {0.02, 100 * time.Millisecond}, {0.05, 60 * time.Millisecond}} {
		s := newStudio(t, sameNode, 50, 6e6)
		s.viewer.loss = c.loss
		s.viewer.setRTT(c.rtt)
		sent, shown, freeze := s.run(20 * time.Second)
		t.Logf("%v: %d of %d frames, longest freeze %v", c, shown, sent, freeze)
		if shown < sent*99/100 {
			t.Error("too few")
		}
	}
}

func TestRareKeyframesDoNotFloodANarrowDownlink(t *testing.T) {
	s := newStudio(t, sameNode, 50, 6e6)
	s.run(2 * time.Second)
	s.viewer.rate, s.viewer.queue = 2e6, 50_000
	s.run(4 * time.Second)
	s.viewer.lost, s.viewer.maxAudioDelay = 0, 0
	before := s.viewer.Counters().ForwardedOctets
	s.run(4 * time.Second)
	if octets := s.viewer.Counters().ForwardedOctets - before; octets > 100_000 || s.viewer.maxAudioDelay > 300*time.Millisecond {
		t.Errorf("%d bytes were forwarded, and audio took %v", octets, s.viewer.maxAudioDelay)
	}
}

func TestLinkKeepsTheOldLayerUntilARareKeyframe(t *testing.T) {
	s := newStudio(t, oneLink, 100, 150e3, 500e3, 1500e3)
	s.run(4400 * time.Millisecond)
	for _, height := range []int{180, 720} {
		s.viewer.setConstraints(-1, height)
		if sent, shown, freeze := s.run(8 * time.Second); shown < sent-5 {
			t.Errorf("to %dp: %d of %d frames, a freeze of %v", height, shown, sent, freeze)
		}
		if got := s.viewer.slot(s.sender.camera()).currentLayer.Load(); 180<<got != height {
			t.Errorf("layer %d for %dp", got, height)
		}
		s.upstream.links[0].encodings = [3]int{}
		s.run(4 * time.Second)
		if got := s.upstream.links[0].encodings; height == 180 && got[2] > 0 {
			t.Errorf("the link still carries %v packets", got)
		}
	}
}

func TestReceiverStartsAtARecentRareKeyframe(t *testing.T) {
	for _, where := range []placement{sameNode, threeLinks} {
		for late, want := range map[time.Duration]bool{time.Second: true, 2 * time.Second: false} {
			s := newStudio(t, where, 250, 2e6)
			s.viewer.setConstraints(0, 0)
			s.wait(time.Second)
			before, _, _ := s.run(late)
			s.viewer.setConstraints(-1, 720)
			sent, shown, _ := s.run(3 * time.Second)
			if want && shown < before+sent-4 || !want && shown > 0 {
				t.Errorf("%s, %v after the keyframe: %d of %d frames", where.name, late, shown, before+sent)
			}
		}
	}
}

func TestReceiverThatMissedARareKeyframeGetsItAgain(t *testing.T) {
	s := newStudio(t, sameNode, 250, 1e6)
	s.viewer.setConstraints(0, 0)
	s.run(200 * time.Millisecond)
	s.viewer.setConstraints(-1, 720)
	s.run(400 * time.Millisecond)
	ssrc, _ := s.viewer.ssrc(s.sender.camera())
	for _, want := range []int{2, 2} { // the second request is too late
		s.viewer.sendRTCP(&rtcp.PictureLossIndication{MediaSSRC: ssrc})
		sent, shown, _ := s.run(2 * time.Second)
		if got := s.viewer.decoders[0].keyframes; got != want || shown < sent-3 {
			t.Errorf("%d keyframes, and %d of %d frames", got, shown, sent)
		}
	}
}
