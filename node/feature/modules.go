package feature

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Modules returns the features' room modules.
func (s Set) Modules() (all []module.Module) {
	for _, f := range s.All {
		for _, m := range f.Modules {
			all = append(all, s.gateModule(f, m))
		}
	}
	return all
}

// gateModule returns a module that refuses requests, and forms that would change its fields, while its feature waits.
func (s Set) gateModule(f Feature, m module.Module) module.Module {
	gated := m
	gated.Check = func(r module.Room, req *module.Request) *module.Refusal {
		if refusal := s.refusal(f); refusal != nil || m.Check == nil {
			return refusal
		}
		return m.Check(r, req)
	}
	if m.Configure == nil {
		return gated
	}
	gated.Configure = func(r module.Room, form module.Form) ([]room.Write, *module.Refusal) {
		writes, refusal := m.Configure(r, form)
		isChange := func(w room.Write) bool { return w.Value != r.State[w.Key] }
		if refusal == nil && slices.ContainsFunc(writes, isChange) {
			refusal = s.refusal(f)
		}
		return writes, refusal
	}
	return gated
}

func (s Set) refusal(f Feature) *module.Refusal {
	if err := s.Waits(f); err != nil {
		return &module.Refusal{Type: "wait", Condition: "service-unavailable", Text: err.Error()}
	}
	return nil
}
