package testcluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// Machine is a host with a data folder. It runs one node after the other, with HTTP on port 8080 and the admin API on 9090.
type Machine[N Node] struct {
	Node N      // the latest, also after it has stopped
	Name string // A, B, ...
	Host *simnet.Host
	Data string

	// These apply from the next start on.
	Flags, Env []string
	Log        io.Writer // nil discards

	Isolated atomic.Bool // it cannot connect to the HTTP ports of other machines

	cluster *Cluster[N]
	process *process // nil while no node runs
	index   int
	keys    int // how many it has had
}

// Add adds a machine, whose nodes get further flags.
func (c *Cluster[N]) Add(flags ...string) *Machine[N] {
	n := len(c.Machines)
	m := &Machine[N]{
		Name: string(rune('A' + n)), Host: c.Network.Host(fmt.Sprint("127.0.1.", n+1)), Data: c.T.TempDir(),
		Flags: slices.Clip(flags), Env: []string{"ATOLL_SECRET=" + c.Secret}, cluster: c, index: n,
	}
	c.Machines = append(c.Machines, m)
	return m
}

// Addr returns the IP address.
func (m *Machine[N]) Addr() string { return m.Host.Addr().String() }

// URL returns the URL of a public path.
func (m *Machine[N]) URL(path string) string { return "http://" + m.Addr() + ":8080" + path }

// AdminURL returns the URL of a path of the admin API.
func (m *Machine[N]) AdminURL(path string) string { return "http://" + m.Addr() + ":9090" + path }

// WebSocket returns the URL of the XMPP WebSocket.
func (m *Machine[N]) WebSocket() string { return "ws://" + m.Addr() + ":8080/xmpp-websocket" }

// Running reports whether a node runs.
func (m *Machine[N]) Running() bool { return m.process != nil }

// WriteSecrets writes the secret file. Nodes that start later take their secret from it.
func (m *Machine[N]) WriteSecrets(lines ...string) {
	file := filepath.Join(m.Data, "secret")
	if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		m.cluster.T.Error(err)
	}
	m.Env[0] = "ATOLL_SECRET_FILE=" + file
}

// Start powers the machine on and starts a node, with further flags for this run.
func (m *Machine[N]) Start(flags ...string) *Machine[N] {
	addresses := strings.ReplaceAll("--http IP:8080 --node-url http://IP:8080 --media IP:10000 --mesh IP:7946 --admin IP:9090", "IP", m.Addr())
	cfg, err := config.Load(slices.Concat(strings.Fields(addresses), []string{"--https", "off", "--turn", "off", "--data", m.Data}, m.Flags, flags), m.Env)
	p := &process{Sockets: simnet.Sockets{Host: m.Host}, isolated: &m.Isolated, newKey: m.newKey}
	log := slog.New(slog.DiscardHandler)
	if m.Log != nil {
		log = slog.New(slog.NewTextHandler(m.Log, &slog.HandlerOptions{Level: p, ReplaceAttr: withoutTime}))
	}
	if m.Host.Open(); err == nil {
		m.Node, err = m.cluster.start(p, cfg, log)
	}
	if err != nil {
		m.cluster.T.Errorf("start %s: %v", m.Name, err)
		return m
	}
	m.process = p
	return m
}

func (m *Machine[N]) newKey() identity.Key {
	m.keys++
	return m.cluster.seed.Key(m.index, m.keys)
}

// Stop stops the node in order, without a drain. It does nothing if no node runs.
func (m *Machine[N]) Stop() {
	p := m.process
	if p == nil {
		return
	}
	m.process = nil
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := m.Node.Stop(ctx); err != nil && (!p.dead.Load() || errors.Is(err, conference.ErrPanicked)) {
		m.cluster.T.Errorf("stop %s: %v", m.Name, err)
	}
}

// Cut makes the node unreachable by calling cut, which is Host.Kill or Host.Close. [Machine.Stop] must follow.
func (m *Machine[N]) Cut(cut func()) {
	if m.process != nil {
		m.process.dead.Store(true)
	}
	cut()
}

// Kill does what SIGKILL does: the node's peers see their connections reset.
func (m *Machine[N]) Kill() {
	m.Cut(m.Host.Kill)
	m.Stop()
}

// PowerOff ends the node without a packet to anybody.
func (m *Machine[N]) PowerOff() {
	m.Cut(m.Host.Close)
	m.Stop()
}

// process is the network and the log level of one run of a node. A dead node still shuts down, to end its goroutines, but
// reaches nobody and logs nothing.
type process struct {
	simnet.Sockets
	isolated *atomic.Bool
	newKey   func() identity.Key
	dead     atomic.Bool
}

func (p *process) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	switch {
	case p.dead.Load():
		return nil, net.ErrClosed
	case p.isolated.Load() && strings.HasSuffix(address, ":8080"):
		return nil, syscall.ECONNREFUSED
	}
	return p.Sockets.DialContext(ctx, network, address)
}

// NewKey returns the key of a node whose data folder has none.
func (p *process) NewKey() identity.Key { return p.newKey() }

// CPUTime hides that of the real process, which runs all nodes and would make their load depend on the machine.
func (*process) CPUTime() time.Duration { return 0 }

// Interfaces hides those of the real machine.
func (p *process) Interfaces() (address.Machine, error) {
	return address.Machine{{IP: p.Addr(), Interface: "lo"}}, nil
}

// Level silences the log of a dead node.
func (p *process) Level() slog.Level {
	if p.dead.Load() {
		return math.MaxInt
	}
	return slog.LevelInfo
}

func withoutTime(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return a
}
