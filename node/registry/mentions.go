package registry

import (
	"slices"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// Mentions reports whether a room may name the person with a key and these handles.
func (g *Registry) Mentions(key string, handles []string) bool {
	isCoHost := func(name string) bool { return g.index.Count(termCoHost+name, 1) > 0 }
	return g.index.Count(termOwner+rights.Fold(key), 1) > 0 || isCoHost(key) || slices.ContainsFunc(handles, isCoHost)
}
