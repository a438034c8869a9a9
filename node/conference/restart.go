package conference

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// Answer is a client's side of a transport that another node has for it. Fingerprint is empty when the DTLS association goes
// on.
type Answer struct{ Ufrag, Pwd, Fingerprint string }

// deliverAnswer passes the client's answer on to who waits for it.
func (p *participant) deliverAnswer(a Answer) {
	if f := p.onAnswer; f != nil {
		p.onAnswer = nil
		f(a)
	}
}

// leaveTimeout is how long a participant that was invited to another node may take to be there: to accept, and for its stream to come to rest.
const leaveTimeout = 12 * time.Second

var errNoMedia = errors.New("no such participant, or none with media")

// ErrMediaEnded says that a participant has left the room, or has no media session any more.
var ErrMediaEnded = errors.New("the participant's media has ended")

// Restart tells a participant of a transport at another node, under the session that it has. Its media goes on here. Answered
// is called from the room's loop, once or never. The error says that it was not told.
func (r *Rooms) Restart(ctx context.Context, jid string, endpoint room.EndpointID, at identity.Name, t focus.Transport, answered func(Answer)) error {
	err := r.call(ctx, jid, func(c *Conference, now time.Time) error {
		p := c.byEndpoint[endpoint]
		if p == nil || p.transport == nil {
			return ErrMediaEnded
		}
		if !p.focus.Active() || !p.suspendedAt.IsZero() {
			return errNoMedia
		}
		p.onAnswer = answered
		t.WebSocket = c.channelURL(p, cmp.Or(t.Socket, p.session.SocketURL()), string(at))
		t.Fingerprint = "" // the association goes on, with the certificate that it began with
		c.applyFocus(now, p, p.focus.RestartICE(now, t))
		return nil
	})
	if errors.Is(err, errNoRoom) {
		return ErrMediaEnded
	}
	return err
}

// Reinvite ends a participant's media here and invites it to a new session at another node. It stays in the room. Answered is
// called when it has accepted. Who is still here after [leaveTimeout] is invited to a session here.
func (r *Rooms) Reinvite(ctx context.Context, jid string, endpoint room.EndpointID, at identity.Name, t focus.Transport, answered func(Answer)) error {
	return r.call(ctx, jid, func(c *Conference, now time.Time) error {
		p := c.byEndpoint[endpoint]
		if p == nil || p.transport == nil || !p.suspendedAt.IsZero() {
			return errNoMedia
		}
		t.AudioSSRC, t.VideoSSRC = p.media.ReportSSRCs()
		t.WebSocket, t.BridgePwd = c.channelURL(p, cmp.Or(t.Socket, p.session.SocketURL()), string(at)), p.channelPassword
		t.BridgeSession, t.Region = randomHex(8), c.rooms.cfg.Region
		c.endMedia(now, p, "success")
		c.doors.grant(p.endpoint, p.channelPassword) // the other node asks here until the participant is there
		p.onAnswer, p.leaveDeadline = answered, now.Add(leaveTimeout)
		p.inviteAt = p.leaveDeadline
		c.applyFocus(now, p, p.focus.Invite(now, t))
		return nil
	})
}

// call runs f on the loop of a room that is there.
func (r *Rooms) call(ctx context.Context, jid string, f func(*Conference, time.Time) error) error {
	done := make(chan error, 1)
	aborted, err := r.request(jid, false, func(c *Conference, now time.Time) { done <- f(c, now) })
	if err != nil {
		return fmt.Errorf("ask %s: %w", jid, err)
	}
	select {
	case err := <-done:
		return err
	case <-aborted:
		return fmt.Errorf("ask the room: %w", errAborted)
	case <-ctx.Done():
		return fmt.Errorf("ask the room: %w", ctx.Err())
	}
}

// ParticipantStatus is a participant that this node serves.
type ParticipantStatus struct {
	Room      string
	Endpoint  room.EndpointID
	Media     bool // it has a media session
	Suspended bool // its socket is lost
}

// Participants returns whom this node serves, of the rooms that answer before ctx ends.
func (r *Rooms) Participants(ctx context.Context) []ParticipantStatus {
	r.mu.Lock()
	var jids []string
	for jid := range r.rooms {
		jids = append(jids, jid)
	}
	r.mu.Unlock()
	var all []ParticipantStatus
	for _, jid := range jids {
		found := make(chan []ParticipantStatus, 1)
		err := r.call(ctx, jid, func(c *Conference, _ time.Time) error {
			var here []ParticipantStatus
			for _, p := range c.byEndpoint {
				here = append(here, ParticipantStatus{Room: jid, Endpoint: p.endpoint, Media: p.transport != nil && p.focus.Active() && p.transport.Connected(), Suspended: !p.suspendedAt.IsZero()})
			}
			found <- here
			return nil
		})
		if err == nil { // a room that ended meanwhile has nobody
			all = append(all, <-found...)
		}
	}
	return all
}
