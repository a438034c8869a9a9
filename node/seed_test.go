package node

import (
	"context"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testcluster"
)

func TestSeedFixesACluster(t *testing.T) {
	identities := func(seed string) (all []string) {
		t.Setenv("ATOLL_CLUSTER_SEED", seed)
		inSimulation(t, func(_ context.Context, t *testing.T, s *simulation) {
			a, b := s.Add(), s.Add()
			testcluster.Together(s.Machines, func(m *testcluster.Machine[*Node]) { m.Start() })
			all = []string{s.Secret, string(a.Node.name), string(b.Node.name)}
			a.Stop()
			if err := os.RemoveAll(a.Data); err != nil {
				t.Fatal(err)
			}
			all = append(all, string(a.Start().Node.name))
			time.Sleep(5 * time.Second)
			if got := b.Node.addresses.Machine().Assigned(); !slices.Equal(got, parseAll(b.Addr())) {
				t.Errorf("the interfaces have %v, want only %s", got, b.Addr())
			}
		})
		return all
	}
	first, again, other := identities("1"), identities("1"), identities("2")
	if !slices.Equal(first, again) {
		t.Errorf("one seed gave %q and %q", first, again)
	}
	all := slices.Sorted(slices.Values(append(first, other...)))
	if len(slices.Compact(all)) != 8 {
		t.Errorf("two seeds gave %q and %q, want no repetition", first, other)
	}
}
