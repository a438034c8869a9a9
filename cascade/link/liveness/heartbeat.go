package liveness

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	version         = 1
	nameSize        = 10
	fieldSize       = 62
	fingerprintSize = len(identity.Fingerprint{})
	macSize         = 16
	// Size is the minimum size of a heartbeat, and MaxSize the largest that is accepted.
	Size    = fieldSize + macSize
	MaxSize = 256
)

// Flags describe the state of a heartbeat's sender.
type Flags uint8

// The flags.
const (
	Receiving Flags = 1 << iota // the sender receives the peer's heartbeats
	WantsFast                   // the sender requests the fast rate
	SendsFast
	WantsLink
	Sparse // the sender agrees that media replaces fast heartbeats
)

// Heartbeat is one heartbeat. Times are microseconds of its sender's or its receiver's clock; see the package comment.
type Heartbeat struct {
	Flags    Flags
	From, To [nameSize]byte
	Started  uint64
	Sequence uint32
	Sent     uint64
	Echo     uint64
	Hold     uint32
	Received uint32
	Highest  uint32
	Secrets  OtherSecrets
}

// OtherSecrets are the secrets that a sender holds besides the one that signs, followed by zeros.
type OtherSecrets [identity.MaxSecrets - 1]identity.Fingerprint

// The errors of [Codec.Parse].
var (
	ErrMalformed     = errors.New("not a heartbeat")
	ErrWrongReceiver = errors.New("heartbeat for another node")
	ErrMAC           = errors.New("heartbeat from another cluster")
)

// Codec encodes and authenticates a cluster's heartbeats. It is not safe for concurrent use.
type Codec struct {
	mac hash.Hash
	sum [sha256.Size]byte
}

// NewCodec returns a Codec for the cluster's heartbeat key.
func NewCodec(key []byte) *Codec { return &Codec{mac: hmac.New(sha256.New, key)} }

// Append appends a heartbeat.
func (s *Codec) Append(dst []byte, b *Heartbeat) []byte {
	start := len(dst)
	dst = append(dst, version, byte(b.Flags))
	dst = append(dst, b.From[:]...)
	dst = append(dst, b.To[:]...)
	dst = binary.BigEndian.AppendUint64(dst, b.Started)
	dst = binary.BigEndian.AppendUint32(dst, b.Sequence)
	dst = binary.BigEndian.AppendUint64(dst, b.Sent)
	dst = binary.BigEndian.AppendUint64(dst, b.Echo)
	dst = binary.BigEndian.AppendUint32(dst, b.Hold)
	dst = binary.BigEndian.AppendUint32(dst, b.Received)
	dst = binary.BigEndian.AppendUint32(dst, b.Highest)
	if b.Secrets != (OtherSecrets{}) {
		for _, f := range b.Secrets {
			dst = append(dst, f[:]...)
		}
	}
	return append(dst, s.tag(dst[start:])...)
}

// Parse decodes a heartbeat addressed to self into b. It does not allocate, and leaves b unchanged on error.
func (s *Codec) Parse(datagram []byte, self [nameSize]byte, b *Heartbeat) error {
	if len(datagram) < Size || len(datagram) > MaxSize || datagram[0] != version {
		return ErrMalformed
	}
	if [nameSize]byte(datagram[12:]) != self {
		return ErrWrongReceiver
	}
	end := len(datagram) - macSize
	if !hmac.Equal(s.tag(datagram[:end]), datagram[end:]) {
		return ErrMAC
	}
	*b = Heartbeat{
		Flags:    Flags(datagram[1]),
		From:     [nameSize]byte(datagram[2:]),
		To:       [nameSize]byte(datagram[12:]),
		Started:  binary.BigEndian.Uint64(datagram[22:]),
		Sequence: binary.BigEndian.Uint32(datagram[30:]),
		Sent:     binary.BigEndian.Uint64(datagram[34:]),
		Echo:     binary.BigEndian.Uint64(datagram[42:]),
		Hold:     binary.BigEndian.Uint32(datagram[50:]),
		Received: binary.BigEndian.Uint32(datagram[54:]),
		Highest:  binary.BigEndian.Uint32(datagram[58:]),
	}
	if end >= fieldSize+len(b.Secrets)*fingerprintSize {
		for i := range b.Secrets {
			b.Secrets[i] = identity.Fingerprint(datagram[fieldSize+i*fingerprintSize:])
		}
	}
	return nil
}

// tag returns the truncated MAC, which is valid until the next call.
func (s *Codec) tag(b []byte) []byte {
	s.mac.Reset()
	s.mac.Write(b)
	return s.mac.Sum(s.sum[:0])[:macSize]
}

// Label returns a name in its heartbeat encoding.
func Label(name identity.Name) (label [nameSize]byte) {
	copy(label[:], name)
	return label
}
