// Package edge is the WebRTC transport towards clients: one UDP port that carries ICE, DTLS and SRTP for every client
// of the node.
//
// It is a driver: it owns the socket, its goroutines and the clock. Decisions are made by the engines below it:
// node/edge/ice (the ICE agent, which selects the candidate pair) and node/edge/counter (packet indices, rollover
// counters and replay windows). DTLS handshakes use pion/dtls. SRTP with AES-GCM is implemented in srtp_gcm.go; the
// other profile uses pion/srtp. The socket is node/edge/socket.
//
// # ICE sessions and transports
//
// An [ICESession] carries protected packets to and from one client. A [Transport] is one client's media state: SRTP
// keys, counters, replay windows and the DTLS association. A transport made by [Edge.NewTransport] owns an ICE session.
// When the transport moves to another node ([Transport.Export], [Edge.Import]), the session may stay behind: it is
// redirected ([ICESession.Redirect]) to whatever carries protected packets to the new node, and sends what comes back
// ([ICESession.Send], [Transport.SetPipe], [Transport.Deliver]). A standby has an ICE session without a transport
// ([Edge.NewICESession]), with the same credentials as the owner's session.
//
// # Receiving
//
// The first byte demultiplexes a datagram (RFC 7983). A STUN binding request goes to the ICE session that its USERNAME
// names. Everything else goes to the session that owns its candidate pair, and a session owns a pair only after a
// binding request with the session's password arrived on it. DTLS and SRTP from any other address, and datagrams of any
// other protocol, are counted ([Edge.Stats]) and dropped. DTLS records that an outside attacker could use to end an
// association are dropped before pion sees them (see dtls_records.go).
//
// A packet is unprotected in the buffer it was read into and passed to the transport's [Receiver]. Up to 128 packets
// per session are buffered while the transport is not ready: until the handshake is complete and verified, and between
// export and redirection.
//
// RTCP arrives on a second socket of the same port, to which the kernel steers it, and wakes no goroutine: the read
// loop polls it after it has read and sent media, at most every 4 ms, and with every tick. Where the kernel cannot
// steer, RTCP arrives with the rest. So a transport receives RTP in order and RTCP in order, but the two are not
// ordered against each other.
//
// A receive batch ends when the socket is empty and no frame is incomplete: the first packets of a frame wait up to 2
// ms for its last one. A subscriber cannot use part of a frame, and a whole frame leaves as one datagram per client. A
// batch with STUN in it does not wait.
//
// # Sending
//
// [Transport.SendRTP] reserves the packet's index under the transport's lock and takes ownership of the buffer. Packets
// are queued per ICE session, in the shard that sends for it, and leave at the end of the read loop's current batch, or
// at once if no batch is in progress. Then they are protected in place (AES-GCM; other profiles are protected in
// SendRTP) and sent with one system call per 64 clients. Packets of equal size for the same client leave as one
// datagram that the kernel or the network interface splits (UDP segmentation offload, GSO), where that works. Packets
// leave from the address that the client sent to. If the machine's addresses change, the socket receives on all of
// them, and new clients are offered those of [Edge.SetAdvertised].
//
// There is one shard per processor. The goroutine that ends a batch protects and sends it; in a large batch, every
// shard but the first does its own part in parallel, on its own goroutine.
//
// The same SSRC and index are never protected twice: [Transport.SendRTP] refuses. An index is used from the moment it
// is reserved, even if the packet is then not sent. For redundant audio, [Transport.Repeat] protects a packet once and
// sends it several times.
//
// A receiver that paces its output more finely than the 20 ms tick asks for a call of Pace with [Transport.WakeAt]. One
// timer serves all transports, and it runs only while a request is pending.
//
// # Life cycle of a transport
//
// The order is NewTransport, SetRemote, and then Receiver.Connected, once the handshake is complete, the client's
// certificate matches the signalled fingerprint and a candidate pair is valid. RTP and RTCP calls follow one at a time,
// each kind in order of arrival, with Tick and Pace running concurrently. Closed comes last and once, unless the owner
// has called Close or Export before. The owner must still call Close after Closed.
//
// The DTLS handshake is answered as soon as an authenticated connectivity check has arrived, even before the client's
// credentials are known here, so signalling does not delay its first flight.
//
// # Data channels
//
// A transport drops DTLS application data unless [Transport.AcceptDataChannel] was called. It then runs pion/sctp once it
// is connected, with a receive window of 272 KiB and one unsent message at most, and accepts one data channel. pion
// cannot export an association, so Export and Snapshot refuse such a transport. Its keys never leave this node, and no
// other node can repeat one of its record sequence numbers.
//
// # Sharing the port
//
// [Edge.Share] gives another ICE stack the datagrams that no session here owns, but only from addresses that have passed
// a check with the credentials it has claimed, and at a limited rate. The edge's own packets do not pay for that.
//
// # Panics
//
// A panic in a receiver that is a [Supervisor] aborts only that call. The edge does not recover from panics in its own
// code, because its locks and batches are shared by all clients.
//
// # Goroutines
//
// An edge has one for the read loop, which also drives the ticks, one that calls Pace, and one for every processor but
// the first. A transport has four (one of ours, three of pion/dtls) from its first DTLS record until the handshake is
// complete, and for 2 to 10 s after any later record; otherwise it has none. With SCTP it keeps them, and has four more
// (one of ours, three of pion/sctp). An ICE session has none. Each goroutine ends when its owner is closed.
package edge

