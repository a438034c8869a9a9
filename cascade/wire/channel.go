package wire

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// ChannelOpen opens the bridge channel of one of the receiver's participants, whose client has connected to the sender. The sender chooses
// an ID that is unique among its open channels. The reply is ChannelOpened.
type ChannelOpen struct {
	ID         uint64
	Conference string // as in the channel's URL
	Endpoint   room.EndpointID
	Password   string
}

// ChannelOpened is the reply to ChannelOpen. OK is false if the receiver does not serve the participant.
type ChannelOpened struct {
	ID uint64
	OK bool
	At identity.Name // the node that may serve the participant; empty if unknown
}

// ChannelText is a message on an open channel.
type ChannelText struct {
	ID     uint64
	Opener bool // the sender opened the channel
	// Seq numbers the sender's messages on the channel, from 1. A gap means that a link lost a message, and closes the channel.
	Seq  uint64
	Text []byte
}

// ChannelClosed closes a channel with a status code of RFC 6455 7.4.
type ChannelClosed struct {
	ID     uint64
	Opener bool
	Status uint16
	Reason string
}

func (ChannelOpen) room() string   { return "" }
func (ChannelOpened) room() string { return "" }
func (ChannelText) room() string   { return "" }
func (ChannelClosed) room() string { return "" }

func (f *ChannelOpen) fields(c *coder) {
	number(c, &f.ID, 0, maxUint64)
	text(c, &f.Conference, maxLabel)
	endpoint(c, &f.Endpoint)
	text(c, &f.Password, maxLabel)
}

func (f *ChannelOpened) fields(c *coder) {
	number(c, &f.ID, 0, maxUint64)
	c.flag(&f.OK)
	optional(c, &f.At, name)
}

func (f *ChannelText) fields(c *coder) {
	number(c, &f.ID, 0, maxUint64)
	c.flag(&f.Opener)
	number(c, &f.Seq, 1, maxUint64)
	c.bytes(&f.Text, maxChannelText)
}

func (f *ChannelClosed) fields(c *coder) {
	number(c, &f.ID, 0, maxUint64)
	c.flag(&f.Opener)
	number(c, &f.Status, 1000, 4999)
	text(c, &f.Reason, maxReason)
}
