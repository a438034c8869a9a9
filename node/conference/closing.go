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
	leftHere      bool      // the last one to go was at this node
	sessionsUntil time.Time // until when sessions may resume of which this node knows nothing
	destroyed     room.Time // the end that was reported last
	destroyedHere room.Time // the last end that this node has written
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
		c.leftHere = c.roster.local[id] != nil
		isCertain := !lost || c.leftHere
		c.left = cause != room.Moved && !c.stopping && isCertain
	}
}

func (c *closing) destroying(at room.Time) { c.destroyedHere = at }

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
	isAuthor := true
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
		isAuthor = destroyed == c.destroyedHere
	case c.left && !c.expectsAnybody(now):
		next.Phase = max(last.Phase, wire.Closed)
		isAuthor = c.leftHere
	default:
		return
	}
	c.left = false
	if !isAuthor && next.Agrees(last) {
		return
	}
	next.At = max(c.Replica.Stamp(now), last.At+1)
	c.cfg.Checkpoints.Add(now, next)
	if isAuthor {
		c.cfg.Mesh.SendCheckpoint(next)
	} else {
		c.cfg.Mesh.ConfirmCheckpoint(next)
	}
}
