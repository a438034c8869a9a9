package standby

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

func TestSharesAreBounded(t *testing.T) {
	shares := make(Shares)
	order := shares.Bound(func(_ string, nodes []identity.Name) []identity.Name { return nodes })
	var chosen []identity.Name
	for i := range 15 {
		chosen = append(chosen, order("", []identity.Name{"a", "b", "c"})[0])
		shares.Move("", chosen[i])
	}
	if shares["a"] != 7 {
		t.Errorf("got %v, want 7 of 15 at the node that all prefer", shares)
	}
	for _, node := range chosen {
		shares.Move(node, "")
	}
	if len(shares) > 0 {
		t.Errorf("%v remain", shares)
	}
}
