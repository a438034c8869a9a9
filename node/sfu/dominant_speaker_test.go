package sfu

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// sendSpeech makes every client send audio for d, with client number loud speaking.
func (r *rig) sendSpeech(d time.Duration, loud byte) {
	for end := r.now.Add(d); r.now.Before(end); {
		for _, n := range r.clientNumbers() {
			level := uint8(20)
			if n == loud {
				level = 110
			}
			r.clients[n].sendAudio(level)
		}
		r.wait(20 * time.Millisecond)
	}
}

func TestDominantSpeaker(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 1), r.join(2, 1), r.join(3, 1)
	r.sendSpeech(time.Second, 1)
	r.effects()
	r.sendSpeech(2*time.Second, 2)
	r.sendSpeech(2*time.Second, 3)
	want := []Dominant{{b.id, []room.EndpointID{a.id}}, {c.id, []room.EndpointID{b.id, a.id}}}
	if diff := cmp.Diff(want, effectsOf[Dominant](r.effects())); diff != "" {
		t.Error(diff)
	}
	r.apply(r.room.Leave(r.now, b.id))
	delete(r.clients, 2)
	r.effects()
	r.sendSpeech(2*time.Second, 1)
	if diff := cmp.Diff([]Dominant{{a.id, []room.EndpointID{c.id}}}, effectsOf[Dominant](r.effects())); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]Dominant{{a.id, []room.EndpointID{c.id}}}, effectsOf[Dominant](r.room.Describe(c.id))); diff != "" {
		t.Error(diff)
	}
}

func TestLastNFollowsTheSpeaker(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 1), r.join(2, 1), r.join(3, 1)
	d := r.join(4, 1)
	d.setConstraints(1, 180)
	for _, p := range []*client{a, b, c, a} {
		r.sendSpeech(2*time.Second, p.n)
		if diff := cmp.Diff(names(p.camera()), d.forwarded); diff != "" {
			t.Errorf("while %d speaks: %s", p.n, diff)
		}
	}
	if n := len(d.video.slots); n != 3 {
		t.Errorf("%d video slots, want the 3 that were requested at first", n)
	}
}
