package metrics

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/meter"
)

// largeMesh has 199 peers in 20 regions.
type largeMesh struct {
	idleNode

	links []link.Report
}

func (m *largeMesh) Links() []link.Report { return m.links }

func (m *largeMesh) Members() (all []member.Member) {
	for _, l := range m.links {
		all = append(all, member.Member{Name: l.Name, State: member.Alive, Meta: member.Meta{Region: l.Region}})
	}
	return all
}

func TestLinksByRegion(t *testing.T) {
	mesh := &largeMesh{}
	for i := range 199 {
		mesh.links = append(mesh.links, link.Report{
			Name: identity.Name(fmt.Sprint("n", i)), Region: fmt.Sprint("r", i/10), Alive: true, Control: true,
			RTT: time.Duration(i) * time.Second, Outages: 5, Carrier: link.CarrierReport{Estimate: 8 * i},
		})
	}
	byRegion := false
	group := meter.NewGroup("", "")
	registerLinks(group, Sources{Mesh: mesh, LinksByRegion: func() bool { return byRegion }})
	want := func(count int, values map[string]float64) {
		t.Helper()
		families, err := group.Gather()
		got := map[string]float64{}
		for _, f := range families {
			for _, m := range f.GetMetric() {
				key := strings.TrimPrefix(f.GetName(), "atoll_link_")
				for _, label := range m.GetLabel() {
					key += "/" + label.GetValue()
				}
				got[key] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
		if err != nil || len(got) != count {
			t.Errorf("%d series, %v; want %d", len(got), err, count)
		}
		for key, want := range values {
			value, ok := got[key]
			if !ok || value != want {
				t.Errorf("%s is %v, %v; want %v", key, value, ok, want)
			}
		}
	}
	want(6368, map[string]float64{"outages_total/n1/r0": 5})
	byRegion = true
	want(640, map[string]float64{
		"outages_total//r0": 50, "up//r0": 1, "round_trip_seconds//r0": 9, "estimate_bytes_per_second//r0": 1,
	})

	mesh.links[1].Outages = 7
	mesh.links[2].Outages = 1 // it has left and returned
	mesh.links[198].Alive = false
	mesh.links = mesh.links[1:]
	want(651, map[string]float64{"outages_total//r0": 53, "up/n198/r19": 0, "up//r19": 1})

	for i := 0; i < len(mesh.links); i += 2 {
		mesh.links[i].Loss = 0.1
	}
	want(816, map[string]float64{
		"outages_total//r0": 53, "up/n198/r19": 0, "loss_ratio/n1/r0": 0.1, "loss_ratio//r0": 0, "loss_ratio//r9": 0.1,
	})
}
