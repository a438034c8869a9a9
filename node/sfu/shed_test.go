package sfu

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// bottleneck sheds on a link as a conference and its mesh do.
type bottleneck struct {
	*simLink
	budget    int // 0: no limit
	allocator shed.Allocator
	ticked    time.Time
}

func (c *chain) limit(link int) *bottleneck {
	for _, l := range c.links {
		c.limits = append(c.limits, &bottleneck{simLink: l})
	}
	return c.limits[link]
}

func (b *bottleneck) tick(now time.Time) {
	if now.Sub(b.ticked) < 100*time.Millisecond {
		return
	}
	b.ticked = now
	var steps []shed.Step
	if b.budget > 0 {
		steps = b.from.room.Demand(now, b.relay)
		b.allocator.Allocate(now, b.budget)
		b.allocator.Update(now, b.budget, "room", steps)
	}
	b.from.apply(b.from.room.Grant(now, b.relay, steps))
}

func (c *chain) setDominant(p *client) {
	for _, s := range c.nodes {
		s.apply(s.room.SetDominant(c.now, p.id, nil))
	}
}

// lastStatus returns the last DownlinkStatus that p was sent.
func (p *client) lastStatus() (last DownlinkStatus) {
	for _, c := range effectsOf[DownlinkStatus](p.r.fx) {
		if c.To == p.id {
			last = c
		}
	}
	return last
}

// A viewer that subscribed only to 720p follows the budget of any link on the route, down and up.
func TestShedSimulcast(t *testing.T) {
	tier.Sim(t)
	for link := range threeLinks.links {
		t.Run(fmt.Sprint("link", link), func(t *testing.T) {
			r := threeLinks.rig(t)
			other, speaker, c := r.joinSender(1, 3), r.joinSender(2, 3), r.join(3, 1)
			r.upstream.setDominant(speaker)
			b := r.upstream.limit(link)
			v := newViewer(newSimDownlink(c, 20e6, 200_000))
			for _, step := range []struct{ budget, speaker, other, reduced, suspended int }{
				{0, 2, 2, 0, 0},
				{2700e3, 2, 1, 1, 0},
				{1100e3, 1, 0, 2, 0},
				{400e3, 0, none, 1, 1},
				{200e3, none, none, 0, 2},
				{750e3, 0, 0, 2, 0},
				{6e6, 2, 2, 0, 0},
			} {
				b.budget = step.budget
				r.runWithViewer(v, 5*time.Second, other, speaker)
				_, frozen := v.takeStats()
				if falls := step.budget == 2700e3 || step.budget == 1100e3; falls && frozen > 250*time.Millisecond {
					t.Errorf("%+v: frozen for %v", step, frozen)
				}
				b.octets, b.plis = 0, 0
				r.runWithViewer(v, 2*time.Second, other, speaker)
				got := step
				got.speaker, got.other = c.layer(speaker), c.layer(other)
				got.reduced, got.suspended = len(c.lastStatus().Reduced), len(c.lastStatus().Suspended)
				if got != step || len(c.forwarded) != 2-step.suspended {
					t.Errorf("got %+v with %v forwarded, want %+v", got, c.forwarded, step)
				}
				if shown, _ := v.takeStats(); shown < 59*(2-step.suspended) || b.nacks+b.plis > 0 || step.budget > 0 && 8*b.octets/2 > step.budget {
					t.Errorf("%+v: %d frames, %d NACKs, %d PLIs, %d bit/s", step, shown, b.nacks, b.plis, 8*b.octets/2)
				}
			}
		})
	}
}

// The packets that a layer skipped during a brief pause are not NACKed.
func TestShedTwiceInARow(t *testing.T) {
	r := oneLink.rig(t)
	a, c := r.joinSender(1, 3), r.join(2, 1)
	b, v := r.upstream.limit(0), newViewer(newSimDownlink(c, 20e6, 200_000))
	b.budget = 300e3
	r.runWithViewer(v, 4*time.Second, a)
	b.budget = 1e6
	for k := 0; k < 100 && b.relay.subscriptions[a.camera()].layerMask().has(0); k++ {
		r.runWithViewer(v, 100*time.Millisecond, a)
	}
	r.runWithViewer(v, 200*time.Millisecond, a)
	restored := c.layer(a)
	b.budget = 300e3
	r.runWithViewer(v, 2*time.Second, a)
	if restored != 1 || c.layer(a) != 0 || b.nacks > 0 {
		t.Errorf("layer %d, then %d, with %d NACKs", restored, c.layer(a), b.nacks)
	}
}

// layer returns the layer of a camera that p is sent.
func (p *client) layer(of *client) int {
	s := p.slot(of.camera())
	if s.suspended() {
		return none
	}
	return int(s.currentLayer.Load())
}

