package registry

import (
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
