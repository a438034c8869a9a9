package sfu

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Audio levels, from 0 (silent) to 127 (loud).
const (
	mutedLevel  = 0
	hissLevel   = 50 // -77 dBov
	quietLevel  = 67 // -60 dBov
	speechLevel = 100

	hangoverPackets = int(hangover/audioPacketInterval) - 1
)

// talk lets each client send n audio packets in real time.
func (r *rig) talk(n int, level uint8, clients ...*client) {
	for range n {
		for _, p := range clients {
			p.sendAudio(level)
		}
		r.wait(audioPacketInterval)
	}
}

// skipTicks sends n muted packets in real time, without the cost of ticks.
func (r *rig) skipTicks(n int, p *client) {
	for range n {
		p.sendAudio(mutedLevel)
		r.now = r.now.Add(audioPacketInterval)
		if r.upstream != nil {
			r.upstream.runUntil(r.now)
		}
	}
}

// heard returns the packets that p was sent since the last call, once those in flight have arrived.
func (p *client) heard() []receivedPacket {
	p.r.wait(100 * time.Millisecond)
	return p.egress.takeRTP(p.r.t)
}

// missing returns how many sequence numbers are absent from one stream's packets.
func missing(t *testing.T, got []receivedPacket) int {
	t.Helper()
	var offsets []int
	for _, m := range got {
		offsets = append(offsets, int(int16(m.SequenceNumber-got[0].SequenceNumber)))
	}
	slices.Sort(offsets)
	if len(got) == 0 || len(slices.Compact(offsets)) != len(got) {
		t.Fatalf("no packets, or duplicates: %v", offsets)
	}
	return offsets[len(offsets)-1] - offsets[0] + 1 - len(got)
}

func atEachPlacement(t *testing.T, run func(*testing.T, *rig)) {
	for _, where := range []placement{sameNode, oneLink, threeLinks} {
		t.Run(where.name, func(t *testing.T) { run(t, where.rig(t)) })
	}
}

// joinSenders adds n senders, numbered from 2, and waits for the subscriptions to them.
func (r *rig) joinSenders(n byte) (all []*client) {
	for i := range n {
		p := r.joinSender(2+i, 1)
		if r.upstream == nil {
			p.setConstraints(0, 0)
		}
		all = append(all, p)
	}
	r.wait(200 * time.Millisecond)
	return all
}

// Of one speaker and 39 muted or silent people only the speaker is forwarded, and counted by the allocator.
func TestSilenceIsNotForwarded(t *testing.T) {
	for _, where := range []placement{sameNode, oneLink} {
		t.Run(where.name, func(t *testing.T) {
			r := where.rig(t)
			c, all := r.join(1, 1), r.joinSenders(40)
			for range 60 {
				all[0].sendAudio(speechLevel)
				all[1].sendAudio(hissLevel)
				r.talk(1, mutedLevel, all[2:]...)
			}
			if got := c.heard(); len(got) != 60 || missing(t, got) != 0 {
				t.Errorf("%d packets, want the speaker's 60", len(got))
			}
			if r.upstream != nil && r.upstream.links[0].sent != 60 {
				t.Errorf("%d packets crossed the link", r.upstream.links[0].sent)
			}
			speaker := c.slot(all[0].mic()).source.measuredBitrate(0)
			if got := c.down.audioBitrate(); got != speaker || got == 0 {
				t.Errorf("audio takes %d bit/s, the speaker %d", got, speaker)
			}
			r.talk(3, quietLevel, all[39])
			if got := c.down.audioBitrate(); got < speaker*3/2 {
				t.Errorf("audio takes %d bit/s just after a second speaker of %d has started", got, speaker)
			}
		})
	}
}