func TestShedSVC(t *testing.T) {
	for _, codec := range []Codec{VP9, AV1} {
		for _, link := range []int{0, 2} {
			r := threeLinks.rig(t)
			a, c := r.joinSender(1, 1), r.join(3, 1)
			a.codec = codec
			b := r.upstream.limit(link)
			play := func(frames int) []receivedPacket { // 100, 300 and 900 kbit/s for the three layers
				for range frames {
					var packets [][]byte
					if key := len(a.egress.takePLIs(t)) > 0; codec == AV1 {
						packets = a.svcFrame(key, 0, 1, 2)
					} else {
						packets = a.frame(0, key)
					}
					for i, p := range packets {
						parts := len(packets) / 3
						a.send(append(p, make([]byte, []int{500, 1500, 4500}[i/parts]/parts)...))
					}
					r.wait(40 * time.Millisecond)
				}
				return c.egress.takeRTP(t)
			}
			for _, step := range []struct{ budget, layer int }{{0, 2}, {700e3, 1}, {200e3, 0}, {50e3, none}, {250e3, 0}, {4e6, 2}} {
				b.budget = step.budget
				play(150)
				b.octets, b.plis = 0, 0
				got := play(25)
				if len(got) > 0 {
					checkReceived(t, got, got[0].SSRC, 0)
				}
				frames := len(slices.DeleteFunc(got, func(m receivedPacket) bool { return !m.Marker }))
				if c.layer(a) != step.layer || (frames == 25) != (step.layer != none) || b.nacks+b.plis > 0 || step.budget > 0 && 8*b.octets > step.budget {
					t.Errorf("codec %d, link %d, %+v: layer %d, %d frames, %d NACKs, %d PLIs, %d bit/s", codec, link, step, c.layer(a), frames, b.nacks, b.plis, 8*b.octets)
				}
			}
		}
	}
}

// A link with bandwidth for two videos carries the screen and the current speaker.
func TestShedFollowsTheSpeaker(t *testing.T) {
	r := oneLink.rig(t)
	first, second, screen, c := r.joinSender(1, 3), r.joinSender(2, 3), r.joinSender(3, 3), r.join(4, 1)
	for _, s := range r.upstream.nodes {
		s.apply(s.room.SetVideoType(r.now, screen.camera(), room.Desktop, false))
	}
	r.upstream.limit(0).budget = 650e3
	v := newViewer(newSimDownlink(c, 20e6, 200_000))
	r.runWithViewer(v, 4*time.Second, first, second, screen)
	for _, turn := range [][2]*client{{second, first}, {first, second}} {
		r.upstream.setDominant(turn[0])
		r.runWithViewer(v, 500*time.Millisecond, first, second, screen)
		v.takeStats()
		r.runWithViewer(v, time.Second, first, second, screen)
		if shown, _ := v.takeStats(); shown < 59 || !slices.Equal(c.lastStatus().Suspended, names(turn[1].camera())) {
			t.Errorf("%s speaks: %d frames, %+v", turn[0].id, shown, c.lastStatus())
		}
	}
}

// Forty silent microphones do not displace the speaker's video, and each is heard from its first word, without a
// sequence number gap.
func TestShedSilence(t *testing.T) {
	r := oneLink.rig(t)
	speaker, c := r.joinSender(1, 3), r.join(2, 1)
	var silent []*client
	for n := range byte(40) {
		silent = append(silent, r.joinSender(3+n, 1))
	}
	r.upstream.setDominant(speaker)
	b, last := r.upstream.limit(0), silent[39]
	b.budget = 400e3
	play := func(packets int, level uint8) []receivedPacket {
		for k := range packets {
			if k%2 == 0 {
				speaker.sendPacedFrames(false)
			}
			for _, p := range silent[:39] {
				p.sendAudio(0)
			}
			last.sendAudio(level)
			r.wait(20 * time.Millisecond)
		}
		r.wait(40 * time.Millisecond)
		ssrc, _ := c.ssrc(last.mic())
		return withSSRC(c.egress.takeRTP(t), ssrc)
	}
	before := play(150, 0)
	b.octets = 0
	if got := play(50, 0); len(got) > 0 || 8*b.octets > b.budget || c.layer(speaker) != 0 {
		t.Errorf("%d silent packets, %d bit/s, the speaker at layer %d", len(got), 8*b.octets, c.layer(speaker))
	}
	speech := play(50, 100)
	if len(speech) != 50 {
		t.Fatalf("%d of 50 packets of speech", len(speech))
	}
	checkReceived(t, append(before, speech...), speech[0].SSRC, 0)
}

