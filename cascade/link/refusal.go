package link

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// refusalInterval is how often a refused node is reminded. It logs no more often than that.
const refusalInterval = time.Minute

// Refusal is a node that has no protocol version in common with this one.
type Refusal struct {
	Name   identity.Name
	Addr   netip.AddrPort
	Reason string // for its log
}

// SetRefused replaces the nodes that are told why they get no link.
func (e *Endpoint) SetRefused(all []Refusal) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	for r, cancel := range e.refused {
		if !slices.Contains(all, r) {
			cancel()
			delete(e.refused, r)
		}
	}
	for _, r := range all {
		if e.refused[r] != nil {
			continue
		}
		ctx, cancel := context.WithCancel(e.ctx)
		e.refused[r] = cancel
		if e.self < r.Name { // otherwise the other node dials
			e.running.Go(func() { e.remind(ctx, r) })
		}
		e.broadcastChange()
	}
}

// refusalOf returns why a node is refused, or nil. The lock is held.
func (e *Endpoint) refusalOf(name identity.Name) error {
	for r := range e.refused {
		if r.Name == name {
			return errors.New(r.Reason)
		}
	}
	return nil
}

func (e *Endpoint) remind(ctx context.Context, r Refusal) {
	for {
		e.sendHello(ctx, r)
		if !sleep(ctx, refusalInterval) {
			return
		}
	}
}

// sendHello makes a node log that there is no common version. It would not log the reason of a mere close.
func (e *Endpoint) sendHello(ctx context.Context, r Refusal) {
	conn, err := e.dial(ctx, e.direct.transport, r.Name, udpAddr(r.Addr), protocolControl, clientConfig(), false)
	if err != nil {
		return
	}
	defer func() { _ = conn.CloseWithError(codeMismatch, r.Reason) }()
	stream, err := conn.OpenStream()
	if err != nil {
		return
	}
	if err := stream.TryWriteAll(e.hello()); err != nil {
		return
	}
	select {
	case <-conn.Context().Done():
	case <-time.After(pendingConnTimeout):
	case <-ctx.Done():
	}
}
