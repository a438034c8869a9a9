// Package sdp negotiates the audio of a telephone call by offer and answer (RFC 3264). It is an engine.
//
// Its parser is lenient, because gateways send what strict ones refuse: lines in any order, any line ending, and media
// such as fax. The first audio section with a known codec is accepted, and every other is declined with port 0.
//
// A call keeps its codec while the peer offers it, and otherwise takes the peer's first choice. It uses SRTP whenever the
// peer offers a key (RFC 4568), also with RTP/AVP, and never goes back to RTP. An offer that fails changes nothing.
package sdp

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/gateway/sip/codec"
)

// Why a description is not acceptable.
var (
	ErrNoCodec = errors.New("no audio with PCMA, PCMU or G722 over RTP/AVP or RTP/SAVP")
	ErrNoKey   = errors.New("no SRTP key for AES_CM_128_HMAC_SHA1_80 or _32")
)

// Direction is a set of Send and Receive.
type Direction uint8

// The directions.
const (
	Send Direction = 1 << iota
	Receive
)

var directions = [...]string{0: "inactive", Send: "sendonly", Receive: "recvonly", Send | Receive: "sendrecv"}

func (d Direction) reverse() Direction { return d&Send<<1 | d&Receive>>1 }

// Suite is a cipher suite of SRTP.
type Suite string

// The suites.
const (
	SHA80 Suite = "AES_CM_128_HMAC_SHA1_80"
	SHA32 Suite = "AES_CM_128_HMAC_SHA1_32"
)

// KeyBytes is the length of a master key with its salt.
const KeyBytes = 30

// Key is what one side encrypts with. The zero value stands for plain RTP.
type Key struct {
	Suite  Suite
	Secret [KeyBytes]byte
	MKI    string // the bytes that name the key in each packet
	tag    uint32
}

const (
	// NoEvents is the payload type of events that were not negotiated.
	NoEvents = 0xff

	defaultEvents = 101
	plain, secure = "RTP/AVP", "RTP/SAVP"
)

// Stream is what both sides have agreed on.
type Stream struct {
	Remote      netip.AddrPort // not valid if the peer has named no IP address
	Direction   Direction      // as this side sees it
	Codec       codec.Codec
	PayloadType uint8
	// Events are the payload types of telephone-event in the two descriptions. Peers disagree about which one to send.
	Events [2]uint8
	Key    Key // the peer's
}

// Held reports whether the peer has put the call on hold.
func (s Stream) Held() bool { return s.Direction&Send == 0 }

// Session is this side of one call.
type Session struct {
	Local       netip.AddrPort
	ID          uint32
	Secret      [KeyBytes]byte // random
	RequireSRTP bool

	stream   Stream
	sections []section // of the peer's last offer, whose order every later description keeps
	audio    int       // in sections
	events   uint8     // the payload type in the last description
	media    string    // the last description, from its first m= line
	version  int
}

// Stream returns the outcome of the last successful exchange.
func (s *Session) Stream() Stream { return s.stream }

// Answer returns the answer to an offer.
func (s *Session) Answer(offer []byte) ([]byte, error) {
	sections, err := parse(offer)
	if err != nil {
		return nil, err
	}
	audio, stream, err := s.choose(sections)
	if err != nil {
		return nil, err
	}
	s.sections = sections
	s.audio = audio
	s.stream = stream
	s.events = stream.Events[0]
	return s.describe([]uint8{stream.PayloadType}, stream.Direction, stream.Key), nil
}

// Offer returns an offer for a peer that has asked for one: all codecs, and no hold (RFC 6337, 5.3).
func (s *Session) Offer() []byte {
	payloadTypes, key := []uint8{9, 8, 0}, s.stream.Key
	if s.stream.Codec != "" {
		others := slices.DeleteFunc(payloadTypes, func(t uint8) bool { return codec.Static(t) == s.stream.Codec || t == s.stream.PayloadType })
		payloadTypes = append([]uint8{s.stream.PayloadType}, others...)
	}
	if s.sections == nil {
		s.sections = []section{{protocol: plain}}
		s.events = defaultEvents
	}
	if s.RequireSRTP && key.Suite == "" {
		s.sections[s.audio].protocol = secure
		key = Key{Suite: SHA80, tag: 1}
	}
	return s.describe(payloadTypes, Send|Receive, key)
}

