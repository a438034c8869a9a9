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

	"github.com/atoll-mesh/atoll/cascade/directory"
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
func (*slowNode) Equals([]identity.Name) int    { return 1 }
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
		New(Config{Rooms: n, Cluster: n, Mover: n, Order: directory.Rank, Log: slog.New(slog.DiscardHandler)}).relieveOnce(t.Context(), n.ServingPeers())
		if n.moved != 2 || n.cancelled != 0 {
			t.Errorf("%d moves ended and %d were cancelled, want the 2 that began within the round to end", n.moved, n.cancelled)
		}
	})
}

func TestRelief(t *testing.T) {
	type scene struct {
		*fakeNode
		cfg       Config
		fullSince time.Time
		idle      []identity.Name
	}
	for name, c := range map[string]struct {
		change func(*scene)
		want   []string
	}{
		"waits 10 s before each round": {func(*scene) {}, []string{"10s r/1 to idle", "22s s/2 to idle"}},
		"looks every 2 s":              {func(s *scene) { s.fullSince = s.start.Add(ms) }, []string{"12s r/1 to idle", "24s s/2 to idle"}},
		"needs a full node":            {func(s *scene) { s.fullSince = time.Time{} }, nil},
		"needs an idle neighbour":      {func(s *scene) { s.idle = nil }, nil},
		"needs a mesh":                 {func(s *scene) { s.cfg.Mover = nil }, nil},
		"needs keys that may move":     {func(s *scene) { s.cfg.PinSessions = true }, nil},
		"moves a fifth, room by room": {
			func(s *scene) {
				s.participants = append(s.participants, person("t", "3"), person("u", "4"), person("v", "5"), person("w", "6"))
			},
			[]string{"10s r/1 to idle", "10.12s s/2 to idle", "22s t/3 to idle"},
		},
		"chooses only those who can move with their media": {
			func(s *scene) {
				s.participants = []conference.ParticipantStatus{
					{Room: "a"}, {Room: "b", Media: true, Suspended: true}, {Room: "c", Media: true, Immovable: true}, person("bound", "2"), person("r", "1"),
				}
			},
			[]string{"10s r/1 to idle"},
		},
		"spares those who join, or lose media or socket, during a round": {
			func(s *scene) {
				s.participants = []conference.ParticipantStatus{person("r", "1"), person("r", "2"), person("r", "3")}
				s.after(10001*ms, func() {
					s.participants[1].Media, s.participants[2].Suspended = false, true
					s.participants = append(s.participants, person("r", "4"))
				})
			},
			[]string{"10s r/1 to idle", "22s r/4 to idle"},
		},
		"ends a round after 10 s": {
			func(s *scene) {
				s.after(10001*ms, func() { s.participants[1].Immovable = true })
				s.participants = []conference.ParticipantStatus{person("r", "1"), person("r", "2"), person("s", "3")}
			},
			[]string{"10s r/1 to idle", "30s s/3 to idle"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(person("r", "1"), person("s", "2"))
				s := &scene{n, n.config(), n.start, []identity.Name{"idle"}}
				c.change(s)
				ctx, cancel := context.WithTimeout(t.Context(), 31*time.Second)
				defer cancel()
				New(s.cfg).Relieve(ctx, func() time.Time { return s.fullSince }, func() []identity.Name { return s.idle })
				if !slices.Equal(n.events, c.want) {
					t.Errorf("got %q, want %q", n.events, c.want)
				}
			})
		})
	}
}

func TestDrainEndsTheRelief(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New(newNode().config())
		d.Drain(t.Context())
		d.Relieve(t.Context(), func() time.Time {
			t.Fatal("a drained node still looks at its load")
			return time.Time{}
		}, nil)
	})
}
