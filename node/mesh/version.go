package mesh

import (
	"fmt"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// discoveryTimeout is how long a starting node that expects peers, and has found none, assumes the oldest version.
const discoveryTimeout = time.Minute

// VersionError reports that a feature waits for the cluster version.
type VersionError struct {
	Feature string
	Version int             // that the feature needs
	Nodes   []identity.Name // members below that version
	Joining bool            // the node has not found its peers yet
}

func (e *VersionError) Error() string {
	waits := fmt.Sprintf("%s waits for cluster version %d", e.Feature, e.Version)
	switch {
	case e.Joining:
		return waits + ": this node has not found its peers yet"
	case len(e.Nodes) == 0:
		return waits + ": upgrade this node"
	}
	var names []string
	for _, name := range e.Nodes {
		names = append(names, string(name))
	}
	return waits + ": upgrade " + strings.Join(names, ", ")
}

// ClusterVersion returns the lowest wire version among the members that have not left. A nil Mesh is a lone node.
func (m *Mesh) ClusterVersion() int { return m.versions(time.Now()).lowest() }

// RequireVersion returns a [*VersionError] if the cluster version is below a feature's. A nil Mesh is a lone node.
func (m *Mesh) RequireVersion(feature string, version int) error {
	return m.versions(time.Now()).require(feature, version)
}

// versions is the input of the cluster version.
type versions struct {
	own     int
	members []member.Member
	joining bool
}

func (m *Mesh) versions(now time.Time) versions {
	if m == nil {
		return versions{own: wire.Version}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return versions{
		own:     int(m.meta.Newest),
		members: m.gossiped,
		joining: len(m.gossiped) <= 1 && now.Before(m.discoveryDeadline),
	}
}

func (v versions) lowest() int {
	if v.joining {
		return wire.OldestVersion
	}
	lowest := v.own
	for _, node := range v.members {
		if node.State != member.Left {
			lowest = min(lowest, int(node.Newest))
		}
	}
	return lowest
}

func (v versions) require(feature string, version int) error {
	if v.lowest() >= version {
		return nil
	}
	err := &VersionError{Feature: feature, Version: version, Joining: v.joining}
	for _, node := range v.members {
		if node.State != member.Left && int(node.Newest) < version {
			err.Nodes = append(err.Nodes, node.Name)
		}
	}
	return err
}
