package standby

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Choose ranks the members that may store a session's record, omitting those in exclude. The first is the standby.
func Choose(address string, members, exclude []identity.Name) []identity.Name {
	others := slices.DeleteFunc(slices.Clone(members), func(n identity.Name) bool { return slices.Contains(exclude, n) })
	return directory.Rank(address, others)
}
