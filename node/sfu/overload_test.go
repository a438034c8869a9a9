package sfu

import (
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// fixedLevel is a Governor.
type fixedLevel overload.Level

func (l fixedLevel) Level(interface{ Costs() overload.Costs }) overload.Level {
	return overload.Level(l)
}

// overloadRig has two senders with simulcast and a viewer.
func overloadRig(t *testing.T) (r *rig, senders []*client, viewer *client) {
	t.Helper()
	r = newRig(t)
	senders, viewer = []*client{r.join(1, 3), r.join(2, 3)}, r.join(3, 0)
	r.play(senders, 2*time.Second)
	return r, senders, viewer
}

func (r *rig) play(senders []*client, d time.Duration) {
	for range d / (100 * time.Millisecond) {
		for _, s := range senders {
			s.sendFrames(true, 0, 1, 2)
			s.sendAudio(127)
		}
		r.wait(100 * time.Millisecond)
	}
}

// receivedLayers returns the highest layer that arrives of each sender, or -1, and the number of audio packets.
func receivedLayers(r *rig, senders []*client, viewer *client) (layers []int, audio int) {
	viewer.egress.takeRTP(r.t)
	r.play(senders, 100*time.Millisecond)
	layers = slices.Repeat([]int{-1}, len(senders))
	for _, m := range viewer.egress.takeRTP(r.t) {
		if m.codec == Opus {
			audio++
		} else if !m.isRTX {
			layers[m.sender-1] = max(layers[m.sender-1], int(m.layer))
		}
	}
	return layers, audio
}

func TestOverloadShedsVideoInOrder(t *testing.T) {
	r, senders, viewer := overloadRig(t)
	first, second := senders[0].camera(), senders[1].camera()
	asked := map[room.SourceName]int{first: 720}
	var status DownlinkStatus
	for _, c := range []struct {
		level              overload.Level
		layers             []int
		height             int // that the first sender is asked for
		reduced, suspended []room.SourceName
	}{
		{overload.NoRepair, []int{2, 2}, 720, nil, nil},
		{overload.NoHighLayers, []int{1, 1}, 360, []room.SourceName{first, second}, nil},
		{overload.LowestLayers, []int{0, 0}, 180, []room.SourceName{first, second}, nil},
		{overload.NoCameras, []int{0, -1}, 180, []room.SourceName{first}, []room.SourceName{second}},
		{overload.NoVideo, []int{-1, -1}, 0, nil, []room.SourceName{first, second}},
		{overload.Whole, []int{2, 2}, 720, nil, nil},
	} {
		r.effects()
		r.room.settings.governor = fixedLevel(c.level)
		r.play(senders, 500*time.Millisecond)
		fx := r.effects()
		for _, e := range effectsOf[SenderConstraints](fx) {
			asked[e.Source] = e.MaxHeight
		}
		for _, e := range effectsOf[DownlinkStatus](fx) {
			if e.To == viewer.id {
				status = e
			}
		}
		if layers, audio := receivedLayers(r, senders, viewer); !slices.Equal(layers, c.layers) || audio != 2 || asked[first] != c.height {
			t.Errorf("level %d: layers %v, %d audio packets, the sender is asked for %d", c.level, layers, audio, asked[first])
		}
		if !slices.Equal(status.Reduced, c.reduced) || !slices.Equal(status.Suspended, c.suspended) || status.Overloaded != (c.level > overload.NoRepair) {
			t.Errorf("level %d: the viewer is told %+v", c.level, status)
		}
		if costs := r.room.Costs(); costs[overload.Whole] != 4*8 || costs[overload.LowestLayers] != 4 || costs[overload.NoVideo] != 0 {
			t.Errorf("level %d: costs %v", c.level, costs)
		}
	}
}

func TestOverloadStopsAHigherLayerAtOnce(t *testing.T) {
	r, senders, viewer := overloadRig(t)
	r.room.settings.governor = fixedLevel(overload.LowestLayers)
	r.wait(100 * time.Millisecond)
	viewer.egress.takeRTP(t)
	senders[0].sendFrames(false, 0, 1, 2)
	if got := viewer.egress.takeRTP(t); len(got) > 0 {
		t.Errorf("%d packets before the keyframe", len(got))
	}
}

func TestOverloadEndsVideoRetransmissions(t *testing.T) {
	for level, want := range map[overload.Level]int{overload.Whole: 1, overload.NoRepair: 0} {
		r, senders, viewer := overloadRig(t)
		r.room.settings.governor = fixedLevel(level)
		r.wait(100 * time.Millisecond)
		viewer.egress.takeRTP(t)
		senders[0].sendFrames(false, 2)
		lost := viewer.egress.takeRTP(t)[0]
		viewer.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: lost.SSRC, Nacks: []rtcp.NackPair{{PacketID: lost.SequenceNumber}}})
		r.wait(20 * time.Millisecond)
		if got := viewer.Counters().Retransmitted; got != uint64(want) {
			t.Errorf("level %d: %d retransmissions, want %d", level, got, want)
		}
	}
}

func TestOverloadSparesRecorders(t *testing.T) {
	r, senders, _ := overloadRig(t)
	recorder := r.newClient(4)
	recorder.Participant = r.room.JoinLocal(r.now, recorder.id, recorder.egress)
	recorder.setConstraints(-1, 720)
	r.room.settings.governor = fixedLevel(overload.NoVideo)
	r.play(senders, time.Second)
	if layers, _ := receivedLayers(r, senders, recorder); !slices.Equal(layers, []int{2, 2}) {
		t.Errorf("the recorder gets the layers %v", layers)
	}
}

func TestOverloadLimitsLinks(t *testing.T) {
	r, senders, _ := overloadRig(t)
	steps := []shed.Step{{Source: senders[0].mic()}}
	for layer := range 3 {
		steps = append(steps, shed.Step{Source: senders[0].camera(), Layer: layer}, shed.Step{Source: senders[1].camera(), Layer: layer})
	}
	for level, want := range map[overload.Level]int{overload.NoRepair: 7, overload.NoHighLayers: 5, overload.LowestLayers: 3, overload.NoCameras: 2, overload.NoVideo: 1} {
		r.room.settings.overload.Store(uint32(level))
		allowed, denied := r.room.SplitShed(steps)
		if len(allowed) != want || len(denied) != len(steps)-want || allowed[want-1].Source != steps[want-1].Source || !allowed[0].Granted {
			t.Errorf("level %d allows %v", level, allowed)
		}
	}
}
