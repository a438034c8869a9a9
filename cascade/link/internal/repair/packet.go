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

	// kindPadded plus the length of the padding is the first byte of a padded data packet.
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
	kind, padding := parseKind(datagram[0])
	if kind < KindData || kind > KindSkip || padding > body {
		return 0, false
	}
	return binary.BigEndian.Uint32(datagram[1:]), true
}

// parseKind splits a packet's first byte into its kind and the length of its padding.
func parseKind(first byte) (kind Kind, padding int) {
	padding = int(first) - int(kindPadded)
	if padding < 1 || padding > maxPadding {
		return Kind(first), 0
	}
	return KindData, padding
}

// Codec encodes and authenticates the packets that one node of a link sends to the other.
type Codec struct {
	id   uint32
	keys [32]byte
	mac  *encryptedGMAC // nil until it is needed, which for most stripes is never
}

// NewCodec returns a codec whose link id is the first four bytes of the keying material, and whose key is the rest.
func NewCodec(material [KeySize]byte) *Codec {
	return &Codec{id: binary.BigEndian.Uint32(material[:]), keys: [32]byte(material[4:])}
}

func (c *Codec) tag(message []byte) []byte {
	if c.mac == nil {
		c.mac = newEncryptedGMAC(&c.keys)
	}
	return c.mac.tag(message)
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
	dst = append(dst, p.Body...)
	dst = append(dst, zeros[:padding]...)
	return append(dst, c.tag(dst[start:])...)
}

// Parse returns the packet in a datagram, and false unless the datagram is authentic.
func (c *Codec) Parse(datagram []byte) (Packet, bool) {
	if _, ok := LinkID(datagram); !ok {
		return Packet{}, false
	}
	tagStart := len(datagram) - tagSize
	if !hmac.Equal(datagram[tagStart:], c.tag(datagram[:tagStart])) {
		return Packet{}, false
	}
	kind, padding := parseKind(datagram[0])
	return Packet{
		Kind:      kind,
		Seq:       binary.BigEndian.Uint32(datagram[5:]),
		Timestamp: binary.BigEndian.Uint32(datagram[9:]),
		Body:      datagram[headerSize : tagStart-padding],
	}, true
}

// distance returns a - b for numbers that wrap (RFC 1982).
func distance(a, b uint32) int { return int(int32(a - b)) }

// timestamp counts from a start time, so that setting the wall clock does not look like queuing delay.
func timestamp(start, now time.Time) uint32 { return uint32(now.Sub(start).Microseconds()) }
