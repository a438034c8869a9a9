package streamproxy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

const (
	maxHolders = 20_000 // sessions whose holder is remembered
	// maxResponse is more than a holder sends at once: 256 KiB, or one stanza.
	maxResponse = 4 << 20
	// responseTimeout covers the longest wait of a request at its holder.
	responseTimeout = time.Minute
	idleTimeout     = time.Minute // shorter than that of a node's HTTP server
	maxIdleConns    = 256         // per peer
	aliveInterval   = 500 * time.Millisecond
)

// Sessions finds sessions at other nodes.
type Sessions interface {
	// Locate returns the node that holds a BOSH session.
	Locate(ctx context.Context, sid string) (identity.Name, error)
	// Reachable reports whether a node is alive.
	Reachable(identity.Name) bool
}

// BOSH implements [stream.Holders]. It is safe for concurrent use.
type BOSH struct {
	proxy    *Proxy
	sessions Sessions
	nodes    func() []place.Node
	// The transports keep connections for clients that came with TLS apart from the others.
	plain, secure *http.Transport

	mu      sync.Mutex
	holders map[string]identity.Name // by session id
}

// NewBOSH returns a forwarder of BOSH requests. nodes returns the live nodes.
func NewBOSH(p *Proxy, sessions Sessions, nodes func() []place.Node) *BOSH {
	b := &BOSH{proxy: p, sessions: sessions, nodes: nodes, holders: make(map[string]identity.Name)}
	b.plain = b.newTransport(false)
	b.secure = b.newTransport(true)
	return b
}

// newTransport returns a transport for URLs whose host is the name of a node.
func (b *BOSH) newTransport(secure bool) *http.Transport {
	return &http.Transport{
		IdleConnTimeout: idleTimeout, MaxIdleConnsPerHost: maxIdleConns, DisableCompression: true,
		DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			name := forwarded.Hostname(addr)
			holder := slices.DeleteFunc(b.nodes(), func(n place.Node) bool { return n.Name != name })
			conn, err := dialFirst(ctx, b.proxy.Network, b.proxy.upstreams(holder, secure))
			if conn == nil {
				return nil, errors.Join(stream.ErrUnreachable, err)
			}
			return conn, nil
		},
	}
}

// Close closes the idle connections.
func (b *BOSH) Close() {
	b.plain.CloseIdleConnections()
	b.secure.CloseIdleConnections()
}

// Forwarded implements [stream.Holders].
func (b *BOSH) Forwarded(r *http.Request) bool {
	_, forwarded := forwardedBy(r)
	return forwarded
}

// Known implements [stream.Holders].
func (b *BOSH) Known(sid string) bool { return b.holder(sid) != "" }

func (b *BOSH) holder(sid string) identity.Name {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.holders[sid]
}

// Locate implements [stream.Holders].
func (b *BOSH) Locate(ctx context.Context, sid string) error {
	holder, err := b.sessions.Locate(ctx, sid)
	if err != nil || holder == b.proxy.Name {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for other := range b.holders { // any one will do: it is located again if it is still in use
		if len(b.holders) < maxHolders {
			break
		}
		delete(b.holders, other)
	}
	b.holders[sid] = holder
	return nil
}

// Forward implements [stream.Holders].
func (b *BOSH) Forward(w http.ResponseWriter, r *http.Request, sid string, body []byte) error {
	holder := b.holder(sid)
	if holder == "" {
		return errors.New("forward a request: the holder is not known")
	}
	if !b.proxy.allowed(r, b.proxy.Name, holder) {
		misdirected(w)
		return nil
	}
	err := b.exchange(w, r, holder, body)
	if err == nil || r.Context().Err() != nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.holders[sid] == holder {
		delete(b.holders, sid)
	}
	return fmt.Errorf("forward a request to %s: %w", holder, err)
}

// exchange reads the whole response before it writes any of it, so that a request can be repeated at another node.
func (b *BOSH) exchange(w http.ResponseWriter, r *http.Request, holder identity.Name, body []byte) error {
	ctx, cancel := context.WithTimeout(r.Context(), responseTimeout)
	defer cancel()
	go b.cancelIfDead(ctx, cancel, holder)
	target := *r.URL
	// the dialer chooses the address and adds TLS
	target.Scheme = "http"
	target.Host = string(holder)
	out, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	out.Host = r.Host
	b.proxy.introduce(out.Header, r)
	out.Header["Idempotency-Key"] = nil // lets net/http repeat the request if a kept connection turns out to be closed
	transport := b.plain
	if r.URL.Scheme == "https" {
		transport = b.secure
	}
	response, err := transport.RoundTrip(out)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	payload, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, maxResponse))
	if err != nil {
		return err
	}
	switch response.StatusCode {
	case http.StatusOK, http.StatusServiceUnavailable, http.StatusMisdirectedRequest:
	default:
		return fmt.Errorf("status %d", response.StatusCode)
	}
	for _, name := range []string{"Content-Type", "Content-Length", "Content-Security-Policy", "Retry-After"} {
		if value := response.Header.Get(name); value != "" {
			w.Header().Set(name, value)
		}
	}
	w.WriteHeader(response.StatusCode)
	_, _ = w.Write(payload) // the client repeats a request whose response is lost
	return nil
}

// cancelIfDead ends a request at a node that has vanished without closing its connections.
func (b *BOSH) cancelIfDead(ctx context.Context, cancel context.CancelFunc, holder identity.Name) {
	ticker := time.NewTicker(aliveInterval)
	defer ticker.Stop()
	for b.sessions.Reachable(holder) {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
	cancel()
}
