package mesh

import (
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testseed"
)

// countingRoom counts the frames that arrive.
type countingRoom struct {
	*quietRoom
	frames atomic.Int32
}

func (r *countingRoom) Frame(identity.Name, wire.Frame) { r.frames.Add(1) }

func holdRoom(m *Mesh, name string) *countingRoom {
	r := &countingRoom{quietRoom: newQuietRoom()}
	m.Enter(name, r)
	<-r.claimed
	m.Hold(name, 1, []byte("header"), false)
	return r
}

// directoryEntries counts the nodes whose directory knows a room.
func directoryEntries(nodes []*Mesh, room string) (n int) {
	for _, m := range nodes {
		m.mu.Lock()
		m.service.Forget(func(name string) bool {
			if name == room {
				n++
			}
			return false
		})
		m.mu.Unlock()
	}
	return n
}

// TestBoundDirectoryAndFrames runs 4 regions of 3. Only one node, outside, has the rule in its settings.
func TestBoundDirectoryAndFrames(t *testing.T) {
	seed := testseed.New(t, 1)
	synctest.Test(t, func(t *testing.T) {
		network, secret := simnet.New(1), seed.Secret()
		network.SetDefault(simnet.Link{Delay: 10 * time.Millisecond})
		var hosts []*simnet.Host
		var nodes []*Mesh
		defer func() {
			for _, m := range nodes {
				_ = m.Close() // some hosts are down
			}
			time.Sleep(10 * time.Second) // for memberlist's probes
			network.Close()
		}()
		for i := range 12 {
			host := network.Host(fmt.Sprint("10.0.0.", i+1))
			cfg := Config{
				Network: simnet.Sockets{Host: host}, Host: host.Addr().String(), Port: 7946, Key: seed.Key(i), Keyring: identity.NewKeyring(secret), Join: []string{"10.0.0.1"},
				Region: []string{"eu", "us", "ap", "sa"}[i/3], Advertise: []netip.Addr{host.Addr()}, Log: slog.New(slog.DiscardHandler),
			}
			if i == 11 {
				cfg.OwnBindings = binding.Rules{{Pattern: "board", Regions: []string{"eu"}}}
			}
			m, err := Start(cfg)
			if err != nil {
				t.Fatal(err)
			}
			hosts, nodes = append(hosts, host), append(nodes, m)
		}
		a, b, outside := nodes[0], nodes[1], nodes[3:]
		within(t, 2*time.Minute, "every node enforces the rule", func() bool {
			return !slices.ContainsFunc(nodes, func(m *Mesh) bool { return alive(m) != 12 || m.MayCarry("board", outside[0].self) })
		})
		rooms := make(map[string]*countingRoom)
		for _, name := range []string{"board", "open"} {
			holdRoom(a, name)
			rooms[name] = holdRoom(b, name)
		}
		check := func(when string, wantBound int32) {
			t.Helper()
			time.Sleep(10 * time.Second)
			for name, want := range map[string]int32{"board": wantBound, "open": 1} {
				a.Send(b.self, wire.HistoryRequest{Room: name})
				time.Sleep(time.Second)
				if got := rooms[name].frames.Swap(0); got != want {
					t.Errorf("%s: %d frames of %s arrived, want %d", when, got, name, want)
				}
			}
			if sent := a.Send(b.self, wire.ChannelOpened{ID: 1}); wantBound == 1 && !sent {
				t.Errorf("%s: a bridge channel has no route", when)
			}
			if n := directoryEntries(outside, "board"); n != 0 {
				t.Errorf("%s: %d directory entries outside", when, n)
			}
		}
		check("healthy", 1)
		if a.Send(outside[0].self, wire.HistoryRequest{Room: "board"}) || a.SendDirect(outside[0].self, wire.HistoryRequest{Room: "board"}) {
			t.Error("a frame left the region")
		}
		within(t, time.Minute, "a link from outside", func() bool { return outside[0].Linked(b.self) })
		outside[0].links.Send(b.self, 1, wire.HistoryRequest{Room: "board"}) // as if it lacked the rule: the next check would count it
		network.Partition([]simnet.Site{hosts[0]}, []simnet.Site{hosts[1]})
		check("link cut", 1)
		hosts[2].Close()
		check("only relays outside", 0)
		a.mu.Lock()
		if slices.Contains(a.reachable("board"), b.self) || a.relayFilter("", b.self)(outside[0].self) {
			t.Error("the room or its bridge channels count on a relay outside")
		}
		a.mu.Unlock()

		if directoryEntries(outside, "open") == 0 {
			t.Error("control: the unbound room has no directory outside")
		}
		if err := a.SetBindings(nil, binding.Rules{{Pattern: "open", Regions: []string{"eu"}}}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if n := directoryEntries(outside, "open"); n != 0 {
			t.Errorf("%d directory entries outlive a new rule", n)
		}
	})
}
