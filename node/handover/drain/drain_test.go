package drain

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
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

const ms = time.Millisecond

// fakeNode records what a drainer does, and when. A move takes 120 ms. The room "bound" may be only at peer b, and "nowhere" at no peer.
type fakeNode struct {
	start time.Time
	log   bytes.Buffer

	mu             sync.Mutex
	participants   []conference.ParticipantStatus
	peers, targets []identity.Name
	refusing       identity.Name
	events         []string
}

func newNode(participants ...conference.ParticipantStatus) *fakeNode {
	return &fakeNode{start: time.Now(), participants: participants, peers: []identity.Name{"c"}, targets: []identity.Name{"a", "b"}}
}

func person(jid string, endpoint room.EndpointID) conference.ParticipantStatus {
	return conference.ParticipantStatus{Room: jid, Endpoint: endpoint, Media: true}
}

func (n *fakeNode) config() Config {
	return Config{
		Order: directory.Rank,
		Rooms: n, Cluster: n, Mover: n, Log: slog.New(slog.NewTextHandler(&n.log, nil)),
		RefuseStreams: func() { n.record("refuse streams") },
		Announce: func(draining bool) error {
			n.record("announce %t", draining)
			return nil
		},
	}
}

func (n *fakeNode) locked(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

func (n *fakeNode) after(d time.Duration, change func()) {
	time.AfterFunc(d, func() { n.locked(change) })
}

func (n *fakeNode) record(format string, args ...any) {
	n.locked(func() { n.events = append(n.events, time.Since(n.start).String()+" "+fmt.Sprintf(format, args...)) })
}

func (n *fakeNode) RefuseArrivals(refuse bool)      { n.record("refuse arrivals %t", refuse) }
func (n *fakeNode) AwaitHandOff(context.Context)    { n.record("hand off") }
func (*fakeNode) WaitForDepartures(context.Context) { time.Sleep(time.Second) }

func (n *fakeNode) Counts() (c conference.Counts) {
	n.locked(func() { c.Participants = len(n.participants) })
	return c
}

func (n *fakeNode) Participants(context.Context) (all []conference.ParticipantStatus) {
	n.locked(func() { all = slices.Clone(n.participants) })
	return all
}

func (n *fakeNode) ServingPeers() (all []identity.Name) {
	n.locked(func() { all = n.peers })
	return all
}

func (*fakeNode) Equals([]identity.Name) int { return 1 }

func (n *fakeNode) HandoverTargets() (all []identity.Name) {
	n.locked(func() { all = n.targets })
	return all
}

func (*fakeNode) Policy() *binding.Policy {
	return binding.NewRegistry("b", "eu", binding.Rules{{Pattern: "bound", Regions: []string{"eu"}}, {Pattern: "nowhere", Regions: []string{"us"}}}).Policy()
}

func (n *fakeNode) Move(_ context.Context, jid string, endpoint room.EndpointID, to identity.Name, method plan.Method) (plan.Outcome, error) {
	n.record("%s/%s to %s", jid, endpoint, to)
	time.Sleep(120 * ms)
	if to == n.refusing {
		return plan.Stayed, errors.New("refused")
	}
	n.locked(func() {
		n.participants = slices.DeleteFunc(n.participants, func(p conference.ParticipantStatus) bool { return p.Room == jid && p.Endpoint == endpoint })
	})
	return map[plan.Method]plan.Outcome{plan.ICERestart: plan.Moved, plan.Reinvite: plan.Reinvited, plan.NoMedia: plan.MovedWithoutMedia}[method], nil
}

func TestDrain(t *testing.T) {
	join := func(n *fakeNode) { n.participants = append(n.participants, person("r", "2")) }
	for name, c := range map[string]struct {
		change   func(*fakeNode, *Config)
		events   []string
		want     Result
		warnings int
	}{
		"moves a room one by one": {
			change: func(n *fakeNode, _ *Config) { join(n) },
			events: []string{"0s r/1 to a", "120ms r/2 to a", "1.24s hand off"}, want: Result{Moved: 2},
		},
		"moves a latecomer": {
			change: func(n *fakeNode, _ *Config) { n.after(time.Second, func() { join(n) }) },
			events: []string{"0s r/1 to a", "1.12s hand off", "1.12s r/2 to a", "2.24s hand off"}, want: Result{Moved: 2},
		},
		"keeps pinned keys": {
			change: func(_ *fakeNode, cfg *Config) { cfg.PinSessions = true },
			events: []string{"0s r/1 to a", "1.12s hand off"}, want: Result{Invited: 1},
		},
		"waits for a lost socket, and then offers nothing": {
			change: func(n *fakeNode, cfg *Config) { n.participants[0].Suspended, cfg.PinSessions = true, true },
			events: []string{"3s r/1 to a", "4.12s hand off"}, want: Result{Without: 1},
		},
		"retries at another peer": {
			change: func(n *fakeNode, _ *Config) { n.refusing = "a" },
			events: []string{"0s r/1 to a", "1.15s r/1 to b", "2.27s hand off"}, want: Result{Moved: 1}, warnings: 1,
		},
		"waits for a target": {
			change: func(n *fakeNode, _ *Config) {
				n.targets = nil
				n.after(ms, func() { n.targets = n.peers })
			},
			events: []string{"50ms r/1 to c", "1.17s hand off"}, want: Result{Moved: 1},
		},
		"ends with the last peer, after the move in progress": {
			change: func(n *fakeNode, _ *Config) {
				join(n)
				n.after(ms, func() { n.peers = nil })
			},
			events: []string{"0s r/1 to a", "1.12s hand off"}, want: Result{Moved: 1, Left: 1},
		},
		"leaves those who cannot or may not move": {
			change: func(n *fakeNode, _ *Config) {
				n.participants[0].Immovable = true
				n.participants = append(n.participants, person("nowhere", "2"), person("bound", "3"))
			},
			events: []string{"0s bound/3 to b", "6.01s hand off"}, want: Result{Moved: 1, Left: 2},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(person("r", "1"))
				cfg := n.config()
				c.change(n, &cfg)
				ctx, cancel := context.WithTimeout(t.Context(), 5010*ms)
				defer cancel()
				got := New(cfg).Drain(ctx)
				c.want.Seconds = time.Since(n.start).Seconds()
				if warnings := strings.Count(n.log.String(), "level=WARN"); got != c.want || warnings != c.warnings {
					t.Errorf("got %+v and %d warnings, want %+v and %d", got, warnings, c.want, c.warnings)
				}
				if want := append([]string{"0s refuse streams", "0s refuse arrivals true", "0s announce true"}, c.events...); !slices.Equal(n.events, want) {
					t.Errorf("got %q, want %q", n.events, want)
				}
			})
		})
	}
}

func TestNodeWithoutAMeshDrainsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d *Drainer
		var phases [][3]bool
		note := func() { phases = append(phases, [3]bool{d.Started(), isClosed(d.Begun()), isClosed(d.Done())}) }
		d = New(Config{Rooms: newNode(person("r", "1")), RefuseStreams: note, Log: slog.New(slog.DiscardHandler)})
		note()
		for range 2 {
			if got, want := d.Drain(t.Context()), (Result{Left: 1}); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
		note()
		if want := [][3]bool{{}, {true, true, false}, {true, true, true}}; !slices.Equal(phases, want) {
			t.Errorf("started, begun and done are %v, want %v", phases, want)
		}
	})
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
