package conference

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// closing keeps the meeting's checkpoint up to date. It tells all nodes when the meeting is over, which they cannot tell
// from an interruption otherwise, and when a recording, a broadcast or a key changes.
type closing struct {
	*core
	part.Base
	lobby     *waitingRoom
	absentees *absentees

	left          bool      // the last one to go has left, and was not lost with its node
	sessionsUntil time.Time // until when sessions may resume of which this node knows nothing
	destroyed     room.Time // the end that was reported last
	version, sum  uint64    // of the room state, and its [outputs.Sum]
}

// checkpoint returns how the meeting with a state stands, as far as this node has heard.
func (c *closing) checkpoint(now time.Time, state room.Reader) wire.Checkpoint {
	hash := sha256.Sum256([]byte(room.FieldMeeting.Get(state)))
	id := binary.BigEndian.Uint64(hash[:])
	p := c.cfg.Checkpoints.Checkpoint(now, id)
	p.Meeting = id
	return p
}

// departed must be called while the roster has the occupant.
func (c *closing) departed(id room.EndpointID, cause room.Cause) {
	if c.roster.has(id) && !c.roster.isChatOnly(id) && !muc.IsCompanion(c.Domain, c.roster.jidOf(id)) {
		lost := cause == room.Gone || cause == room.Failed
		isCertain := !lost || c.roster.local[id] != nil
		c.left = cause != room.Moved && !c.stopping && isCertain
	}
}

func (c *closing) expectsAnybody(now time.Time) bool {
	return c.lobby.HasGuests() || c.absentees.count() > 0 || now.Before(c.sessionsUntil)
}

func (c *closing) awaitSessions(until time.Time) { c.sessionsUntil = until }

// restart is called when another meeting has replaced this one.
func (c *closing) restart() {
	c.left = false
	c.sessionsUntil = time.Time{}
	c.destroyed = room.FieldDestroyed.Get(c.Replica).At
}

func (c *closing) Tick(now time.Time) {
	if c.IsBreakout {
		return
	}
	if version := c.ticketVersion; version != c.version {
		c.version = version
		c.sum = outputs.Sum(c.Replica)
	}
	last := c.checkpoint(now, c.Replica)
	next := wire.Checkpoint{Meeting: last.Meeting, Sum: c.sum}
	switch destroyed := room.FieldDestroyed.Get(c.Replica).At; {
	case c.MUC.HasMedia():
		isAttended := last.Phase != wire.Running && c.roster.hasLocalMedia()
		hasNewOutputs := last.Phase == wire.Running && last.Sum != c.sum && c.Replica.MayWrite()
		if !isAttended && !hasNewOutputs {
			return
		}
	case destroyed != c.destroyed:
		c.destroyed = destroyed
		next.Phase = wire.Ended
	case c.left && !c.expectsAnybody(now):
		next.Phase = max(last.Phase, wire.Closed)
	default:
		return
	}
	c.left = false
	next.At = max(c.Replica.Stamp(now), last.At+1)
	c.cfg.Checkpoints.Add(now, next)
	c.cfg.Mesh.SendCheckpoint(next)
}
