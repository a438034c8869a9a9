package registry

import (
	"context"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Outdated returns the members whose release does not enforce stored rooms. A dead one counts, because it may be serving beyond a partition.
func Outdated(members []member.Member) (names []string) {
	for _, m := range members {
		if !m.Self && m.State != member.Left && m.Newest < wire.StoredRoomsVersion {
			names = append(names, string(m.Name))
		}
	}
	return names
}

// outdatedInterval is how often [Registry.WarnOfOutdated] looks.
const outdatedInterval = 2 * time.Second

// IsEmpty reports whether no room is stored.
func (g *Registry) IsEmpty() bool { return g.index.Count(termAll, 1) == 0 }

// WarnOfOutdated logs a warning whenever rooms are stored and a member is newly found not to enforce them, until ctx ends.
func (g *Registry) WarnOfOutdated(ctx context.Context, members func() []member.Member) {
	ticker := time.NewTicker(outdatedInterval)
	defer ticker.Stop()
	var known []string
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		var names []string
		if !g.IsEmpty() {
			names = Outdated(members())
		}
		if slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(known, name) }) {
			g.cfg.Log.Warn("stored rooms are open to everybody at nodes of an older release; upgrade or stop them", "nodes", names)
		}
		known = names
	}
}