// After a silence of any length speech arrives from its first packet, with the next sequence number and the sender's
// own timestamp.
func TestSpeechAfterSilence(t *testing.T) {
	for _, silent := range []int{hangoverPackets + 1, 200, 3500, 40_000, 1<<16 + hangoverPackets - 3} {
		for _, where := range []placement{sameNode, oneLink} {
			t.Run(fmt.Sprint(silent, where.name), func(t *testing.T) {
				r := where.rig(t)
				c, a := r.join(1, 1), r.joinSenders(1)[0]
				a.seq[3] = 1<<16 - 105 // wraps within the silence
				r.talk(5, speechLevel, a)
				r.skipTicks(silent, a)
				r.talk(5, quietLevel, a)
				got := c.heard()
				if len(got) != 10+hangoverPackets || missing(t, got) != 0 {
					t.Fatalf("%d packets, %d missing", len(got), missing(t, got))
				}
				if span := got[len(got)-1].Timestamp - got[0].Timestamp; span != uint32(960*(silent+9)) {
					t.Errorf("the timestamps span %d packets, want %d", span/960, silent+9)
				}
			})
		}
	}
}

// Loss and reordering around a silence reach the receiver only where they hit audio that is forwarded.
func TestLossAroundSilence(t *testing.T) {
	atEachPlacement(t, func(t *testing.T, r *rig) {
		c, a := r.join(1, 1), r.joinSenders(1)[0]
		r.talk(5, speechLevel, a)
		before := c.heard()
		check := func(name string, want int, resume func()) {
			r.skipTicks(150, a)
			resume()
			r.talk(5, speechLevel, a)
			got := append(before[len(before)-1:], c.heard()...)
			if n := missing(t, got); n != want {
				t.Errorf("%s: %d packets are missing, want %d", name, n, want)
			}
			before = got
		}
		check("silence lost", 0, func() {
			a.audioPacket(mutedLevel)
			a.sendAudio(mutedLevel)
		})
		check("silence overtaken", 0, func() {
			late := a.audioPacket(mutedLevel)
			a.send(a.audioPacket(mutedLevel), a.audioPacket(speechLevel), late)
		})
		check("speech overtaken", 0, func() {
			late := a.audioPacket(speechLevel)
			a.send(a.audioPacket(speechLevel), late)
		})
		check("speech lost", 1, func() { a.audioPacket(speechLevel) })
		if r.upstream == nil {
			return
		}
		link := r.upstream.links[0]
		check("speech lost on the link", 0, func() {
			link.cut = true
			r.talk(3, speechLevel, a)
			link.cut = false
		})
		check("speech overtaken on the link", 0, func() {
			link.late = 1
			a.sendAudio(speechLevel)
			link.late = 0
		})
	})
}

// A receiver that moves during a silence hears speech that starts during its hand-over whole.
func TestReceiverMovesDuringSilence(t *testing.T) {
	for _, silent := range []int{150, 1000, 40_000} {
		r, to := newRig(t), newRig(t)
		a, b, a2 := r.join(1, 1), r.join(2, 1), to.join(1, 1)
		to.apply(to.room.Prefetch(to.now, b.id, r.room.Subscriptions(b.id)))
		r.talk(5, speechLevel, a)
		r.skipTicks(silent, a)
		to.talk(5, speechLevel, a2)
		to.skipTicks(silent, a2)
		f := b.Export()
		to.talk(3, speechLevel, a2)
		b2 := to.newClient(2)
		b2.Participant = to.room.Import(to.now, b.id, b2.egress, false, &f)
		b2.Connected(to.now)
		to.apply(to.room.SetSources(to.now, b2.id, b2.sources(1)))
		to.talk(3, speechLevel, a2)
		if got := append(b.heard(), b2.heard()...); len(got) != 11+hangoverPackets || missing(t, got) != 0 {
			t.Errorf("after %d silent packets: %d packets, %d missing", silent, len(got), missing(t, got))
		}
	}
}

