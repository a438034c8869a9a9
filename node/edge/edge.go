// Package edge is the transport towards clients: one UDP port on which every client of the node is reached by ICE, DTLS
// and SRTP.
//
// It is a driver: it owns the socket, its goroutines and the clock. What decides is in the engines below it: node/edge/ice
// (which pair of addresses) and node/edge/counter (which packet index). DTLS handshakes are pion/dtls, the cipher is
// pion/srtp, the socket is node/edge/socket.
//
// # Paths and legs
//
// A [ICESession] is one ICE session: a pipe for sealed packets to and from one client. A [Transport] is one client's media: keys,
// counters, replay windows, the DTLS association. A leg made by [Edge.NewTransport] has a path of its own. When the leg moves
// to another node ([Transport.Export], [Edge.Import]) the path may stay where it is: it is redirected ([ICESession.Redirect]) to
// whatever carries sealed packets to the leg's new node and sends what comes back ([ICESession.Send], [Transport.SetPipe],
// [Transport.Deliver]). A standby has a path without a leg ([Edge.NewICESession]) with the credentials of the owner's path.
//
// # Packets
//
// In: the first byte says what a datagram is (RFC 7983). A binding request belongs to the path that its USERNAME names.
// Everything else belongs to the path that its addresses belong to, and addresses belong to a path only after a binding
// request with that path's password came from them. DTLS and SRTP from anywhere else, and whatever is neither, is counted
// ([Edge.Stats]) and dropped. Records that an attacker could use to end an association from outside are dropped before
// pion sees them (see records.go).
//
// A datagram is opened in the buffer it was read into and handed to the leg's [Receiver]. What comes before a leg is
// ready is kept, at most 128 packets a path: before the handshake is through and verified, and between export and
// redirection.
//
// Out: [Transport.SendRTP] numbers a packet under the leg's own lock and takes the buffer over. Packets gather per path, in the
// shard that sends for the path, and leave at the end of the batch that the reader is working on, at once
// when neither is. Then they are sealed in place (AES-GCM; other profiles in SendRTP) and sent with one system call per 64
// clients. Packets of equal size for the same client leave as one datagram that the kernel or the network card cuts up
// (UDP segmentation offload), where that works. Packets leave from the address that the client reached. The machine may get other
// addresses: the socket hears at all of them, and new clients are told those of [Edge.SetAdvertised].
//
// There is a shard for every processor. Who ends a batch seals and sends it; of a large batch, all but the first shard's
// part is sealed and sent by those shards' own goroutines, at the same time.
//
// RTCP comes to a second socket of the same port, which the kernel sorts it into, and wakes nobody: it is read when the reader
// has read and sent media, at most every 4 ms, and with every tick. Where the kernel does not do that it comes with
// the rest. So what a leg receives is in order for RTP and for RTCP, but not between them.
//
// The reader's batch ends when the socket is empty and no frame is open: of a frame whose last packet was not read yet the
// first ones wait for the others, at most 2 ms. Who receives can do nothing with a part of it, and it leaves as one datagram
// per client. A batch with STUN in it does not wait.
//
// The same SSRC and index are never sealed twice: [Transport.SendRTP] refuses. An index counts as used from the number on, also
// when the packet is then not sent. [Transport.Repeat] sends what was sealed once several times.
//
// # Order of a leg
//
// NewLeg, SetRemote, Receiver.Connected once the handshake is done, the client's certificate has the signalled fingerprint
// and a pair is valid; then RTP and RTCP one at a time, each in the order of arrival, and Tick beside them; at last Closed, once,
// unless the owner called Close or Export before. After Closed the owner still calls Close.
//
// The handshake is answered as soon as an authenticated check came in, also before the client's credentials are known
// here: its first flight is not held up by signalling.
//
// # Panics
//
// A panic in a receiver that is a [Supervisor] costs that call alone. The edge's own code recovers from none: its locks and batches belong to all clients.
//
// # Goroutines
//
// One for an edge, which reads and drives the timers, and one for every processor but the first. Four for a leg from its first DTLS record until the handshake is
// through, one of ours and three of pion/dtls, and for 2 to 10 s when another record comes; else none. None for a path. Each ends with the Close of what it belongs to.
package edge

import (
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"

	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/node/edge/socket"
)

const (
	tickInterval = 20 * time.Millisecond
	// ticksAtOnce is how many legs at least have their tick before packets that came meanwhile may be read.
	ticksAtOnce = 64
	// silence is how long a leg lives without a valid packet of any kind.
	silence = 30 * time.Second
)

