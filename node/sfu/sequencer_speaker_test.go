package sfu

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// The sequencer's choice of dominant speaker takes precedence until it is withdrawn. This node's own detection is only
// reported.
func TestSequencerOverridesDetectedSpeaker(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 1), r.join(2, 1), r.join(3, 1)
	d := r.join(4, 1)
	d.setConstraints(1, 180)
	r.sendSpeech(time.Second, 1)
	r.sendSpeech(2*time.Second, 2)
	if diff := cmp.Diff([]DetectedSpeaker{{a.id}, {b.id}}, effectsOf[DetectedSpeaker](r.effects())); diff != "" {
		t.Error(diff)
	}
	setDominant := func(id room.EndpointID, previous ...room.EndpointID) []Dominant {
		r.apply(r.room.SetDominant(r.now, id, previous))
		return effectsOf[Dominant](r.effects())
	}
	list := func(ids ...room.EndpointID) []room.EndpointID { return ids }
	if diff := cmp.Diff([]Dominant{{c.id, list(a.id, d.id)}}, setDominant(c.id, a.id, d.id)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(names(c.camera()), d.forwarded); diff != "" {
		t.Errorf("last-N: %s", diff)
	}
	if n := len(setDominant(c.id, a.id, d.id)); n != 0 {
		t.Error("an unchanged dominant speaker was announced again")
	}
	r.sendSpeech(2*time.Second, 1)
	fx := r.effects()
	if diff := cmp.Diff([]DetectedSpeaker{{a.id}}, effectsOf[DetectedSpeaker](fx)); diff != "" || len(effectsOf[Dominant](fx)) != 0 {
		t.Errorf("%s, %v", diff, effectsOf[Dominant](fx))
	}
	if diff := cmp.Diff([]Dominant{{a.id, list(c.id, d.id)}}, setDominant("")); diff != "" {
		t.Error(diff)
	}
	r.sendSpeech(2*time.Second, 2)
	fx = r.effects()
	if diff := cmp.Diff([]Dominant{{b.id, list(a.id, c.id, d.id)}}, effectsOf[Dominant](fx)); diff != "" || len(effectsOf[DetectedSpeaker](fx)) != 1 {
		t.Error(diff)
	}
	// The speaker has not joined this node yet.
	if diff := cmp.Diff([]Dominant{{endpoint(5), nil}}, setDominant(endpoint(5))); diff != "" {
		t.Error(diff)
	}
	e := r.join(5, 1)
	if diff := cmp.Diff(names(e.camera()), d.forwarded); diff != "" {
		t.Errorf("last-N: %s", diff)
	}
	r.apply(r.room.Leave(r.now, e.id))
	delete(r.clients, 5)
	if n := len(effectsOf[Dominant](r.room.Describe(a.id))); n != 0 {
		t.Error("a participant that left is the dominant speaker")
	}
}

// The detector uses the audio level in the relay header extension, or the client's own if that extension is absent.
func TestRemoteAudioLevelsAreDetected(t *testing.T) {
	for name, hasExt := range map[string]bool{"with relay extension": true, "without relay extension": false} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.join(2, 1)
			a := r.newClient(1)
			delete(r.clients, 1)
			m := r.room.JoinRemote(r.now, a.id, nullUpstream{})
			r.apply(r.room.SetSources(r.now, a.id, a.sources(1)))
			r.sendSpeech(time.Second, 2)
			r.effects()
			out := &relayRecorder{}
			o := newRig(t)
			there := o.join(1, 1)
			o.room.JoinRelay(o.now, "far", out)
			o.apply(o.room.Subscribe(o.now, "far", a.mic(), []int{1}))
			for i := range 150 {
				level := uint8(20)
				if i >= 50 {
					level = 110
				}
				if hasExt {
					there.sendAudio(level)
				} else {
					out.rtp = append(out.rtp, there.audioPacket(level))
				}
				for _, b := range out.rtp {
					m.RTP("upstream", a.mic(), 0, b, r.now)
				}
				out.rtp = nil
				r.sendSpeech(20*time.Millisecond, 0)
			}
			if diff := cmp.Diff([]DetectedSpeaker{{a.id}}, effectsOf[DetectedSpeaker](r.effects())); diff != "" {
				t.Error(diff)
			}
		})
	}
}
