// Package whep admits viewers by the WebRTC-HTTP Egress Protocol (draft-ietf-wish-whep). It is a driver on pion/webrtc
// between package rtc, which speaks HTTP, and package audience, which decides what is sent.
//
// The URL has the room's name, or the alias in a stored room's link for viewers.
//
// The bearer token is the viewer key, the room's password, a login token, or a login token and one of the former with
// "~" between them. A password may be percent-encoded, and a [webcast.Pass] stands for the key.
// An offer is refused with
//
//	401  without the key of a locked room
//	401  and scope="login" in the challenge: without a login where guests may not enter, or with an invalid one
//	403  for a user whom the login rules or a ban keep out, and for an encrypted meeting
//	409  and Retry-After while there is no broadcast; a room that does not exist gets the same answer
//	410  for a link that is no longer valid
//	422  for video in none of VP8, AV1 and H.264 with packetization mode 1
//	429  and Retry-After after too many wrong passwords
//
// The answer has Opus, and each of these video codecs that the offer has, since the stage may change from one to another.
// There are no counter-offers. A session ends when its admission is revoked, and when the node has been drained.
//
// With ?channel=1, a section for data channels that follows the media is accepted too. The session then has one
// negotiated channel with the id 0, which package backchannel serves.
package whep

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"

	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/media/broadcast"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// Rooms are the conferences of this node.
type Rooms interface {
	Watch(ctx context.Context, jid string, v broadcast.Viewer) (*broadcast.Admission, error)
}

// Login verifies tokens.
type Login interface {
	Identify(ctx context.Context, token string) (person string, err error)
}

// Service accepts the sessions of an endpoint.
type Service struct {
	Rooms Rooms
	Login Login
	// Drained is closed when viewers should go to other nodes.
	Drained <-chan struct{}
}

// Accept is an endpoint's [rtc.EndpointConfig].Accept.
func (s Service) Accept(ctx context.Context, session *rtc.Session) error {
	audio, video, err := selectMedia(session.Offer)
	if err != nil {
		return err
	}
	token, secret := splitBearer(session.Token)
	person, err := s.Login.Identify(ctx, token)
	if err != nil {
		return askForLogin(ctx, "the login token is not valid")
	}
	admission, err := s.Rooms.Watch(ctx, session.Room, broadcast.Viewer{Person: person, Secret: secret, Network: session.Network()})
	if err != nil {
		return refusalOf(ctx, err, person)
	}
	p, err := newPlayer(session, audio, video)
	if err != nil {
		admission.Release()
		return err
	}
	go p.serve(admission, s.Drained)
	return nil
}

// withLogin matches a JWT, which session tokens are too, and what follows it.
var withLogin = regexp.MustCompile(`^(eyJ[\w-]*\.[\w-]+\.[\w-]*)(?:~(.*))?$`)

func splitBearer(bearer string) (token, secret string) {
	secret = bearer
	if m := withLogin.FindStringSubmatch(bearer); m != nil {
		token, secret = m[1], m[2]
	}
	if decoded, err := url.PathUnescape(secret); err == nil {
		secret = decoded
	}
	return token, secret
}

func refusalOf(ctx context.Context, err error, person string) error {
	switch {
	case errors.Is(err, broadcast.ErrLogin) && person == "":
		return askForLogin(ctx, "the broadcast needs a login")
	case errors.Is(err, broadcast.ErrLogin):
		return rtc.Refuse(http.StatusForbidden, broadcast.ErrLogin.Error())
	case errors.Is(err, broadcast.ErrEncrypted):
		return rtc.Refuse(http.StatusForbidden, broadcast.ErrEncrypted.Error())
	case errors.Is(err, broadcast.ErrThrottled):
		return rtc.Refuse(http.StatusTooManyRequests, broadcast.ErrThrottled.Error())
	case errors.Is(err, webcast.ErrViewerKey):
		return rtc.Refuse(http.StatusUnauthorized, webcast.ErrViewerKey.Error())
	case errors.Is(err, broadcast.ErrRetired):
		return rtc.Refuse(http.StatusGone, broadcast.ErrRetired.Error())
	case errors.Is(err, webcast.ErrOff):
		return rtc.Refuse(http.StatusConflict, webcast.ErrOff.Error())
	}
	return err
}
