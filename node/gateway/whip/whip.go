// Package whip admits encoders (RFC 9725) and passes their media to a conference. HTTP, SDP and the PeerConnection are
// those of node/gateway/rtc; the room's rules are applied by package encoder.
//
// The bearer token is the meeting's stream key. The URL may have the parameters name, for the encoder's display name,
// and video: camera, or screen to stay on stage. Video without audio is a screen by default, because it could not
// reach the stage by speaking.
//
// # Media
//
// The answer has Opus and one video codec: the first that the encoder offers, or VP8 if the meeting is being recorded.
// AV1, which not every receiver decodes, is taken only if there is no other. It needs no dependency descriptor.
// Simulcast has up to four RIDs, which the SFU orders by their heights.
//
// Packets bypass pion's tracks. They are translated into what a Jitsi client would have sent, so the SFU treats them
// like any others and produces NACKs, PLIs, receiver reports and TWCC feedback, which are translated back. What an
// encoder lacks is supplied: audio levels by decoding the audio, and TWCC sequence numbers, without which the
// receivers' bandwidth could not be estimated. The video of any sender but a browser counts as having rare keyframes, so
// the SFU repairs its outages, and its first packets wait until the room knows its sources.
package whip

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/pion/sdp/v3"
	"github.com/pion/webrtc/v4"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/gateway/whip/encoder"
)

const (
	// MaxEncoders bounds the sessions at one node.
	MaxEncoders = 500

	defaultName   = "Encoder"
	maxNameLength = 50 // characters
	maxRIDs       = 4
)

// Service admits encoders to the rooms of a node.
type Service struct {
	Encoders encoder.Service
	// Draining disconnects the encoders when it is closed. They cannot be moved, but many reconnect.
	Draining <-chan struct{}
}

// Accept is the Accept function of an [rtc.Endpoint].
func (sv Service) Accept(ctx context.Context, s *rtc.Session) error {
	cfg, err := describe(s)
	if err != nil {
		return err
	}
	t := newTransport(s)
	cfg.Transport = t
	cfg.Audio = t.translator.encodings(room.Audio)
	cfg.Video = t.translator.encodings(room.Video)
	cfg.MaxSilence = t.maxSilence
	e, err := sv.Encoders.Join(ctx, cfg)
	if err != nil {
		return refusal(err)
	}
	audio := s.Offer.Audio.Select(s.Offer.Audio.Codecs[:min(1, len(s.Offer.Audio.Codecs))], sdp.AudioLevelURI, sdp.TransportCCURI, sdp.SDESMidURI)
	video := s.Offer.Video.Select(chooseVideo(s.Offer.Video.Codecs, e.Recorded),
		sdp.TransportCCURI, sdp.SDESMidURI, sdp.SDESRTPStreamIDURI, sdp.SDESRepairRTPStreamIDURI)
	limitFeedback(audio, webrtc.TypeRTCPFBTransportCC, webrtc.TypeRTCPFBNACK)
	limitFeedback(video, webrtc.TypeRTCPFBTransportCC, webrtc.TypeRTCPFBNACK)
	t.translator.negotiate(audio, video)
	t.receiver = e.Input
	if cfg.RareKeyframes {
		t.isPublished = e.IsPublished
	}
	s.SetTap(t)
	pc, err := s.NewPeerConnection(audio, video, nil)
	if err != nil {
		e.Leave()
		return err
	}
	t.pc.Store(pc)
	go func() {
		defer e.Leave()
		t.run(sv.Draining)
	}()
	return nil
}

// describe returns what the request says of the encoder.
func describe(s *rtc.Session) (encoder.Config, error) {
	name := cmp.Or(strings.TrimSpace(s.Query.Get("name")), defaultName)
	cfg := encoder.Config{Room: s.Room, StreamKey: s.Token, Name: name, Network: s.Network(), VideoType: room.Camera}
	cfg.RareKeyframes = !isBrowser(s.Offer.Video)
	if !utf8.ValidString(name) || utf8.RuneCountInString(name) > maxNameLength || strings.ContainsFunc(name, isUnprintable) {
		return cfg, rtc.Refuse(http.StatusBadRequest, "name: want at most 50 printable characters")
	}
	switch video := s.Query.Get("video"); {
	case video == "screen", video == "" && len(s.Offer.Audio.Codecs) == 0:
		cfg.VideoType = room.Desktop
	case video != "camera" && video != "":
		return cfg, rtc.Refuse(http.StatusBadRequest, "video: want camera or screen")
	}
	if len(s.Offer.Video.RIDs) > maxRIDs {
		return cfg, rtc.Refuse(http.StatusUnprocessableEntity, "the video has more than four simulcast encodings")
	}
	return cfg, nil
}

// isBrowser reports whether the video comes from a browser's WebRTC stack, which controls its encoder. That others
// offer PLI means nothing: OBS does, and ignores it. Browsers are known by the extensions of their congestion control.
func isBrowser(video rtc.Media) bool {
	return slices.Contains(video.Extensions, sdp.ABSSendTimeURI) && slices.Contains(video.Extensions, sdp.TransportCCURI)
}

// isUnprintable lets joiners pass, which some scripts and emoji need.
func isUnprintable(r rune) bool { return !unicode.IsGraphic(r) && !unicode.Is(unicode.Join_Control, r) }

func refusal(err error) error {
	switch {
	case errors.Is(err, encoder.ErrStreamKey):
		return rtc.Refuse(http.StatusUnauthorized, "want the stream key of a running meeting as the bearer token")
	case errors.Is(err, encoder.ErrBanned):
		return rtc.Refuse(http.StatusForbidden, err.Error())
	case errors.Is(err, encoder.ErrNotOpen):
		return rtc.Refuse(http.StatusConflict, err.Error())
	case errors.Is(err, encoder.ErrRoomFull):
		return rtc.Refuse(http.StatusServiceUnavailable, err.Error())
	}
	return err
}

// chooseVideo returns the one codec to answer, or none if there is no video.
func chooseVideo(offered []webrtc.RTPCodecParameters, recorded bool) []webrtc.RTPCodecParameters {
	if len(offered) == 0 {
		return nil
	}
	preferred := offered[max(slices.IndexFunc(offered, func(c webrtc.RTPCodecParameters) bool {
		return c.MimeType == webrtc.MimeTypeVP8 || c.MimeType == webrtc.MimeTypeH264
	}), 0)].MimeType
	rank := func(c webrtc.RTPCodecParameters) int {
		switch {
		case recorded && c.MimeType == webrtc.MimeTypeVP8:
			return 0
		case c.MimeType != preferred:
			return 4
		case rtc.IsMainAV1(c):
			return 1
		case rtc.Parameter(c, "packetization-mode") != "1":
			return 3
		case !strings.HasPrefix(rtc.Parameter(c, "profile-level-id"), "42"): // receivers are promised the baseline profile
			return 2
		}
		return 1
	}
	return []webrtc.RTPCodecParameters{slices.MinFunc(offered, func(a, b webrtc.RTPCodecParameters) int { return cmp.Compare(rank(a), rank(b)) })}
}

// limitFeedback removes the kinds of feedback that the SFU does not send.
func limitFeedback(m rtc.Media, kinds ...string) {
	for i := range m.Codecs {
		c := &m.Codecs[i]
		c.RTCPFeedback = slices.DeleteFunc(slices.Clone(c.RTCPFeedback), func(f webrtc.RTCPFeedback) bool { return !slices.Contains(kinds, f.Type) })
	}
}
