package edge

import (
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"

	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/node/edge/socket"
)

// silenceTimeout is how long a transport lives without a valid packet of any kind.
const silenceTimeout = 30 * time.Second

// Receiver consumes what a transport receives. The calls come from the edge's goroutines and must not block. Packets
// are valid only during the call. RTP and RTCP are called one at a time; Tick may run concurrently with them when
// packets are delivered from somewhere other than the socket. From within Connected, RTP and RTCP the owner may call
// the transport's Send methods and Close, but not Export or methods of the ICE session.
type Receiver interface {
	// Connected signals that media flows from now on.
	Connected()
	// RTP handles one decrypted RTP packet. It returns whether more packets of the same frame will follow; if so, the
	// receiver may hold back its output for them, but only until Flush.
	RTP(packet []byte, arrived time.Time) (more bool)
	// Flush sends what RTP has held back. It is never called concurrently with RTP or RTCP.
	Flush()
	// RTCP handles one decrypted compound packet.
	RTCP(compound []byte, arrived time.Time)
	// Tick is called about every 20 ms once connected.
	Tick(now time.Time)
	// Pace is called as requested with [Transport.WakeAt], once connected. It may run concurrently with any other call.
	Pace(now time.Time)
	// Closed signals that the client closed, timed out or could not be verified. No call follows it.
	Closed(reason error)
}

// Config configures an Edge.
type Config struct {
	// Listen is the UDP address, "host:port" or ":port"; port 0 picks a free one.
	Listen string
	// ListenPacket opens the socket. It defaults to net.ListenPacket.
	ListenPacket func(network, address string) (net.PacketConn, error)
	// Advertise lists the addresses offered to clients, as "ip" or "ip:port". It defaults to the address of Listen, or
	// to loopback if that is unspecified.
	Advertise []string
	// Certificate is the DTLS certificate. If nil, one is generated.
	Certificate *tls.Certificate
	// Shards is the number of shards. It defaults to GOMAXPROCS, which follows the CPU affinity and the cgroup's quota.
	Shards int
	// AudioPayloadType tells audio from video before a packet is unprotected. An overloaded shard drops only video.
	AudioPayloadType uint8
	// NoShedding makes the edge only measure its queues: it neither reports an overload nor drops late video.
	NoShedding bool
	// Log receives messages for operators. If nil, nothing is logged.
	Log *slog.Logger
}

// Edge is one UDP port and the clients on it. It is safe for concurrent use.
type Edge struct {
	started     time.Time // see instant
	log         *slog.Logger
	sock        socket.Socket // of the first shard
	shards      []*shard
	resteer     chan struct{} // the owner of an address has changed
	overloads   chan struct{}
	overloaded  atomic.Bool
	sheds       bool
	audioType   uint8
	joinBurst   joinBurst
	idleUntil   atomic.Int64 // instant at which the first reader ends an idle wait; 0 while it does not wait
	candidates  atomic.Pointer[[]Candidate]
	shared      atomic.Pointer[SharedConn] // nil until Share
	fingerprint string
	dtlsOptions []dtls.Option

	random struct {
		sync.Mutex
		*mathrand.ChaCha8
	}

	mu       sync.RWMutex // guards the fields below, and changes of the shards' members
	sessions map[string]*ICESession
	pairs    map[ice.CandidatePair]*knownPair
	closed   bool

	stop chan struct{}
	work sync.WaitGroup
}

// ErrClosed is returned when the edge, transport or ICE session is already closed.
var ErrClosed = errors.New("closed")

// Listen opens the port and serves it until Close.
func Listen(c Config) (*Edge, error) {
	e := &Edge{
		started:   time.Now().Add(-2 * maxSocketDelay), // before any possible arrival time
		log:       c.Log,
		sessions:  make(map[string]*ICESession),
		pairs:     make(map[ice.CandidatePair]*knownPair),
		resteer:   make(chan struct{}, 1),
		overloads: make(chan struct{}, 1),
		joinBurst: joinBurst{began: make(chan struct{}, 1)},
		audioType: c.AudioPayloadType,
		sheds:     !c.NoShedding,
		stop:      make(chan struct{}),
	}
	if e.log == nil {
		e.log = slog.New(slog.DiscardHandler)
	}
	var seed [32]byte
	rand.Read(seed[:])
	e.random.ChaCha8 = mathrand.NewChaCha8(seed)

	cert := c.Certificate
	if cert == nil {
		made, err := NewCertificate()
		if err != nil {
			return nil, err
		}
		cert = &made
	}
	var err error
	if e.fingerprint, err = certificateFingerprint(cert); err != nil {
		return nil, err
	}
	e.dtlsOptions = associationOptions(*cert)

	if c.ListenPacket == nil {
		c.ListenPacket = net.ListenPacket
	}
	conn, err := c.ListenPacket("udp", c.Listen)
	if err != nil {
		return nil, fmt.Errorf("listen for media on %q: %w", c.Listen, err)
	}
	if e.sock, err = socket.Open(conn); err != nil {
		return nil, fmt.Errorf("listen for media on %q: %w", c.Listen, err)
	}
	if _, err := e.SetAdvertised(c.Advertise); err != nil {
		e.sock.Stop()
		return nil, errors.Join(err, e.sock.Close())
	}
	e.startShards(cmp.Or(c.Shards, runtime.GOMAXPROCS(0)))
	return e, nil
}

// Close ends every transport, without calling Receiver.Closed, and frees the port.
func (e *Edge) Close() error {
	e.mu.Lock()
	if e.closed {
		e.mu.Unlock()
		return nil
	}
	e.closed = true
	var transports []*Transport
	for _, s := range e.shards {
		transports = append(transports, s.members.Load().transports...)
	}
	var sessions []*ICESession
	for _, s := range e.sessions {
		sessions = append(sessions, s)
	}
	e.mu.Unlock()
	for _, t := range transports {
		t.Close()
	}
	for _, s := range sessions {
		s.Close()
	}
	close(e.stop)
	for _, s := range e.shards {
		s.sock.Stop()
	}
	e.work.Wait()
	var errs []error
	for _, s := range e.shards {
		errs = append(errs, s.close())
	}
	return errors.Join(errs...)
}

// SetAdvertised replaces the addresses offered to new clients ([Config].Advertise) and reports whether they changed.
// The socket is not touched: it receives on every address of the machine, unless it is bound to one.
func (e *Edge) SetAdvertised(advertise []string) (changed bool, err error) {
	all, err := hostCandidates(e.sock.Addr(), advertise)
	if err != nil {
		return false, err
	}
	before := e.candidates.Swap(&all)
	return before == nil || !slices.Equal(*before, all), nil
}

// Candidates returns the host candidates to offer to clients.
func (e *Edge) Candidates() []Candidate { return slices.Clone(*e.candidates.Load()) }

// Fingerprint returns the fingerprint of the DTLS certificate, "sha-256 AB:CD:...".
func (e *Edge) Fingerprint() string { return e.fingerprint }

// Addr returns the address of the socket.
func (e *Edge) Addr() netip.AddrPort { return e.sock.Addr() }

func (e *Edge) randomUint64() uint64 {
	e.random.Lock()
	defer e.random.Unlock()
	return e.random.Uint64()
}

// randomICEString returns n random ICE characters (RFC 8839 5.4), with 5 bits of entropy each.
func (e *Edge) randomICEString(n int) string {
	const alphabet = "abcdefghijklmnopqrstuvwxyz234567"
	b := make([]byte, n)
	rand.Read(b)
	for i := range b {
		b[i] = alphabet[b[i]&31]
	}
	return string(b)
}
