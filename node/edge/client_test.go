package edge

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/ice/v4"
	"github.com/pion/logging"
	"github.com/pion/srtp/v3"

	"github.com/atoll-mesh/atoll/cascade/session"
)

const testTimeout = 10 * time.Second

var silentLogger = &logging.DefaultLoggerFactory{Writer: io.Discard, DefaultLogLevel: logging.LogLevelDisabled}

// client is a WebRTC client built from pion's ICE agent, DTLS and SRTP.
type client struct {
	t           testing.TB
	agent       *ice.Agent
	cert        tls.Certificate
	fingerprint string
	profiles    []dtls.SRTPProtectionProfile

	conn    io.ReadWriter
	records *recordConn
	dtls    *dtls.Conn
	state   dtls.State

	send, receive *srtp.Context
	sending       sync.Mutex

	dropRecord func(record []byte) bool // set before dial; nil drops nothing
	keepData   bool                     // set before dial: the test reads the application data

	mu        sync.Mutex
	protected map[uint64][]byte // everything received, by SSRC and index, to detect nonce reuse
	rtp       map[uint32][]uint16
	rtcp      map[uint32]int
	bad       []error
	roc       map[uint32]uint32
	last      map[uint32]uint16
	changed   chan struct{}
	closed    chan struct{}
}

func newClient(t testing.TB) *client {
	t.Helper()
	agent, err := ice.NewAgentWithOptions(
		ice.WithNetworkTypes([]ice.NetworkType{ice.NetworkTypeUDP4}), ice.WithIncludeLoopback(),
		ice.WithMulticastDNSMode(ice.MulticastDNSModeDisabled), ice.WithLoggerFactory(silentLogger),
		ice.WithInterfaceFilter(func(name string) bool { return name == "lo" }),
	)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := NewCertificate()
	if err != nil {
		t.Fatal(err)
	}
	c := &client{
		t: t, agent: agent, cert: cert, profiles: srtpProfiles,
		protected: map[uint64][]byte{}, rtp: map[uint32][]uint16{}, rtcp: map[uint32]int{},
		roc: map[uint32]uint32{}, last: map[uint32]uint16{},
		changed: make(chan struct{}, 1), closed: make(chan struct{}),
	}
	c.fingerprint, _ = certificateFingerprint(&cert)
	if err := agent.OnCandidate(func(ice.Candidate) {}); err != nil {
		t.Fatal(err)
	}
	if err := agent.GatherCandidates(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.close)
	return c
}

func (c *client) close() {
	c.agent.Close()
	if c.records != nil {
		c.records.disconnect()
		c.dtls.Close()
	}
}

// dial connects to a transport: ICE as the controlled agent, then DTLS as the client.
func (c *client) dial(tr *Transport, candidates []Candidate) error {
	if err := c.check(tr, candidates); err != nil {
		return err
	}
	return c.handshake(tr.edge.Fingerprint())
}

func (c *client) check(tr *Transport, candidates []Candidate) error {
	for _, k := range candidates {
		host, err := ice.NewCandidateHost(&ice.CandidateHostConfig{
			Network: "udp", Address: k.Addr.Addr().String(), Port: int(k.Addr.Port()), Component: 1,
			Priority: k.Priority, Foundation: k.Foundation,
		})
		if err != nil {
			return err
		}
		if err := c.agent.AddRemoteCandidate(host); err != nil {
			return err
		}
	}
	// The agent adds candidates asynchronously, and never checks one that arrives after it has selected another.
	eventually(c.t, "the candidates", func() bool {
		known, err := c.agent.GetRemoteCandidates()
		return err != nil || len(known) == len(candidates)
	})
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	local := tr.LocalCredentials()
	conn, err := c.agent.Accept(ctx, local.Ufrag, local.Pwd)
	if err != nil {
		return fmt.Errorf("ICE: %w", err)
	}
	c.conn = conn
	return nil
}

