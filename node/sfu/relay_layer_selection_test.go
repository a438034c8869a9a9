package sfu

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// A link carries each encoding that a receiver behind it wants.
func TestLayerSelectionAcrossLink(t *testing.T) {
	m, a, c, bs := twoNodes(t, 3, 2)
	at := m.nodes[0].join(2, 1)
	last := func(p *client) int {
		if ssrc, _ := p.ssrc(a.camera()); ssrc != 0 {
			if got := withSSRC(p.egress.takeRTP(t), ssrc); len(got) > 0 {
				got = checkReceived(t, got, ssrc, 0)
				return int(got[len(got)-1].layer)
			}
		}
		return none
	}
	for i, step := range []struct {
		local, one, other int
		want              [3]int
	}{
		{180, 720, 180, [3]int{0, 2, 0}},
		{720, 180, 180, [3]int{2, 0, 0}},
		{360, 180, 360, [3]int{1, 0, 1}},
		{180, 360, 0, [3]int{0, 1, none}},
		{0, 90, 720, [3]int{none, 0, 2}},
	} {
		at.setConstraints(-1, step.local)
		bs[0].setConstraints(-1, step.one)
		bs[1].setConstraints(-1, step.other)
		m.play(a, 4*time.Second, 0, 1, 2)
		for _, p := range []*client{at, bs[0], bs[1]} {
			p.egress.takeRTP(t)
		}
		before := c.encodings
		m.play(a, time.Second, 0, 1, 2)
		got, want := [3]int{last(at), last(bs[0]), last(bs[1])}, step.want
		if got != want {
			t.Errorf("step %d: encodings %v, want %v", i, got, want)
		}
		for e := range before {
			if wanted := want[1] == e || want[2] == e; wanted != (c.encodings[e] > before[e]) {
				t.Errorf("step %d: %d packets of encoding %d over the link, wanted: %v", i, c.encodings[e]-before[e], e, wanted)
			}
		}
	}
}

// The first packet of the keyframe at which the origin switched never reaches the leaf, which requests another
// keyframe.
func TestLostKeyframeStartDuringSwitch(t *testing.T) {
	m, a, c, bs := twoNodes(t, 3, 1)
	bs[0].setConstraints(-1, 180)
	m.play(a, 2*time.Second, 0, 1, 2)
	bs[0].egress.takeRTP(t)
	bs[0].setConstraints(-1, 720)
	m.wait(100 * time.Millisecond)
	key := a.frame(2, true)
	c.cut = true
	a.send(key[0])
	c.cut = false
	a.send(key[1:]...)
	a.egress.takePLIs(t) // the keyframe above answered these
	start := m.now
	var took time.Duration
	for took == 0 && m.now.Sub(start) < 2*time.Second {
		m.play(a, 40*time.Millisecond, 2)
		for _, p := range bs[0].egress.takeRTP(t) {
			if p.layer == 2 {
				took = m.now.Sub(start)
			}
		}
	}
	// 40 ms to the leaf, 40 ms of switch delay, 40 ms back, one frame, 40 ms to the leaf, plus ticks.
	if took == 0 || took > 300*time.Millisecond {
		t.Errorf("took %v", took)
	}
}

// The keyframe starts of all encodings arrive in any order. The receiver ends up on its target layer, and the
// reordering causes no keyframe request.
func TestReorderedKeyframeStarts(t *testing.T) {
	tier.Sim(t)
	rapid.Check(t, func(rt *rapid.T) {
		m, a, c, bs := twoNodes(t, 3, 1)
		c.jitter = time.Duration(rapid.IntRange(0, 38).Draw(rt, "jitter")) * time.Millisecond
		height := 720
		for range rapid.IntRange(1, 6).Draw(rt, "switches") {
			height = rapid.SampledFrom([]int{180, 360, 720}).Draw(rt, "height")
			bs[0].setConstraints(-1, height)
			m.wait(120 * time.Millisecond)
			a.sendFrames(true, 0, 1, 2)
			m.play(a, time.Duration(rapid.IntRange(1, 20).Draw(rt, "for"))*40*time.Millisecond, 0, 1, 2)
			a.sendFrames(true, 0, 1, 2)
		}
		m.play(a, 4*time.Second, 0, 1, 2)
		m.wait(120 * time.Millisecond)
		asked := c.plis
		for range 6 {
			a.sendFrames(false, 0, 1, 2)
			m.wait(40 * time.Millisecond)
		}
		if got, want := int(bs[0].slot(a.camera()).currentLayer.Load()), map[int]int{180: 0, 360: 1, 720: 2}[height]; got != want {
			rt.Fatalf("encoding %d for %d", got, height)
		}
		if c.plis != asked {
			rt.Fatalf("%d keyframe requests caused by reordering", c.plis-asked)
		}
		ssrc, _ := bs[0].ssrc(a.camera())
		checkReceived(rt, bs[0].egress.takeRTP(t), ssrc, 1<<16)
	})
}

// This is TestSimulcastStreamIsContinuous for a client behind a link that loses, duplicates and delays packets and has
// outages.
func TestStreamIsContinuousAcrossLink(t *testing.T) {
	tier.Sim(t)
	rapid.Check(t, func(rt *rapid.T) {
		m, a, c, bs := twoNodes(t, 3, 1)
		sending := []int{0, 1, 2}
		for range rapid.IntRange(5, 40).Draw(rt, "steps") {
			switch rapid.IntRange(0, 8).Draw(rt, "event") {
			case 0:
				bs[0].setConstraints(-1, rapid.SampledFrom([]int{0, 90, 180, 360, 720, -1}).Draw(rt, "height"))
			case 1:
				sending = rapid.SampledFrom([][]int{{0, 1, 2}, {0, 1}, {0}, {2}, {1, 2}}).Draw(rt, "sending")
			case 2:
				c.loss = rapid.SampledFrom([]float64{0, 0.02, 0.3}).Draw(rt, "loss")
			case 3:
				c.duplication = rapid.SampledFrom([]float64{0, 0.5}).Draw(rt, "duplication")
			case 4:
				c.jitter = time.Duration(rapid.IntRange(0, 100).Draw(rt, "jitter")) * time.Millisecond
			case 5:
				c.cut = rapid.Bool().Draw(rt, "cut")
			case 6:
				a.seq[rapid.IntRange(0, 2).Draw(rt, "jump")] += uint16(rapid.IntRange(4000, 60_000).Draw(rt, "by"))
			}
			m.play(a, 80*time.Millisecond, sending...)
		}
		c.cut, c.loss = false, 0
		bs[0].setConstraints(-1, 720)
		m.play(a, 4*time.Second, 0, 1, 2) // a backward jump in sequence numbers is accepted after 2 s
		m.wait(300 * time.Millisecond)
		got := bs[0].egress.takeRTP(t)
		checkNoRelayExtension(rt, got)
		ssrc, _ := bs[0].ssrc(a.camera())
		all := checkReceived(rt, got, ssrc, 1<<16)
		if len(all) < 60 {
			rt.Fatalf("only %d packets arrived", len(all))
		}
		// The last second has no gaps.
		tail := all[len(all)-60:]
		checkReceived(rt, tail, ssrc, 0)
		if tail[0].layer != 2 {
			rt.Fatalf("encoding %d at the end", tail[0].layer)
		}
		if m.nodes[1].room.sources[a.camera()].encodings[2].missing.HasMissing() {
			rt.Fatal("packets are still missing")
		}
	})
}
