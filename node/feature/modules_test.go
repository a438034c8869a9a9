package feature

import (
	"errors"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

func TestModulesWaitForTheClusterVersion(t *testing.T) {
	own := module.ModeratorsOnly()
	waits := errors.New("upgrade node b")
	set := Set{
		Require: func(string, int) error { return waits },
		All: []Feature{{Name: "new", Version: 99, Modules: []module.Module{{
			Check: func(module.Room, *module.Request) *module.Refusal { return own },
			Configure: func(module.Room, module.Form) ([]room.Write, *module.Refusal) {
				return []room.Write{{Key: "new", Value: "1"}}, nil
			},
		}}}},
	}
	m := set.Modules()[0]
	submit := func(current string) *module.Refusal {
		_, refusal := m.Configure(module.Room{State: room.Values{"new": current}}, module.Form{})
		return refusal
	}

	if got := m.Check(module.Room{}, nil); got.Text != waits.Error() {
		t.Errorf("a request gets %+v", got)
	}
	if submit("") == nil || submit("1") != nil {
		t.Error("want a form refused exactly if it changes the field")
	}
	waits = nil
	if m.Check(module.Room{}, nil) != own || submit("") != nil {
		t.Error("the module still waits after the upgrade")
	}
}
