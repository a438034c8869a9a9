package wire

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
)

// SessionQuery asks for the session of a client that wants to resume it at the sender. It is answered with Sought. The token shows that
// the client may: it goes to the nodes that hold or keep the session only.
type SessionQuery struct {
	ID    uint64 // repeated in the answer
	Token string
	// Exclude are nodes that are dead or do not have the session, in order: the receiver does not point to them.
	Exclude []identity.Name
	// Locate asks the holder of a BOSH session to keep it, and to answer with SessionRedirect and its own name.
	Locate bool
}

// SessionCode says what became of a Seek.
type SessionCode uint8

// What became of a Seek.
const (
	SessionUnknown  SessionCode = iota + 1 // the receiver knows nothing of the session
	SessionRefused                         // there is a session, and the token is not its own
	SessionSent                            // it was handed to the sender of the Seek
	SessionRedirect                        // ask At
	SessionRecord                          // its holder is dead; Value is what the receiver kept of it, in parts
	SessionFailed                          // it is here and stays here
	SessionReleased                        // its holder gave it up; Value is all that it is, in parts
)

// SessionReply answers Seek.
type SessionReply struct {
	ID          uint64
	Code        SessionCode
	At          identity.Name // with SessionRedirect
	Part, Parts uint16        // Parts is 1 but with SessionRecord and SessionReleased
	Value       []byte        // with SessionRecord and SessionReleased
}

// StandbyRecord gives what a session is to the node that goes on with it when the sender dies. It replaces the one before. The value holds
// keys: it is pushed to one node, kept in memory only, and overwritten when it is not needed any more.
type StandbyRecord struct {
	Token       string
	Part, Parts uint16
	Value       []byte
}

// StandbyDelta says how a value that was kept has changed: Base is the sum of the one that it changes, Delta the change (both as
// cascade/standby makes them). Like Keep, it is answered with Kept.
type StandbyDelta struct {
	Token string
	Base  uint64
	Delta []byte
}

// StandbyAck says what its sender keeps of a session after Amend, or after the last part of Keep: the sum of the value, 0 when it keeps none.
type StandbyAck struct {
	Token string
	Sum   uint64
}

// StandbyDelete ends Keep.
type StandbyDelete struct{ Token string }

func (SessionQuery) frame() uint64  { return typeSessionQuery }
func (SessionReply) frame() uint64  { return typeSessionReply }
func (StandbyRecord) frame() uint64 { return typeStandbyRecord }
func (StandbyDelete) frame() uint64 { return typeStandbyDelete }
func (StandbyDelta) frame() uint64  { return typeStandbyDelta }
func (StandbyAck) frame() uint64    { return typeStandbyAck }

func (f *SessionQuery) fields(c *coder) {
	number(c, &f.ID, 0, maxUint64)
	token(c, &f.Token)
	nodes(c, &f.Exclude)
	if c.reading && len(c.buf) > 0 || !c.reading && f.Locate { // older nodes omit and skip it
		set := uint8(1)
		number(c, &set, 1, 1)
		f.Locate = true
	}
}

func (f *SessionReply) fields(c *coder) {
	number(c, &f.ID, 0, maxUint64)
	number(c, &f.Code, uint64(SessionUnknown), uint64(SessionReleased))
	optional(c, &f.At, name)
	c.valuePart(&f.Part, &f.Parts)
	c.bytes(&f.Value, MaxPartSize)
	switch {
	case (f.Code == SessionRedirect) != (f.At != ""):
		c.fail("node name is inconsistent with code %d", f.Code)
	case f.Code != SessionRecord && f.Code != SessionReleased && (f.Parts != 1 || len(f.Value) > 0):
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

func token(c *coder, v *string) {
	if text(c, v, maxToken); *v == "" {
		c.fail("missing token")
	}
}

// valuePart is a part of a value that may be longer than a frame.
func (c *coder) valuePart(part, parts *uint16) {
	number(c, part, 0, MaxValueParts-1)
	number(c, parts, uint64(*part)+1, MaxValueParts)
}
