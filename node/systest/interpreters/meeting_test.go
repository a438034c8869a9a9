package interpreters

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	clientDelay = 15 * time.Millisecond
	nodeDelay   = 50 * time.Millisecond
	maxSwitch   = 500 * time.Millisecond
	// maxSteadyGap allows for no lost packet.
	maxSteadyGap = 2*packetTime - time.Millisecond

	component = "interpretation.localhost"

	floorLevel, interpreterLevel = 35, 15 // -dBov: interpreters would win any comparison
)

type machine = testcluster.Machine[*node.Node]

// meeting has its host and the Spanish interpreter at node A, and the French interpreter at B. All three speak.
type meeting struct {
	*testcluster.Cluster[*node.Node]
	a, b              *machine
	host, sara, felix *client
	clients           []*client
	hosts             int
}

// meet calls f with listeners who are at A and B in turn, and have not chosen a language.
func meet(t *testing.T, count int, f func(m *meeting, listeners []*client)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // virtual time runs one instant after the other
	synctest.Test(t, func(t *testing.T) {
		m := &meeting{Cluster: testcluster.New(t, 1, clientDelay, node.StartOn)}
		defer m.Close()
		defer func() { testcluster.Together(m.clients, (*client).leave) }()
		m.a, m.b = m.Add("--domain", "localhost"), m.Add("--domain", "localhost")
		m.Network.Connect(m.a.Host, m.b.Host, simnet.Link{Delay: nodeDelay})
		for _, n := range m.Machines {
			n.Start(m.JoinFlags(n)...)
		}
		time.Sleep(3 * time.Second)
		m.host, m.sara, m.felix = m.join("Host", m.a, ""), m.join("Sara", m.a, ""), m.join("Felix", m.b, "")
		listeners := make([]*client, count)
		for i := range listeners {
			listeners[i] = m.join(fmt.Sprint("L", i), m.Machines[i%2], "")
		}
		testcluster.Together(m.clients, (*client).connect)
		m.host.assign(m.sara, "es")
		m.host.assign(m.felix, "fr")
		time.Sleep(time.Second)
		m.host.speak(floor, floorLevel)
		m.sara.speak(spanish, interpreterLevel)
		m.felix.speak(french, interpreterLevel)
		f(m, listeners)
	})
}

// hearing says which voices each client should get.
type hearing map[*client][]voice

// during checks that the clients get their voices, with no longer gap than maxGap, and no packet of any other.
func (m *meeting) during(what string, maxGap time.Duration, want hearing, f func()) {
	m.T.Helper()
	for c := range want {
		c.take()
	}
	began := time.Now()
	f()
	longest := map[string]time.Duration{}
	for c, voices := range want {
		heard := c.take()
		if got := slices.Sorted(maps.Keys(heard)); !slices.Equal(got, slices.Sorted(slices.Values(voices))) {
			m.T.Errorf("%s: %s hears %c, want %c", what, c.name, got, voices)
		}
		for v, r := range heard {
			gap := max(r.gap, r.first.Sub(began), time.Since(r.last))
			if longest[string(v)] = max(longest[string(v)], gap); gap > maxGap {
				m.T.Errorf("%s: %s misses %v of %c, want at most %v", what, c.name, gap, v, maxGap)
			}
		}
	}
	m.T.Logf("%s: the longest gaps by voice are %v", what, longest)
}

// settled gives a change the time of a switch, and then checks a second of audio.
func (m *meeting) settled(what string, want hearing) {
	m.T.Helper()
	time.Sleep(maxSwitch)
	m.during(what, maxSteadyGap, want, func() { time.Sleep(time.Second) })
}

