package sfu

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A receiver gets exactly the audio that it subscribes to, without affecting other receivers.
func TestAudioSubscription(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 1), r.join(2, 1), r.join(3, 1)
	for i, step := range []struct {
		subscription AudioSubscription
		want         []byte
	}{
		{AudioSubscription{}, []byte{1, 2}},
		{AudioSubscription{Exclude: names(a.mic())}, []byte{2}},
		{AudioSubscription{IncludeOnly: true}, nil},
		{AudioSubscription{IncludeOnly: true, Include: names(a.mic(), "00000009-a0")}, []byte{1}},
		{AudioSubscription{IncludeOnly: true, Include: names(a.mic()), Exclude: names(a.mic())}, nil},
		{AudioSubscription{}, []byte{1, 2}},
	} {
		r.apply(r.room.SetAudioSubscription(r.now, c.id, step.subscription))
		a.sendAudio(100)
		b.sendAudio(100)
		var got []byte
		for _, m := range c.egress.takeRTP(t) {
			got = append(got, m.sender)
		}
		if diff := cmp.Diff(step.want, got); diff != "" {
			t.Errorf("step %d: %s", i, diff)
		}
		if n := len(b.egress.takeRTP(t)); n != 1 {
			t.Errorf("step %d: another receiver got %d packets, want 1", i, n)
		}
		a.egress.takeRTP(t)
	}
}
