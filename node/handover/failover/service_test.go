package failover

import (
	"context"
	"log/slog"
	"reflect"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const (
	testRoom     = "room@conference.example.org"
	testEndpoint = room.EndpointID("0000abcd")
	testSocket   = "wss://standby.example.org"
	ms           = time.Millisecond
)

// rig is the node around a service, with a real edge. Only the peer named "peer" ever falls silent.
type rig struct {
	t       *testing.T
	s       *Service
	edge    *edge.Edge
	network *simnet.Network
	results chan error // ends a call of Restart or Fetch

	mu                 sync.Mutex
	events             []any
	silentSince        time.Time
	started            uint64
	noRecord, linkDown bool
	heartbeatRequests  int
	transport          *edge.Transport
	path               handover.WarmPath
	restarts           int
}

type sent struct {
	to    identity.Name
	frame wire.Frame
}

func withRig(t *testing.T, name string, test func(*rig)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := &rig{t: t, network: simnet.New(1), results: make(chan error), started: 1}
			t.Cleanup(r.network.Close)
			sockets := simnet.Sockets{Host: r.network.Host("192.0.2.1")}
			r.edge = must(edge.Listen(edge.Config{Listen: "192.0.2.1:10000", ListenPacket: sockets.ListenPacket, Shards: 1}))
			t.Cleanup(func() { _ = r.edge.Close() })
			r.s = New(Config{
				Mesh: r, Edge: r.edge, Mover: r, Records: r, Rooms: r, SocketURL: func() string { return testSocket }, Log: slog.New(slog.DiscardHandler),
			})
			t.Cleanup(r.s.Close)
			test(r)
		})
	})
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (r *rig) locked(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *rig) record(event any) { r.locked(func() { r.events = append(r.events, event) }) }
func (r *rig) silencePeer()     { r.locked(func() { r.silentSince = time.Now() }) }
func (r *rig) revivePeer()      { r.locked(func() { r.silentSince = time.Time{} }) }
func (r *rig) restartPeer()     { r.locked(func() { r.started++ }) }
func (r *rig) dropRecord()      { r.locked(func() { r.noRecord = true }) }

func (r *rig) SendDirect(to identity.Name, f wire.Frame) (ok bool) {
	r.record(sent{to, f})
	r.locked(func() { ok = !r.linkDown })
	return ok
}

func (r *rig) Suspect(identity.Name) { r.locked(func() { r.heartbeatRequests++ }) }

func (r *rig) Contact(peer identity.Name) liveness.Contact {
	r.mu.Lock()
	defer r.mu.Unlock()
	if peer == "peer" && !r.silentSince.IsZero() {
		return liveness.Contact{Heard: r.silentSince, Confirmed: r.silentSince, Started: r.started}
	}
	return liveness.Contact{Alive: true, Heard: time.Now(), Confirmed: time.Now(), Started: r.started}
}

func (r *rig) awaitResult(ctx context.Context) error {
	select {
	case err := <-r.results:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *rig) equal(what string, got, want any) {
	r.t.Helper()
	if !reflect.DeepEqual(got, want) {
		r.t.Fatalf("%s:\n got %+v\nwant %+v", what, got, want)
	}
}

// expect checks all that has happened since its last call.
func (r *rig) expect(want ...any) {
	r.t.Helper()
	synctest.Wait()
	var got []any
	r.locked(func() { got, r.events = r.events, nil })
	r.equal("events", got, want)
}

func (r *rig) expectWithin(d time.Duration, want ...any) {
	r.t.Helper()
	time.Sleep(d)
	r.expect(want...)
}

func (r *rig) expectAfter(d time.Duration, want ...any) {
	r.t.Helper()
	r.expectWithin(d - ms)
	r.expectWithin(ms, want...)
}

func TestFastHeartbeatsAreRequestedEverySecondWhileThereIsAPath(t *testing.T) {
	withRig(t, "twice", func(r *rig) {
		expectRequests := func(d time.Duration, want int) {
			r.t.Helper()
			r.expectWithin(d)
			r.locked(func() { r.equal("requests", r.heartbeatRequests, want) })
		}
		r.silencePeer() // which makes the checks frequent
		for _, before := range []int{0, 2} {
			r.openPath("u1")
			expectRequests(999*ms, before+1)
			expectRequests(ms, before+2)
			r.s.Session("peer", closing("u1"))
			r.expect(released, reported("u1", wire.PathLost))
			expectRequests(3*time.Second, before+2)
		}
	})
}

func TestCloseEndsPathsAndWaitsForWorkInProgress(t *testing.T) {
	withRig(t, "idle", func(r *rig) {
		r.openPath("u1")
		r.s.Close()
		r.expect(released, reported("u1", wire.PathLost))
	})
	withRig(t, "arming", func(r *rig) {
		r.importTransport()
		r.beginArming("u1")
		go func() {
			r.s.Close()
			r.record("closed")
		}()
		r.expect()
		r.results <- errFailed
		r.expect(closedFirst, "closed")
	})
	withRig(t, "adopting", func(r *rig) {
		r.claimClient().sendMedia()
		r.expect(fetched)
		r.s.Close()
		r.s.Session("peer", offer("u2"))
		r.importTransport()
		r.protect("other")
		r.expect(released, reported("u1", wire.PathYielded))
	})
}
