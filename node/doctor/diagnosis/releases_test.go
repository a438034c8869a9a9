package diagnosis

import (
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/signaling/module"
)

func TestIgnoredSettings(t *testing.T) {
	members := []member.Member{
		{Name: "standalone", Self: true},
		{Name: "current", State: member.Alive, Meta: member.Meta{Newest: wire.Version}},
		{Name: "old", State: member.Alive, Meta: member.Meta{Newest: 4}},
		{Name: "stopped", State: member.Left, Meta: member.Meta{Newest: 4}},
	}
	if got := ignoredSettings(module.Settings{"max-room-size": "500"}, members); got != nil {
		t.Errorf("with the default: %v", got)
	}
	want := []doctor.IgnoredSetting{{Node: "old", Setting: "max-room-size"}}
	if got := ignoredSettings(module.Settings{"max-room-size": "40"}, members); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
