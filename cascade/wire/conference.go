package wire

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// Replica is what the sender's replica of the room tells the receiver's.
type Replica struct {
	Room    string
	Message room.Message
}

// Command is a stanza of a client of the sender that only the room's sequencer may carry out. It is answered with Deliver,
// Done or Refused.
type Command struct {
	Room   string
	ID     uint64
	From   room.EndpointID
	Stanza []byte
}

// CommandRefused answers a Command to a node that is not the sequencer.
type CommandRefused struct {
	Room      string
	ID        uint64
	Sequencer identity.Name // ask that one; "": nobody known
}

// CommandDone answers a Command whose stanza was carried out and has no reply.
type CommandDone struct {
	Room string
	ID   uint64
}

// Deliver is a complete stanza for one client of the receiver, the answer to its Command.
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

// EndpointMessage is a message that an endpoint at the sender sends to others over the bridge channel.
type EndpointMessage struct {
	Room string
	From room.EndpointID
	To   room.EndpointID // "": all
	JSON []byte
}

// MuteRequest is a moderator's word that a participant at the receiver be muted.
type MuteRequest struct {
	Room          string
	Actor, Target room.EndpointID
	Kind          room.Kind
	Desktop       bool // with Video: the screen, not the camera
}

// DominantSpeaker is the sequencer's word who speaks, and who did before, the latest first.
type DominantSpeaker struct {
	Room     string
	Endpoint room.EndpointID // "": nobody
	Previous []room.EndpointID
}

// ReplayRequest asks for what clients of the receiver said while a participant was on its way to the sender: what the receiver's part of
// the room holds after Since, up to Until.
type ReplayRequest struct {
	Room         string
	To           room.EndpointID
	Since, Until room.ShardVersion
}

// ReplayReply is a message that answers Recall, for the participant alone.
type ReplayReply struct {
	Room string
	To   room.EndpointID
	Say  room.Utterance
}

func (ReplayRequest) frame() uint64 { return typeReplayRequest }
func (ReplayReply) frame() uint64   { return typeReplayReply }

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

func (Replica) frame() uint64         { return typeReplica }
func (Command) frame() uint64         { return typeCommand }
func (CommandRefused) frame() uint64  { return typeCommandRefused }
func (CommandDone) frame() uint64     { return typeCommandDone }
func (Deliver) frame() uint64         { return typeDeliver }
func (DirectedStanza) frame() uint64  { return typeDirectedStanza }
func (EndpointMessage) frame() uint64 { return typeEndpointMessage }
func (MuteRequest) frame() uint64     { return typeMuteRequest }
func (DominantSpeaker) frame() uint64 { return typeDominantSpeaker }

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
