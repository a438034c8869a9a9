package placement

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Order returns about equally near nodes in the order in which a room should fill them. room is the local part of its
// JID, or the whole JID.
func (s *Service) Order(room string, nodes []identity.Name) []identity.Name {
	return slices.SortedFunc(slices.Values(nodes), func(a, b identity.Name) int {
		x := sha256.Sum256([]byte(room + string(a)))
		y := sha256.Sum256([]byte(room + string(b)))
		return bytes.Compare(x[:], y[:])
	})
}
