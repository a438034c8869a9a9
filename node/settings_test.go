package node

import (
	"net/netip"
	"testing"

	"github.com/atoll-mesh/atoll/node/edge"
)

func TestStrangersAreExpected(t *testing.T) {
	for name, c := range map[string]struct {
		named bool
		told  string
		want  bool
	}{
		"a public name and address":   {true, "10.0.0.5 192.0.2.7", true},
		"within a company's network":  {true, "10.0.0.5 fd00::5", false},
		"nobody was told of the node": {false, "192.0.2.7", false},
	} {
		var told []edge.Candidate
		for _, ip := range parseAll(c.told) {
			told = append(told, edge.Candidate{Addr: netip.AddrPortFrom(ip, 10000)})
		}
		if got := isExposed(c.named, told); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
