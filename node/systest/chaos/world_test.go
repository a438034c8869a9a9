package chaos

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

const (
	nodeCount   = 3
	clientDelay = 15 * time.Millisecond
)

// topology is the size of a cluster and the range of the round trips between its nodes.
type topology struct {
	nodes          int
	minRTT, maxRTT time.Duration
}

// delay draws the one-way delay of a link, in whole milliseconds.
func (t topology) delay(random *rand.Rand) time.Duration {
	steps := int((t.maxRTT-t.minRTT).Milliseconds()/2) + 1
	return t.minRTT/2 + time.Duration(random.IntN(steps))*time.Millisecond
}

// world is one cluster and its clients.
type world struct {
	*testcluster.Cluster[*node.Node]
	random     *rand.Rand // of the test's own goroutine
	clients    []*client  // who has not left
	strangers  []*client
	next       *client // who acts next, nil for anybody
	joined     int
	founding   founding
	actions    []action
	hosted     *ballots                            // nil unless the meeting uses the room modules
	access     *oracle                             // nil unless deliveries are checked
	tap        func(*session, *rtp.Header, []byte) // sees every packet that a client receives; may be nil
	intruder   *simnet.Host
	running    sync.WaitGroup
	faultsOver chan struct{}
	began      time.Time
	roundTrip  time.Duration // the longest, between nodes or to a client

	mu       sync.Mutex
	log      bytes.Buffer
	ghosts   map[string]time.Time // by endpoint, when it vanished
	goodbyes map[string]goodbye   // by endpoint, when it left in order
	outages  []outage
	openings []time.Time // of the large room, by somebody without a ticket
	excuses  excuses
	split    bool // by a partition
	healed   time.Time
}

type machine = testcluster.Machine[*node.Node]

func newWorld(t *testing.T, seed uint64, cluster topology, flags []string) *world {
	w := &world{
		Cluster: testcluster.New(t, seed, clientDelay, node.StartOn), random: rand.New(rand.NewPCG(seed, 0)),
		actions: actions, faultsOver: make(chan struct{}), began: time.Now(), ghosts: map[string]time.Time{}, goodbyes: map[string]goodbye{},
	}
	w.roundTrip = 2 * clientDelay
	for k := range cluster.nodes {
		m := w.Add("--domain", "localhost", "--region", fmt.Sprint("r", (k+1)%10))
		m.Flags, m.Log = slices.Concat(m.Flags, []string{"--recordings", filepath.Join(m.Data, "recordings")}, flags), logWriter{w, m.Name}
		m.WriteSecrets(w.Secret)
		for _, other := range w.Machines[:k] {
			delay := cluster.delay(w.random)
			w.Network.Connect(m.Host, other.Host, simnet.Link{Delay: delay})
			w.roundTrip = max(w.roundTrip, 2*delay)
		}
	}
	for _, m := range w.Machines {
		w.boot(m)
	}
	time.Sleep(3 * time.Second)
	return w
}

// socket returns what names a node in a move.
func socket(m *machine) string { return "ws://" + m.Addr() + ":8080" }

func (w *world) machineAt(url string) *machine {
	return w.Machines[slices.IndexFunc(w.Machines, func(m *machine) bool { return socket(m) == url })]
}

func (w *world) boot(m *machine) { m.Start(w.JoinFlags(m)...) }

func (w *world) close() {
	w.logf("== end")
	w.printLog() // the rest may hang after a failure
	defer w.printLog()
	w.hangUp()
	w.running.Wait()
	for _, m := range w.Machines {
		if len(w.Machines) > nodeCount { // the others would regroup after each stop, at a cost in CPU time
			m.Cut(m.Host.Close)
		}
	}
	w.Close()
}

// hangUp lets the strangers leave first: one who outstays the members of an unlocked meeting rightly moderates it.
func (w *world) hangUp() {
	for _, c := range w.strangers {
		c.hangUp()
	}
	eventually(joinTimeout, func() bool { return len(w.strangersInside()) == 0 })
	for _, c := range w.clients {
		c.hangUp()
	}
}

// printLog prints what was logged since its last call, if the test has failed or runs one chosen seed.
func (w *world) printLog() {
	if w.T.Failed() || *seedFlag != 0 && *seedsFlag == 0 {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.T.Logf("\n%s", &w.log)
		w.log.Reset()
	}
}

func (w *world) logf(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fmt.Fprintf(&w.log, "%7.3f %s\n", time.Since(w.began).Seconds(), fmt.Sprintf(format, args...))
}

func (w *world) errorf(format string, args ...any) {
	w.T.Helper()
	w.logf("FAULT "+format, args...)
	w.T.Errorf(format, args...)
}

type logWriter struct {
	w    *world
	name string
}

func (l logWriter) Write(line []byte) (int, error) {
	l.w.logf("%s: %s", l.name, bytes.TrimSpace(line))
	return len(line), nil
}

// vanished notes an endpoint that is gone although the cluster may not know.
func (w *world) vanished(endpoint string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ghosts[endpoint] = time.Now()
}

// isGhost reports whether others may still list an endpoint that is gone.
func (w *world) isGhost(endpoint string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	since, ok := w.ghosts[endpoint]
	return ok && time.Since(since) < ghostTime
}

// ghostCount returns how many participants may still be in a room although they are gone.
func (w *world) ghostCount() (n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, since := range w.ghosts {
		if time.Since(since) < ghostTime {
			n++
		}
	}
	return n
}

// ghostsUntil returns when nobody may be listed any more who is gone.
func (w *world) ghostsUntil() (until time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, since := range w.ghosts {
		if end := since.Add(ghostTime); end.After(until) {
			until = end
		}
	}
	return until
}