func (c *client) handshake(fingerprint string) error {
	c.records = newRecordConn(func(b []byte) { c.conn.Write(b) })
	conn, err := dtls.ClientWithOptions(c.records, clientAddr{}, dtls.WithCertificates(c.cert), dtls.WithLoggerFactory(silentLogger),
		dtls.WithSRTPProtectionProfiles(c.profiles...), dtls.WithInsecureSkipVerify(true),
		dtls.WithFlightInterval(100*time.Millisecond), dtls.WithExtendedMasterSecret(dtls.RequireExtendedMasterSecret))
	if err != nil {
		return err
	}
	c.dtls = conn
	go c.read()
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	if err := conn.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("DTLS: %w", err)
	}
	go func() {
		defer close(c.closed)
		b := make([]byte, 2000)
		for !c.keepData {
			if _, err := conn.Read(b); err != nil {
				return
			}
		}
	}()
	c.state, _ = conn.ConnectionState()
	want, err := parseFingerprint(fingerprint)
	if err != nil {
		return err
	}
	if !want.matches(c.state.PeerCertificates[0]) {
		return fmt.Errorf("the server's certificate does not match its fingerprint")
	}
	profile, _ := conn.SelectedSRTPProtectionProfile()
	config := srtp.Config{Profile: srtp.ProtectionProfile(profile)}
	if err := config.ExtractSessionKeysFromDTLS(&c.state, true); err != nil {
		return err
	}
	k := config.Keys
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.send, err = srtp.CreateContext(k.LocalMasterKey, k.LocalMasterSalt, config.Profile); err != nil {
		return err
	}
	// The client's replay protection is on, as in a browser.
	c.receive, err = srtp.CreateContext(k.RemoteMasterKey, k.RemoteMasterSalt, config.Profile,
		srtp.SRTPReplayProtection(1024), srtp.SRTCPReplayProtection(64))
	return err
}

func (c *client) read() {
	b := make([]byte, 2000)
	for {
		n, err := c.conn.Read(b)
		if err != nil {
			return
		}
		if isDTLS(b[:n]) {
			if c.dropRecord == nil || !c.dropRecord(b[:n]) {
				c.records.put(b[:n])
			}
			continue
		}
		c.mu.Lock()
		c.handleMedia(append([]byte(nil), b[:n]...))
		c.mu.Unlock()
		select {
		case c.changed <- struct{}{}:
		default:
		}
	}
}

func (c *client) handleMedia(b []byte) {
	if c.receive == nil {
		return
	}
	if b[1] >= 192 && b[1] < 224 {
		plain, err := c.receive.DecryptRTCP(nil, b, nil)
		if err != nil {
			c.bad = append(c.bad, err)
			return
		}
		c.rtcp[binary.BigEndian.Uint32(plain[4:])]++
		return
	}
	ssrc, seq := binary.BigEndian.Uint32(b[8:]), binary.BigEndian.Uint16(b[2:])
	if last, ok := c.last[ssrc]; ok && last > 0xf000 && seq < 0x1000 {
		c.roc[ssrc]++
	}
	c.last[ssrc] = seq
	key := uint64(ssrc)<<48 ^ uint64(c.roc[ssrc])<<16 ^ uint64(seq)
	if c.protected[key] != nil {
		c.bad = append(c.bad, fmt.Errorf("ssrc %d seq %d was protected twice", ssrc, seq))
	}
	c.protected[key] = b
	if _, err := c.receive.DecryptRTP(nil, b, nil); err != nil {
		c.bad = append(c.bad, err)
		return
	}
	c.rtp[ssrc] = append(c.rtp[ssrc], seq)
}

func (c *client) wantCloseNotify() {
	c.t.Helper()
	select {
	case <-c.closed:
	case <-time.After(testTimeout):
		c.t.Error("the client got no close_notify")
	}
}

// wait blocks until done, which is called with the lock held, returns true.
func (c *client) wait(what string, done func() bool) {
	c.t.Helper()
	timeout := time.After(testTimeout)
	for {
		c.mu.Lock()
		ok, bad := done(), c.bad
		c.mu.Unlock()
		if len(bad) > 0 {
			c.t.Fatalf("%s: %v", what, bad)
		}
		if ok {
			return
		}
		select {
		case <-c.changed:
		case <-timeout:
			c.t.Fatalf("%s: did not happen in %v", what, testTimeout)
		}
	}
}

func (c *client) sendRTP(ssrc uint32, seq uint16) {
	c.sending.Lock()
	defer c.sending.Unlock()
	b, err := c.send.EncryptRTP(nil, packet(nil, ssrc, seq), nil)
	if err != nil {
		c.t.Error(err)
	}
	c.conn.Write(b)
}

func (c *client) sendRTCP(ssrc uint32) {
	c.sending.Lock()
	defer c.sending.Unlock()
	b, err := c.send.EncryptRTCP(nil, report(ssrc), nil)
	if err != nil {
		c.t.Error(err)
	}
	c.conn.Write(b)
}

// packet appends an RTP packet with 100 bytes of payload to b.
func packet(b []byte, ssrc uint32, seq uint16) []byte {
	b = append(b, 0x80, 100)
	b = binary.BigEndian.AppendUint16(b, seq)
	b = binary.BigEndian.AppendUint32(b, uint32(seq)*3000)
	b = binary.BigEndian.AppendUint32(b, ssrc)
	for i := range 100 {
		b = append(b, byte(i))
	}
	return b
}