import (
	"crypto/rand"
	"crypto/tls"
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
	// minTickBatch is the minimum number of transports that are ticked before the socket is read again.
	minTickBatch = 64
	// silenceTimeout is how long a transport lives without a valid packet of any kind.
	silenceTimeout = 30 * time.Second
)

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
	// Log receives messages for operators. If nil, nothing is logged.
	Log *slog.Logger
}

// Edge is one UDP port and the clients on it. It is safe for concurrent use.
type Edge struct {
	started     time.Time // see instant
	log         *slog.Logger
	sock        socket.Socket
	egress      egress
	waker       *waker
	frames      frameTracker
	joinBurst   joinBurst
	candidates  atomic.Pointer[[]Candidate]
	shared      atomic.Pointer[SharedConn] // nil until Share
	fingerprint string
	dtlsOptions []dtls.Option
	stats       counters

	random struct {
		sync.Mutex
		*mathrand.ChaCha8
	}

	mu         sync.RWMutex // guards the fields below
	sessions   map[string]*ICESession
	pairs      map[ice.CandidatePair]*knownPair
	transports map[*Transport]struct{}
	closed     bool

	ticking struct { // owned by the read loop
		sessions   []*ICESession
		transports []*Transport
		next       int       // index into transports
		since      time.Time // when the first transport was ticked
	}

	stop chan struct{}
	work sync.WaitGroup
}

// ErrClosed is returned when the edge, transport or ICE session is already closed.
var ErrClosed = errors.New("closed")

