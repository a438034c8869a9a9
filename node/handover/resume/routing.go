package resume

import (
	"context"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	maxRoutingProbes = 16
	// routingTimeout is how long a client waits for silent nodes, and holderTimeout how long once its standby is known.
	routingTimeout = 500 * time.Millisecond
	holderTimeout  = 100 * time.Millisecond
	// maxUplinkSilence is how long a client's media may be missing before it counts as cut off from its holder.
	maxUplinkSilence = time.Second
)

type routingReply struct {
	from identity.Name
	wire.SessionReply
}

// Route returns the peer at which a client should resume a session that is not here, or "" for this node. peers are
// those that the client may go to, the likeliest first. Route moves nothing.
func (s *Service) Route(ctx context.Context, t session.Token, peers []identity.Name) identity.Name {
	replies := make(chan routingReply, maxRoutingProbes)
	s.mu.Lock()
	holder, isStandby, _ := s.store.Find(t)
	to := s.redirects.Lookup(t.Address) // the session may still be on its way there
	s.lastID++
	id := s.lastID
	s.routings[id] = replies
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.routings, id)
	}()
	if !slices.Contains(peers, to) {
		to = ""
	}
	timeout := time.NewTimer(routingTimeout)
	defer timeout.Stop()
	likely := []identity.Name{to, holder}
	if isStandby {
		timeout.Reset(holderTimeout)
	} else {
		likely = slices.Concat(likely, []identity.Name{identity.Name(t.Node)}, peers)
	}
	awaited := s.probeFirst(likely, peers, wire.SessionProbe{ID: id, Address: t.Address, Routing: true})
	for len(awaited) > 0 {
		select {
		case r := <-replies:
			switch {
			case !awaited[r.from]:
			case r.Code == wire.SessionFailed:
				return r.from
			case r.Code == wire.SessionBusy:
				return ""
			case r.At == r.from:
				to = r.from
				timeout.Reset(holderTimeout)
			}
			delete(awaited, r.from)
		case <-timeout.C:
			return to
		case <-ctx.Done():
			return ""
		}
	}
	return to
}

// probeFirst probes the first few of the likely nodes that are among the peers, and returns those.
func (s *Service) probeFirst(likely, peers []identity.Name, probe wire.SessionProbe) map[identity.Name]bool {
	probed := make(map[identity.Name]bool)
	for _, n := range likely {
		isDue := len(probed) < maxRoutingProbes && !probed[n] && slices.Contains(peers, n)
		if isDue && s.cfg.Mesh.SendDirect(n, probe) {
			probed[n] = true
		}
	}
	return probed
}

// routingCode tells whether the client of a local session is to come here. Forwarding its stream would not help a
// client whose media cannot reach this node.
func (s *Service) routingCode(address string) wire.SessionCode {
	if s.shared.isSilent(address, time.Now().Add(-maxUplinkSilence)) {
		return wire.SessionBusy
	}
	return wire.SessionFailed
}
