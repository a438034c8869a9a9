package doctor

import (
	"strings"
	"testing"
	"time"
)

func TestRegions(t *testing.T) {
	self := RegionNode{Name: "self", Region: "eu", Digest: 1, Accepting: true}
	for _, c := range []struct {
		regions string
		other   RegionNode
		status  Status
		text    string
	}{
		{"eu", self, OK, "2 nodes"},
		{"eu", RegionNode{Digest: 2, Gone: true}, OK, "no standby"},
		{"eu", RegionNode{Accepting: true}, Warn, "has other rules"},
		{"ch eu", self, Warn, "no node is available in ch"},
		{"ch", RegionNode{Region: "ch", Digest: 1, Gone: true}, Fail, "nobody can join"},
		{"", self, Fail, "no region in common"},
	} {
		got := checkRegions(time.Time{}, Facts{Regions: Regions{Rules: []Binding{{"a", strings.Fields(c.regions)}}, Digest: 1, Nodes: []RegionNode{self, c.other}}})
		if got[0].Status != c.status || !strings.Contains(got[0].Text, c.text) {
			t.Errorf("got %+v, want %s: %s", got, c.status, c.text)
		}
	}
	if got := checkRegions(time.Time{}, Facts{Regions: Regions{Nodes: []RegionNode{{}, {}}}}); got != nil {
		t.Errorf("without rules: %+v", got)
	}
}
