package repair

import (
	"crypto/hmac"
	"encoding/binary"
	"time"
)

// Kind is the first byte of a packet.
type Kind uint8

// The kinds of packets.
const (
	KindData Kind = 0x20 + iota
	KindRetransmission
	KindParity
	KindFeedback
	KindAcks
	KindSkip
)

const (
	headerSize    = 13
	tagSize       = 10
	udpHeaderSize = 28 // with IPv4

	// A data packet that ends in padding has the kind kindPadded plus the number of those bytes.
	kindPadded Kind = 0x30

	maxPadding = 15

	// MaxBody is the size of the largest QUIC packet. With header and tag it has 1232 bytes, which pass wherever IPv6 does.
	MaxBody = 1232 - headerSize - tagSize
	// KeySize is how much keying material a [Codec] needs.
	KeySize = 4 + 32
)

// Packet is a packet without link id and tag. Its body is valid only during the call that it is passed to.
type Packet struct {
	Kind      Kind
	Seq       uint32
	Timestamp uint32
	Body      []byte
}

// WireSize returns how many bytes the packet occupies on the path.
func (p Packet) WireSize() int { return udpHeaderSize + headerSize + len(p.Body) + tagSize }

// LinkID returns the link id of a datagram, and false when the datagram is no packet of this protocol.
func LinkID(datagram []byte) (uint32, bool) {
	body := len(datagram) - headerSize - tagSize
	if body < 0 || body > MaxBody {
		return 0, false
	}
	if kind := Kind(datagram[0]); (kind < KindData || kind > KindSkip) && (kind <= kindPadded || int(kind-kindPadded) > min(maxPadding, body)) {
		return 0, false
	}
	return binary.BigEndian.Uint32(datagram[1:]), true
}

// Codec encodes and authenticates the packets that one node of a link sends to the other.
type Codec struct {
	id  uint32
	mac *encryptedGMAC
}

// NewCodec returns a codec whose link id is the first four bytes of the keying material, and whose key is the rest.
func NewCodec(material [KeySize]byte) *Codec {
	return &Codec{id: binary.BigEndian.Uint32(material[:]), mac: newEncryptedGMAC((*[32]byte)(material[4:]))}
}

// LinkID returns the id in the codec's packets.
func (c *Codec) LinkID() uint32 { return c.id }

// Append appends the datagram for p.
func (c *Codec) Append(dst []byte, p Packet) []byte { return c.appendPadded(dst, p, 0) }

func (c *Codec) appendPadded(dst []byte, p Packet, padding int) []byte {
	var zeros [maxPadding]byte
	start := len(dst)
	if padding > 0 {
		p.Kind = kindPadded + Kind(padding)
	}
	dst = append(dst, byte(p.Kind))
	dst = binary.BigEndian.AppendUint32(dst, c.id)
	dst = binary.BigEndian.AppendUint32(dst, p.Seq)
	dst = binary.BigEndian.AppendUint32(dst, p.Timestamp)
	dst = append(append(dst, p.Body...), zeros[:padding]...)
	return append(dst, c.mac.tag(dst[start:])...)
}

// Parse returns the packet in a datagram, and false unless the datagram is authentic.
func (c *Codec) Parse(datagram []byte) (Packet, bool) {
	end := len(datagram) - tagSize
	if _, ok := LinkID(datagram); !ok || !hmac.Equal(datagram[end:], c.mac.tag(datagram[:end])) {
		return Packet{}, false
	}
	kind := Kind(datagram[0])
	if kind > kindPadded {
		kind, end = KindData, end-int(kind-kindPadded)
	}
	return Packet{
		Kind:      kind,
		Seq:       binary.BigEndian.Uint32(datagram[5:]),
		Timestamp: binary.BigEndian.Uint32(datagram[9:]),
		Body:      datagram[headerSize:end],
	}, true
}

// distance returns a - b for numbers that wrap (RFC 1982).
func distance(a, b uint32) int { return int(int32(a - b)) }

// timestamp counts from a start time, so that setting the wall clock does not look like queuing delay.
func timestamp(start, now time.Time) uint32 { return uint32(now.Sub(start).Microseconds()) }
