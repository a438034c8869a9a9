package wire

import (
	"encoding/binary"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Relayed carries a frame through one third node to a node that the origin cannot reach. It is signed end to end, so the relay can only
// drop it.
type Relayed struct {
	Origin, Target identity.Name
	Key            []byte // of Origin: Ed25519, 32 bytes
	Started        uint64 // of Origin, as in its Hello
	Counter        uint64 // increases with every frame from Origin to Target since Started
	Version        uint16 // protocol version of Frame
	Frame          []byte // any frame but Hello, LinkState, Relayed and Transfer
	Signature      []byte // 64 bytes, of Signed
}

func (Relayed) room() string { return "" }

func (f *Relayed) fields(c *coder) {
	f.signed(c)
	c.fixed(&f.Signature, 64)
}

func (f *Relayed) signed(c *coder) {
	name(c, &f.Origin)
	name(c, &f.Target)
	c.fixed(&f.Key, 32)
	number(c, &f.Started, 0, 1<<48-1)
	number(c, &f.Counter, 0, maxUint64)
	number(c, &f.Version, 1, 1<<16-1)
	c.bytes(&f.Frame, MaxInner)
	if c.err != nil {
		return
	}
	switch inner, n := binary.Uvarint(f.Frame); {
	case n <= 0:
		c.fail("empty relayed frame")
	case !mayRelay(inner):
		c.fail("frame type %d cannot be relayed", inner)
	case f.Origin == f.Target:
		c.fail("relayed from %s to itself", f.Origin)
	}
}

func mayRelay(number uint64) bool {
	switch frameTypes[number].zero.(type) {
	case Hello, LinkState, LinkChanges, Relayed, Transfer:
		return false
	}
	return true
}

// Signed returns the bytes that the signature covers: a label, then all fields before the signature as they are on the wire.
func (f Relayed) Signed() []byte {
	c := coder{buf: append(make([]byte, 0, 128+len(f.Frame)), "atoll relayed frame\x00"...), version: Version}
	f.signed(&c)
	return c.buf
}
