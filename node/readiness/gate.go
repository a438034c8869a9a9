// Package readiness collects the reasons why a node must serve nobody. While there is one, the node admits no client
// by any protocol, is unhealthy, and stays out of DNS and hand-overs. Its admin API and its mesh go on working.
package readiness

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
)

// Gate is closed while any cause is set. It is safe for concurrent use.
type Gate struct {
	changed chan struct{}

	mu     sync.RWMutex
	causes map[string]error
}

// NewGate returns an open gate.
func NewGate() *Gate { return &Gate{changed: make(chan struct{}, 1), causes: map[string]error{}} }

// Set closes the gate for a cause, or clears the cause if err is nil. Clients see the error's text. Set neither
// blocks nor calls back.
func (g *Gate) Set(cause string, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	before := len(g.causes)
	if err == nil {
		delete(g.causes, cause)
	} else {
		g.causes[cause] = err
	}
	if len(g.causes) != before {
		select {
		case g.changed <- struct{}{}:
		default:
		}
	}
}

// Err returns why the gate is closed, or nil. A nil gate is open.
func (g *Gate) Err() error {
	if g == nil {
		return nil
	}
	g.mu.RLock()
	defer g.mu.RUnlock()
	if len(g.causes) == 0 {
		return nil
	}
	var errs []error
	for _, cause := range slices.Sorted(maps.Keys(g.causes)) {
		errs = append(errs, g.causes[cause])
	}
	return errors.Join(errs...)
}

// Watch calls changed after causes have come or gone, until ctx ends. A gate has one watcher.
func (g *Gate) Watch(ctx context.Context, changed func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.changed:
			changed()
		}
	}
}

// Handler answers every request with 503 while the gate is closed.
func (g *Gate) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := g.Err(); err != nil {
			w.Header().Set("Retry-After", "5")
			w.Header().Set("Cache-Control", "no-store")
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Listener closes every new connection while the gate is closed.
func (g *Gate) Listener(l net.Listener) net.Listener { return gatedListener{l, g} }

type gatedListener struct {
	net.Listener
	gate *Gate
}

func (l gatedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil || l.gate.Err() == nil {
			return conn, err
		}
		_ = conn.Close()
	}
}
