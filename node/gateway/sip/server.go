// Package sip answers telephone calls from SIP trunks, and hands each to a handler as audio and digits. It knows nothing
// of rooms, and places no calls.
//
//	trunk ─SIP─▶ transport ──▶ Server ──▶ dialog (sdp, lifetime)     one goroutine for each call
//	  │              ▲                      │
//	  │         registration                ▼
//	  └───RTP──────────────────────────▶ media (dtmf, receiver, codec) ◀──▶ Call ◀──▶ handler
//
// # Trunks
//
// A trunk's sources are its networks, and the addresses of the server at which this node has registered its account.
// All others are dropped before anything is parsed. Calls are not challenged, since providers have no password for them.
//
// Only one node registers an account, because a provider may keep one contact or ring them all: the first by
// rendezvous hashing that is alive, has the account, does not drain and reaches the registrar. In a partition, each side has one.
//
// # Calls
//
// An INVITE is answered at once, and the handler starts with the ACK. A node that drains or has no free port answers 503,
// so that the trunk tries another. Requests within a call go to where the peer's last one came from, or to another
// source of the same trunk, and never to a host that only a header names. Of the extensions, the node has session timers
// and UPDATE. A panic ends only the call in which it occurs.
//
// # Addresses
//
// Contact and SDP have the address that the registrar has seen, or else the one of the node's own that the trunk has
// dialled, or else an advertised one unless the peer is in a private network and that address is not.
package sip

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/gateway/sip/media"
	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
	"github.com/atoll-mesh/atoll/node/readiness"
)

const (
	// maxDialogs also counts the calls that have ended and await the response to their BYE.
	maxDialogs = 4096
	// farewell is how long a server that closes waits for the responses to BYE and REGISTER.
	farewell = 2 * time.Second
)

// Options are what a server needs of its node.
type Options struct {
	Ports config.SIP
	// Handle runs in a goroutine of its own for each established call. The call is hung up when it returns.
	Handle func(*Call)
	// Cluster has the nodes among which one registers each account. Nil: this one does.
	Cluster Cluster
	// Gate has the effect of a drain while it is closed.
	Gate *readiness.Gate
	// Public returns the addresses that the node advertises, best first.
	Public      func() []netip.Addr
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	Network     transport.Network // nil: the machine's
	Resolver    member.Resolver   // nil: the machine's
	Log         *slog.Logger
}

// Server answers calls. Its methods may be called from any goroutine.
type Server struct {
	opts    Options
	dropped transport.Dropped

	configuring sync.Mutex // orders Configure and Close, and guards the following
	closed      bool
	running     sync.WaitGroup // dialogs, handlers and registrations
	giveUp      context.CancelFunc

	mu       sync.Mutex
	endpoint *transport.Endpoint // nil without a trunk
	life     context.Context     // of the endpoint
	failure  error               // why the ports are not open
	trunks   []*trunk
	dialogs  map[string]*dialog // by local tag
	nextPort int
	draining bool
	unlisted netip.Addr // the last source that was dropped
}

// NewServer returns a server without trunks, which has no socket and no goroutine.
func NewServer(opts Options) *Server {
	if opts.Network == nil {
		opts.Network = member.Sockets{}
	}
	if opts.Resolver == nil {
		opts.Resolver = net.DefaultResolver
	}
	if opts.Public == nil {
		opts.Public = func() []netip.Addr { return nil }
	}
	return &Server{opts: opts, dialogs: map[string]*dialog{}}
}

// Configure replaces the trunks. The first trunk opens the ports, and they close with the last one. Calls go on while a
// trunk of their name remains.
func (s *Server) Configure(trunks []config.Trunk) error {
	s.configuring.Lock()
	defer s.configuring.Unlock()
	if s.closed || len(trunks) == 0 || s.opts.Ports.Listen.Off && s.opts.Ports.TLS.Off {
		s.shutDown()
		return nil
	}
	if err := s.open(); err != nil {
		return err
	}
	s.replace(trunks)
	return nil
}

