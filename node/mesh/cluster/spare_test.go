package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
)

func TestNearWithoutLinksToAllPeers(t *testing.T) {
	names := []identity.Name{"unmeasured-far", "unmeasured-near", "slow", "next-region", "same-rack"}
	members := []member.Member{{Name: "self", Self: true, Meta: member.Meta{Region: "eu"}}}
	for i, region := range []string{"us", "eu", "eu", "uk", "eu"} {
		members = append(members, member.Member{Name: names[i], Meta: member.Meta{Region: region}})
	}
	links := make([]link.Report, len(names))
	for i, ms := range []time.Duration{0, 0, 31, 12, 1} {
		links[i].Name, links[i].MinRTT = names[i], ms*time.Millisecond
	}
	if got, want := near(names, members, links), []identity.Name{"same-rack", "next-region", "unmeasured-near"}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