// Listen opens the port and serves it until Close.
func Listen(c Config) (*Edge, error) {
	e := &Edge{
		started:    time.Now().Add(-2 * maxSocketDelay), // before any possible arrival time
		log:        c.Log,
		sessions:   make(map[string]*ICESession),
		pairs:      make(map[ice.CandidatePair]*knownPair),
		transports: make(map[*Transport]struct{}),
		stop:       make(chan struct{}),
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
	e.egress.stats = &e.stats
	e.egress.start(e.sock)
	e.waker = newWaker(e)
	e.work.Go(e.waker.run)
	e.work.Go(e.readLoop)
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
	for t := range e.transports {
		transports = append(transports, t)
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
	e.sock.Stop()
	e.work.Wait()
	e.egress.close() // sends the queued close_notify alerts
	return e.sock.Close()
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

// readLoop receives datagrams and runs the timers until the socket is closed.
func (e *Edge) readLoop() {
	lastTick := time.Now()
	lastRTCPPoll := lastTick
	for {
		now := time.Now()
		due := lastTick.Add(tickInterval).Sub(now)
		if len(e.ticking.transports) > 0 {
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
			case <-time.After(tickInterval): // do not spin on a persistent error
			}
		}
		now = time.Now()
		if n > 0 {
			e.processBatch(n, now)
		}
		if now.Sub(lastRTCPPoll) >= rtcpPollInterval {
			lastRTCPPoll = now
			e.pollRTCP(now)
		}
		switch {
		case len(e.ticking.transports) > 0:
			e.tickTransports(now)
		case now.Sub(lastTick) >= tickInterval:
			lastTick = now
			e.tick(now)
		}
	}
}

// processBatch handles n datagrams that were read at now, and waits for the rest of any frame that they begin.
func (e *Edge) processBatch(n int, now time.Time) {
	e.egress.hold()
	e.frames.beginBatch()
	e.handleDatagrams(e.sock.Media(), n, now)
	for until := now.Add(maxFrameWait); e.frames.pending() && !e.egress.urgent(); {
		left := time.Until(until)
		if left <= 0 {
			break
		}
		n, err := e.sock.Receive(left)
		if err != nil {
			break
		}
		e.handleDatagrams(e.sock.Media(), n, time.Now())
	}
	e.frames.endBatch()
	e.egress.release()
}

// RTCP on its own socket waits until the read loop has finished with media.
const (
	rtcpPollInterval = 4 * time.Millisecond // minimum
	maxRTCPBatches   = 16                   // per poll
)

// pollRTCP handles the datagrams waiting in the RTCP socket.
func (e *Edge) pollRTCP(now time.Time) {
	n := e.sock.ReceiveRTCP()
	if n == 0 {
		return
	}
	e.egress.hold()
	defer e.egress.release()
	for range maxRTCPBatches {
		e.handleDatagrams(e.sock.RTCP(), n, now)
		if n < socket.BatchSize {
			return
		}
		n = e.sock.ReceiveRTCP()
	}
}

// handleDatagrams handles n datagrams that were read at now.
func (e *Edge) handleDatagrams(in socket.RecvBatch, n int, now time.Time) {
	for i := range n {
		if data, from, to, at, ok := in.Datagram(i); ok {
			e.demux(data, ice.CandidatePair{Remote: from, Local: to}, arrivalTime(now, at))
		} else {
			e.stats.oversized.Add(1)
		}
	}
}

// demux dispatches a datagram by its first byte (RFC 7983).
func (e *Edge) demux(data []byte, at ice.CandidatePair, now time.Time) {
	if len(data) == 0 {
		e.stats.garbage.Add(1)
		return
	}
	switch first := data[0]; {
	case first < 4:
		e.demuxSTUN(data, at, now)
	case first >= 20 && first < 64, first >= 128 && first < 192:
		pair := e.findPair(at)
		if pair == nil {
			switch {
			case e.shared.Load().deliver(data, at, now):
			case first < 64:
				e.stats.dtlsRefused.Add(1)
			default:
				e.stats.mediaRefused.Add(1)
			}
			return
		}
		pair.lastReceived.Store(e.instant(now))
		if pair.route != pair.session.route.Load() {
			pair.session.due.Store(0)
		}
		if first < 64 {
			pair.session.fallback.Store(pair.route)
		}
		pair.session.dispatch(data, now)
	default:
		e.stats.garbage.Add(1)
	}
}

func (e *Edge) demuxSTUN(data []byte, at ice.CandidatePair, now time.Time) {
	var s *ICESession
	if isBindingRequest(data) {
		ufrag := ice.LocalUfrag(data)
		e.mu.RLock()
		s = e.sessions[string(ufrag)]
		e.mu.RUnlock()
	} else if pair := e.findPair(at); pair != nil {
		s = pair.session
	}
	if s == nil {
		if !e.shared.Load().deliver(data, at, now) {
			e.stats.stunUnknown.Add(1)
		}
		return
	}
	s.handleSTUN(now, at, data)
}

func (e *Edge) findPair(at ice.CandidatePair) *knownPair {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return e.pairs[at]
}

// tick runs the timers of all ICE sessions and starts a round of transport ticks.
func (e *Edge) tick(now time.Time) {
	e.mu.RLock()
	for _, s := range e.sessions {
		e.ticking.sessions = append(e.ticking.sessions, s)
	}
	for t := range e.transports {
		e.ticking.transports = append(e.ticking.transports, t)
	}
	e.mu.RUnlock()
	e.egress.hold()
	for _, s := range e.ticking.sessions {
		s.tick(now)
	}
	e.egress.release()
	clear(e.ticking.sessions)
	e.ticking.sessions = e.ticking.sessions[:0]
	e.ticking.since = now
	e.tickTransports(now)
}

// tickTransports ticks the next transports, in proportion to the elapsed part of the interval. It must be called again
// while any remain.
func (e *Edge) tickTransports(now time.Time) {
	round := &e.ticking
	due := int(int64(len(round.transports)) * int64(now.Sub(round.since)) / int64(tickInterval))
	batch := round.transports[round.next:min(max(round.next+minTickBatch, due), len(round.transports))]
	e.egress.hold()
	for i, t := range batch {
		t.tick(now)
		e.joinBurst.count(t, now)
		batch[i] = nil
	}
	e.egress.release()
	round.next += len(batch)
	if round.next == len(round.transports) {
		round.transports, round.next = round.transports[:0], 0
		e.joinBurst.endRound(now)
	}
}
