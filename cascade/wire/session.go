package wire

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
)

// SessionProbe asks where to send a SessionQuery, and changes nothing. The reply is SessionReply: SessionRedirect names the receiver if it has
// the session or its record, or else the node that the session has left it for.
type SessionProbe struct {
	ID      uint64 // echoed in the reply
	Address string // of the token. Its secret is left out, because a probe also reaches nodes outside the room's regions
	// Routing asks where to forward the client. A holder of version 19 replies SessionFailed if the client is to come
	// to it, and SessionBusy if not.
	Routing bool
}

func (SessionProbe) room() string { return "" }

func (f *SessionProbe) fields(c *coder) {
	number(c, &f.ID, 0, maxUint64)
	token(c, &f.Address)
	if c.hasTrailing(f.Routing) {
		set := uint8(1)
		number(c, &set, 1, 1)
		f.Routing = true
	}
}

// SessionQuery asks for the session of a client that wants to resume at the sender. The token authorises the client, and is sent only to
// nodes that may hold the session or its record. The reply is SessionReply.
type SessionQuery struct {
	ID    uint64 // echoed in the reply
	Token string
	// Exclude lists, sorted, the nodes that are dead or lack the session. The receiver does not redirect to them.
	Exclude []identity.Name
	// Locate asks the holder of a BOSH session to keep it, and to reply with SessionRedirect and its own name.
	Locate bool
}

// SessionCode is the result of a SessionQuery.
type SessionCode uint8

// The results of a SessionQuery.
const (
	SessionUnknown  SessionCode = iota + 1 // the receiver does not know the session
	SessionRefused                         // the session exists, but the token does not match
	SessionSent                            // the session was handed over to the querying node
	SessionRedirect                        // query the node in At
	SessionRecord                          // the holder is dead; Value is the receiver's standby record, in parts
	SessionFailed                          // the session stays at the receiver
	SessionReleased                        // the holder has released the session; Value is its complete state, in parts
	SessionBusy                            // the session stays at the receiver for now
)

// SessionReply is the reply to SessionQuery.
type SessionReply struct {
	ID          uint64
	Code        SessionCode
	At          identity.Name // with SessionRedirect
	Part, Parts uint16        // Parts is 1 except with SessionRecord and SessionReleased
	Value       []byte        // with SessionRecord and SessionReleased
}

// StandbyRecord sends a session's state to the node that takes over if the sender dies, and replaces the previous record. The value
// contains keys, so it is sent to one node, kept in memory only, and wiped when it is no longer needed.
type StandbyRecord struct {
	Token       string
	Part, Parts uint16
	Value       []byte
}

// StandbyDelta updates the record whose checksum is Base. cascade/standby defines checksum and delta. The reply is StandbyAck.
type StandbyDelta struct {
	Token string
	Base  uint64
	Delta []byte
}

// StandbyAck acknowledges a StandbyDelta or the last part of a StandbyRecord. Sum is the stored value's checksum, or 0 if there is none.
type StandbyAck struct {
	Token string
	Sum   uint64
}

// StandbyDelete deletes a standby record.
type StandbyDelete struct{ Token string }

// SessionAdopted tells a standby that the sender has finished with the record that it was lent. The standby keeps
// the record until then. Other nodes are told too, and delete a dead holder's record of the session.
type SessionAdopted struct{ Token string }

// MaxAdopted is the number of tokens that a SessionsAdopted holds.
const MaxAdopted = 500

// SessionsAdopted is a SessionAdopted for each of its tokens. It exists since version 19.
type SessionsAdopted struct{ Tokens []string }

func (SessionsAdopted) room() string { return "" }

func (f *SessionsAdopted) fields(c *coder) { array(c, &f.Tokens, MaxAdopted, token) }

func (SessionAdopted) room() string { return "" }
func (SessionQuery) room() string   { return "" }
func (SessionReply) room() string   { return "" }
func (StandbyRecord) room() string  { return "" }
func (StandbyDelete) room() string  { return "" }
func (StandbyDelta) room() string   { return "" }
func (StandbyAck) room() string     { return "" }

func (f *SessionQuery) fields(c *coder) {
	number(c, &f.ID, 0, maxUint64)
	token(c, &f.Token)
	nodes(c, &f.Exclude)
	if c.hasTrailing(f.Locate) {
		set := uint8(1)
		number(c, &set, 1, 1)
		f.Locate = true
	}
}

func (f *SessionReply) fields(c *coder) {
	number(c, &f.ID, 0, maxUint64)
	number(c, &f.Code, uint64(SessionUnknown), uint64(SessionBusy))
	optional(c, &f.At, name)
	c.valuePart(&f.Part, &f.Parts)
	c.bytes(&f.Value, MaxPartSize)
	carriesValue := f.Code == SessionRecord || f.Code == SessionReleased
	switch {
	case (f.Code == SessionRedirect) != (f.At != ""):
		c.fail("node name is inconsistent with code %d", f.Code)
	case !carriesValue && (f.Parts != 1 || len(f.Value) > 0):
		c.fail("unexpected value with code %d", f.Code)
	}
}

func (f *StandbyRecord) fields(c *coder) {
	token(c, &f.Token)
	c.valuePart(&f.Part, &f.Parts)
	c.bytes(&f.Value, MaxPartSize)
}

func (f *StandbyDelta) fields(c *coder) {
	token(c, &f.Token)
	number(c, &f.Base, 0, maxUint64)
	c.bytes(&f.Delta, MaxPartSize)
}

func (f *StandbyAck) fields(c *coder) {
	token(c, &f.Token)
	number(c, &f.Sum, 0, maxUint64)
}

func (f *StandbyDelete) fields(c *coder) { token(c, &f.Token) }

func (f *SessionAdopted) fields(c *coder) { token(c, &f.Token) }

func token(c *coder, v *string) {
	text(c, v, maxToken)
	if *v == "" {
		c.fail("missing token")
	}
}

// valuePart codes the index and count of the parts of a value that may exceed one frame.
func (c *coder) valuePart(part, parts *uint16) {
	number(c, part, 0, MaxValueParts-1)
	number(c, parts, uint64(*part)+1, MaxValueParts)
}
