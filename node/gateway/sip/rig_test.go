package sip

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"math/big"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
	"github.com/atoll-mesh/atoll/tools/testcert"
)

// The tones of the two sides.
const callerHz, nodeHz = 440, 1000

var (
	nodeAddress = netip.MustParseAddrPort("198.51.100.1:5060")
	byAddress   = config.Trunk{Name: "pbx", Networks: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}}
)

// rig is a server in virtual time, whose handler plays a tone and notes what it gets.
type rig struct {
	*testing.T
	network *simnet.Network
	host    *simnet.Host
	trunk   *simnet.Host
	server  *Server
	calls   chan *answered
}

type answered struct {
	*Call
	mu     sync.Mutex
	frames []Frame
	keys   []byte
}

func run(t *testing.T, test func(*rig)) {
	t.Parallel()
	bubble(t, test)
}

func bubble(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, network: simnet.New(1), calls: make(chan *answered, 2000)}
		t.Cleanup(r.network.Close)
		r.host, r.trunk = r.network.Host(nodeAddress.Addr().String()), r.network.Host("192.0.2.1")
		r.server = r.start(r.host, nil, byAddress)
		test(r)
	})
}

func (r *rig) start(host *simnet.Host, change func(*Options), trunks ...config.Trunk) *Server {
	opts := Options{
		Ports:  config.SIP{Listen: config.Addr{Port: 5060}, TLS: config.Addr{Port: 5061}, Media: config.PortRange{First: 20000, Last: 20007}},
		Handle: r.handle, Network: simnet.Sockets{Host: host}, Resolver: names{}, Log: slog.New(slog.DiscardHandler),
		Certificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return nil, net.ErrClosed },
	}
	if change != nil {
		change(&opts)
	}
	s := NewServer(opts)
	r.Cleanup(func() { _ = s.Close() })
	if err := s.Configure(trunks); err != nil {
		r.Fatal(err)
	}
	return s
}

// restart replaces the rig's server.
func (r *rig) restart(change func(*Options), trunks ...config.Trunk) {
	_ = r.server.Close()
	r.server = r.start(r.host, change, trunks...)
}

// names is a DNS with the SRV records of example.net, whose first server is dead.
type names struct{}

func (names) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	if address, ok := map[string]string{"dead.example.net.": "192.0.2.99", "live.example.net.": "192.0.2.1"}[host]; ok {
		return []netip.Addr{netip.MustParseAddr(address)}, nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: host}
}

func (names) LookupSRV(_ context.Context, service, protocol, name string) (string, []*net.SRV, error) {
	if service+"."+protocol+"."+name != "sip.udp.example.net" {
		return "", nil, &net.DNSError{Err: "no such host", Name: name}
	}
	return "", []*net.SRV{{Target: "dead.example.net.", Port: 5070}, {Target: "live.example.net.", Port: 5060}}, nil
}

func (r *rig) handle(c *Call) {
	if c.Header("x-panic") != "" {
		panic("planted")
	}
	a := &answered{Call: c}
	r.calls <- a
	if c.Header("x-silent") != "" {
		<-c.Done()
		return
	}
	tone, pcm := siptest.Tone(nodeHz, c.SampleRate), make([]int16, c.SampleRate/50)
	ticker := time.NewTicker(FrameDuration)
	defer ticker.Stop()
	for {
		select {
		case <-c.Done():
			return
		case <-ticker.C:
			tone(pcm)
			c.Send(pcm)
		case frame := <-c.Audio():
			a.mu.Lock()
			a.frames = append(a.frames[max(0, len(a.frames)-100):], frame)
			a.mu.Unlock()
		case key := <-c.Digits():
			a.mu.Lock()
			a.keys = append(a.keys, key)
			a.mu.Unlock()
		}
	}
}

// take returns the audio and the keys since it was last called.
func (a *answered) take() (pcm []int16, keys string) {
	synctest.Wait()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, frame := range a.frames {
		pcm = append(pcm, frame.Samples[:a.SampleRate/50]...)
	}
	keys, a.frames, a.keys = string(a.keys), nil, nil
	return pcm, keys
}

func (r *rig) peer() *siptest.Peer { return r.peerAt(r.trunk) }