// Repeat returns the last description, as an offer that changes nothing.
func (s *Session) Repeat() []byte {
	family := "IP4"
	if s.Local.Addr().Is6() {
		family = "IP6"
	}
	return fmt.Appendf(nil, "v=0\r\no=- %d %d IN %s %s\r\ns=-\r\nc=IN %[3]s %[4]s\r\nt=0 0\r\n%[5]s", s.ID, s.version, family, s.Local.Addr(), s.media)
}

// Accept takes the answer to the last offer.
func (s *Session) Accept(answer []byte) error {
	sections, err := parse(answer)
	if err != nil {
		return err
	}
	if !strings.Contains(s.media, "a=crypto:") { // the peer does not have this side's key
		for i := range sections {
			sections[i].keys = nil
		}
	}
	_, stream, err := s.choose(sections)
	if err != nil {
		return err
	}
	stream.Events[1] = s.events
	s.stream = stream
	return nil
}

// choose returns the first acceptable section, but one with a key before one without.
func (s *Session) choose(sections []section) (index int, chosen Stream, err error) {
	err = ErrNoCodec
	for i, m := range sections {
		protocol := strings.ToUpper(m.protocol)
		stream := s.readStream(m)
		switch {
		case !strings.EqualFold(m.kind, "audio"), m.port == 0, protocol != plain && protocol != secure, stream.Codec == "":
		case stream.Key.Suite != "":
			return i, stream, nil
		case chosen.Codec != "":
		case protocol == secure, s.RequireSRTP, s.stream.Key.Suite != "":
			err = ErrNoKey
		default:
			index, chosen, err = i, stream, nil
		}
	}
	return index, chosen, err
}

func (s *Session) readStream(m section) Stream {
	stream := Stream{Direction: m.direction.reverse(), Events: [2]uint8{NoEvents, NoEvents}}
	if m.address.IsUnspecified() { // hold, as RFC 2543 had it
		stream.Direction &^= Send
	} else if m.address.IsValid() {
		stream.Remote = netip.AddrPortFrom(m.address, m.port)
	}
	for _, format := range m.formats {
		number, err := strconv.ParseUint(format, 10, 7)
		if err != nil {
			continue
		}
		payloadType := uint8(number)
		name, rate, _ := strings.Cut(cmp.Or(m.encodings[format], string(codec.Static(payloadType))), "/")
		switch c := codec.Codec(name); {
		case name == "TELEPHONE-EVENT":
			if stream.Events[0] == NoEvents || rate == "8000" {
				stream.Events = [2]uint8{payloadType, payloadType}
			}
		case c != codec.G722 && (c != codec.PCMA && c != codec.PCMU || rate != "" && rate != "8000"):
		case stream.Codec == "", c == s.stream.Codec && c != stream.Codec:
			stream.Codec = c
			stream.PayloadType = payloadType
		}
	}
	for _, key := range m.keys {
		if stream.Key.Suite == "" || stream.Key.Suite == SHA32 && key.Suite == SHA80 {
			stream.Key = key
		}
	}
	return stream
}

// describe returns a description, whose version rises only if it differs from the last.
func (s *Session) describe(payloadTypes []uint8, direction Direction, key Key) []byte {
	var formats, attributes, media string
	for _, t := range payloadTypes {
		c := codec.Static(t)
		if t == s.stream.PayloadType {
			c = cmp.Or(s.stream.Codec, c)
		}
		formats += fmt.Sprintf(" %d", t)
		attributes += fmt.Sprintf("a=rtpmap:%d %s/8000\r\n", t, c)
	}
	if s.events != NoEvents {
		formats += fmt.Sprintf(" %d", s.events)
		attributes += fmt.Sprintf("a=rtpmap:%d telephone-event/8000\r\na=fmtp:%[1]d 0-15\r\n", s.events)
	}
	if key.Suite != "" {
		attributes += fmt.Sprintf("a=crypto:%d %s inline:%s\r\n", key.tag, key.Suite, base64.StdEncoding.EncodeToString(s.Secret[:]))
	}
	for i, m := range s.sections {
		if i == s.audio {
			media += fmt.Sprintf("m=audio %d %s%s\r\n%sa=ptime:20\r\na=%s\r\n", s.Local.Port(), m.protocol, formats, attributes, directions[direction])
		} else {
			media += fmt.Sprintf("m=%s 0 %s %s\r\n", m.kind, m.protocol, slices.Concat(m.formats, []string{"0"})[0])
		}
	}
	if media != s.media {
		s.media = media
		s.version++
	}
	return s.Repeat()
}
