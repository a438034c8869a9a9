package handover

import (
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/edge"
)

const (
	// quiet is how long nothing may come from a client that has answers to the node's connectivity checks to send.
	quiet = 3 * time.Second
	// mostRenewals bounds the ICE restarts under way.
	mostRenewals = 1024
)

// RestartICE restarts ICE for a participant of this node, whose client asks for it or has come into another network: it gathers its addresses anew,
// and its media goes on over the old path until there is a new one. When it does not follow, and nothing comes by the old path either, it
// is invited anew. One restart is made at a time.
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

// leg returns where a participant's media is connected, nil when it is not.
func (m *Mover) leg(ctx context.Context, jid string, endpoint room.EndpointID) *edge.Transport {
	found, _, err := m.cfg.Rooms.Media(ctx, jid, endpoint)
	if err != nil {
		return nil
	}
	leg, _ := found.(*edge.Transport)
	return leg
}

// RestartICEIfSilent restarts ICE for a participant whose client's socket has just come back, unless its media comes too: then its address is another.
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

// rest waits.
func (m *Mover) rest(d time.Duration) {
	select {
	case <-time.After(d):
	case <-m.life.Done():
	}
}
