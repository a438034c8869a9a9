package transports

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
)

const (
	// recoveryTimeout is a little longer than a suspended XMPP session is kept.
	recoveryTimeout      = 75 * time.Second
	recoveryPollInterval = time.Second
	// survivalTime is how long an ICE session must stay ready to count as unaffected. Until then its last response may predate the change.
	survivalTime = 10 * time.Second
)

// Rooms are the conferences of this node.
type Rooms interface {
	Participants(ctx context.Context) []conference.ParticipantStatus
	Media(ctx context.Context, jid string, endpoint room.EndpointID) (conference.Transport, []wire.SourceDemand, error)
	RestartMedia(ctx context.Context, jid string, endpoint room.EndpointID, old conference.Transport) error
}

// Recover re-invites the participants whose media went to an address that the node has lost. Each is invited as soon as its WebSocket has
// reconnected, which finds the node by name.
func Recover(ctx context.Context, rooms Rooms, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	start := time.Now()
	pending := make(map[conference.ParticipantStatus]*edge.Transport) // the transports that predate the change
	for _, p := range rooms.Participants(ctx) {
		if transport := transportOf(ctx, rooms, p); transport != nil {
			p.Suspended = false
			pending[p] = transport
		}
	}
	ticker := time.NewTicker(recoveryPollInterval)
	defer ticker.Stop()
	for len(pending) > 0 {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		current := rooms.Participants(ctx)
		for p, transport := range pending {
			switch ice := transport.ICESession(); {
			case transportOf(ctx, rooms, p) != transport, ice == nil: // the participant left, or has a new session
				delete(pending, p)
			case ice.Ready():
				if time.Since(start) > survivalTime {
					delete(pending, p)
				}
			case slices.Contains(current, p): // its WebSocket is connected
				delete(pending, p)
				log.Info("re-inviting a participant whose media went to a previous address", "participant", p.Endpoint)
				if err := rooms.RestartMedia(ctx, p.Room, p.Endpoint, transport); err != nil {
					log.Warn("cannot re-invite a participant", "participant", p.Endpoint, "error", err)
				}
			}
		}
	}
}

// transportOf returns the transport of a participant who has or had media, or nil.
func transportOf(ctx context.Context, rooms Rooms, p conference.ParticipantStatus) *edge.Transport {
	if !p.Media {
		return nil
	}
	found, _, err := rooms.Media(ctx, p.Room, p.Endpoint)
	if err != nil {
		return nil
	}
	transport, _ := found.(*edge.Transport)
	return transport
}
