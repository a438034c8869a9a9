package sfu

import (
	"crypto/rand"
	"encoding/binary"
	"sync/atomic"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// Codec identifies a media codec.
type Codec uint8

// The codecs that are forwarded.
const (
	Opus Codec = iota + 1
	VP8
	VP9
	H264
	AV1
)

func (c Codec) kind() room.Kind {
	if c == Opus {
		return room.Audio
	}
	return room.Video
}

// Format is one offered payload type.
type Format struct {
	PayloadType uint8
	Codec       Codec
	RTX         uint8 // payload type of its retransmissions (RFC 4588), 0 if there is none
}

// Config configures a room. The zero value matches what Jitsi clients are offered.
type Config struct {
	// Formats lists the offered payload types. The default is Opus 111, and VP8 100, VP9 101, H264 107 and AV1 41 with
	// RTX on 96, 97, 99 and 42.
	Formats []Format
	// Extensions holds the IDs of the offered header extensions. If all are 0, the defaults are audio level 1,
	// abs-send-time 3, transport-cc 5 and dependency descriptor 11.
	Extensions packet.Extensions
	// Rand generates SSRCs and initial sequence numbers. The default uses crypto/rand and keeps initial sequence
	// numbers in the lower half of their range, because a receiver that loses the packets around an early wrap cannot
	// recover (RFC 3711 3.3.1).
	Rand func() uint32
	// SlowStart paces the first packets to a receiver, before its feedback has shown what the downlink carries.
	SlowStart bool
	// Governor limits video while the node is overloaded. It may be nil.
	Governor Governor
	// Contain is deferred by the shards' goroutines while they work for the room, to recover from a panic. It may be nil.
	Contain func()
	// Wake asks for a [Room.Tick] when a packet ends the quiet. It must not block or call the room. It may be nil.
	Wake func()
}

// format describes one payload type.
type format struct {
	codec      Codec
	rtx        uint8 // associated RTX payload type
	originalPT uint8 // for RTX: the payload type that it carries
	isRTX      bool
}

// settings is a Config with its defaults applied.
type settings struct {
	*payloadTypes
	extensions packet.Extensions
	rand       func() uint32
	firstSeq   func() uint16
	slowStart  bool
	governor   Governor
	contain    func()
	overload   atomic.Uint32 // the room's overload.Level
	activity   roomActivity
	quiet      atomic.Bool // as of the room's last tick
}

// payloadTypes is a lookup table by payload type.
type payloadTypes struct {
	formats [128]format
	padding uint8 // RTX payload type used for padding, 0 if there is none
	audio   uint8 // Opus payload type
}

// AudioPayloadType is that of Opus in DefaultFormats.
const AudioPayloadType = 111

// The offer to Jitsi clients.
var (
	DefaultFormats    = []Format{{AudioPayloadType, Opus, 0}, {100, VP8, 96}, {101, VP9, 97}, {107, H264, 99}, {41, AV1, 42}}
	DefaultExtensions = packet.Extensions{AudioLevel: 1, SendTime: 3, TransportSeq: 5, Dependency: 11}
)

// defaultPayloadTypes is shared by all rooms that use it.
var defaultPayloadTypes = newPayloadTypes(DefaultFormats)

func newPayloadTypes(offered []Format) *payloadTypes {
	all := new(payloadTypes)
	for _, f := range offered {
		all.formats[f.PayloadType&0x7f] = format{codec: f.Codec, rtx: f.RTX}
		if f.Codec == Opus {
			all.audio = f.PayloadType
		}
		if f.RTX == 0 {
			continue
		}
		if all.padding == 0 {
			all.padding = f.RTX
		}
		all.formats[f.RTX&0x7f] = format{codec: f.Codec, originalPT: f.PayloadType, isRTX: true}
	}
	return all
}

func (c *Config) settings() *settings {
	s := &settings{payloadTypes: defaultPayloadTypes, extensions: c.Extensions, rand: c.Rand, slowStart: c.SlowStart, governor: c.Governor, contain: c.Contain}
	s.activity.wake = c.Wake
	s.firstSeq = func() uint16 { return uint16(s.rand()) }
	if c.Formats != nil {
		s.payloadTypes = newPayloadTypes(c.Formats)
	}
	if s.extensions == (packet.Extensions{}) {
		s.extensions = DefaultExtensions
	}
	if s.rand == nil {
		s.rand = secureRand
		s.firstSeq = func() uint16 { return uint16(secureRand()) & 0x7fff }
	}
	return s
}

func secureRand() uint32 {
	var b [4]byte
	rand.Read(b[:]) // never fails
	return binary.BigEndian.Uint32(b[:])
}

func clockRate(k room.Kind) uint32 {
	if k == room.Audio {
		return 48000
	}
	return 90000
}
