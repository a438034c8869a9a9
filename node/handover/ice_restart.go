package handover

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
)

const (
	// silenceThreshold is how long a working client can stay silent, given that it answers the node's consent checks.
	silenceThreshold = 3 * time.Second
	// maxICERestarts bounds the ICE restarts in progress.
	maxICERestarts = 1024
)

// RestartICE restarts ICE for a local participant whose client has requested it or has changed networks. The client
// gathers new candidates, and media continues on the old ICE session until the new one works. If the restart fails and
// the old session is silent too, the client is reinvited. A participant has at most one restart at a time.
func (m *Mover) RestartICE(jid string, endpoint room.EndpointID) {
	m.mu.Lock()
	start := !m.restarting[endpoint] && len(m.restarting) < maxICERestarts
	if start {
		m.restarting[endpoint] = true
	}
	m.mu.Unlock()
	if !start {
		return
	}
	m.spawn(func() {
		m.restartOrReinvite(jid, endpoint)
		m.mu.Lock()
		delete(m.restarting, endpoint)
		m.mu.Unlock()
	})
}

func (m *Mover) restartOrReinvite(jid string, endpoint room.EndpointID) {
	ctx, cancel := context.WithTimeout(m.ctx, operationTimeout)
	defer cancel()
	transport := m.Transport(ctx, jid, endpoint)
	if transport == nil {
		return
	}
	switch err := m.Restart(jid, endpoint, transport, nil); {
	case err == nil:
		m.sleep(relayDuration) // a client gets no more ICE sessions than are closed
	case errors.Is(err, ErrNotOffered) || time.Since(transport.LastReceived()) < silenceThreshold:
		m.cfg.Log.Debug("ICE was not restarted", "participant", endpoint, "reason", err)
	default:
		m.cfg.Log.Info("reinviting a participant whose ICE restart failed", "participant", endpoint, "reason", err)
		if err := m.cfg.Rooms.RestartMedia(m.ctx, jid, endpoint, transport); err != nil {
			m.cfg.Log.Warn("cannot reinvite a participant", "participant", endpoint, "error", err)
		}
	}
}

// Transport returns a participant's connected transport, or nil.
func (m *Mover) Transport(ctx context.Context, jid string, endpoint room.EndpointID) *edge.Transport {
	found, _, err := m.cfg.Rooms.Media(ctx, jid, endpoint)
	if err != nil {
		return nil
	}
	transport, _ := found.(*edge.Transport)
	return transport
}

// RestartICEIfSilent restarts ICE for a participant whose WebSocket has just reconnected, unless its media arrives too.
// Missing media means that its address has changed.
func (m *Mover) RestartICEIfSilent(jid string, endpoint room.EndpointID) {
	m.spawn(func() {
		reconnected := time.Now()
		ctx, cancel := context.WithTimeout(m.ctx, operationTimeout)
		defer cancel()
		transport := m.Transport(ctx, jid, endpoint)
		if transport == nil {
			return
		}
		m.sleep(time.Until(transport.LastReceived().Add(silenceThreshold)))
		if transport.LastReceived().Before(reconnected) && m.Transport(ctx, jid, endpoint) == transport {
			m.RestartICE(jid, endpoint)
		}
	})
}

// RestartICEBehind restarts ICE for the participants whose media goes through a relay that has failed, if they have been silent for a time
// and have no offer to answer already.
func (m *Mover) RestartICEBehind(ctx context.Context, participants []conference.ParticipantStatus, relay []netip.Addr, silence time.Duration) {
	for _, p := range participants {
		transport := m.Transport(ctx, p.Room, p.Endpoint)
		if transport == nil || !slices.Contains(relay, transport.Remote()) || time.Since(transport.LastReceived()) < silence {
			continue
		}
		m.mu.Lock()
		offered := m.offers[p.Endpoint] != nil
		m.mu.Unlock()
		if !offered {
			m.RestartICE(p.Room, p.Endpoint)
		}
	}
}

// sleep waits for d, or until the mover is closed.
func (m *Mover) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-m.ctx.Done():
	}
}