// report returns an empty receiver report.
func report(ssrc uint32) []byte { return binary.BigEndian.AppendUint32([]byte{0x80, 201, 0, 1}, ssrc) }

// recorder is a Receiver that records its calls.
type recorder struct {
	t         testing.TB
	mu        sync.Mutex
	rtp       map[uint32][]uint16
	rtcp      map[uint32]int
	ticks     int
	connected bool
	reason    error
	changed   chan struct{}
}

func newRecorder(t testing.TB) *recorder {
	return &recorder{t: t, rtp: map[uint32][]uint16{}, rtcp: map[uint32]int{}, changed: make(chan struct{}, 1)}
}

func (r *recorder) note(f func()) {
	r.mu.Lock()
	f()
	r.mu.Unlock()
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

func (r *recorder) Connected() {
	r.note(func() {
		if r.connected || r.reason != nil || len(r.rtp) > 0 {
			r.t.Error("Connected is not the first call")
		}
		r.connected = true
	})
}

func (r *recorder) Flush() {}

func (r *recorder) RTP(b []byte, _ time.Time) bool {
	r.note(func() {
		if len(b) != 112 || b[111] != 99 {
			r.t.Errorf("RTP of %d bytes is damaged", len(b))
		}
		ssrc := binary.BigEndian.Uint32(b[8:])
		r.rtp[ssrc] = append(r.rtp[ssrc], binary.BigEndian.Uint16(b[2:]))
	})
	return false
}

func (r *recorder) RTCP(b []byte, _ time.Time) {
	r.note(func() { r.rtcp[binary.BigEndian.Uint32(b[4:])]++ })
}

func (r *recorder) Tick(time.Time) { r.note(func() { r.ticks++ }) }

func (*recorder) Pace(time.Time) {}

func (r *recorder) Closed(reason error) {
	r.note(func() {
		if r.reason != nil {
			r.t.Error("Closed twice")
		}
		r.reason = reason
	})
}

func (r *recorder) wait(what string, done func() bool) {
	r.t.Helper()
	await(r.t, &r.mu, r.changed, what, done)
}

func (r *recorder) wantClosed(reason error) {
	r.t.Helper()
	r.wait("closed", func() bool { return r.reason != nil })
	if !errors.Is(r.reason, reason) {
		r.t.Errorf("closed with %v, want %v", r.reason, reason)
	}
}

// await calls done with the lock held, again after every change, until it returns true.
func await(t testing.TB, mu sync.Locker, changed <-chan struct{}, what string, done func() bool) {
	t.Helper()
	timeout := time.After(testTimeout)
	for {
		mu.Lock()
		ok := done()
		mu.Unlock()
		if ok {
			return
		}
		select {
		case <-changed:
		case <-timeout:
			t.Fatalf("%s: did not happen in %v", what, testTimeout)
		}
	}
}

func listen(t testing.TB) *Edge {
	t.Helper()
	return listenOn(t, Config{Listen: "127.0.0.1:0", Shards: 8, AudioPayloadType: 111})
}

func listenOn(t testing.TB, c Config) *Edge {
	t.Helper()
	e, err := Listen(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	return e
}

func countTransports(e *Edge) (n int) {
	for _, s := range e.shards {
		n += len(s.members.Load().transports)
	}
	return n
}

func openTransport(t testing.TB, e *Edge, r Receiver) *Transport {
	t.Helper()
	tr, err := e.NewTransport(r)
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

func importTransport(t testing.TB, e *Edge, state session.Media, r Receiver) *Transport {
	t.Helper()
	tr, err := e.Import(state, r)
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

// sendDown sends one RTP packet to the transport's client.
func sendDown(t testing.TB, tr *Transport, ssrc uint32, seq uint16) {
	t.Helper()
	if err := tr.SendRTP(packet(tr.Buffer(), ssrc, seq)); err != nil {
		t.Fatal(err)
	}
}

// join connects a new client to a new transport.
func join(t testing.TB, e *Edge) (*Transport, *recorder, *client) {
	t.Helper()
	r, c := newRecorder(t), newClient(t)
	tr := openTransport(t, e, r)
	invite(t, tr, c)
	if err := c.dial(tr, e.Candidates()); err != nil {
		t.Fatal(err)
	}
	r.wait("connected", func() bool { return r.connected })
	return tr, r, c
}

func invite(t testing.TB, tr *Transport, c *client) {
	t.Helper()
	ufrag, pwd, err := c.agent.GetLocalUserCredentials()
	if err != nil {
		t.Fatal(err)
	}
	if err := tr.SetRemote(ufrag, pwd, c.fingerprint); err != nil {
		t.Fatal(err)
	}
}
