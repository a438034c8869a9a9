package transport

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/emiago/sipgo/sip"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
)

var (
	nodeAddress = netip.MustParseAddrPort("198.51.100.1:5060")
	peerAddress = netip.MustParseAddrPort("192.0.2.1:5060")
)

// rig is an endpoint that admits 192.0.2.0/24, and leaves its requests to the test.
type rig struct {
	*testing.T
	network  *simnet.Network
	trunk    *simnet.Host
	peer     *siptest.Peer
	cfg      Config
	endpoint *Endpoint
	requests chan *Request
	strays   chan *sip.Response
}

func run(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, network: simnet.New(1), requests: make(chan *Request, 16), strays: make(chan *sip.Response, 16)}
		defer r.network.Close()
		r.trunk = r.network.Host("192.0.2.1")
		r.peer = r.peerAt(r.trunk)
		r.cfg = Config{
			Network: simnet.Sockets{Host: r.network.Host("198.51.100.1")}, Listen: ":5060", ListenTLS: ":5061",
			Certificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return new(certificate.TLS()), nil },
			Admit:       netip.MustParsePrefix("192.0.2.0/24").Contains, Dropped: new(Dropped), Log: slog.New(slog.DiscardHandler),
			Stray: func(response *sip.Response) { r.strays <- response },
			Request: func(request *Request) {
				r.requests <- request
				if request.GetHeader("X-Panic") != nil {
					panic("planted")
				}
			},
		}
		r.endpoint = must(Open(r.cfg))
		test(r)
		r.endpoint.Close()
		want(r, "connections and transactions after Close", len(r.endpoint.streams)+len(r.endpoint.servers)+len(r.endpoint.clients), 0)
	})
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func want[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func drain[T any](c chan T) (all []T) {
	synctest.Wait()
	for len(c) > 0 {
		all = append(all, <-c)
	}
	return all
}

func (r *rig) peerAt(host *simnet.Host) *siptest.Peer {
	return siptest.NewPeer(r, simnet.Sockets{Host: host}, host.Addr().String()+":5060", nodeAddress)
}

func (r *rig) dial(from *simnet.Host) net.Conn {
	defer synctest.Wait()
	return must(from.Dial("tcp", nodeAddress.String()))
}

// lifetime reads a connection until it closes, for at most an hour.
func lifetime(conn net.Conn) time.Duration {
	start := time.Now()
	_ = conn.SetReadDeadline(start.Add(time.Hour))
	_, _ = io.Copy(io.Discard, conn)
	return time.Since(start)
}

// request returns a request with replacements, which are pairs of old and new text.
func request(method string, replacements ...string) string {
	return strings.NewReplacer(replacements...).Replace(method + " sip:node SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1:5060;branch=z9hG4bK1\r\n" +
		"From: <sip:a@peer>;tag=1\r\nTo: <sip:node>\r\nCall-ID: 1\r\nCSeq: 1 " + method + "\r\nSubject: none\r\nContent-Length: 0\r\n\r\n")
}

func requestOfSize(size int) string {
	return request("OPTIONS", "none", strings.Repeat("x", size-len(request("OPTIONS", "none", ""))))
}

// outcome is what has happened since the last one.
type outcome struct {
	requests, strays              int
	response                      string
	unlisted, malformed, overload uint64
}

func (r *rig) outcome() outcome {
	o := outcome{requests: len(drain(r.requests)), strays: len(drain(r.strays))}
	o.unlisted, o.malformed, o.overload = r.cfg.Dropped.Unlisted.Swap(0), r.cfg.Dropped.Malformed.Swap(0), r.cfg.Dropped.Overload.Swap(0)
	for _, m := range drain(r.peer.Inbox) {
		o.response += fmt.Sprint(m.Status(), " ", m.Method())
	}
	return o
}

func (r *rig) exchange(text string, expected outcome) {
	r.Helper()
	r.peer.SendText(text)
	want(r, fmt.Sprintf("%.200q", text), r.outcome(), expected)
}

func TestUnlistedSourceIsNeitherParsedNorAnswered(t *testing.T) {
	run(t, func(r *rig) {
		stranger := r.network.Host("203.0.113.9")
		r.peer = r.peerAt(stranger)
		want(r, "lifetime", lifetime(r.dial(stranger)), 0)
		r.exchange(request("CANCEL"), outcome{unlisted: 2})
	})
}

func TestOnlyWellFormedDatagramsPass(t *testing.T) {
	run(t, func(r *rig) {
		r.exchange("\r\n\x00", outcome{})
		r.exchange("\r\n"+request("OPTIONS"), outcome{requests: 1})
		r.exchange(requestOfSize(16384), outcome{requests: 1})
		r.exchange(requestOfSize(16385), outcome{malformed: 1})
		r.exchange("nonsense", outcome{malformed: 1})
		r.exchange(request("BYE", "1 BYE", "1 INFO"), outcome{malformed: 1, response: "400 INFO"})
		r.exchange(request("BYE", ";branch=z9hG4bK1", "", ";tag=1", ""), outcome{malformed: 1, response: "400 BYE"})
		r.exchange(request("CANCEL", "Subject", "Max-Forwards"), outcome{malformed: 1, response: "400 CANCEL"})
		r.exchange(request("ACK", "Subject", "Max-Forwards"), outcome{malformed: 1})
		response := request("BYE", "BYE sip:node SIP/2.0", "SIP/2.0 200 OK")
		r.exchange(response, outcome{strays: 1})
		r.exchange(strings.Replace(response, "Subject", "Max-Forwards", 1), outcome{})
		for _, name := range []string{"Via", "From", "To", "Call-ID", "CSeq"} {
			r.exchange(strings.Replace(response, name, "Other", 1), outcome{malformed: 1})
		}
	})
}

func TestFailedOpenLeavesNoPortOpen(t *testing.T) {
	run(t, func(r *rig) {
		r.endpoint.Close()
		for range 8 { // the listeners open in any order
			taken := must(r.cfg.Network.Listen("tcp", ":5061"))
			want(r, "opens without its TLS port", errorOf(Open(r.cfg)) == nil, false)
			_ = taken.Close()
		}
		taken := must(r.cfg.Network.ListenPacket("udp", ":5060"))
		want(r, "opens without its UDP port", errorOf(Open(r.cfg)) == nil, false)
		_ = taken.Close()
		r.endpoint = must(Open(r.cfg))
		want(r, "ports", [3]uint16{r.endpoint.Port(UDP), r.endpoint.Port(TCP), r.endpoint.Port(TLS)}, [3]uint16{5060, 5060, 5061})
	})
}

// flaky is a network on which the first operations of each kind fail.
type flaky struct {
	Network
	binds, reads, accepts atomic.Int32
}

type flakySocket struct {
	net.PacketConn
	failures *atomic.Int32
}

type flakyListener struct {
	net.Listener
	failures *atomic.Int32
}

func (n *flaky) ListenPacket(network, address string) (net.PacketConn, error) {
	if n.binds.Add(-1) >= 0 {
		return nil, errors.ErrUnsupported
	}
	return flakySocket{must(n.Network.ListenPacket(network, address)), &n.reads}, nil
}

func (n *flaky) Listen(network, address string) (net.Listener, error) {
	return flakyListener{must(n.Network.Listen(network, address)), &n.accepts}, nil
}

func (s flakySocket) ReadFrom(buffer []byte) (int, net.Addr, error) {
	if s.failures.Add(-1) >= 0 {
		return 0, nil, errors.ErrUnsupported
	}
	return s.PacketConn.ReadFrom(buffer)
}

func (l flakyListener) Accept() (net.Conn, error) {
	if l.failures.Add(-1) >= 0 {
		return nil, errors.ErrUnsupported
	}
	return l.Listener.Accept()
}

func TestFailedSocketOperationsAreRetried(t *testing.T) {
	run(t, func(r *rig) {
		r.endpoint.Close()
		network := &flaky{Network: r.cfg.Network}
		r.cfg.Network, r.cfg.Listen, r.cfg.ListenTLS = network, ":0", ""
		network.binds.Store(9)
		want(r, "opens after five failures", errorOf(Open(r.cfg)) == nil, false)
		must(Open(r.cfg)).Close()
		must(Open(r.cfg)).Close()
		want(r, "successful binds", -network.binds.Load(), 2)

		r.cfg.Listen = ":5060"
		network.binds.Store(1)
		want(r, "a fixed port is tried again", errorOf(Open(r.cfg)) == nil, false)
		network.reads.Store(1)
		network.accepts.Store(1)
		r.endpoint = must(Open(r.cfg))
		must(io.WriteString(r.dial(r.trunk), request("OPTIONS")))
		time.Sleep(99 * time.Millisecond)
		r.exchange(request("OPTIONS"), outcome{})
		time.Sleep(time.Millisecond)
		want(r, "after the backoff", r.outcome(), outcome{requests: 2})
	})
}
