package node

import (
	"net/netip"
	"testing"

	"github.com/atoll-mesh/atoll/node/edge"
)

func TestIsExposed(t *testing.T) {
	for name, c := range map[string]struct {
		named     bool
		addresses string
		want      bool
	}{
		"a public name and address": {true, "10.0.0.5 192.0.2.7", true},
		"private addresses only":    {true, "10.0.0.5 fd00::5", false},
		"no public domain":          {false, "192.0.2.7", false},
	} {
		var candidates []edge.Candidate
		for _, ip := range parseAll(c.addresses) {
			candidates = append(candidates, edge.Candidate{Addr: netip.AddrPortFrom(ip, 10000)})
		}
		if got := isExposed(c.named, candidates); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