func (s *Server) open() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.endpoint != nil {
		return nil
	}
	address := func(a config.Addr) string {
		if a.Off {
			return ""
		}
		return a.String()
	}
	s.endpoint, s.failure = transport.Open(transport.Config{
		Network: s.opts.Network, Listen: address(s.opts.Ports.Listen), ListenTLS: address(s.opts.Ports.TLS), Certificate: s.opts.Certificate,
		Admit: s.admit, Request: s.receive, Stray: s.receiveStray, Dropped: &s.dropped, Log: s.opts.Log,
	})
	if s.failure == nil {
		s.life, s.giveUp = context.WithCancel(context.Background())
		s.opts.Log.Info("answering telephone calls", "sip", s.opts.Ports.Listen.String(), "tls", s.opts.Ports.TLS.String(), "media", s.opts.Ports.Media.String())
	}
	return s.failure
}

// replace first ends what belongs to the old settings, while their sources can still respond.
func (s *Server) replace(next []config.Trunk) {
	var leaving []<-chan struct{}
	s.mu.Lock()
	for _, t := range s.trunks {
		i := slices.IndexFunc(next, func(c config.Trunk) bool { return c.Name == t.settings.Name })
		t.removed = i < 0
		if t.registration != nil && (t.removed || next[i].Account != t.settings.Account) {
			t.registration.stop()
			leaving = append(leaving, t.registration.stopped)
			t.registration = nil
		}
	}
	for _, d := range s.dialogs {
		if d.trunk.removed {
			d.call.HangUp()
			leaving = append(leaving, d.finished)
		}
	}
	s.mu.Unlock()
	awaitAll(leaving, farewell)

	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.trunks
	s.trunks = nil
	for _, settings := range next {
		t := &trunk{}
		if i := slices.IndexFunc(old, func(t *trunk) bool { return t.settings.Name == settings.Name }); i >= 0 {
			t = old[i]
		}
		if settings.Account.Server != t.settings.Account.Server {
			t.servers = nil
			t.seenAs = netip.AddrPort{}
			t.flow = transport.Flow{}
		}
		t.settings = settings
		if settings.Account.User != "" && t.registration == nil {
			t.registration = s.register(t)
		}
		s.trunks = append(s.trunks, t)
	}
}

func awaitAll(all []<-chan struct{}, limit time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	for _, one := range all {
		select {
		case <-one:
		case <-ctx.Done():
		}
	}
}

func (s *Server) shutDown() {
	s.replace(nil)
	s.mu.Lock()
	endpoint := s.endpoint
	s.endpoint = nil
	s.failure = nil
	s.mu.Unlock()
	if endpoint != nil {
		s.giveUp()
		endpoint.Close()
		s.running.Wait()
	}
}

// Drain makes the server answer new calls with 503 and give up its registrations, or ends that. Calls go on.
func (s *Server) Drain(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draining = on
}

// refusesCalls needs s.mu.
func (s *Server) refusesCalls() bool { return s.draining || s.opts.Gate.Err() != nil }

// Close hangs up all calls, waits for their handlers, and closes the ports.
func (s *Server) Close() error {
	s.configuring.Lock()
	defer s.configuring.Unlock()
	s.closed = true
	s.shutDown()
	return nil
}

// Port returns the port for udp, tcp or tls, and 0 while it is not open.
func (s *Server) Port(transport string) uint16 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.endpoint == nil {
		return 0
	}
	return s.endpoint.Port(transport)
}

func (s *Server) admit(source netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.ContainsFunc(s.trunks, func(t *trunk) bool { return t.has(source) }) {
		return true
	}
	s.unlisted = source
	return false
}

func (s *Server) isOfTrunk(t *trunk, source netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return t.has(source)
}

var errNoPort = errors.New("all ports of --sip-media are in use")

// openMedia binds the next free even port. Taking them in turn keeps a call's late packets out of the next, and the odd
// ones stay closed because peers send RTCP there.
func (s *Server) openMedia() (media.Conn, uint16, error) {
	ports, host := s.opts.Ports.Media, s.opts.Ports.Listen.Host
	if s.opts.Ports.Listen.Off {
		host = s.opts.Ports.TLS.Host
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := map[uint16]bool{}
	for _, d := range s.dialogs {
		taken[d.port] = taken[d.port] || d.call.Err() == nil
	}
	err := errNoPort
	for range ports.Calls() {
		port := ports.First + ports.First%2 + uint16(2*s.nextPort)
		s.nextPort = (s.nextPort + 1) % ports.Calls()
		if taken[port] {
			continue
		}
		var socket net.PacketConn
		if socket, err = s.opts.Network.ListenPacket("udp", net.JoinHostPort(host, fmt.Sprint(port))); err == nil {
			return socket.(media.Conn), port, nil
		}
	}
	return nil, 0, err
}
