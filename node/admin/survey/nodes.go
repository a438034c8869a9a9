package survey

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

// freshFor is how long all readers share one survey of the nodes, so that more consoles do not cost the cluster more.
const freshFor = 2 * time.Second

// Nodes returns the nodes that have not left, with all their links. The caller must not change the result.
func (s *Service) Nodes(ctx context.Context) (admin.ClusterNodes, error) {
	wanted := time.Now()
	select {
	case nodes := <-s.latest:
		defer func() { s.latest <- nodes }()
		// A reader that has waited for a slow survey takes that one. The next reader must not inherit this one's cancellation.
		if wanted.Sub(nodes.Time) >= freshFor {
			nodes = s.surveyNodes(context.WithoutCancel(ctx))
		}
		return nodes, nil
	case <-ctx.Done():
		return admin.ClusterNodes{}, fmt.Errorf("wait for the nodes: %w", ctx.Err())
	}
}

func (s *Service) surveyNodes(ctx context.Context) admin.ClusterNodes {
	status, members := s.cfg.Status(), s.members()
	nodes := admin.ClusterNodes{Self: status.Self, Time: time.Now(), Nodes: []admin.Node{}}
	for i, r := range s.node.AskAll(ctx, members, struct{}{}) {
		at := slices.IndexFunc(status.Members, func(m admin.Member) bool { return m.Name == string(r.Node) })
		if at < 0 { // it has joined between the two looks
			continue
		}
		m := members[i]
		node := admin.Node{Member: status.Members[at], Load: float64(m.Load) / place.FullLoad, Status: r.Status}
		node.Member.State = m.State.String() // by heartbeats, which know of a death before gossip does
		if m.Started != 0 {
			node.Started = time.UnixMilli(int64(m.Started)).UTC()
		}
		if r.Status == rpc.StatusOK {
			node.Report = &r.Answer.Value
		}
		nodes.Nodes = append(nodes.Nodes, node)
	}
	return nodes
}

// report wakes no room.
func (s *Service) report(context.Context) admin.NodeReport {
	status := s.cfg.Status()
	return admin.NodeReport{
		Rooms: s.cfg.Counts().Rooms, Participants: status.Here.Participants, WithoutMedia: status.Here.WithoutMedia,
		SettingsVersion: status.SettingsVersion, Links: append([]admin.Link{}, status.Links...),
	}
}
