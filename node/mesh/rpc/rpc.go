// Package rpc carries requests between nodes: HTTP/1.1 over mutual TLS 1.3 on the gossip TCP port, with the ALPN protocol "atoll-rpc-1". Rooms,
// media and hand-over use the QUIC links instead.
//
// # Routes
//
// A [Route] is one typed request. It asks one node, all nodes with a status for each, or the holder of a room. Only
// what streams, such as files and the table, uses [Endpoint.Handle] and [Post] directly.
//
// # Authentication
//
// Both sides present the certificate that they use for links. The client accepts only the node that it asked for, and a handler learns the
// caller's name from [Peer]. The caller need not be a member yet. Every read and write checks that the CA of the peer's certificate is still
// trusted, so removing a secret also ends pooled connections and running transfers.
// Requests and responses state their node's founding in a header, by which an [Admission] refuses other clusters.
//
// # Connections
//
// A connection carries one request at a time, so a large file delays no other request. The client keeps a few idle connections per peer for two
// minutes. An idle connection can die unnoticed when an address changes or a NAT forgets it, so the client pings it (OPTIONS *) before reuse, and
// dials if the reply is late. A request is therefore never sent twice. It takes three round trips on a new connection, two on an idle one, and one
// directly after another request.
//
// # Limits
//
// Package member bounds the handshakes in progress. This package bounds their duration, the connections per peer and in total, the size of
// requests, and how long a body may stall. The caller's context bounds a request as a whole.
package rpc

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// MaxBody is the size limit of a request's body. Responses may be streams of any length.
const MaxBody = 64 << 20

const (
	protocol       = "atoll-rpc-1"
	maxHeaderBytes = 16 << 10

	handshakeTimeout = 5 * time.Second
	idleTimeout      = 2 * time.Minute
	readStall        = 30 * time.Second
	// writeStall is generous because a player stops reading a recording while its buffer is full.
	writeStall = 2 * time.Minute
	// requestTimeout bounds the upload of a request, and again the wait for the header of its response.
	requestTimeout = 5 * time.Minute
)

// Config connects an endpoint to its node.
type Config struct {
	Key     identity.Key
	Keyring *identity.Keyring
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
	Log     *slog.Logger
}

// Endpoint is a node's client and server. Its methods are safe for concurrent use.
type Endpoint struct {
	cfg       Config
	admission Admission // may be nil
	mux       http.ServeMux
	server    *http.Server

	ctx     context.Context // ends all connections
	cancel  context.CancelFunc
	serving sync.WaitGroup

	mu       sync.Mutex
	idle     map[target][]*clientConn // most recently used last
	accepted map[identity.Name]int
	total    int // the sum of accepted
}

// New returns an endpoint without routes. It has goroutines only while it has connections.
func New(cfg Config) *Endpoint {
	e := &Endpoint{cfg: cfg, idle: make(map[target][]*clientConn), accepted: make(map[identity.Name]int)}
	e.ctx, e.cancel = context.WithCancel(context.Background())
	e.server = e.newServer()
	return e
}

// Close ends all connections and waits for the handlers to return.
func (e *Endpoint) Close() {
	e.mu.Lock()
	e.cancel()
	for _, conns := range e.idle {
		for _, c := range conns {
			c.expiry.Stop()
		}
	}
	clear(e.idle)
	e.mu.Unlock()
	e.serving.Wait()
}
