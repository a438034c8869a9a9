package directory

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Effect is an output of a call: [Send], [Claimed] or [HoldersChanged]. The driver applies effects in order.
type Effect interface{ effect() }

// Send is a frame to send. A frame for this node goes to its own [Service] or [Client].
type Send struct {
	To    identity.Name
	Frame wire.Frame
}

// Answer is the result of a lookup.
type Answer uint8

// The answers. Unknown must never be taken for Absent.
const (
	Unknown Answer = iota
	Exists
	Absent
)

// Claimed reports the result of a claim. The claim continues if the answer is [Unknown].
type Claimed struct {
	Room    string
	Answer  Answer
	Holders []identity.Name // see [Client.Awaited]; sorted
	State   []byte          // the server's copy, encoded by wire.AppendRoomState; may be empty
}

// HoldersChanged lists the other holders of a room that this node holds.
type HoldersChanged struct {
	Room  string
	Nodes []identity.Name // alive, sorted
}

func (Send) effect()           {}
func (Claimed) effect()        {}
func (HoldersChanged) effect() {}
