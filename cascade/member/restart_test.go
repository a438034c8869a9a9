package member

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestRestartWithEmptyFolder restarts a node on its address with another name.
func TestRestartWithEmptyFolder(t *testing.T) {
	tier.Sim(t)
	for _, size := range []int{2, 5, many()} {
		simulate(t, 1, func(w *world) {
			nodes := w.cluster(size)
			time.Sleep(30 * time.Second)
			n := nodes[1]
			old := n.name()
			n.stop()
			n.key, n.folder = identity.NewKey(), &folder{files: map[string][]byte{}}
			n.start(func(c *Config) { c.Join = []string{nodes[0].address()} })
			took := w.within(10*time.Second, "the new name is in, the old is out", func() bool {
				return converged(nodes...)() && !slices.ContainsFunc(nodes, func(o *node) bool {
					return o != n && !slices.Equal(o.sees(Dead), []identity.Name{old})
				})
			})
			if size == 2 && took > 3*time.Second {
				t.Errorf("took %v, as long as probes alone would", took)
			}
			time.Sleep(time.Minute)
			if !converged(nodes...)() {
				t.Error("not converged a minute later")
			}
		})
	}
}

func TestRestartWithTheSameName(t *testing.T) {
	for _, size := range []int{2, 5, many()} {
		simulate(t, 1, func(w *world) {
			nodes := w.cluster(size)
			time.Sleep(30 * time.Second)
			n := nodes[1]
			for range 5 {
				must(0, n.list.Update(metaOf("of old"))) // so that its incarnation is ahead of a new one's
				time.Sleep(time.Second)
			}
			n.stop()
			time.Sleep(time.Second)
			n.start(func(c *Config) { c.Join, c.Self.Build = []string{nodes[0].address()}, "new" })
			restarted := time.Now().UnixMilli()
			w.within(10*time.Second, "the new one is in", func() bool {
				return converged(nodes...)() && !slices.ContainsFunc(nodes, func(o *node) bool {
					m, _ := o.member(n.name())
					return m.Build != "new" || m.Started != uint64(restarted)
				})
			})
		})
	}
}

// A node moves to another machine with its data folder. The old address is silent, or belongs to another node.
func TestChangedAddress(t *testing.T) {
	tier.Sim(t)
	for name, c := range map[string]struct {
		size int
		away time.Duration
		take bool
		seed bool
	}{
		"at once, 3":           {3, 0, false, true},
		"at once, many":        {many(), 0, false, true},
		"while it is suspect":  {10, 3 * time.Second, false, true},
		"when it counts dead":  {10, 40 * time.Second, false, true},
		"after long":           {5, time.Hour, false, true},
		"its address is taken": {5, 0, true, true},
		"without seeds":        {5, 0, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 5, func(w *world) {
				nodes := w.cluster(c.size)
				time.Sleep(30 * time.Second)
				n, was := nodes[1], nodes[1].host
				for range 5 {
					must(0, n.list.Update(metaOf("of old")))
					time.Sleep(time.Second)
				}
				n.stop()
				n.host = w.net.Host("10.200.0.1")
				time.Sleep(c.away)
				if c.take {
					other := w.prepare("10.201.0.1")
					other.host = was
					other.start(func(c *Config) { c.Join = []string{nodes[0].address()} })
				}
				n.start(func(k *Config) {
					k.Self.Build = "new"
					if c.seed {
						k.Join = []string{nodes[0].address()}
					}
				})
				w.within(10*time.Second, "it is in with its new address", func() bool {
					return converged(w.nodes...)() && !slices.ContainsFunc(nodes, func(o *node) bool {
						m, _ := o.member(n.name())
						return m.Addr != addrPort("10.200.0.1:7946") || m.Build != "new"
					})
				})
				for range 120 {
					time.Sleep(time.Second)
					if !converged(w.nodes...)() {
						t.Fatal("the cluster did not stay converged")
					}
				}
				for _, o := range w.nodes {
					if got := append(o.lines.with("refused"), o.lines.with("copy of this")...); len(got) > 0 {
						t.Errorf("%q", got)
					}
				}
			})
		})
	}
}

