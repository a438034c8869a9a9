package registry

import (
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

func TestOutdatedCountsAllThatHaveNotLeft(t *testing.T) {
	old := member.Meta{Newest: wire.StoredRoomsVersion - 1}
	got := Outdated([]member.Member{
		{Name: "standalone", Self: true},
		{Name: "current", Meta: member.Meta{Newest: wire.StoredRoomsVersion}},
		{Name: "alive", Meta: old},
		{Name: "dead", State: member.Dead, Meta: old},
		{Name: "left", State: member.Left, Meta: old},
	})
	if !slices.Equal(got, []string{"alive", "dead"}) {
		t.Errorf("got %q", got)
	}
}