func TestListenersHearTheirLanguage(t *testing.T) {
	meet(t, tier.Pick(8, 100), func(m *meeting, listeners []*client) {
		interpreters := map[voice]*client{spanish: m.sara, french: m.felix}
		want := hearing{m.host: nil, m.sara: {floor}, m.felix: {floor}}
		for _, c := range listeners {
			want[c] = []voice{floor}
		}
		m.settled("before any choice", want)

		// In the first two rounds, a listener's language is one that its node does not get yet.
		for round, choices := range [][]voice{{french, spanish}, {spanish, french}, {french, spanish, spanish, french}} {
			began := time.Now()
			for i, c := range listeners {
				c.take()
				want[c] = []voice{floor, choices[i%len(choices)]}
				c.listenTo(interpreters[want[c][1]])
			}
			time.Sleep(2 * maxSwitch)
			var slowest time.Duration
			for _, c := range listeners {
				heard := c.take()
				if _, ok := heard[want[c][1]]; !ok || heard[floor].gap > maxSteadyGap {
					m.T.Errorf("round %d: %s has chosen %c and hears %v", round, c.name, want[c][1], heard)
				}
				for v, r := range heard {
					if v == want[c][1] {
						slowest = max(slowest, r.first.Sub(began))
					} else if v != floor {
						slowest = max(slowest, r.last.Sub(began))
					}
				}
			}
			if m.T.Logf("round %d: the slowest of %d listeners switches in %v", round, len(listeners), slowest); slowest > maxSwitch {
				m.T.Errorf("a switch takes %v, want at most %v", slowest, maxSwitch)
			}
			m.during(fmt.Sprint("round ", round), maxSteadyGap, want, func() { time.Sleep(time.Second) })
		}

		for _, c := range m.clients {
			c.mu.Lock()
			if got := slices.Compact(c.dominants); !slices.Equal(got, []string{m.host.id}) {
				m.T.Errorf("%s was told of the dominant speakers %v, want only the host %s", c.name, got, m.host.id)
			}
			c.mu.Unlock()
		}
	})
}

func TestAssignmentsChange(t *testing.T) {
	meet(t, 3, func(m *meeting, listeners []*client) {
		near, far, listener := listeners[0], listeners[1], listeners[2]
		onFloor := func(voices ...voice) hearing { return hearing{near: voices, far: voices} }
		rita := m.join("Rita", m.b, "")
		rita.connect()
		m.host.assign(rita, "es")
		time.Sleep(maxSwitch)
		rita.speak(relief, interpreterLevel)
		listener.listenTo(m.sara, rita)
		m.settled("two share a language", hearing{listener: {floor, spanish, relief}, near: {floor}, far: {floor}})

		m.during("a reload at another node", maxSteadyGap, onFloor(floor), func() {
			m.sara = m.sara.reload(m.b)
			m.sara.speak(spanish, interpreterLevel)
			listener.listenTo(m.sara)
			m.settled("after the reload", hearing{listener: {floor, spanish}})
		})
		m.sara.mu.Lock()
		if !m.sara.assigned.IsInterpreting(m.sara.id) {
			m.T.Errorf("after the reload, %s is told of %v", m.sara.id, m.sara.assigned)
		}
		m.sara.mu.Unlock()

		m.sara.request("floor", "on", "true")
		m.settled("an interpreter takes the floor", onFloor(floor, spanish))
		m.sara.request("floor", "on", "false")
		m.settled("and gives it back", onFloor(floor))
		m.host.request("unassign", "id", m.felix.id)
		m.settled("an interpreter is unassigned", onFloor(floor, french))
	})
}

// Node A is the sequencer, and serves an interpreter and a listener of each language.
func TestNodeGoes(t *testing.T) {
	for _, tt := range []struct {
		name   string
		maxGap time.Duration
		end    func(m *meeting, held []*client)
	}{
		{"hand-over", 300 * time.Millisecond, func(m *meeting, held []*client) {
			ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
			defer cancel()
			testcluster.Together(append(held, nil), func(c *client) {
				if c == nil {
					m.a.Node.Drain(ctx)
				} else if err := c.Follow(ctx, ""); err != nil {
					m.T.Error(err)
				}
			})
			m.a.Stop()
		}},
		{"failover", 1500 * time.Millisecond, func(m *meeting, held []*client) {
			m.a.Kill()
			time.Sleep(2 * time.Second)
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			testcluster.Together(held, func(c *client) {
				c.Stream().Cut()
				if err := c.Stream().Resume(ctx, m.b.WebSocket()); err != nil {
					m.T.Error(err)
				}
			})
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			meet(t, 6, func(m *meeting, l []*client) {
				testcluster.Together(l[:2], func(c *client) { c.listenTo(m.sara) })
				l[2].listenTo(m.felix)
				want := hearing{l[0]: {floor, spanish}, l[1]: {floor, spanish}, l[2]: {floor, french}, l[3]: {floor}, l[4]: {floor}, l[5]: {floor}, m.host: nil}
				time.Sleep(5 * time.Second) // the standbys are armed
				m.during(tt.name, tt.maxGap, want, func() {
					tt.end(m, []*client{m.host, m.sara, l[0], l[2], l[4]})
					time.Sleep(2 * time.Second)
				})
				m.host.request("unassign", "id", m.felix.id)
				m.settled("then an interpreter is unassigned", hearing{l[0]: {floor, spanish, french}, l[4]: {floor, french}})
			})
		})
	}
}