// A sender moves, or its node crashes, during a silence. Its receivers see no gap, and it is not told of any loss.
func TestSenderMovesDuringSilence(t *testing.T) {
	for _, silent := range []int{150, 400, 2000, 1<<16 - 200} {
		for _, crash := range []bool{false, true} {
			m := newMesh(t, "old", "new")
			old, next := m.nodes[0], m.nodes[1]
			a, stays, far := old.join(1, 1), old.join(2, 1), next.join(3, 1)
			m.link(old, next, time.Millisecond).use()
			m.link(next, old, time.Millisecond).use()
			next.addRemote(a, 1)
			m.wait(100 * time.Millisecond)
			say := func(n int, level uint8) {
				for range n {
					a.sendAudio(level)
					m.runUntil(m.now.Add(audioPacketInterval))
				}
			}
			say(5, speechLevel)
			say(silent, mutedLevel)
			f := a.Export()
			remote, layers, fx := old.room.Depart(m.now, a.id, old)
			old.remotes[a.n] = remote
			old.apply(fx)
			if !crash {
				f.Layers = layers
			}
			delete(old.clients, a.n)
			a.r, a.egress, next.clients[a.n] = next.rig, &recordingEgress{}, a
			a.Participant = next.room.Import(m.now, a.id, a.egress, false, &f)
			next.apply(next.room.SetSources(m.now, a.id, a.sources(1)))
			m.wait(100 * time.Millisecond)
			say(5, speechLevel)
			for _, c := range []*client{stays, far} {
				if got := c.egress.takeRTP(t); len(got) != 10+hangoverPackets || missing(t, got) != 0 {
					t.Errorf("%d silent, crash %v: %s got %d packets, %d missing", silent, crash, c.id, len(got), missing(t, got))
				}
			}
			if report, _ := next.room.sources[a.mic()].encodings[0].stats.Report(m.now); report.TotalLost != 0 {
				t.Errorf("%d silent, crash %v: the sender is told %+v", silent, crash, report)
			}
		}
	}
}

// Audio without a usable level is neither gated nor ranked.
func TestUnmeasuredAudioPasses(t *testing.T) {
	r := newRig(t)
	c, all := r.join(1, 1), r.joinSenders(20)
	for range 20 {
		for _, p := range all[:10] {
			p.send(headerVariants["no extensions"](t, p.audioPacket(mutedLevel)))
		}
		r.talk(1, unmeasuredLevel, all[10:]...)
	}
	if got := len(c.heard()); got != 20*20 {
		t.Errorf("%d of 400 packets", got)
	}
}

// chorus lets the clients speak for n packets. Each is 1 dB louder than the next, and varies by 4 dB.
func (r *rig) chorus(n int, loudest uint8, clients []*client) {
	for k := range n {
		for i, p := range clients {
			p.sendAudio(loudest - uint8(i) - uint8((k/3+i)%5))
		}
		r.wait(audioPacketInterval)
	}
}

// packetsBySender counts what p has heard.
func (p *client) packetsBySender() map[byte]int {
	counts := map[byte]int{}
	for _, m := range p.heard() {
		counts[m.sender]++
	}
	return counts
}

// countAll returns the result of packetsBySender in which each of the clients was heard n times.
func countAll(n int, clients ...*client) map[byte]int {
	counts := map[byte]int{}
	for _, p := range clients {
		counts[p.n] = n
	}
	return counts
}

func TestLoudestFew(t *testing.T) {
	atEachPlacement(t, func(t *testing.T, r *rig) {
		c, all := r.join(1, 1), r.joinSenders(16)
		setDominant := func(p *client) { r.apply(r.room.SetDominant(r.now, p.id, nil)) }
		nodes := []*rig{r}
		if r.upstream != nil {
			setDominant, nodes = r.upstream.setDominant, append(nodes, r.upstream.nodes[0].rig)
		}
		setDominant(c)
		loud, soft, newcomer := all[:maxSpeakers], all[maxSpeakers:15], all[15]
		play := func(n int) map[byte]int {
			for range n {
				for _, p := range soft {
					p.sendAudio(80)
				}
				r.chorus(1, 100, loud)
			}
			return c.packetsBySender()
		}
		expect := func(name string, clients ...*client) {
			t.Helper()
			play(15)
			if got, want := play(30), countAll(30, slices.Concat(loud, clients)...); fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%s: heard %v, want %v", name, got, want)
			}
		}
		expect("the loudest")
		if r.upstream != nil {
			link := r.upstream.links[0]
			link.sent = 0
			if play(10); link.sent != 10*maxSpeakers {
				t.Errorf("%d packets crossed the link", link.sent)
			}
		}
		setDominant(soft[0])
		expect("and the dominant speaker", soft[0])
		for _, node := range nodes {
			node.apply(node.room.SetVideoType(r.now, soft[1].camera(), room.Desktop, false))
		}
		if r.upstream == nil || len(r.upstream.links) == 1 {
			expect("and a presenter", soft[0], soft[1])
		}
		for _, node := range nodes {
			node.apply(node.room.SetVideoType(r.now, soft[1].camera(), room.Desktop, true))
		}
		r.apply(r.room.SetAudioSubscription(r.now, c.id, AudioSubscription{Include: names(soft[2].mic())}))
		expect("and one that is asked for", soft[0], soft[2])
		r.talk(20, 105, newcomer)
		if got := c.packetsBySender()[newcomer.n]; got != 20 {
			t.Errorf("%d of a new speaker's 20 packets", got)
		}
	})
}

