package conference

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// The reasons why [Rooms.JoinEncoder] refuses.
var (
	ErrStreamKey = errors.New("the meeting has no such stream key")
	ErrBanned    = errors.New("a moderator has banned this stream key")
	ErrNotOpen   = errors.New("the meeting has not begun")
	ErrRoomFull  = errors.New("the room is full")
)

// EncoderConfig describes a client that only sends media and speaks no XMPP.
type EncoderConfig struct {
	Room      string // bare JID
	StreamKey string
	Name      string
	Network   netip.Prefix // see [Session.Network]
	// Audio and Video are the encodings of its sources. Either may be empty.
	Audio, Video  []room.Encoding
	VideoType     room.VideoType
	RareKeyframes bool // see [room.Source]
	// Transport is closed when the encoder is out of the room.
	Transport Transport
	// MaxSilence returns how long the transport must have received nothing for the encoder to count as stopped.
	MaxSilence func() time.Duration
}

// Encoder is an occupant for which the conference speaks XMPP.
type Encoder struct {
	// Receiver takes the encoder's packets, with the payload types and header extensions of [sfu.Config]. Its Closed
	// is not used.
	Receiver TransportReceiver
	// Recorded says that the meeting was being recorded at the join.
	Recorded bool

	published atomic.Bool
	rooms     *Rooms
	cfg       EncoderConfig
	endpoint  room.EndpointID
	jid       string
	result    chan error // of the join
	left      atomic.Bool

	// The rest belongs to the conference's loop.
	conference *Conference
	refusal    error
	sources    []encoderSource
	outdated   bool              // it has connected or was muted
	announced  string            // SourceInfo of its last presence
	codec      sfu.Codec         // of its video, 0 before the first packet
	checked    []room.EndpointID // the later encoders with its key
	namesakeAt time.Time         // when one of them with its name joined, unless it has been heard since
}

// JoinEncoder admits an encoder by the room's rules. The caller must call [Encoder.Leave] unless there is an error.
func (r *Rooms) JoinEncoder(ctx context.Context, cfg EncoderConfig) (*Encoder, error) {
	if cfg.StreamKey == "" {
		return nil, ErrStreamKey
	}
	nick := randomHex(4)
	e := &Encoder{rooms: r, cfg: cfg, endpoint: room.EndpointID(nick), jid: muc.EncoderJID(r.cfg.Domain, cfg.StreamKey, nick), result: make(chan error, 1)}
	err := r.postJoin(encoderSession{Encoder: e}, cfg.Room, func(c *Conference, now time.Time) {
		e.conference = c
		e.answer(c.encoders.join(now, e))
	})
	if err != nil {
		return nil, fmt.Errorf("join as an encoder: %w", err)
	}
	select {
	case err = <-e.result:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		e.Leave()
		return nil, err
	}
	return e, nil
}

// IsPublished reports whether the room has learnt of the encoder's sources. It drops their packets until then.
func (e *Encoder) IsPublished() bool { return e.published.Load() }

// Leave takes the encoder out of the room, if it is still there.
func (e *Encoder) Leave() {
	e.left.Store(true)
	s := encoderSession{Encoder: e}
	e.rooms.postToRoomsOf(e.jid, streamEvent(s, func(c *Conference, now time.Time) { c.sessions.closed(now, s, true) }))
}

func (e *Encoder) answer(err error) {
	select {
	case e.result <- err:
	default:
	}
}

type encoderSession struct {
	gatewaySession
	*Encoder
}

func (s encoderSession) JID() string               { return s.jid }
func (s encoderSession) Endpoint() room.EndpointID { return s.endpoint }
func (s encoderSession) Network() netip.Prefix     { return s.cfg.Network }

func (s encoderSession) Close(string) {
	s.answer(errAborted)
	s.cfg.Transport.Close()
}

// Send notes the refusal of the join and declines the IQs of other occupants. It is called on the loop.
func (s encoderSession) Send(raw []byte) {
	s.conference.declineIQ(s, raw)
	if s.Receiver != nil {
		return
	}
	if st, err := stanza.Parse(raw, stanza.Limits{Bytes: len(raw)}); err == nil && st.Local == "presence" && st.Attr("type") == "error" {
		s.refusal = encoderRefusal(st.Child("*", "error"))
	}
}

func encoderRefusal(stanzaError *stanza.Element) error {
	switch {
	case stanzaError.Child("*", "forbidden") != nil:
		return ErrBanned
	case stanzaError.Child("*", "room-does-not-exist") != nil:
		return ErrNotOpen
	case stanzaError.Child("*", "service-unavailable") != nil:
		return ErrRoomFull
	}
	return ErrStreamKey // an encrypted meeting has none
}

// encoder returns nil for an ordinary participant.
func (p *participant) encoder() *Encoder {
	s, _ := p.session.(encoderSession)
	return s.Encoder
}
