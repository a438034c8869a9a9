package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const nodeCount = 3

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
	t          *testing.T
	random     *rand.Rand // of the test's own goroutine
	network    *simnet.Network
	secret     string
	flags      []string
	machines   []*machine
	clients    []*client // who has not left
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

	mu       sync.Mutex
	log      bytes.Buffer
	ghosts   map[string]time.Time // by endpoint, when it vanished
	goodbyes map[string]time.Time // by endpoint, when it left in order
	outages  []outage
	openings []time.Time // of the large room, by somebody without a ticket
	excuses  excuses
	split    bool // by a partition
	healed   time.Time
}

// machine is a host that runs one node after the other.
type machine struct {
	name    string
	host    *simnet.Host
	data    string
	process *process // nil while the machine is down
}

// process is the network as one run of a node sees it. A killed node still shuts down, to end its goroutines, but opens no socket.
type process struct {
	simnet.Sockets
	node *node.Node
	dead atomic.Bool
}

func (p *process) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if p.dead.Load() {
		return nil, net.ErrClosed
	}
	return p.Sockets.DialContext(ctx, network, address)
}

func newWorld(t *testing.T, seed uint64, cluster topology, flags []string) *world {
	w := &world{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), network: simnet.New(seed), secret: identity.NewSecret().Reveal(),
		flags: flags, actions: actions, faultsOver: make(chan struct{}), began: time.Now(), ghosts: map[string]time.Time{}, goodbyes: map[string]time.Time{},
	}
	w.network.SetDefault(simnet.Link{Delay: 15 * time.Millisecond})
	for k := range cluster.nodes {
		// Loopback addresses, so that a socket that bypassed the simulation could reach no other machine.
		m := &machine{name: string(rune('A' + k)), host: w.network.Host(fmt.Sprintf("127.0.1.%d", k+1)), data: t.TempDir()}
		for _, other := range w.machines {
			w.network.Connect(m.host, other.host, simnet.Link{Delay: cluster.delay(w.random)})
		}
		w.machines = append(w.machines, m)
	}
	for _, m := range w.machines {
		w.boot(m)
	}
	time.Sleep(3 * time.Second)
	return w
}

func (m *machine) socket() string { return fmt.Sprintf("ws://%s:8080", m.host.Addr()) }

func (w *world) machineAt(socket string) *machine {
	return w.machines[slices.IndexFunc(w.machines, func(m *machine) bool { return m.socket() == socket })]
}

func (w *world) boot(m *machine) {
	ip := m.host.Addr().String()
	flags := []string{
		"--http", ip + ":8080", "--node-url", "http://" + ip + ":8080", "--media", ip + ":10000", "--mesh", ip + ":7946", "--admin", ip + ":9090",
		"--turn", "off", "--domain", "localhost", "--https", "off", "--region", "r" + ip[len(ip)-1:], "--data", m.data,
		"--recordings", filepath.Join(m.data, "recordings"),
	}
	flags = append(flags, w.flags...)
	for _, other := range w.machines {
		if other != m {
			flags = append(flags, "--join", other.host.Addr().String()+":7946")
		}
	}
	if _, err := os.Stat(m.secretFile()); err != nil {
		w.writeSecrets(m, w.secret)
	}
	cfg, err := config.Load(flags, []string{"ATOLL_SECRET_FILE=" + m.secretFile()})
	if err != nil {
		w.t.Error(err)
		return
	}
	p := &process{Sockets: simnet.Sockets{Host: m.host}}
	log := slog.New(slog.NewTextHandler(logWriter{w, m.name, p}, &slog.HandlerOptions{ReplaceAttr: withoutTime}))
	if p.node, err = node.StartOn(p, cfg, log); err != nil {
		w.t.Errorf("start %s: %v", m.name, err)
		return
	}
	m.process = p
}

// stop ends the node of a machine.
func (w *world) stop(m *machine) {
	p := m.process
	if p == nil {
		return
	}
	m.process = nil
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := p.node.Stop(ctx); err != nil && (!p.dead.Load() || errors.Is(err, conference.ErrPanicked)) {
		w.t.Errorf("stop %s: %v", m.name, err)
	}
}

func (w *world) close() {
	w.logf("== end")
	w.printLog() // the rest may hang after a failure
	defer w.printLog()
	w.hangUp()
	w.running.Wait()
	for _, m := range w.machines {
		if len(w.machines) > nodeCount && m.process != nil { // the others would regroup after each stop, at a cost in CPU time
			m.process.dead.Store(true)
			m.host.Close()
		}
	}
	for _, m := range w.machines {
		w.stop(m)
	}
	w.network.Close()
	time.Sleep(time.Minute) // libraries end their goroutines by timers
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
	if w.t.Failed() || *seedFlag != 0 && *seedsFlag == 0 {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.t.Logf("\n%s", &w.log)
		w.log.Reset()
	}
}

func (w *world) logf(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fmt.Fprintf(&w.log, "%7.3f %s\n", time.Since(w.began).Seconds(), fmt.Sprintf(format, args...))
}

func (w *world) errorf(format string, args ...any) {
	w.t.Helper()
	w.logf("FAULT "+format, args...)
	w.t.Errorf(format, args...)
}

type logWriter struct {
	w       *world
	name    string
	process *process
}

func (l logWriter) Write(line []byte) (int, error) {
	if !l.process.dead.Load() {
		l.w.logf("%s: %s", l.name, bytes.TrimSpace(line))
	}
	return len(line), nil
}

func withoutTime(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return a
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
