package handover

import (
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/edge"
)

const (
	// silenceThreshold is how long a working client can stay silent, given that it answers the node's consent checks.
	quiet = 3 * time.Second
	// maxICERestarts bounds the ICE restarts in progress.
	mostRenewals = 1024
)

// RestartICE restarts ICE for a local participant whose client has requested it or has changed networks. The client
// gathers new candidates, and media continues on the old ICE session until the new one works. If the restart fails and
// the old session is silent too, the client is reinvited. A participant has at most one restart at a time.
func (m *Mover) RestartICE(jid string, endpoint room.EndpointID) {
	m.mu.Lock()
	begins := !m.renewing[endpoint] && len(m.renewing) < mostRenewals
	if begins {
		m.renewing[endpoint] = true
	}
	m.mu.Unlock()
	if !begins {
		return
	}
	m.spawn(func() {
		m.renew(jid, endpoint)
		m.mu.Lock()
		delete(m.renewing, endpoint)
		m.mu.Unlock()
	})
}

func (m *Mover) renew(jid string, endpoint room.EndpointID) {
	ctx, cancel := context.WithTimeout(m.life, takeTime)
	defer cancel()
	leg := m.leg(ctx, jid, endpoint)
	if leg == nil {
		return
	}
	before, err := m.restart(jid, endpoint, leg)
	switch {
	case err == nil:
		if before != nil {
			m.rest(pipeTime)
			before.Close()
		}
	case errors.Is(err, errGone) || time.Since(leg.Heard()) < quiet:
		m.cfg.Log.Debug("ice was not restarted", "participant", endpoint, "reason", err)
	default:
		m.cfg.Log.Info("a participant is invited anew", "participant", endpoint, "reason", err)
		if err := m.cfg.Rooms.RestartMedia(ctx, jid, endpoint, leg); err != nil {
			m.cfg.Log.Warn("invite anew", "participant", endpoint, "error", err)
		}
	}
}

// transport returns a participant's connected transport, or nil.
func (m *Mover) leg(ctx context.Context, jid string, endpoint room.EndpointID) *edge.Transport {
	found, _, err := m.cfg.Rooms.Media(ctx, jid, endpoint)
	if err != nil {
		return nil
	}
	leg, _ := found.(*edge.Transport)
	return leg
}

// RestartICEIfSilent restarts ICE for a participant whose WebSocket has just reconnected, unless its media arrives too.
// Missing media means that its address has changed.
func (m *Mover) RestartICEIfSilent(jid string, endpoint room.EndpointID) {
	m.spawn(func() {
		back := time.Now()
		ctx, cancel := context.WithTimeout(m.life, takeTime)
		defer cancel()
		leg := m.leg(ctx, jid, endpoint)
		if leg == nil {
			return
		}
		m.rest(time.Until(leg.Heard().Add(quiet)))
		if leg.Heard().Before(back) && m.leg(ctx, jid, endpoint) == leg {
			m.RestartICE(jid, endpoint)
		}
	})
}

// sleep waits for d, or until the mover is closed.
func (m *Mover) rest(d time.Duration) {
	select {
	case <-time.After(d):
	case <-m.life.Done():
	}
}
