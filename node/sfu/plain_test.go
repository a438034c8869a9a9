package sfu

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Every source has its own SSRCs, which are announced once, kept through all changes, withdrawn with the source and
// never reused.
func TestPlainMode(t *testing.T) {
	r := newRig(t)
	a := r.join(1, 1)
	b := r.newClient(2)
	b.Participant = r.room.JoinPlain(r.now, b.id, b.egress)
	b.Connected(r.now)
	r.apply(r.room.SetSources(r.now, b.id, b.sources(1)))
	c := r.join(3, 1)
	fx := r.effects()
	announced := map[string]uint32{}
	for _, e := range effectsOf[Announce](fx) {
		if e.To != b.id || e.Source.Encodings != nil {
			t.Errorf("announced %+v", e)
		}
		announced[string(e.Source.Name)] = e.SSRC
	}
	if len(announced) != 4 {
		t.Fatalf("announced %v, want two sources of two others", announced)
	}
	for _, m := range effectsOf[VideoMap](fx) {
		if m.To == b.id {
			t.Error("a receiver in plain mode got a VideoMap")
		}
	}
	b.setConstraints(1, 180)
	a.sendFrames(true, 0)
	c.sendFrames(true, 0)
	for _, m := range b.egress.takeRTP(t) {
		if m.SSRC != announced[string(a.camera())] || m.sender != a.n {
			t.Errorf("sender %d on %d", m.sender, m.SSRC)
		}
	}
	r.apply(r.room.SetConstraints(r.now, b.id, Constraints{LastN: 1, DefaultHeight: 180, Selected: names(c.camera())}))
	a.sendFrames(true, 0)
	c.sendFrames(true, 0)
	for _, m := range b.egress.takeRTP(t) {
		if m.SSRC != announced[string(c.camera())] || m.sender != c.n {
			t.Errorf("sender %d on %d", m.sender, m.SSRC)
		}
	}
	r.effects()
	r.apply(r.room.SetSources(r.now, a.id, nil))
	fx = r.effects()
	gone := map[string]uint32{}
	for _, e := range effectsOf[Withdraw](fx) {
		gone[string(e.Source.Name)] = e.SSRC
	}
	want := map[string]uint32{string(a.camera()): announced[string(a.camera())], string(a.mic()): announced[string(a.mic())]}
	if diff := cmp.Diff(want, gone); diff != "" {
		t.Errorf("withdrawn: %s", diff)
	}
	r.apply(r.room.SetSources(r.now, a.id, a.sources(1)))
	for _, e := range effectsOf[Announce](r.effects()) {
		for name, ssrc := range announced {
			if e.SSRC == ssrc {
				t.Errorf("SSRC of %s is used again for %s", name, e.Source.Name)
			}
		}
	}
}
