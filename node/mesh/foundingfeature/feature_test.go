package foundingfeature_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

func TestDoctorNamesTheStepAtBothSides(t *testing.T) {
	testcluster.Run(t, time.Millisecond, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		trial := c.Add("--max-room-size", "5").Start()
		single := c.Add("--login", `{"accounts": "`+t.TempDir()+`/accounts"}`).Start()
		single.Stop()
		single.Start("--join", trial.Addr())
		time.Sleep(time.Second)
		for _, m := range c.Machines {
			all := m.Node.Features().All
			checks := all[slices.IndexFunc(all, func(f feature.Feature) bool { return f.Name == "cluster" })].Checks(t.Context())
			if len(checks) != 1 || checks[0].Status != doctor.Fail || !strings.Contains(checks[0].Remedy, "atoll accept cluster") {
				t.Errorf("%s: %+v", m.Name, checks)
			}
		}
	})
}