func (r *rig) peerAt(host *simnet.Host) *siptest.Peer {
	return siptest.NewPeer(r, simnet.Sockets{Host: host}, host.Addr().String()+":0", nodeAddress)
}

func (r *rig) dialTCP(host *simnet.Host, port string) net.Conn {
	r.Helper()
	conn, err := host.Dial("tcp", net.JoinHostPort(nodeAddress.Addr().String(), port))
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (r *rig) streamPeer() *siptest.Peer {
	return siptest.NewStreamPeer(r, simnet.Sockets{Host: r.trunk}, r.dialTCP(r.trunk, "5060"), "TCP")
}

func (r *rig) dial(peer *siptest.Peer, invite siptest.Invite) (*siptest.Call, *answered) {
	r.Helper()
	return peer.Dial(invite), r.answered()
}

func (r *rig) answered() *answered {
	r.Helper()
	return receive(r, r.calls, time.Second, "a call at the handler")
}

func receive[T any](r *rig, from <-chan T, limit time.Duration, what string) (v T) {
	r.Helper()
	select {
	case v = <-from:
	case <-time.After(limit):
		r.Fatalf("waited %v for %s", limit, what)
	}
	return v
}

// levels returns how loud the two sides hear each other in the next half second.
func (r *rig) levels(c *siptest.Call, a *answered) (atCaller, atNode float64) {
	c.Speak(callerHz)
	time.Sleep(200 * time.Millisecond)
	a.take()
	since := time.Now()
	time.Sleep(500 * time.Millisecond)
	pcm, _ := a.take()
	return siptest.Level(c.Heard(since), c.SampleRate(), nodeHz), siptest.Level(pcm, a.SampleRate, callerHz)
}

func (r *rig) wantAudio(c *siptest.Call, a *answered) {
	r.Helper()
	if atCaller, atNode := r.levels(c, a); atCaller < -1 || atNode < -1 || atCaller > 1 || atNode > 1 || a.Err() != nil {
		r.Fatalf("the caller hears %.1f dB and the node %.1f dB, want 0; the call's error is %v", atCaller, atNode, a.Err())
	}
}

func (r *rig) want(m siptest.Message, status int, texts ...string) {
	r.Helper()
	if m.Status() != status {
		r.Fatalf("want status %d, got\n%s", status, m)
	}
	for _, text := range texts {
		if unwanted, isNot := strings.CutPrefix(text, "!"); strings.Contains(m.String(), unwanted) == isNot {
			r.Errorf("want %q in\n%s", text, m)
		}
	}
}

// wantEnd waits for the end of a call, which must come between two times from now.
func (r *rig) wantEnd(a *answered, cause error, earliest, latest time.Duration) {
	r.Helper()
	start := time.Now()
	receive(r, a.Done(), latest, "the end of the call")
	if took := time.Since(start); a.Err() != cause || took < earliest { //nolint:errorlint // the very value
		r.Errorf("the call ended after %v with %q; want %q, not before %v", took, a.Err(), cause, earliest)
	}
}

func newCertificate(name string) *testcert.Pair {
	return testcert.Issue(&x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{name}, NotAfter: time.Now().Add(time.Hour)}, nil)
}

func (r *rig) trunkStatus() TrunkStatus {
	synctest.Wait()
	return r.server.Status().Trunks[0]
}

func equal[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

// next returns the next message outside a peer's calls, which must come exactly after a time.
func (r *rig) next(peer *siptest.Peer, after time.Duration, texts ...string) siptest.Message {
	r.Helper()
	start := time.Now()
	m := receive(r, peer.Inbox, after+time.Second, "a message")
	equal(r, "time until "+m.Start, time.Since(start), after)
	r.want(m, m.Status(), texts...)
	return m
}

// wantKeepAlives checks that the trunk gets nothing but one every 20 s.
func (r *rig) wantKeepAlives() {
	r.Helper()
	sendsIn := func(d time.Duration) bool {
		synctest.Wait()
		before := r.network.Stats(r.host, r.trunk).Bytes
		time.Sleep(d)
		synctest.Wait()
		return r.network.Stats(r.host, r.trunk).Bytes > before
	}
	for range 2 {
		equal(r, "sent in 19 s and in the 20th", [2]bool{sendsIn(19 * time.Second), sendsIn(time.Second)}, [2]bool{false, true})
	}
}
