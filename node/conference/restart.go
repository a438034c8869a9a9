package conference

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

// Answer is a client's answer to the offer of another node's transport. Fingerprint is empty if the DTLS association
// continues.
type Answer struct{ Ufrag, Pwd, Fingerprint string }

// leaveTimeout is how long a participant that was invited to another node may take to get there: it has to accept, and
// its stream has to become idle.
const leaveTimeout = 12 * time.Second

var errNoMedia = errors.New("no such participant, or it has no media")

// ErrMediaEnded means that a participant has left the room or no longer has a media session.
var ErrMediaEnded = errors.New("the participant's media has ended")

// Restart offers a participant a transport at another node, by an ICE restart of its current session. Its media
// continues here. The room's loop calls onAnswer at most once. An error means that no offer was sent.
func (r *Rooms) Restart(ctx context.Context, jid string, endpoint room.EndpointID, at identity.Name, t focus.Transport, onAnswer func(Answer)) error {
	err := r.call(ctx, jid, func(c *Conference, now time.Time) error {
		return c.jingle.restartICE(now, endpoint, at, t, onAnswer)
	})
	if errors.Is(err, part.ErrNoRoom) {
		return ErrMediaEnded
	}
	return err
}

func (j *jingle) restartICE(now time.Time, endpoint room.EndpointID, at identity.Name, t focus.Transport, onAnswer func(Answer)) error {
	p := j.roster.local[endpoint]
	if p == nil || p.transport == nil {
		return ErrMediaEnded
	}
	if !p.focus.Active() || p.isSuspended() {
		return errNoMedia
	}
	p.onAnswer = onAnswer
	t.WebSocket = j.channelURL(p, cmp.Or(t.Socket, p.session.SocketURL()), at)
	t.Fingerprint = "" // the DTLS association continues with its original certificate
	j.applyFocus(now, p, p.focus.RestartICE(now, t))
	return nil
}

// Reinvite ends a participant's media here and invites it to a new session at another node. It stays in the room.
// The room's loop calls onAnswer when it accepts. If it is still here after [leaveTimeout], it is invited here again.
// t.SCTP says that the other node serves SCTP; whether that is offered is decided here.
func (r *Rooms) Reinvite(ctx context.Context, jid string, endpoint room.EndpointID, at identity.Name, t focus.Transport, onAnswer func(Answer)) error {
	return r.call(ctx, jid, func(c *Conference, now time.Time) error {
		return c.jingle.inviteTo(now, endpoint, at, t, onAnswer)
	})
}

func (j *jingle) inviteTo(now time.Time, endpoint room.EndpointID, at identity.Name, t focus.Transport, onAnswer func(Answer)) error {
	p := j.roster.local[endpoint]
	if p == nil || p.transport == nil || p.isSuspended() {
		return errNoMedia
	}
	t.AudioSSRC, t.VideoSSRC = p.media.ReportSSRCs()
	t.WebSocket = j.channelURL(p, cmp.Or(t.Socket, p.session.SocketURL()), at)
	t.BridgePwd = p.channelPassword
	t.BridgeSession = randomHex(8)
	t.Region = j.cfg.Region
	t.SCTP = t.SCTP && j.wantsSCTP(p)
	j.terminate(now, p, "success")
	j.channelAccess.grant(p.endpoint, p.channelPassword) // the other node checks here until the participant has moved
	p.onAnswer = onAnswer
	p.leaveDeadline = now.Add(leaveTimeout)
	p.inviteAt = p.leaveDeadline
	j.applyFocus(now, p, p.focus.Invite(now, t))
	return nil
}

// RestartMedia ends the session of a participant that its transport no longer reaches, and invites it again. It does
// nothing if the participant has another transport by now.
func (r *Rooms) RestartMedia(ctx context.Context, jid string, endpoint room.EndpointID, transport Transport) error {
	return r.call(ctx, jid, func(c *Conference, now time.Time) error {
		if p := c.roster.local[endpoint]; p != nil && p.transport == transport {
			c.jingle.restartMedia(now, p)
		}
		return nil
	})
}