// The machines' addresses change while their nodes run. No member may appear to leave, and the old address stays unused.
func TestMove(t *testing.T) {
	tier.Sim(t)
	for _, size := range []int{2, 5, many()} {
		simulate(t, 7, func(w *world) {
			nodes := w.cluster(size)
			time.Sleep(30 * time.Second)
			for i, n := range nodes[:min(2, size-1)] {
				for range 5 {
					must(0, n.list.Update(metaOf("of old"))) // so that its incarnation is ahead of a new one's
					time.Sleep(time.Second)
				}
				at := fmt.Sprintf("10.200.0.%d", i+1)
				n.host.Readdress(at)
				must(0, n.list.Move(netip.MustParseAddr(at), metaOf("new")))
				all := converged(nodes...)
				w.within(10*time.Second, "it is at its new address", func() bool {
					if !all() {
						t.Fatal("a member appeared to leave")
					}
					return !slices.ContainsFunc(nodes, func(o *node) bool {
						m, _ := o.member(n.name())
						return m.Addr != addrPort(at+":7946") || m.Build != "new"
					})
				})
				for range 60 {
					time.Sleep(time.Second)
					if !all() {
						t.Fatal("the cluster did not stay converged")
					}
				}
			}
			for _, o := range nodes {
				if got := append(o.lines.with("refused"), o.lines.with("UDP")...); len(got) > 0 {
					t.Errorf("%q", got)
				}
			}
			// A member that died while a node moved is eventually detected.
			if size > 2 {
				nodes[2].crash()
				nodes[0].host.Readdress("10.210.0.1")
				must(0, nodes[0].list.Move(netip.MustParseAddr("10.210.0.1"), metaOf("")))
				w.within(15*time.Second, "the dead one is dead", func() bool { return slices.Contains(nodes[0].sees(Dead), nodes[2].name()) })
			}
		})
	}
}

// TestClockWentBack restarts a node whose clock was half a minute ahead when it started before.
func TestClockWentBack(t *testing.T) {
	simulate(t, 1, func(w *world) {
		nodes := w.cluster(3)
		n := nodes[1]
		n.list.table.mu.Lock()
		future := n.list.table.own
		future.boot += 30_000
		must(0, n.list.table.sign(future))
		n.list.table.mu.Unlock()
		signal(n.list.reannounce)
		time.Sleep(10 * time.Second)
		n.stop()
		n.start(func(c *Config) { c.Join, c.Self.Build = []string{nodes[0].address()}, "new" })
		w.within(10*time.Second, "the new metadata is everywhere", func() bool {
			return !slices.ContainsFunc(nodes, func(o *node) bool {
				m, _ := o.member(n.name())
				return m.Build != "new" || m.State != Alive
			})
		})
	})
}

// Two nodes run with one key. The one that started last is the member, and that stays stable.
func TestCopiedKey(t *testing.T) {
	simulate(t, 1, func(w *world) {
		nodes := w.cluster(3)
		time.Sleep(10 * time.Second)
		twin := w.prepare("10.99.0.1")
		twin.key = nodes[2].key
		twin.start(func(c *Config) { c.Join = []string{nodes[0].address()} })
		time.Sleep(20 * time.Second)
		for range 120 {
			time.Sleep(time.Second)
			for _, n := range nodes[:2] {
				if m, _ := n.member(twin.name()); m.Addr != twin.list.Addr() {
					t.Fatalf("the member is at %v", m.Addr)
				}
			}
			must(0, nodes[2].list.Update(Meta{Oldest: 1, Newest: 2, Load: uint8(time.Now().Second())}))
		}
		if got := nodes[2].lines.with("copy of this node's key", "addr=10.99.0.1:7946"); len(got) < 1 || len(got) > 3 {
			t.Errorf("lines %q", got)
		}
		if got := nodes[2].list.DuplicateAddr(); got != twin.list.Addr() {
			t.Errorf("the copy is at %v", got)
		}
		for _, n := range nodes[:2] {
			if got := n.list.DuplicateAddr(); got.IsValid() {
				t.Errorf("%s has a copy at %v", n.name(), got)
			}
		}
	})
}

// A member claims the address of another that still answers there. No node accepts the claim.
func TestAddressConflict(t *testing.T) {
	simulate(t, 1, func(w *world) {
		nodes := w.cluster(4)
		impostor := w.prepare("10.66.6.6")
		impostor.start(func(c *Config) {
			c.Join, c.Advertise = []string{nodes[0].address()}, nodes[1].list.Addr()
		})
		for range 600 {
			time.Sleep(100 * time.Millisecond)
			for _, n := range nodes {
				if !slices.Equal(n.sees(Alive), names(nodes...)) {
					t.Fatalf("%s sees %v, not %v", n.name(), n.sees(Alive), names(nodes...))
				}
			}
		}
		// A new node learns both claims at once and pings the address.
		late := w.add(nodes[0].address())
		w.within(5*time.Second, "the newcomer knows", func() bool { return slices.Equal(late.sees(Alive), names(append(nodes, late)...)) })
	})
}

var _ Network = simnet.Sockets{}

// metaOf has the protocol versions of the simulated nodes, without which the others would refuse a node.
func metaOf(build string) Meta { return Meta{Build: build, Oldest: 1, Newest: 2} }
