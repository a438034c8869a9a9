package wire

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// Replica carries a replication message between two replicas of a room.
type Replica struct {
	Room    string
	Message room.Message
}

// Command forwards a client's stanza that only the room's sequencer may execute. The reply is Deliver, CommandDone or CommandRefused.
type Command struct {
	Room   string
	ID     uint64
	From   room.EndpointID
	Stanza []byte
}

// CommandRefused is the reply to a Command from a node that is not the sequencer.
type CommandRefused struct {
	Room      string
	ID        uint64
	Sequencer identity.Name // where to retry; empty if unknown
}

// CommandDone acknowledges a Command whose stanza was executed and has no reply.
type CommandDone struct {
	Room string
	ID   uint64
}

// Deliver carries the complete stanza that answers a client's Command.
type Deliver struct {
	Room   string
	To     room.EndpointID
	Stanza []byte
}

// DirectedStanza is a private message or an IQ from an occupant at the sender to one at the receiver.
type DirectedStanza struct {
	Room           string
	From, To       room.EndpointID
	Name           string // "message" or "iq"
	Type, ID, Lang string
	Inner          []byte // XML inside the stanza
}

// EndpointMessage carries a bridge channel message from an endpoint at the sender to other endpoints.
type EndpointMessage struct {
	Room string
	From room.EndpointID
	To   room.EndpointID // empty: all endpoints
	JSON []byte
}

// MuteRequest is a moderator's request to mute a participant at the receiver.
type MuteRequest struct {
	Room          string
	Actor, Target room.EndpointID
	Kind          room.Kind
	Desktop       bool // with Video: the screen, not the camera
}

// DominantSpeaker is the sequencer's choice of the dominant speaker, with the previous speakers, most recent first.
type DominantSpeaker struct {
	Room     string
	Endpoint room.EndpointID // empty if there is none
	Previous []room.EndpointID
}

// ReplayRequest asks for the messages that the receiver's clients sent while a participant was moving to the sender: those in the
// receiver's shard after Since, up to Until.
type ReplayRequest struct {
	Room         string
	To           room.EndpointID
	Since, Until room.ShardVersion
}

// ReplayReply carries one of the messages requested by ReplayRequest, for that participant only.
type ReplayReply struct {
	Room string
	To   room.EndpointID
	Say  room.Utterance
}

func (f ReplayRequest) room() string { return f.Room }
func (f ReplayReply) room() string   { return f.Room }

func (f *ReplayRequest) fields(c *coder) {
	c.room(&f.Room)
	endpoint(c, &f.To)
	c.shardVersion(&f.Since)
	c.shardVersion(&f.Until)
}

func (f *ReplayReply) fields(c *coder) {
	c.room(&f.Room)
	endpoint(c, &f.To)
	utterance(c, &f.Say)
}

func (f Replica) room() string         { return f.Room }
func (f Command) room() string         { return f.Room }
func (f CommandRefused) room() string  { return f.Room }
func (f CommandDone) room() string     { return f.Room }
func (f Deliver) room() string         { return f.Room }
func (f DirectedStanza) room() string  { return f.Room }
func (f EndpointMessage) room() string { return f.Room }
func (f MuteRequest) room() string     { return f.Room }
func (f DominantSpeaker) room() string { return f.Room }

func (f *Replica) fields(c *coder) {
	c.room(&f.Room)
	f.Message = c.message(f.Message)
}

func (f *Command) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.ID, 0, maxUint64)
	endpoint(c, &f.From)
	c.bytes(&f.Stanza, maxStanza)
}

func (f *CommandRefused) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.ID, 0, maxUint64)
	optional(c, &f.Sequencer, name)
}

func (f *CommandDone) fields(c *coder) {
	c.room(&f.Room)
	number(c, &f.ID, 0, maxUint64)
}

func (f *Deliver) fields(c *coder) {
	c.room(&f.Room)
	endpoint(c, &f.To)
	c.bytes(&f.Stanza, maxStanza)
}

func (f *DirectedStanza) fields(c *coder) {
	c.room(&f.Room)
	endpoint(c, &f.From)
	endpoint(c, &f.To)
	text(c, &f.Name, maxLabel)
	text(c, &f.Type, maxLabel)
	text(c, &f.ID, maxID)
	text(c, &f.Lang, maxID)
	c.bytes(&f.Inner, maxInnerXML)
	if f.Name != "message" && f.Name != "iq" {
		c.fail("invalid stanza name %q", f.Name)
	}
}

func (f *EndpointMessage) fields(c *coder) {
	c.room(&f.Room)
	endpoint(c, &f.From)
	optional(c, &f.To, endpoint)
	c.bytes(&f.JSON, maxJSON)
}

func (f *MuteRequest) fields(c *coder) {
	c.room(&f.Room)
	endpoint(c, &f.Actor)
	endpoint(c, &f.Target)
	number(c, &f.Kind, uint64(room.Audio), uint64(room.Video))
	c.flag(&f.Desktop)
}

func (f *DominantSpeaker) fields(c *coder) {
	c.room(&f.Room)
	optional(c, &f.Endpoint, endpoint)
	array(c, &f.Previous, maxPreviousSpeakers, endpoint)
}
