package sfu

import (
	"maps"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// setAside tells the receiver's node and that of the senders.
func (r *rig) setAside(clients ...*client) {
	var ids []room.EndpointID
	for _, p := range clients {
		ids = append(ids, p.id)
	}
	r.apply(r.room.SetAside(r.now, ids))
	if r.upstream != nil {
		origin := r.upstream.nodes[0].rig
		origin.apply(origin.room.SetAside(origin.now, ids))
	}
}

func (p *client) askFor(others ...*client) {
	var s AudioSubscription
	for _, other := range others {
		s.Include = append(s.Include, other.mic())
	}
	p.r.apply(p.r.room.SetAudioSubscription(p.r.now, p.id, s))
}

// wantHeard lets the speakers talk, each louder than the next, and checks whom p hears without a break.
func (p *client) wantHeard(speakers []*client, want ...*client) {
	p.r.t.Helper()
	p.r.chorus(25, 105, speakers)
	p.heard()
	p.r.chorus(20, 105, speakers)
	if got := p.packetsBySender(); !maps.Equal(got, countAll(20, want...)) {
		p.r.t.Errorf("heard %v, want %v", got, countAll(20, want...))
	}
}

func TestAsideGoesOnlyToWhoAsks(t *testing.T) {
	atEachPlacement(t, func(_ *testing.T, r *rig) {
		c, all := r.join(1, 1), r.joinSenders(3)
		spanish, french, floor := all[0], all[1], all[2]
		r.setAside(spanish, french)
		c.wantHeard(all, floor)
		c.askFor(spanish)
		c.wantHeard(all, floor, spanish)
		c.askFor(french)
		c.wantHeard(all, floor, french)
		c.askFor()
		r.setAside(french)
		c.wantHeard(all, floor, spanish)
	})
}

// That holds at once in a large room too, for a receiver in the process, and for a participant that joins later.
func TestAsideLeaksNoPacket(t *testing.T) {
	r := newRig(t)
	first := r.joinSenders(largeRoom + 1)[0]
	recorder := &recordingEgress{}
	r.room.JoinLocal(r.now, "recorder", recorder)
	r.apply(r.room.SetSources(r.now, first.id, first.sources(1))) // the next assignment would be deferred
	if first.sendAudio(speechLevel); len(recorder.takeRTP(t)) != 1 {
		t.Fatal("the recorder does not get the microphone before it is set aside")
	}
	r.apply(r.room.SetAside(r.now, []room.EndpointID{first.id, endpoint(200)}))
	first.sendAudio(speechLevel)
	r.talk(20, speechLevel, first, r.join(200, 1))
	if got := recorder.takeRTP(t); len(got) > 0 {
		t.Errorf("the recorder got %d packets", len(got))
	}
}

func TestAsideIsWithheldFromANodeThatDoesNotAsk(t *testing.T) {
	r, a, _, out := newSubscribedSender(t, 1)
	r.setAside(a)
	for _, step := range []struct{ height, want int }{{1, 0}, {explicitAudioHeight, 5}, {1, 0}} {
		r.apply(r.room.Subscribe(r.now, "far", a.mic(), []int{step.height}))
		out.clear()
		if r.talk(5, speechLevel, a); len(out.rtp) != step.want {
			t.Errorf("at height %d, the node got %d packets, want %d", step.height, len(out.rtp), step.want)
		}
	}
	r.setAside()
	if r.talk(5, speechLevel, a); len(out.rtp) != 5 {
		t.Errorf("back on the floor, the node got %d of 5 packets", len(out.rtp))
	}
}

func TestAsideTakesNoPlaceAmongTheLoudest(t *testing.T) {
	for floor, places := range map[byte]int{maxUnrankedMicrophones - 1: maxUnrankedMicrophones - 1, 20: maxSpeakers} {
		r := newRig(t)
		c, all := r.join(1, 1), r.joinSenders(2+floor)
		r.apply(r.room.SetDominant(r.now, c.id, nil))
		r.setAside(all[:2]...)
		c.askFor(all[1])
		for k := range 45 {
			if k == 25 {
				c.egress.takeRTP(t)
			}
			for i, p := range all {
				p.sendAudio(110 - 2*uint8(min(i, 2+places)) - 10*uint8(min(i/(2+places), 1)))
			}
			r.wait(audioPacketInterval)
		}
		if got, want := c.packetsBySender(), countAll(20, all[1:2+places]...); !maps.Equal(got, want) {
			t.Errorf("with %d on the floor: heard %v, want %v", floor, got, want)
		}
	}
}

func TestAsideHasASlotInALargeRoom(t *testing.T) {
	r := newRig(t)
	c, all := r.join(1, 1), r.joinSenders(maxSlots+5)
	last := all[len(all)-1:]
	r.talk(2, speechLevel, all[:maxSlots]...)
	r.setAside(last...)
	c.askFor(last...)
	c.wantHeard(last, last...)
}

func TestAsideIsKeptOnACongestedDownlink(t *testing.T) {
	r := newRig(t)
	c, all := r.join(1, 1), r.joinSenders(3)
	quietest := all[2]
	r.setAside(quietest)
	c.askFor(quietest)
	r.chorus(110, 105, all)
	r.apply(r.room.SetConstraints(r.now, c.id, Constraints{MaxBitrate: int(c.slot(quietest.mic()).source.measuredBitrate(0)) * 3 / 2}))
	c.wantHeard(all, quietest)
}

func TestAsideIsNeverDominant(t *testing.T) {
	r := newRig(t)
	all := r.joinSenders(2)
	speak := func(levels ...uint8) {
		for k := range 200 {
			for i, p := range all {
				if k%50 < 40 { // a voice without pauses would count as noise
					p.sendAudio(levels[i])
				} else {
					p.sendAudio(hissLevel)
				}
			}
			r.wait(audioPacketInterval)
		}
	}
	if speak(115, hissLevel); r.room.dominant != all[0].id {
		t.Fatalf("%q is dominant at first", r.room.dominant)
	}
	r.setAside(all[0])
	r.room.CollectSpeech()
	if speak(115, 90); r.room.dominant != all[1].id || r.room.CollectSpeech()[all[0].id] > 0 {
		t.Errorf("%q is dominant, or the microphone that is aside has speaking time", r.room.dominant)
	}
}