// Receiver takes what a leg receives. The calls come from the edge's goroutines and must not block. Packets are valid
// only during the call. RTP and RTCP come one at a time; Tick may run beside them, where packets come by another way than the socket. From within Connected, RTP and RTCP
// the owner may call the leg's Send functions and Close, but neither Export nor functions of the path.
type Receiver interface {
	// Connected: media flows from now on.
	Connected()
	// RTP is one decrypted RTP packet. It returns whether more packets of the same frame are to come: what came of it may
	// wait for them, but no longer than until Flush.
	RTP(packet []byte, arrived time.Time) (more bool)
	// Flush: what RTP made wait, waits no longer. It comes one at a time with RTP and RTCP.
	Flush()
	// RTCP is one decrypted compound packet.
	RTCP(compound []byte, arrived time.Time)
	// Tick comes about every 20 ms once connected.
	Tick(now time.Time)
	// Closed: the client closed, fell silent or could not be verified. Nothing comes after it.
	Closed(reason error)
}

// Config is what an Edge is made of.
type Config struct {
	// Listen is the UDP address, "host:port" or ":port"; port 0 takes a free one.
	Listen string
	// ListenPacket opens the socket. Nil: net.ListenPacket.
	ListenPacket func(network, address string) (net.PacketConn, error)
	// Advertise are the addresses told to clients, "ip" or "ip:port". Empty: that of Listen, or loopback if it names none.
	Advertise []string
	// Certificate is the DTLS certificate. Nil: a new one is made.
	Certificate *tls.Certificate
	// Log takes what operators should know. Nil: nothing is logged.
	Log *slog.Logger
}

// Edge is one UDP port and the clients on it. Safe for concurrent use.
type Edge struct {
	began       time.Time // see instant
	log         *slog.Logger
	sock        socket.Socket
	out         egress
	frames      frames
	crowd       crowd
	candidates  atomic.Pointer[[]Candidate]
	fingerprint string
	common      []dtls.Option
	stats       counters

	random struct {
		sync.Mutex
		*mathrand.ChaCha8
	}

	mu     sync.RWMutex // guards what follows
	paths  map[string]*ICESession
	table  map[ice.CandidatePair]*source
	legs   map[*Transport]struct{}
	closed bool

	ticking struct { // the reader's
		paths []*ICESession
		legs  []*Transport
		next  int       // of legs
		since time.Time // when the first had its tick
	}

	stop chan struct{}
	work sync.WaitGroup
}

// ErrClosed says that the edge, leg or path was closed before.
var ErrClosed = errors.New("closed")

// Listen opens the port and serves it until Close.
func Listen(c Config) (*Edge, error) {
	e := &Edge{
		began: time.Now().Add(-2 * oldest), // no packet came before
		log:   c.Log,
		paths: make(map[string]*ICESession),
		table: make(map[ice.CandidatePair]*source),
		legs:  make(map[*Transport]struct{}),
		stop:  make(chan struct{}),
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
	e.common = associationOptions(*cert)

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
	e.out.stats = &e.stats
	e.out.start(e.sock)
	e.work.Go(e.read)
	return e, nil
}

// Close ends every leg, without a call of Receiver.Closed, and frees the port.
func (e *Edge) Close() error {
	e.mu.Lock()
	if e.closed {
		e.mu.Unlock()
		return nil
	}
	e.closed = true
	var legs []*Transport
	for l := range e.legs {
		legs = append(legs, l)
	}
	var paths []*ICESession
	for _, p := range e.paths {
		paths = append(paths, p)
	}
	e.mu.Unlock()
	for _, l := range legs {
		l.Close()
	}
	for _, p := range paths {
		p.Close()
	}
	close(e.stop)
	e.sock.Stop()
	e.work.Wait()
	e.out.close() // the farewells
	return e.sock.Close()
}

// SetAdvertised has new clients told other addresses ([Config].Advertise), and reports whether they are others.
// The socket stays as it is: it hears at every address of the machine, unless it is bound to one.
func (e *Edge) SetAdvertised(advertise []string) (changed bool, err error) {
	all, err := candidates(e.sock.Addr(), advertise)
	if err != nil {
		return false, err
	}
	before := e.candidates.Swap(&all)
	return before == nil || !slices.Equal(*before, all), nil
}

// Candidates returns the host candidates to tell clients.
func (e *Edge) Candidates() []Candidate { return slices.Clone(*e.candidates.Load()) }

// Fingerprint returns the fingerprint of the DTLS certificate, "sha-256 AB:CD:...".
func (e *Edge) Fingerprint() string { return e.fingerprint }

// Addr returns the address of the socket.
func (e *Edge) Addr() netip.AddrPort { return e.sock.Addr() }

func (e *Edge) uint64() uint64 {
	e.random.Lock()
	defer e.random.Unlock()
	return e.random.Uint64()
}

// name is a random string of ICE characters (RFC 8839 5.4) with 5 bits each.
func (e *Edge) name(n int) string {
	const alphabet = "abcdefghijklmnopqrstuvwxyz234567"
	b := make([]byte, n)
	rand.Read(b)
	for i := range b {
		b[i] = alphabet[b[i]&31]
	}
	return string(b)
}

// read takes datagrams in and does what is due, until the socket is closed.
func (e *Edge) read() {
	ticked := time.Now()
	attended := ticked
	for {
		now := time.Now()
		due := ticked.Add(tickInterval).Sub(now)
		if len(e.ticking.legs) > 0 {
			due = 0
		}
		n, err := e.sock.Receive(due)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			e.log.Error("reading media", "err", err)
			select {
			case <-e.stop:
				return
			case <-time.After(tickInterval): // an error that stays must not spin
			}
		}
		now = time.Now()
		if n > 0 {
			e.batch(n, now)
		}
		if now.Sub(attended) >= attendAfter {
			attended = now
			e.attend(now)
		}
		switch {
		case len(e.ticking.legs) > 0:
			e.tickSome(now)
		case now.Sub(ticked) >= tickInterval:
			ticked = now
			e.tick(now)
		}
	}
}

