package placement

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/place"
)

const snapshotTTL = 200 * time.Millisecond

// snapshot is what answers need of the live members. It is immutable, and its maps are by name.
type snapshot struct {
	at      time.Time
	list    []place.Node
	nodes   map[string]place.Node
	metas   map[string]*member.Meta
	ports   map[string]uint16 // see [nonDefaultPort]
	origins []string          // also of nodes that are gone
}

// snapshot returns the members as of at most 200 ms ago.
func (s *Service) snapshot() *snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if s.latest != nil && now.Sub(s.latest.at) <= snapshotTTL {
		return s.latest
	}
	alive := s.cfg.Cluster.Alive()
	s.origins.add(now, s.originsOf(alive))
	s.latest = &snapshot{
		at: now, list: s.describeAll(alive), origins: s.origins.all(now),
		nodes: make(map[string]place.Node), metas: make(map[string]*member.Meta), ports: make(map[string]uint16),
	}
	for i, node := range s.latest.list {
		s.latest.nodes[node.Name] = node
		s.latest.metas[node.Name] = &alive[i].Meta
		s.latest.ports[node.Name] = nonDefaultPort(alive[i])
	}
	return s.latest
}
