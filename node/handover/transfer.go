package handover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/handover/plan"
)

// transferRelayTimeout bounds how long the old ICE session relays after Transfer. The client is already at the other
// node, which restarts ICE at once.
const transferRelayTimeout = 90 * time.Second

// Transfer hands a participant to the node where its client has reconnected and is waiting. The ICE session stays here
// as a relay until the other node has its own. With a nil error the other node has the participant; otherwise it is
// still here, or gone.
func (m *Mover) Transfer(ctx context.Context, jid string, endpoint room.EndpointID, to identity.Name) error {
	if m.cfg.PinSessions {
		return errors.New("transfer: sessions are pinned to this node")
	}
	d := &departure{m: m, to: to, jid: jid, endpoint: endpoint, events: make(chan any, 64)}
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return errors.New("transfer: closed")
	}
	m.lastMove = m.lastMove%(wire.FirstTunnel-1) + 1
	d.move = m.lastMove
	m.departures[departureKey{to, d.move}] = d
	m.running.Add(1)
	m.mu.Unlock()
	defer m.running.Done()
	m.cfg.Tunnels.OpenTunnel(to, d.move, false, d.handleTunneled)
	event, err := d.release(ctx)
	if event != plan.Released {
		d.close()
		return fmt.Errorf("transfer %s: %w", endpoint, errors.Join(err, errors.New("the room did not release the participant")))
	}
	v := d.released.Participant
	if len(v.Media.LocalKey) == 0 {
		v.Media = session.Media{}
	}
	m.ClientClosed(v.Stream.JID) // a resumed participant whose ICE session is not here moves on without one
	d.sendTransfer()
	defer v.Wipe()
	cancelled, err := d.awaitTransferReply(ctx)
	if err != nil {
		if rollbackErr := d.rollback(m.ctx); rollbackErr != nil {
			err = errors.Join(err, rollbackErr)
		}
		m.cfg.Mesh.SendDirect(to, wire.CancelMove{Room: jid, Move: d.move, Ours: true})
		d.close()
		return fmt.Errorf("transfer %s: %w", endpoint, err)
	}
	// A node that got no keys expects no relay and will not send CancelMove.
	if cancelled || d.session.Load() == nil || len(v.Media.LocalKey) == 0 {
		d.close()
		return nil
	}
	m.running.Go(d.relay)
	return nil
}

// awaitTransferReply waits for the other node's answer to Transfer, and reports whether its CancelMove came first.
func (d *departure) awaitTransferReply(ctx context.Context) (cancelled bool, err error) {
	for {
		select {
		case e := <-d.events:
			switch e {
			case plan.ICEFailed:
				cancelled = true
			case plan.Taken:
				return cancelled, nil
			case plan.Rejected, plan.LinkLost:
				return false, errors.New("the other node did not take the participant")
			}
		case <-ctx.Done():
			return false, fmt.Errorf("wait for the other node: %w", ctx.Err())
		}
	}
}

// relay keeps the old ICE session open until the other node no longer needs it.
func (d *departure) relay() {
	defer d.close()
	timer := time.NewTimer(transferRelayTimeout)
	defer timer.Stop()
	for {
		select {
		case e := <-d.events:
			if e == plan.ICEFailed || e == plan.LinkLost {
				return
			}
		case <-timer.C:
			d.m.cfg.Mesh.SendDirect(d.to, wire.CancelMove{Room: d.jid, Move: d.move, Ours: true})
			return
		case <-d.m.ctx.Done():
			return
		}
	}
}
