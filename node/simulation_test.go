package node

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

// simulation is nodes and clients in virtual time, on a network that loses nothing. Sequence numbers start just before their wraparound.
type simulation struct {
	*testcluster.Cluster[*Node]
	clients []*client
}

func inSimulation(t *testing.T, test func(context.Context, *testing.T, *simulation)) {
	t.Helper()
	startOn := func(network member.Network, cfg config.Config, log *slog.Logger) (*Node, error) {
		return start(network, cfg, log, nearWraparound())
	}
	testcluster.Run(t, time.Millisecond, startOn, func(t *testing.T, c *testcluster.Cluster[*Node]) {
		ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
		defer cancel()
		s := &simulation{Cluster: c}
		defer s.abortClients()
		test(ctx, t, s)
	})
}

func (s *simulation) abortClients() {
	for _, g := range s.clients {
		g.Abort()
	}
}

// startLinked starts a cluster and waits for its links.
func (s *simulation) startLinked(ctx context.Context, size int, flags ...string) (nodes []*Node) {
	s.T.Helper()
	for range size {
		m := s.Add(flags...)
		nodes = append(nodes, m.Start(s.JoinFlags(m)...).Node)
	}
	awaitLinked(ctx, s.T, nodes...)
	return nodes
}

func (s *simulation) join(ctx context.Context, at *Node, name string, ssrc uint32, more ...func(*participant.Config)) *client {
	s.T.Helper()
	fromOutside := func(c *participant.Config) { c.Network = testcluster.ClientNetwork{Host: s.Outside} }
	g := join(ctx, s.T, at.url(), name, ssrc, append(more, fromOutside)...)
	s.clients = append(s.clients, g)
	return g
}
