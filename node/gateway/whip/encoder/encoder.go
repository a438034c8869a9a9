// Package encoder is the part of a conference that speaks for encoders: clients that only send media, and know no XMPP.
//
// An encoder is a [part.Occupant]. The part writes its presence, applies a moderator's mute to its sources, and removes it
// when its stream key is replaced. It is also removed if it stays silent after another encoder with its name has joined
// at any node, because that is its restart.
package encoder

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// The reasons why [Service.Join] refuses.
var (
	ErrStreamKey = errors.New("the meeting has no such stream key")
	ErrBanned    = errors.New("a moderator has banned this stream key")
	ErrNotOpen   = errors.New("the meeting has not begun")
	ErrRoomFull  = errors.New("the room is full")
)

// Config describes a client that only sends media and speaks no XMPP.
type Config struct {
	Room      string // bare JID
	StreamKey string
	Name      string
	Network   netip.Prefix // counts as its address for limits
	// Audio and Video are the encodings of its sources. Either may be empty.
	Audio, Video  []room.Encoding
	VideoType     room.VideoType
	RareKeyframes bool // see [room.Source]
	// Transport is closed when the encoder is out of the room.
	Transport part.SenderTransport
	// MaxSilence returns how long the transport must have received nothing for the encoder to count as stopped.
	MaxSilence func() time.Duration
}

var errClosed = errors.New("the room has ended at this node")

// Service admits encoders to the rooms of a node.
type Service struct {
	Domain string
	Rooms  part.Rooms
	// Stored returns the stored room that holds a name, which is the local part of a JID.
	Stored func(now time.Time, name string) (stored.Room, bool)
}

// Encoder is an encoder's stay in a room.
type Encoder struct {
	// Input takes the encoder's packets.
	Input part.Input
	// Recorded says that the meeting was being recorded at the join.
	Recorded bool

	published atomic.Bool
	cfg       Config
	endpoint  room.EndpointID
	jid       string
	result    chan error // of the join
	post      func(func(time.Time))

	// The rest belongs to the conference's loop.
	occupant   part.Occupant
	state      room.Reader
	sources    []source
	forwarded  []room.Source     // as its presence says
	outdated   bool              // it has connected or was muted
	codec      sfu.Codec         // of its video, 0 before the first packet
	checked    []room.EndpointID // the later encoders with its key
	namesakeAt time.Time         // when one of them with its name joined, unless it has been heard since
}

// Join admits an encoder by the room's rules. The caller must call [Encoder.Leave] unless there is an error.
func (s Service) Join(ctx context.Context, cfg Config) (*Encoder, error) {
	if cfg.StreamKey == "" {
		return nil, ErrStreamKey
	}
	nick := fmt.Sprintf("%08x", rand.Uint32())
	e := &Encoder{
		cfg: cfg, endpoint: room.EndpointID(nick), jid: muc.EncoderJID(s.Domain, cfg.StreamKey, nick),
		result: make(chan error, 1),
	}
	occupant, err := s.Rooms.Enter(cfg.Room, e.occupantConfig(), func(now time.Time, r *part.Room, o part.Occupant) {
		e.occupant = o
		e.state = r.Replica
		e.answer(part.Find[*encoders](r).join(now, e))
	})
	if err != nil {
		return nil, fmt.Errorf("join as an encoder: %w", err)
	}
	e.post = occupant.Post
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

func (e *Encoder) occupantConfig() part.OccupantConfig {
	return part.OccupantConfig{
		Kind: "encoder", Endpoint: e.endpoint, JID: e.jid, Network: e.cfg.Network,
		OnConnected: func() { e.outdated = true },
		OnMute:      e.mute,
		OnClose: func() {
			e.answer(errClosed)
			e.cfg.Transport.Close()
		},
	}
}

// Leave takes the encoder out of the room, if it is still there.
func (e *Encoder) Leave() {
	e.post(func(now time.Time) { e.occupant.Leave(now, muc.ByItself) })
}

// IsPublished reports whether the room has learnt of the encoder's sources. It drops their packets until then.
func (e *Encoder) IsPublished() bool { return e.published.Load() }

func (e *Encoder) answer(err error) {
	select {
	case e.result <- err:
	default:
	}
}

func refusalOf(stanzaError *stanza.Element) error {
	switch {
	case stanzaError == nil:
		return errClosed
	case stanzaError.Child("*", "forbidden") != nil:
		return ErrBanned
	case stanzaError.Child("*", "room-does-not-exist") != nil:
		return ErrNotOpen
	case stanzaError.Child("*", "service-unavailable") != nil:
		return ErrRoomFull
	}
	return ErrStreamKey // an encrypted meeting has none
}