// Speakers of similar loudness keep their places, and a small room has a place for everyone.
func TestLoudestFewAreStable(t *testing.T) {
	for senders, want := range map[byte]int{maxUnrankedMicrophones - 1: maxUnrankedMicrophones - 1, 20: maxSpeakers} {
		r := newRig(t)
		c, all := r.join(1, 1), r.joinSenders(senders)
		r.apply(r.room.SetDominant(r.now, c.id, nil))
		r.chorus(30, 105, all)
		c.egress.takeRTP(t)
		r.chorus(150, 105, all)
		got := c.packetsBySender()
		for _, n := range got {
			if n != 150 || len(got) != want {
				t.Fatalf("%d senders: heard %v, want %d without a break", senders, got, want)
			}
		}
	}
}

// A receiver without bandwidth for all speakers gets the loudest, and the others without a gap once they fit.
func TestAudioFitsTheDownlink(t *testing.T) {
	r := newRig(t)
	c, all := r.join(1, 1), r.joinSenders(4)
	var quietest []receivedPacket
	play := func(n int, levels ...uint8) map[byte]int {
		for range n {
			for i, level := range levels {
				all[i].sendAudio(level)
			}
			r.wait(audioPacketInterval)
		}
		counts := map[byte]int{}
		for _, m := range c.egress.takeRTP(t) {
			counts[m.sender]++
			if m.sender == all[2].n {
				quietest = append(quietest, m)
			}
		}
		return counts
	}
	play(110, 100, 90, 80)
	one := int(c.slot(all[0].mic()).source.measuredBitrate(0))
	for _, step := range []struct{ limit, speakers int }{{one * 5 / 2, 2}, {one / 2, 1}, {0, 3}, {one * 3 / 2, 1}} {
		r.apply(r.room.SetConstraints(r.now, c.id, Constraints{MaxBitrate: step.limit}))
		play(20, 100, 90, 80)
		if got, want := play(20, 100, 90, 80), countAll(20, all[:step.speakers]...); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%+v: heard %v, want %v", step, got, want)
		}
	}
	if got := play(30, 100, 90, 110); got[all[2].n] != 30 || got[all[0].n] > 15 || missing(t, quietest) != 0 {
		t.Errorf("after the quietest became the loudest: heard %v, %d missing", got, missing(t, quietest))
	}
}

// In a room with more microphones than slots, one that has no slot is heard from its first packet too.
func TestFirstSyllableWithoutSlot(t *testing.T) {
	atEachPlacement(t, func(t *testing.T, r *rig) {
		c, all := r.join(1, 1), r.joinSenders(maxSlots+5)
		r.apply(r.room.SetDominant(r.now, c.id, nil))
		abrupt, unmuting := all[len(all)-1], all[len(all)-2]
		r.talk(5, mutedLevel, abrupt, unmuting)
		if c.slot(abrupt.mic()) != nil || c.slot(unmuting.mic()) != nil {
			t.Fatal("the last microphones have slots")
		}
		r.talk(25, speechLevel, abrupt)
		if got := c.heard(); len(got) != 25 || missing(t, got) != 0 {
			t.Errorf("%d of 25 packets", len(got))
		}
		r.talk(15, hissLevel, unmuting)
		if c.slot(unmuting.mic()) == nil {
			t.Error("a microphone that was unmuted has no slot")
		}
	})
}
