package diagnosis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/doctor"
)

type refusingMesh struct{ Mesh }

func (refusingMesh) Refused() []member.Refusal {
	return []member.Refusal{{Member: member.Member{Name: "abcdefghij"}}}
}

func TestRefusedNodeFailsTheReport(t *testing.T) {
	findings := func(c Collector) []doctor.Check {
		report := doctor.Examine(time.Time{}, doctor.Facts{Refusals: c.refusals()})
		return slices.DeleteFunc(report.Checks, func(c doctor.Check) bool { return c.Area != "releases" })
	}
	got := findings(Collector{Mesh: refusingMesh{}})
	if len(got) != 1 || got[0].Status != doctor.Fail || !strings.Contains(got[0].Text, "abcdefghij") {
		t.Errorf("got %+v", got)
	}
	if got := findings(Collector{}); len(got) > 0 {
		t.Errorf("without a mesh: %+v", got)
	}
}
