package drain

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// slowNode is so overloaded that a move takes most of a round.
type slowNode struct {
	Rooms
	Cluster
	Mover

	mu               sync.Mutex
	participants     []conference.ParticipantStatus
	moved, cancelled int
}

func (*slowNode) ServingPeers() []identity.Name { return []identity.Name{"neighbour"} }
func (*slowNode) Policy() *binding.Policy       { return nil }

func (n *slowNode) Participants(context.Context) []conference.ParticipantStatus {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.participants)
}

func (n *slowNode) Move(ctx context.Context, _ string, endpoint room.EndpointID, _ identity.Name, _ plan.Method) (plan.Outcome, error) {
	select {
	case <-time.After(reliefInterval * 7 / 10):
	case <-ctx.Done():
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.participants = slices.DeleteFunc(n.participants, func(p conference.ParticipantStatus) bool { return p.Endpoint == endpoint })
	if ctx.Err() != nil {
		n.cancelled++
		return plan.Reinvited, ctx.Err()
	}
	n.moved++
	return plan.Moved, nil
}

func TestEndOfARoundCancelsNoMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := new(slowNode)
		for i := range 100 {
			n.participants = append(n.participants, conference.ParticipantStatus{Room: fmt.Sprint(i), Endpoint: room.EndpointID(fmt.Sprintf("%08x", i)), Media: true})
		}
		New(Config{Rooms: n, Cluster: n, Mover: n, Log: slog.New(slog.DiscardHandler)}).relieveOnce(t.Context(), n.ServingPeers())
		if n.moved != 2 || n.cancelled != 0 {
			t.Errorf("%d moves ended and %d were cancelled, want the 2 that began within the round to end", n.moved, n.cancelled)
		}
	})
}
