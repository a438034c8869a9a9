//go:build load && linux

package recorded_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/recorded"
)

const maxCrashLoss = 5 * time.Second

// Every fifth moment lies just after a stop, while the file is being finished and stored.
func TestLoneNodeKilled(t *testing.T) {
	random := rand.New(rand.NewPCG(32, 1))
	for i := range 20 {
		age := 9*time.Second + time.Duration(random.Int64N(int64(7*time.Second)))
		afterStop := time.Duration(random.Int64N(int64(20 * time.Millisecond)))
		t.Run(fmt.Sprintf("%d-at-%v", i, age.Round(time.Millisecond)), func(t *testing.T) {
			t.Parallel()
			n := loneNode(t, t.TempDir())
			m := meet(t, loss, n, n)
			m.record()
			m.until(age)
			m.truth.Recorded.To, m.truth.MayLose = time.Now(), maxCrashLoss
			if i%5 == 4 {
				check(t, m.Stop(t.Context()))
				time.Sleep(afterStop)
			}
			n.Kill()
			m.End()
			check(t, n.Restart(t.Context()))
			restarted := time.Now()
			m.ready(n, 0)
			t.Logf("the file is there %v after the restart", time.Since(restarted).Round(time.Millisecond))
			m.judge(m.download(n, "video.webm"))
		})
	}
}

// A fault takes a node out of the meeting.
type fault func(*testing.T, node)

func kill(_ *testing.T, n node) { n.Kill() }

// drain ends the node afterwards, as an operator would.
func drain(t *testing.T, n node) {
	command(t, binary(t), "drain", "--admin", strings.TrimPrefix(n.Admin, "http://"), "--deadline", "20s")
	check(t, n.Terminate())
}

var faults = []struct {
	name string
	fault
}{{"kill", kill}, {"drain", drain}}

// evict applies a fault to the node of an actor, who moves to another node.
func (m *meeting) evict(f fault, role int, from, to node) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), time.Minute)
	defer cancel()
	moved := make(chan error, 1)
	go func() { moved <- m.Actors[role].Move(ctx, to.Node) }()
	f(m.t, from)
	check(m.t, <-moved)
}

// witness lets the file have the outages of an actor whose node stayed.
func (m *meeting) witness(role int) {
	m.t.Helper()
	for _, o := range m.Actors[role].Reception().Outages {
		if o.To.After(m.truth.Recorded.From) {
			m.truth.Outages = append(m.truth.Outages, o)
			m.t.Logf("a participant had an outage of %v at %v (video: %t)", o.Length().Round(time.Millisecond), o.From.Sub(m.truth.Recorded.From).Round(time.Millisecond), o.Video)
		}
	}
}

// The file must not need the lost node, which stays away until it has been judged.
func TestOneOfTwoNodesLost(t *testing.T) {
	for _, f := range faults {
		for lost := range 2 {
			t.Run(fmt.Sprintf("%s-node-%d", f.name, lost), func(t *testing.T) {
				t.Parallel()
				nodes, stays := cluster(t, 2), 1-lost
				m := meet(t, 0, nodes...)
				m.record()
				m.until(8 * time.Second)
				m.evict(f.fault, lost, nodes[lost], nodes[stays])
				m.until(26 * time.Second)
				m.stop()
				m.witness(stays)
				m.ready(nodes[stays], 0)
				t.Logf("the file is there %v after the stop", time.Since(m.truth.Recorded.To).Round(time.Millisecond))
				m.End()
				m.judge(m.download(nodes[stays], "video.webm"))
				check(t, nodes[lost].Restart(t.Context()))
				oneFile(t, nodes...)
				m.ready(nodes[lost], m.truth.Recorded.Length()-2*time.Second)
			})
		}
	}
}

// No node has the whole meeting. The start of it turns up when the first two return, after the stop.
func TestBothNodesLostInTurn(t *testing.T) {
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			nodes := cluster(t, 3)
			m := meet(t, 0, nodes...)
			m.record()
			m.until(8 * time.Second)
			idle := func(n node) bool { return len(n.spooled()) == 0 }
			third := slices.IndexFunc(nodes, idle)
			if third < 0 || slices.ContainsFunc(nodes[third+1:], idle) {
				t.Fatal("not exactly two of three nodes record")
			}
			first, second := (third+1)%3, (third+2)%3
			m.evict(f.fault, first, nodes[first], nodes[third])
			check(t, recorded.Await(t.Context(), time.Minute, func() error {
				if idle(nodes[third]) {
					return fmt.Errorf("node %d does not replace node %d", third, first)
				}
				return nil
			}))
			time.Sleep(2 * turn)
			m.evict(f.fault, second, nodes[second], nodes[third])
			time.Sleep(4 * turn)
			m.stop()
			m.witness(third)
			m.End()
			for _, i := range []int{first, second} {
				check(t, nodes[i].Restart(t.Context()))
			}
			restarted := time.Now()
			m.ready(nodes[third], m.truth.Recorded.Length()-2*time.Second)
			t.Logf("the joined file is there %v after the restart", time.Since(restarted).Round(time.Millisecond))
			oneFile(t, nodes...)
			m.judge(m.download(nodes[third], "video.webm"))
		})
	}
}
