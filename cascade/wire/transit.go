package wire

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// No flow id and no fragment starts with 0xe0 to 0xef.
const (
	transitPrefix    = 0xe0
	transitForwarded = 0x08
	transitClassMask = 0x07
	transitSize      = 1 + 10
)

// ClassPrime marks a datagram that is not forwarded: it asks the third node to get its link to the receiver ready for media.
const ClassPrime = 7

// ClassBitrate marks a datagram between a sender and the third node about the sender's share of the link to the receiver.
const ClassBitrate = 6

// Transit is the header of a media datagram that travels through a third node.
type Transit struct {
	Forwarded bool  // false on the way to the third node, true from there
	Class     uint8 // the sender's drop priority, ClassBitrate or ClassPrime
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

// ParseTransit returns the header, the node that it names, and the inner datagram. Both slices alias b.
func ParseTransit(b []byte) (t Transit, node, datagram []byte, err error) {
	if !IsTransit(b) || len(b) <= transitSize {
		return Transit{}, nil, nil, errors.New("parse transit header: missing header or payload")
	}
	if _, _, err := ParseFlow(b[transitSize:]); err != nil {
		return Transit{}, nil, nil, err
	}
	return Transit{b[0]&transitForwarded != 0, b[0] & transitClassMask}, b[1:transitSize], b[transitSize:], nil
}

// AppendBitrate appends a datagram of ClassBitrate: a sender's demand for the link to a receiver, or the third node's answer.
func AppendBitrate(dst []byte, answer bool, receiver identity.Name, bitrate int) []byte {
	dst = AppendFlow(AppendTransit(dst, Transit{answer, ClassBitrate}, receiver), Flow{})
	return binary.BigEndian.AppendUint32(dst, uint32(min(max(bitrate, 0), math.MaxInt32)))
}

// ParseBitrate returns the bits per second in what follows a transit header of ClassBitrate.
func ParseBitrate(datagram []byte) (int, error) {
	_, b, err := ParseFlow(datagram)
	if err != nil || len(b) < 4 {
		return 0, errors.New("parse transit bitrate: too short")
	}
	return int(min(binary.BigEndian.Uint32(b), math.MaxInt32)), nil
}
