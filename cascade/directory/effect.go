package directory

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Effect is what follows from a call: [Send], [Claimed] or [HoldersChanged]. Effects are carried out in order.
type Effect interface{ effect() }

// Send is a frame for another node, or for this one: then it goes to the own [Service] or [Client].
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

// Claimed reports what a claim has found. The claim goes on if the answer is [Unknown].
type Claimed struct {
	Room    string
	Answer  Answer
	Holders []identity.Name // the other nodes that hold it and are alive, in order
	State   []byte          // the server's copy of the header, as wire.AppendRoomState wrote it; may be missing
}

// HoldersChanged says which other nodes hold a room that this one holds.
type HoldersChanged struct {
	Room  string
	Nodes []identity.Name // alive, in order
}

func (Send) effect()           {}
func (Claimed) effect()        {}
func (HoldersChanged) effect() {}
