package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// Kind names a server: one of the constants, or the path of another Atoll binary.
type Kind string

// node reports whether the server is any Atoll binary.
func (k Kind) node() bool { return k == Node || strings.Contains(string(k), "/") }

// The servers.
const (
	Node         Kind = "atoll"
	Plain        Kind = "pion"              // without interceptors
	Interceptors Kind = "pion-interceptors" // with the default ones
	Janus        Kind = "janus"
)

// server is a running server.
type server interface {
	// pids returns its processes.
	pids() []int
	// feedback says whether its clients send transport-wide feedback.
	feedback() bool
	// payload maps a video codec, named by the node's payload type, to this server's payload type.
	payload(codec uint8) uint8
	// allocated returns how many objects the server has allocated; ok is false if it does not count them.
	allocated(ctx context.Context) (n uint64, ok bool, err error)
	// join connects a client. It returns once signalling is done; media may have to wait for a second client.
	join(ctx context.Context, c client) (session, error)
	// stop returns an error if the server did not exit cleanly.
	stop() error
	log() string
}

// client describes one joining client.
type client struct {
	scenario Scenario
	first    int // how many clients the earlier meetings have
	at       int // index in its meeting; senders come first
	network  *network
	ssrcs    participant.SSRCs
	codec    uint8 // payload type of video
	onRTP    func(h *rtp.Header, packet []byte, arrived time.Time)
	onRTCP   func(compound []byte)
}

func (c client) sends() bool { return c.at < c.scenario.Senders }

func (c client) muted() bool { return c.scenario.isMuted(c.at) }

func (c client) receives() bool { return !c.sends() || c.scenario.Senders > 1 }

// session is a joined client.
type session interface {
	// ready waits for media, and returns the transports that the client sends and receives on.
	ready(ctx context.Context) (out, in *participant.Transport, err error)
	leave()
}

// start starts a server for a scenario.
func start(ctx context.Context, kind Kind, s Scenario, with Programs) (server, error) {
	switch kind {
	case Node:
		return startNode(ctx, s, with.Node)
	case Plain:
		return startPlain(ctx, with.Control)
	case Interceptors:
		return startPlain(ctx, append(append([]string(nil), with.Control...), "--interceptors"))
	}
	switch {
	case kind == Janus:
		return startJanus(ctx)
	case kind.node():
		return startNode(ctx, s, string(kind))
	}
	return nil, fmt.Errorf("there is no server %q", kind)
}

// Programs says how to start the servers.
type Programs struct {
	Node    string   // path of the node's binary
	Control []string // command line of the control server; its first line of output is its URL
}

// network gives a client sockets of the pool, or delayed ones.
type network struct {
	*udppool.Pool
	at  netip.Addr // local address; loopback if invalid
	far bool       // incoming data is delayed by addedRTT
}

// Addr returns the local address.
func (l *network) Addr() netip.Addr {
	if l.at.IsValid() {
		return l.at
	}
	return l.Pool.Addr()
}

// Dial opens a connection.
func (l *network) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if l.far {
		return dialFar(ctx, network, address)
	}
	return l.Pool.Dial(ctx, network, address)
}

// ListenPacket opens a socket.
func (l *network) ListenPacket(address string) (net.PacketConn, error) {
	if l.far {
		return listenFar(l.Addr())
	}
	return l.Pool.ListenPacket(address)
}

// cpu returns the CPU time of each of the server's processes.
func cpu(s server) (each []time.Duration, err error) {
	for _, pid := range s.pids() {
		d, err := load.CPU(pid)
		if err != nil {
			return nil, err
		}
		each = append(each, d)
	}
	return each, nil
}

func memory(s server) (resident, own int64, err error) {
	for _, pid := range s.pids() {
		all, errAll := load.RSS(pid)
		anonymous, errOwn := load.Own(pid)
		if err := errors.Join(errAll, errOwn); err != nil {
			return 0, 0, err
		}
		resident, own = resident+all, own+anonymous
	}
	return resident, own, nil
}
