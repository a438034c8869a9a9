package muc

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Effect is an action that the caller must take, in list order: one of the types of this file, or an [Act].
type Effect interface{ effect() }

// Deliver asks the caller to send a complete stanza to a full JID: a local client, or the remote occupant whose command
// the stanza answers. The caller owns the bytes.
type Deliver struct {
	To     string
	Stanza []byte
}

// Joined reports that an occupant joined at this node. Presence holds the children that others see.
type Joined struct {
	Occupant Occupant
	Presence *stanza.Element
}

// Updated reports that a local occupant sent new presence. Presence holds the children that others see. Rejoined says
// that it sent a join again, as a client does that has lost its view of the room.
type Updated struct {
	Occupant Occupant
	Presence *stanza.Element
	Rejoined bool
}

// Relocated reports that a local occupant has another place in the meeting. If it has returned to this room, Presence
// holds the children that others see.
type Relocated struct {
	Occupant Occupant
	Presence *stanza.Element
}

// AfterConfirmation holds stanzas that tell of the room state as it is now. The caller delivers them, in order, once a
// second node has that state.
type AfterConfirmation struct{ Effects []Effect }

// AfterSave holds the reply to a request that has replaced a key of the stored room, until the caller has saved that.
type AfterSave struct{ Saved, Unsaved []Effect }

func (AfterSave) effect() {}

// Reply returns the effects for the result of saving.
func (e AfterSave) Reply(err error) []Effect {
	if err != nil {
		return e.Unsaved
	}
	return e.Saved
}

// RoleChanged reports that the role or affiliation of a local or remote occupant has changed.
type RoleChanged struct{ Occupant Occupant }

// Left reports that a local occupant is no longer in the room. Occupant is its last state and Actor the nick of whoever
// removed it. Reason comes from the actor, or from the occupant itself if it left voluntarily.
type Left struct {
	Occupant      Occupant
	Cause         Cause
	Actor, Reason string
}

// FocusIQ is an IQ (of any type) or a message that an occupant sent to the focus.
type FocusIQ struct {
	From Occupant
	IQ   *stanza.Element
}

// Groupchat is a local occupant's groupchat message, for the other nodes. It has already been delivered locally.
type Groupchat struct{ Utterance room.Utterance }

// DirectedToRemote is a stanza from a local occupant to a remote one. Name is "message" or "iq".
type DirectedToRemote struct {
	From, To             Occupant
	Name, Type, ID, Lang string
	Inner                []byte
}

// Write lists what this node, as the sequencer, wrote to the room state, each field once. It is the first effect of a
// call.
type Write struct{ Fields []room.Write }

// Command is a local occupant's stanza that only the sequencer may apply.
type Command struct {
	From   Occupant
	Stanza *stanza.Element
}

// Destroy reports that an owner destroyed the room. The other nodes pass its fields to [Room.Destroyed].
type Destroy struct {
	At     room.Time
	Reason string
}

// LinkGiven says that a local occupant gets a link to a recording.
type LinkGiven struct {
	Holder, JID string
	Expires     time.Time
}

// LinksRevoked says that the links to recordings that name a holder must stop working.
type LinksRevoked struct{ Holder string }

// SendersChanged reports that the result of [Room.AllowedSources] may have changed for any occupant.
type SendersChanged struct{}

// Overflowed reports a join that lacked nothing but a place. Its client will watch, or ask again.
type Overflowed struct{ At time.Time }

// Empty reports that the last local occupant has left. If there was no remote occupant either, the room has been reset.
type Empty struct{}

func (Deliver) effect()           {}
func (Joined) effect()            {}
func (Updated) effect()           {}
func (RoleChanged) effect()       {}
func (Relocated) effect()         {}
func (AfterConfirmation) effect() {}
func (Left) effect()              {}
func (FocusIQ) effect()           {}
func (Groupchat) effect()         {}
func (DirectedToRemote) effect()  {}
func (Write) effect()             {}
func (Command) effect()           {}
func (Destroy) effect()           {}
func (SendersChanged) effect()    {}
func (LinkGiven) effect()         {}
func (LinksRevoked) effect()      {}
func (Overflowed) effect()        {}
func (Empty) effect()             {}

// Cause says why an occupant left.
type Cause = room.Cause

// The causes of leaving. A session that was silent for too long is Gone.
const (
	ByItself  = room.ByItself
	Kicked    = room.Kicked
	Banned    = room.Banned
	Gone      = room.Gone
	Failed    = room.Failed
	Destroyed = room.Destroyed
	Moved     = room.Moved
)
