package mesh

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

func TestClusterVersion(t *testing.T) {
	const last, next = wire.Version, wire.Version + 1
	self := member.Member{Name: "self", Self: true, Meta: member.Meta{Newest: next}}
	beside := func(version uint16, state member.State) []member.Member {
		return []member.Member{{Name: "peer", State: state, Meta: member.Meta{Newest: version}}, self}
	}
	starting := time.Now().Add(time.Hour)
	for name, c := range map[string]struct {
		members  []member.Member
		deadline time.Time
		version  int
		reason   string
	}{
		"alone":         {members: []member.Member{self}, version: next},
		"all upgraded":  {members: beside(next, member.Alive), deadline: starting, version: next},
		"a newer peer":  {members: beside(next+1, member.Alive), version: next},
		"an older peer": {members: beside(last, member.Alive), version: last, reason: "upgrade peer"},
		"it crashed":    {members: beside(last, member.Dead), version: last, reason: "upgrade peer"},
		"it left":       {members: beside(last, member.Left), version: next},
		"just started": {
			members: []member.Member{self}, deadline: starting,
			version: wire.OldestVersion, reason: "this node has not found its peers yet",
		},
	} {
		m := &Mesh{meta: self.Meta, gossiped: c.members, discoveryDeadline: c.deadline}
		if got := m.ClusterVersion(); got != c.version {
			t.Errorf("%s: version %d, want %d", name, got, c.version)
		}
		want := "<nil>"
		if c.reason != "" {
			want = fmt.Sprintf("dice waits for cluster version %d: %s", next, c.reason)
		}
		if err := m.RequireVersion("dice", next); fmt.Sprint(err) != want {
			t.Errorf("%s: %v, want %s", name, err, want)
		}
		if err := m.RequireVersion("chat", wire.OldestVersion); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestClusterVersionWithoutAMesh(t *testing.T) {
	var m *Mesh
	if err := m.RequireVersion("dice", wire.Version); err != nil || m.ClusterVersion() != wire.Version {
		t.Errorf("version %d: %v", m.ClusterVersion(), err)
	}
	if m.RequireVersion("dice", wire.Version+1) == nil {
		t.Error("a feature of a later version starts")
	}
}