// batch takes in n datagrams that were read at now, and what belongs to them.
func (e *Edge) batch(n int, now time.Time) {
	e.out.hold()
	e.frames.begin()
	e.take(e.sock.Media(), n, now)
	for until := now.Add(frameTime); e.frames.open() && !e.out.urgent(); {
		left := time.Until(until)
		if left <= 0 {
			break
		}
		n, err := e.sock.Receive(left)
		if err != nil {
			break
		}
		e.take(e.sock.Media(), n, time.Now())
	}
	e.frames.end()
	e.out.release()
}

// RTCP that comes to a socket of its own waits until the reader has nothing better to do.
const (
	attendAfter = 4 * time.Millisecond // at least
	mostAttends = 16                   // batches at once
)

// attend takes in the RTCP that came to its own socket.
func (e *Edge) attend(now time.Time) {
	n := e.sock.ReceiveRTCP()
	if n == 0 {
		return
	}
	e.out.hold()
	defer e.out.release()
	for range mostAttends {
		e.take(e.sock.RTCP(), n, now)
		if n < socket.BatchSize {
			return
		}
		n = e.sock.ReceiveRTCP()
	}
}

// take takes in the n datagrams that were read at now.
func (e *Edge) take(in socket.RecvBatch, n int, now time.Time) {
	for i := range n {
		if data, from, to, at, ok := in.Datagram(i); ok {
			e.input(data, ice.CandidatePair{Remote: from, Local: to}, arrived(now, at))
		} else {
			e.stats.oversized.Add(1)
		}
	}
}

// input takes one datagram.
func (e *Edge) input(data []byte, at ice.CandidatePair, now time.Time) {
	if len(data) == 0 {
		e.stats.garbage.Add(1)
		return
	}
	switch first := data[0]; {
	case first < 4:
		e.inputSTUN(data, at, now)
	case first >= 20 && first < 64, first >= 128 && first < 192:
		src := e.source(at)
		if src == nil {
			if first < 64 {
				e.stats.dtlsRefused.Add(1)
			} else {
				e.stats.mediaRefused.Add(1)
			}
			return
		}
		src.heard.Store(e.instant(now))
		if src.route != src.path.route.Load() {
			src.path.due.Store(0)
		}
		if first < 64 {
			src.path.fallback.Store(src.route)
		}
		src.path.dispatch(data, now)
	default:
		e.stats.garbage.Add(1)
	}
}

func (e *Edge) inputSTUN(data []byte, at ice.CandidatePair, now time.Time) {
	var p *ICESession
	if len(data) >= 20 && binary.BigEndian.Uint16(data) == 1 {
		ufrag := ice.LocalUfrag(data)
		e.mu.RLock()
		p = e.paths[string(ufrag)]
		e.mu.RUnlock()
	} else if src := e.source(at); src != nil {
		p = src.path
	}
	if p == nil {
		e.stats.stunUnknown.Add(1)
		return
	}
	p.input(now, at, data)
}

func (e *Edge) source(at ice.CandidatePair) *source {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return e.table[at]
}

// tick drives the timers of paths and legs.
func (e *Edge) tick(now time.Time) {
	e.mu.RLock()
	for _, p := range e.paths {
		e.ticking.paths = append(e.ticking.paths, p)
	}
	for l := range e.legs {
		e.ticking.legs = append(e.ticking.legs, l)
	}
	e.mu.RUnlock()
	e.out.hold()
	for _, p := range e.ticking.paths {
		p.tick(now)
	}
	e.out.release()
	clear(e.ticking.paths)
	e.ticking.paths = e.ticking.paths[:0]
	e.ticking.since = now
	e.tickSome(now)
}

// tickSome drives the timers of the next legs, of as many as have waited their part of an interval; when some are left, it is to be
// called again.
func (e *Edge) tickSome(now time.Time) {
	t := &e.ticking
	due := int(int64(len(t.legs)) * int64(now.Sub(t.since)) / int64(tickInterval))
	some := t.legs[t.next:min(max(t.next+ticksAtOnce, due), len(t.legs))]
	e.out.hold()
	for i, l := range some {
		l.tick(now)
		e.crowd.count(l, now)
		some[i] = nil
	}
	e.out.release()
	if t.next += len(some); t.next == len(t.legs) {
		t.legs, t.next = t.legs[:0], 0
		e.crowd.judge(now)
	}
}
