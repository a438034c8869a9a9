package wire

import (
	"errors"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// No flow id and no piece begins with 0xe0 to 0xef.
const (
	transitPrefix    = 0xe0
	transitForwarded = 0x08
	transitClassMask = 0x07
	transitSize      = 1 + 10
)

// ClassPrime marks a datagram that is not forwarded: it asks the third node to get its link to the receiver ready for media.
const ClassPrime = 7

// Transit is the header of a media datagram that travels through a third node.
type Transit struct {
	Forwarded bool  // false on the way to the third node, true from there
	Class     uint8 // the sender's drop priority, or ClassPrime
}

// AppendTransit appends the header. Node is the receiver of a datagram that is yet to be forwarded, else its sender.
func AppendTransit(dst []byte, t Transit, node identity.Name) []byte {
	first := transitPrefix | t.Class&transitClassMask
	if t.Forwarded {
		first |= transitForwarded
	}
	return append(append(dst, first), node...)
}

// IsTransit reports whether a datagram begins with a transit header.
func IsTransit(b []byte) bool { return len(b) > 0 && b[0]&0xf0 == transitPrefix }

// ParseTransit returns the header, the node that it names, and the datagram inside. Both slices are parts of b.
func ParseTransit(b []byte) (t Transit, node, datagram []byte, err error) {
	if !IsTransit(b) || len(b) <= transitSize {
		return Transit{}, nil, nil, errors.New("parse transit header: no header, or no datagram behind it")
	}
	if _, _, err := ParseFlow(b[transitSize:]); err != nil {
		return Transit{}, nil, nil, err
	}
	return Transit{b[0]&transitForwarded != 0, b[0] & transitClassMask}, b[1:transitSize], b[transitSize:], nil
}
