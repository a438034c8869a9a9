// Package transport carries SIP messages over UDP, TCP and TLS, and runs their transactions.
//
// sipgo parses and writes the messages and has the state machines of the transactions. The sockets are this package's,
// because sipgo's own layers start a goroutine for each message that nobody can bound or recover, reorder the messages
// of a dialog, refuse datagrams above 1,300 bytes, and connect to whichever host a header names.
//
// # Limits
//
// Nothing is parsed from a source that is not admitted, and it gets no answer. A message that is larger than
// [MaxMessage], malformed or makes sipgo panic is dropped or answered with 400, and its connection goes on if the end of
// the message is known. At most [MaxConnections] connections are accepted, a quarter of them from one address.
package transport

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/emiago/sipgo/sip"
)

// The limits.
const (
	MaxMessage     = 16 << 10
	MaxConnections = 256

	maxTransactions = 4096
	// errorBackoff follows a failed read or accept, such as for lack of file descriptors.
	errorBackoff = 100 * time.Millisecond
)

// The transports, as a SIP URI names them.
const (
	UDP = "udp"
	TCP = "tcp"
	TLS = "tls"
)

// Network opens sockets.
type Network interface {
	ListenPacket(network, address string) (net.PacketConn, error)
	Listen(network, address string) (net.Listener, error)
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Dropped counts what an endpoint has refused.
type Dropped struct {
	Unlisted  atomic.Uint64 // datagrams and connections
	Malformed atomic.Uint64 // or too large
	Overload  atomic.Uint64 // connections and requests beyond a limit
}

// Config connects an endpoint to its user. Its functions run in the goroutine that reads a socket, and must not block.
type Config struct {
	Network           Network
	Listen, ListenTLS string // "": off
	Certificate       func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	Admit             func(netip.Addr) bool
	// Request gets each new request but CANCEL, with Via, From, To, Call-ID and CSeq. It must answer all but ACK.
	Request func(*Request)
	// Stray gets the responses without a transaction.
	Stray   func(*sip.Response)
	Dropped *Dropped
	Log     *slog.Logger
}

// Endpoint is a node's SIP ports and connections.
type Endpoint struct {
	cfg       Config
	udp       net.PacketConn          // nil: off
	listeners map[string]net.Listener // by transport
	running   sync.WaitGroup

	mu      sync.Mutex
	closed  bool
	streams map[*stream]bool
	servers map[string]*Request
	clients map[string]*sip.ClientTx
}

// silent is sipgo's log, which would have numbers and whole messages.
var silent = slog.New(slog.DiscardHandler)

// Open opens the ports.
func Open(cfg Config) (e *Endpoint, err error) {
	for range 5 { // the port that the system chooses for TCP may be taken for UDP
		if e, err = open(cfg); err == nil || !strings.HasSuffix(cfg.Listen, ":0") {
			break
		}
	}
	return e, err
}

func open(cfg Config) (*Endpoint, error) {
	e := &Endpoint{
		cfg: cfg, listeners: map[string]net.Listener{},
		streams: map[*stream]bool{}, servers: map[string]*Request{}, clients: map[string]*sip.ClientTx{},
	}
	for transport, address := range map[string]string{TCP: cfg.Listen, TLS: cfg.ListenTLS} {
		if address == "" {
			continue
		}
		listener, err := cfg.Network.Listen("tcp", address)
		if err != nil {
			e.Close()
			return nil, fmt.Errorf("listen for SIP: %w", err)
		}
		e.listeners[transport] = listener
	}
	if cfg.Listen != "" {
		host, _, _ := net.SplitHostPort(cfg.Listen)
		udp, err := cfg.Network.ListenPacket("udp", net.JoinHostPort(host, fmt.Sprint(e.Port(TCP))))
		if err != nil {
			e.Close()
			return nil, fmt.Errorf("listen for SIP: %w", err)
		}
		e.udp = udp
		e.running.Go(e.readDatagrams)
	}
	for transport, listener := range e.listeners {
		e.running.Go(func() { e.accept(transport, listener) })
	}
	return e, nil
}

// Port returns the port on which a transport is accepted, or 0.
func (e *Endpoint) Port(transport string) uint16 {
	if transport == UDP {
		transport = TCP
	}
	if listener := e.listeners[transport]; listener != nil {
		return addrPort(listener.Addr()).Port()
	}
	return 0
}

// Close closes all sockets, ends all transactions and waits for the goroutines.
func (e *Endpoint) Close() {
	var ending []func()
	e.mu.Lock()
	e.closed = true
	for s := range e.streams {
		ending = append(ending, s.close)
	}
	for _, r := range e.servers {
		ending = append(ending, r.tx.Terminate)
	}
	for _, tx := range e.clients {
		ending = append(ending, tx.Terminate)
	}
	e.mu.Unlock()
	for _, end := range ending {
		end()
	}
	for _, listener := range e.listeners {
		_ = listener.Close()
	}
	if e.udp != nil {
		_ = e.udp.Close()
	}
	e.running.Wait()
}

func (e *Endpoint) readDatagrams() {
	buffer := make([]byte, MaxMessage+1)
	for {
		n, from, err := e.udp.ReadFrom(buffer)
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			time.Sleep(errorBackoff)
		default:
			e.receive(buffer[:n], Flow{Transport: UDP, Remote: addrPort(from), endpoint: e})
		}
	}
}

// receive handles one message.
func (e *Endpoint) receive(data []byte, from Flow) {
	if !e.cfg.Admit(from.Remote.Addr()) {
		e.cfg.Dropped.Unlisted.Add(1)
		return
	}
	if len(data) > MaxMessage {
		e.cfg.Dropped.Malformed.Add(1)
		return
	}
	data = bytes.TrimLeft(data, "\r\n\x00")
	if len(data) == 0 { // a keepalive
		return
	}
	defer func() {
		if cause := recover(); cause != nil {
			e.cfg.Dropped.Malformed.Add(1)
			e.cfg.Log.Debug("a SIP message caused a panic", "panic", cause, "stack", string(debug.Stack()))
		}
	}()
	message, err := sip.ParseMessage(data)
	if message == nil || message.Via() == nil || message.From() == nil || message.To() == nil || message.CallID() == nil || message.CSeq() == nil {
		e.cfg.Dropped.Malformed.Add(1)
		return
	}
	message.SetTransport(sip.NetworkToUpper(from.Transport))
	message.SetSource(from.Remote.String())
	switch m := message.(type) {
	case *sip.Request:
		e.receiveRequest(&Request{Request: m, Flow: from.back(m.Via())}, err == nil)
	case *sip.Response:
		if err == nil {
			e.receiveResponse(m)
		}
	}
}

func addrPort(address net.Addr) netip.AddrPort {
	parsed, _ := netip.ParseAddrPort(address.String()) // an invalid address is never admitted
	return netip.AddrPortFrom(parsed.Addr().Unmap(), parsed.Port())
}
