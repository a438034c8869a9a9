//go:build load

package load_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// A room with one waiting participant costs a node almost no CPU, even with a standby that replicates it. The few rooms
// of this test bear garbage collections and noise that thousands would share; ATOLL_ROOMS=10000 measures a full node,
// one test at a time.
func TestIdleRoomsCostNextToNothing(t *testing.T) {
	t.Run("alone", func(t *testing.T) {
		t.Parallel()
		idle(t, startTestNode(t))
	})
	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		cluster, err := load.StartCluster(t.Context(), binary(t), 2)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := cluster.Stop(); err != nil {
				t.Error(err)
			}
		})
		idle(t, cluster.Nodes...)
	})
}

// idle fills the first node with rooms and measures the CPU time per room.
func idle(t *testing.T, nodes ...*load.Node) {
	t.Helper()
	const maxPerRoom = 50 * time.Microsecond // per second; polling every room once a second takes 100 µs
	count := 1000
	if s := os.Getenv("ATOLL_ROOMS"); s != "" {
		var err error
		if count, err = strconv.Atoi(s); err != nil {
			t.Fatal(err)
		}
	}
	nothing := cpuPerSecond(t, nodes, 5*time.Second)
	fill(t, nodes[0], count)
	pause(t, 5*time.Second)
	spent := cpuPerSecond(t, nodes, 35*time.Second) // every client is pinged at least once
	for i := range nodes {
		each := (spent[i] - nothing[i]) / time.Duration(count)
		t.Logf("node %d: %v a second, %v without rooms: %v for each of %d rooms", i+1, spent[i], nothing[i], each, count)
		if each > maxPerRoom {
			t.Errorf("node %d: each room takes %v a second, want at most %v", i+1, each, maxPerRoom)
		}
	}
	if got := rooms(t, nodes[0]); got != count {
		t.Errorf("%d rooms are left of %d", got, count)
	}
}

// cpuPerSecond returns each node's CPU time per second.
func cpuPerSecond(t *testing.T, nodes []*load.Node, during time.Duration) []time.Duration {
	t.Helper()
	used := func() (all []time.Duration) {
		for _, n := range nodes {
			cpu, err := load.CPU(n.PID)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, cpu)
		}
		return all
	}
	start, before := time.Now(), used()
	pause(t, during)
	after, passed := used(), time.Since(start).Seconds()
	for i := range after {
		after[i] = time.Duration(float64(after[i]-before[i]) / passed)
	}
	return after
}

// fill opens rooms with one person each, who stay until the test ends.
func fill(t *testing.T, node *load.Node, count int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	var mu sync.Mutex
	var all []*participant.Participant
	var failed error
	var workers sync.WaitGroup
	next := make(chan int, count)
	for i := range count {
		next <- i
	}
	close(next)
	for range 8 {
		workers.Go(func() {
			for i := range next {
				p, err := participant.Join(ctx, participant.Config{URL: node.URL, Domain: node.Domain, Room: fmt.Sprintf("idle-%d", i), Name: "one", SignallingOnly: true})
				mu.Lock()
				if err != nil {
					failed = errors.Join(failed, err)
				} else {
					all = append(all, p)
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	t.Cleanup(func() { // otherwise the node tries to hand them over when it stops
		var leaving sync.WaitGroup
		for _, p := range all {
			leaving.Go(p.Leave)
		}
		leaving.Wait()
	})
	if failed != nil {
		t.Fatal(failed)
	}
}
