package mesh

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testseed"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// quietRoom is a room that only remembers who else holds it.
type quietRoom struct {
	claimed chan struct{}

	mu      sync.Mutex
	holders []identity.Name
}

func newQuietRoom() *quietRoom { return &quietRoom{claimed: make(chan struct{}, 1)} }

func (r *quietRoom) Claimed(answer directory.Answer, _ []byte) {
	if answer != directory.Unknown {
		r.claimed <- struct{}{}
	}
}

func (r *quietRoom) Holders(nodes []identity.Name) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.holders = nodes
}

func (r *quietRoom) others() []identity.Name {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.holders
}

func (*quietRoom) Reachable([]identity.Name)       {}
func (*quietRoom) Linked(identity.Name)            {}
func (*quietRoom) Unlinked(identity.Name)          {}
func (*quietRoom) Frame(identity.Name, wire.Frame) {}

// within waits until ok, and fails the test when it takes longer.
func within(t *testing.T, d time.Duration, what string, ok func() bool) {
	t.Helper()
	start := time.Now()
	for !ok() {
		if time.Since(start) > d {
			t.Fatalf("%s: not within %v", what, d)
		}
		time.Sleep(20 * time.Millisecond)
	}
	t.Logf("%s after %v", what, time.Since(start).Round(time.Millisecond))
}

// The cluster must form in time, rooms must find all their holders, and a lookup takes one round trip.
func TestFiftyNodes(t *testing.T) {
	tier.Sim(t)
	synctest.Test(t, testFiftyNodes)
}

func testFiftyNodes(t *testing.T) {
	nodes, rooms := tier.Pick(25, 50), 20
	if underRace {
		nodes, rooms = 20, 5
	}
	network, seed := simnet.New(1), testseed.New(t, 1)
	network.SetDefault(simnet.Link{Delay: time.Millisecond})
	var all []*Mesh
	defer func() {
		var closing sync.WaitGroup
		for _, m := range all {
			closing.Go(func() {
				if err := m.Close(); err != nil {
					t.Error(err)
				}
			})
		}
		closing.Wait()
		time.Sleep(10 * time.Second) // for memberlist's probes
		network.Close()
	}()
	var join []string
	for i := range nodes {
		host := network.Host(fmt.Sprint("10.0.0.", i+1))
		m, err := Start(Config{
			Network: simnet.Sockets{Host: host}, Host: host.Addr().String(), Port: 7946, Key: seed.Key(i), Keyring: identity.NewKeyring(seed.Secret()),
			Region: "r", Advertise: []netip.Addr{host.Addr()}, Join: join, Log: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, m)
		join = []string{all[0].Addr().String()}
	}
	within(t, 5*time.Second, "one cluster", func() bool {
		return !slices.ContainsFunc(all, func(m *Mesh) bool { return alive(m) != nodes })
	})
	within(t, 5*time.Second, "all links", func() bool {
		return !slices.ContainsFunc(all, func(m *Mesh) bool {
			return slices.ContainsFunc(all, func(o *Mesh) bool { return o != m && !m.Linked(o.self) })
		})
	})

	random := rand.New(rand.NewPCG(1, 2))
	holders := make(map[string][]int)
	held := make(map[string][]*quietRoom)
	for k := range rooms {
		name := fmt.Sprint("room ", k)
		holders[name] = random.Perm(nodes)[:2+random.IntN(3)]
		for _, i := range holders[name] {
			r := newQuietRoom()
			held[name] = append(held[name], r)
			start := time.Now()
			all[i].Enter(name, r)
			<-r.claimed
			if time.Since(start) >= 4*time.Millisecond {
				t.Errorf("the lookup of %s took %v, want one round trip of 2 ms", name, time.Since(start))
			}
			all[i].Hold(name, 1, nil, false)
			defer all[i].Leave(name, r)
		}
	}
	within(t, 5*time.Second, "every room knows its nodes", func() bool {
		for name, rs := range held {
			for _, r := range rs {
				if len(r.others()) != len(holders[name])-1 {
					return false
				}
			}
		}
		return true
	})
}

func alive(m *Mesh) int {
	n := 0
	for _, one := range m.Members() {
		if one.State == member.Alive {
			n++
		}
	}
	return n
}
