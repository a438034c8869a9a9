package part

import (
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func TestThreeHoldersRepairANode(t *testing.T) {
	holders := []identity.Name{"b", "c", "d", "f", "g"}
	for node, want := range map[identity.Name]identity.Name{"a": "bcd", "b": "cdf", "e": "bfg", "f": "bcg", "g": "bcd"} {
		var got identity.Name
		for i, self := range holders {
			r := Room{Self: self, Peers: Peers{Holders: slices.Concat(holders[:i], holders[i+1:])}}
			if self != node && r.Repairs(node) {
				got += self
			}
		}
		if got != want {
			t.Errorf("%s is repaired by %s, want %s", node, got, want)
		}
	}
}