func TestShedNoticesAreSoftState(t *testing.T) {
	r := oneLink.rig(t)
	a, c := r.joinSender(1, 3), r.join(2, 1)
	notice := func(sender, at uint32, layers uint8) []byte {
		return packet.ShedNotice{Sender: sender, Time: at, Layers: layers}.Append(nil)
	}
	for _, step := range []struct {
		name      string
		notice    []byte
		wait      time.Duration
		suspended int
	}{
		{"shed", notice(1, 100, 0xff), 0, 1},
		{"overtaken", notice(1, 99, 0), 0, 1},
		{"short", []byte{0x80, 204, 0, 2, 0, 0, 0, 9, 'S', 'H', 'E', 'D'}, 0, 1},
		{"another upstream", notice(2, 5, 0), 0, 0},
		{"not repeated", notice(2, 6, 0xff), noticeTimeout, 0},
	} {
		r.upstream.nodes[1].remotes[a.n].RTCP(a.camera(), 0, step.notice, r.now)
		r.wait(step.wait + 40*time.Millisecond)
		if len(c.lastStatus().Suspended) != step.suspended {
			t.Errorf("%s: %+v", step.name, c.lastStatus())
		}
	}
}

// At 250 ms RTT, the relay does not retransmit what the carrier repairs, but still retransmits what the carrier gives
// up on.
func TestCarrierRepair(t *testing.T) {
	for _, tc := range []struct {
		repairs     bool
		late, loss  float64
		frames      int // of three packets, every 20 ms
		retransmits bool
	}{{false, 0.02, 0, 5, true}, {true, 0.02, 0, 5, false}, {true, 0, 0.01, 2, true}} {
		r := oneLink.rig(t)
		link := r.upstream.links[0]
		link.delay = 125 * time.Millisecond
		link.relay.SetRTT(2 * link.delay)
		link.relay.SetCarrierRetransmits(tc.repairs)
		a, c := r.joinSender(1, 3), r.join(2, 1)
		a.streamVideo(2*time.Second, c.egress, 2)
		link.late, link.loss, link.plis = tc.late, tc.loss, 0
		for range 500 {
			a.sendFrames(false, slices.Repeat([]int{2}, tc.frames)...)
			r.wait(20 * time.Millisecond)
		}
		link.late, link.loss = 0, 0
		got := a.streamVideo(time.Second, c.egress, 2)
		checkReceived(t, got, got[0].SSRC, 0)
		if n := link.relay.Counters().Retransmitted; (n > 0) != tc.retransmits || link.plis > 0 {
			t.Errorf("%+v: %d retransmissions, %d PLIs", tc, n, link.plis)
		}
	}
}

// Packets that a link lost before it shed their layer are no longer NACKed or retransmitted.
func TestShedEndsRepair(t *testing.T) {
	r := oneLink.rig(t)
	a, c := r.joinSender(1, 3), r.join(2, 1)
	b, v := r.upstream.limit(0), newViewer(newSimDownlink(c, 20e6, 200_000))
	a.silent = true // audio is never shed, so it is repaired
	r.runWithViewer(v, 3*time.Second, a)
	b.cut = true
	r.runWithViewer(v, 100*time.Millisecond, a)
	b.cut, b.budget, b.ticked = false, 50e3, time.Time{}
	a.sendPacedFrames(false)
	r.runWithViewer(v, 100*time.Millisecond, a)
	early := b.nacks
	b.nacks, b.plis = 0, 0
	b.relay.Feedback(a.camera(), 2, packet.AppendNACK(nil, 1, cameraSSRC(2), []uint16{a.seq[2] - 25}), r.now)
	r.runWithViewer(v, 2*time.Second, a)
	if n := b.relay.Counters().Retransmitted; b.nacks+b.plis > 0 || n > 0 {
		t.Errorf("%d NACKs after the first %d, %d PLIs, %d retransmissions", b.nacks, early, b.plis, n)
	}
}

// The packets that overtook the start of a keyframe were discarded, so video resumes with the next keyframe.
func TestLateKeyframeAfterAPause(t *testing.T) {
	r := oneLink.rig(t)
	a, c := r.joinSender(1, 1), r.join(2, 1)
	link := r.upstream.links[0]
	a.streamVideo(time.Second, c.egress, 0)
	link.cut = true
	a.streamVideo(time.Second, c.egress, 0)
	keyframe := a.frame(0, true)
	link.cut, link.late = false, 1
	a.send(keyframe[0])
	link.late = 0
	a.send(keyframe[1:]...)
	ssrc, _ := c.ssrc(a.camera())
	checkReceived(t, a.streamVideo(time.Second, c.egress, 0), ssrc, 0)
}
