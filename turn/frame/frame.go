// Package frame finds the boundaries of TURN messages in a TCP or TLS stream (RFC 8656 12.5 and RFC 8489 6.2.2), and
// classifies datagrams.
//
// A stream carries STUN messages, whose length is a multiple of four, and ChannelData messages, which are padded to a
// multiple of four. Any other data, or a message longer than [MaxSize], ends the connection: no supported client sends
// it, so no memory is spent on buffering it.
//
// It is an engine package: it takes bytes and returns a length.
package frame

import (
	"encoding/binary"
	"errors"
)

const (
	// MaxSize is the maximum message size in bytes. It fits a full Ethernet packet and its TURN header.
	MaxSize = 1996

	stunHeaderSize    = 20
	channelHeaderSize = 4
	magicCookie       = 0x2112A442
	allocateRequest   = 0x0003
)

// Errors of [Length].
var (
	ErrInvalid  = errors.New("neither STUN nor ChannelData")
	ErrTooLarge = errors.New("message too large")
)

// Length returns the padded size of the message at the start of b, or 0 if b is too short to tell. b may hold only part
// of the message.
func Length(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	switch b[0] >> 6 {
	case 0: // STUN
		if len(b) >= 8 && binary.BigEndian.Uint32(b[4:]) != magicCookie {
			return 0, ErrInvalid
		}
		if len(b) >= 4 && b[3]&3 != 0 {
			return 0, ErrInvalid
		}
		if len(b) < 8 {
			return 0, nil
		}
		return checkSize(stunHeaderSize + int(binary.BigEndian.Uint16(b[2:])))
	case 1: // ChannelData: 0x4000 to 0x7FFF, as before RFC 8656
		if len(b) < channelHeaderSize {
			return 0, nil
		}
		return checkSize((channelHeaderSize + int(binary.BigEndian.Uint16(b[2:])) + 3) &^ 3)
	}
	return 0, ErrInvalid
}

func checkSize(n int) (int, error) {
	if n > MaxSize {
		return 0, ErrTooLarge
	}
	return n, nil
}

// IsDatagram reports whether a datagram is one message. ChannelData needs no padding there.
func IsDatagram(b []byte) bool {
	n, err := Length(b)
	if err != nil || n == 0 {
		return false
	}
	if b[0]>>6 == 0 {
		return n == len(b)
	}
	return len(b) >= channelHeaderSize+int(binary.BigEndian.Uint16(b[2:])) && len(b) <= n
}

// IsRequest reports whether a message is a STUN request, which the server answers even without a credential.
func IsRequest(b []byte) bool {
	return len(b) >= 2 && b[0]>>6 == 0 && binary.BigEndian.Uint16(b)&0x0110 == 0
}

// AllocateID returns the transaction ID of an Allocate request.
func AllocateID(b []byte) (id [12]byte, ok bool) {
	if len(b) < stunHeaderSize || binary.BigEndian.Uint16(b) != allocateRequest {
		return id, false
	}
	copy(id[:], b[8:stunHeaderSize])
	return id, true
}
