package doctor

import (
	"strings"
	"testing"
)

// Nodes also keep links without any room: all nodes are linked.
func TestHealthyLinkDoesNotClaimSharedRooms(t *testing.T) {
	for _, carrier := range []*Carrier{nil, {}} {
		got := checkLinks(noon, Facts{Links: []Link{{Node: "peer", Up: true, Carrier: carrier}}})
		if len(got) != 1 || got[0].Status != OK || !strings.Contains(got[0].Text, "peer") || strings.Contains(got[0].Text, "room") {
			t.Errorf("got %+v, want one ok check that names the peer and no rooms", got)
		}
	}
}
