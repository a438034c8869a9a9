package turnwatch

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/standby"
)

// fakeMesh has members that all live and die together.
type fakeMesh struct {
	members []member.Member
	changed chan struct{}

	mu        sync.Mutex
	dead      bool
	since     time.Time
	suspected map[identity.Name]bool
	restarts  []string
}

func (f *fakeMesh) add(name identity.Name, ip string, turn uint16) {
	meta := member.Meta{Media: []netip.AddrPort{netip.MustParseAddrPort(ip + ":10000")}, TURN: turn}
	f.members = append(f.members, member.Member{Name: name, Self: name == "self", Meta: meta})
}

func (f *fakeMesh) Members() []member.Member { return f.members }

func (f *fakeMesh) StandbyMembers() (all []standby.Member, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range f.members {
		all = append(all, standby.Member{Name: m.Name, Alive: m.Self || !f.dead, Since: time.Since(f.since)})
	}
	return all, f.changed
}

func (f *fakeMesh) Suspect(peer identity.Name) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.suspected[peer] = true
}

func (f *fakeMesh) stay(dead bool, d time.Duration) {
	f.mu.Lock()
	f.dead, f.since = dead, time.Now()
	f.mu.Unlock()
	f.changed <- struct{}{}
	time.Sleep(d)
}

func TestEachDeathOfARelayRestartsICEOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mesh := &fakeMesh{changed: make(chan struct{}), suspected: map[identity.Name]bool{}}
		mesh.add("self", "192.0.2.1", 3478)
		mesh.add("same machine", "192.0.2.1", 3479)
		mesh.add("relay", "192.0.2.2", 3478)
		mesh.add("unused", "192.0.2.3", 3478)
		mesh.add("without TURN", "192.0.2.4", 0)
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() {
			Watcher{
				Mesh: mesh,
				Remotes: func() []netip.Addr {
					return []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("192.0.2.4"), {}}
				},
				Restart: func(_ context.Context, relay []netip.Addr, _ time.Duration) {
					mesh.mu.Lock()
					defer mesh.mu.Unlock()
					mesh.restarts = append(mesh.restarts, fmt.Sprint(relay, time.Since(mesh.since)))
				},
			}.Run(ctx)
		})
		for _, death := range []time.Duration{150 * time.Millisecond, time.Minute, time.Second} {
			mesh.stay(true, death)
			mesh.stay(false, time.Second)
		}
		stop()
		running.Wait()
		if want := []string{"[192.0.2.2] 300ms", "[192.0.2.2] 300ms"}; !slices.Equal(mesh.restarts, want) {
			t.Errorf("restarts are %q, want %q", mesh.restarts, want)
		}
		if len(mesh.suspected) != 1 || !mesh.suspected["relay"] {
			t.Errorf("fast heartbeats were requested of %v, want only of the relay", mesh.suspected)
		}
	})
}

func TestRelaysAreScannedEverySecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mesh := &fakeMesh{dead: true, since: time.Now().Add(-100 * time.Millisecond)}
		mesh.add("only TLS", "192.0.2.2", 0)
		mesh.members[0].TURNS = 443
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer cancel()
		var got []string
		Watcher{
			Mesh: mesh,
			Remotes: func() []netip.Addr {
				got = append(got, fmt.Sprint("scan at ", time.Since(mesh.since)))
				return []netip.Addr{netip.MustParseAddr("192.0.2.2")}
			},
			Restart: func(_ context.Context, relay []netip.Addr, silence time.Duration) {
				got = append(got, fmt.Sprint("restart ", relay, " if silent for ", silence))
			},
		}.Run(ctx)
		want := []string{"scan at 100ms", "scan at 300ms", "restart [192.0.2.2] if silent for 300ms", "scan at 1.3s", "scan at 2.3s"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
