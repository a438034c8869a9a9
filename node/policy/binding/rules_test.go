package binding

import (
	"slices"
	"testing"
)

// A peer that computed another digest would take the rules for stale for ever.
func TestDigestIsStable(t *testing.T) {
	cluster := slices.Concat(rule("clinic/*", "ch", "eu"), rule("board", "eu"))
	own := rule("clinic/a*", "ch", "us")
	r := NewRegistry("self", "ch", nil)
	r.Configure(cluster, own)
	got := []uint32{Rules(nil).Digest(), cluster.Digest(), own.Digest(), r.Digest()}
	if want := []uint32{0x0, 0xa67f2c93, 0x469178a9, 0xffefc1cd}; !slices.Equal(got, want) {
		t.Errorf("%#v, want %#v", got, want)
	}
}
