package node

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/handover/resume"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// publicHandler serves the public listeners. Its settings can change while it serves.
type publicHandler struct {
	current atomic.Pointer[http.Handler]

	mu       sync.Mutex // serializes updates
	cfg      web.Config
	services web.Services
	features feature.Set
}

func newPublicHandler(features feature.Set, cfg web.Config, services web.Services) *publicHandler {
	h := &publicHandler{cfg: cfg, services: services, features: features}
	h.update(func(*web.Config) {})
	return h
}

func (h *publicHandler) update(change func(*web.Config)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	change(&h.cfg)
	h.features.Web(&h.cfg, &h.services)
	handler := web.Public(h.cfg, h.services)
	h.current.Store(&handler)
}

func (h *publicHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	(*h.current.Load()).ServeHTTP(w, r)
}

// streamHandler passes the events of XMPP sessions to the rooms, the mover and the resume service.
type streamHandler struct {
	n      *Node
	router *conference.Router
}

func (h streamHandler) Bound(*stream.Session) {}

func (h streamHandler) Stanza(s *stream.Session, st *stanza.Element) {
	if h.n.gate.Err() != nil && len(h.n.rooms.RoomsOf(s.JID())) == 0 { // meetings go on, but nobody enters one
		s.Close("system-shutdown")
		return
	}
	h.router.Stanza(s, st)
}

func (h streamHandler) Suspended(s *stream.Session) { h.router.Suspended(s) }

func (h streamHandler) Resumed(s *stream.Session) {
	h.router.Resumed(s)
	if h.n.mover != nil && !h.n.mover.ClientResumed(s.JID()) {
		for _, jid := range h.n.rooms.RoomsOf(s.JID()) {
			h.n.mover.RestartICEIfSilent(jid, s.Endpoint())
		}
	}
}

func (h streamHandler) Closed(s *stream.Session, cause stream.Cause) {
	h.router.Closed(s, cause == stream.ClientClosed)
	if h.n.mover != nil {
		h.n.mover.ClientClosed(s.JID())
	}
	if h.n.resume != nil {
		h.n.resume.SessionEnded(s.JID())
	}
}

// remoteSessions stands in for the resume service in the parts that are created before it. They do not call it before the node serves.
type remoteSessions struct{ n *Node }

// Fetch implements [stream.Elsewhere].
func (r remoteSessions) Fetch(ctx context.Context, token string) error {
	if r.n.resume == nil {
		return resume.ErrUnknown
	}
	return r.n.resume.Fetch(ctx, token)
}

// HasRecord implements [failover.Records]. Only frames from peers lead to it.
func (r remoteSessions) HasRecord(token string, holder identity.Name) bool {
	return r.n.resume.HasRecord(token, holder)
}

// Watch implements [stream.Standby].
func (r remoteSessions) Watch(token string, done func(claimed bool)) (cancel func(), ok bool) {
	if r.n.failover == nil {
		return nil, false
	}
	return r.n.failover.Watch(token, done)
}

// Suspect implements [stream.Standby]. It is called only for a token that is watched.
func (r remoteSessions) Suspect(token string) { r.n.failover.Suspect(token) }

// Locate implements [streamproxy.Sessions].
func (r remoteSessions) Locate(ctx context.Context, sid string) (identity.Name, error) {
	if r.n.resume == nil {
		return "", resume.ErrUnknown
	}
	return r.n.resume.Locate(ctx, sid)
}

func (r remoteSessions) route(ctx context.Context, t session.Token, peers []identity.Name) identity.Name {
	if r.n.resume == nil {
		return ""
	}
	return r.n.resume.Route(ctx, t, peers)
}

// Reachable implements [streamproxy.Sessions]. It is called only for a node that Locate has returned.
func (r remoteSessions) Reachable(node identity.Name) bool { return r.n.resume.Reachable(node) }

// Open implements [bridge.Elsewhere].
func (r remoteSessions) Open(ctx context.Context, a bridge.Address, client bridge.End) (bridge.Way, bool) {
	if r.n.resume == nil {
		return nil, false
	}
	return r.n.resume.Open(ctx, a, client)
}

// pusher returns the function that sends session records to the standbys, or nil if there are none.
func (r remoteSessions) pusher() session.RecordFunc {
	if r.n.resume == nil {
		return nil
	}
	return r.n.resume.Pusher()
}
