package rtc

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pion/sdp/v3"
	"github.com/pion/webrtc/v4"
)

// Media is what a client offers for audio or for video, or what the node accepts of that.
type Media struct {
	// Codecs are in the client's order of preference, with its payload types, parameters and feedback. An offer has
	// only Opus, VP8, H.264 and AV1, and after them their RTX formats. MimeType is one of pion's constants.
	Codecs []webrtc.RTPCodecParameters
	// Extensions are the URIs of RTP header extensions.
	Extensions []string
	// RIDs are the simulcast encodings that the client sends, in its order.
	RIDs []string

	extensionIDs map[string]uint8 // of the offer, by URI
}

// Select returns the given codecs with their RTX formats, and those of the given extensions that m has.
func (m Media) Select(codecs []webrtc.RTPCodecParameters, extensions ...string) Media {
	selected := Media{Codecs: slices.Clone(codecs), RIDs: m.RIDs, extensionIDs: m.extensionIDs}
	for _, c := range codecs {
		if rtx, ok := m.RTX(c.PayloadType); ok {
			selected.Codecs = append(selected.Codecs, rtx)
		}
	}
	for _, uri := range extensions {
		if slices.Contains(m.Extensions, uri) {
			selected.Extensions = append(selected.Extensions, uri)
		}
	}
	return selected
}

// ExtensionID returns the ID of one of the Extensions, or 0 for any other URI.
func (m Media) ExtensionID(uri string) uint8 {
	if !slices.Contains(m.Extensions, uri) {
		return 0
	}
	return m.extensionIDs[uri]
}

// RTX returns the retransmission format of a payload type.
func (m Media) RTX(of webrtc.PayloadType) (webrtc.RTPCodecParameters, bool) {
	for _, c := range m.Codecs {
		if c.MimeType == webrtc.MimeTypeRTX && Parameter(c, "apt") == strconv.Itoa(int(of)) {
			return c, true
		}
	}
	return webrtc.RTPCodecParameters{}, false
}

// Parameter returns a format parameter of a codec, or "".
func Parameter(c webrtc.RTPCodecParameters, name string) string {
	for parameter := range strings.SplitSeq(c.SDPFmtpLine, ";") {
		if key, value, _ := strings.Cut(strings.TrimSpace(parameter), "="); strings.EqualFold(key, name) {
			return value
		}
	}
	return ""
}

// IsMainAV1 reports whether a codec is AV1 in the main profile, which every AV1 decoder has.
func IsMainAV1(c webrtc.RTPCodecParameters) bool {
	profile := Parameter(c, "profile")
	return c.MimeType == webrtc.MimeTypeAV1 && (profile == "" || profile == "0")
}

func (m Media) register(engine *webrtc.MediaEngine, kind webrtc.RTPCodecType) error {
	for _, c := range m.Codecs {
		if err := engine.RegisterCodec(c, kind); err != nil {
			return err
		}
	}
	for _, uri := range m.Extensions {
		if err := engine.RegisterHeaderExtension(webrtc.RTPHeaderExtensionCapability{URI: uri}, kind); err != nil {
			return err
		}
	}
	return nil
}

// formats are the supported values of rtpmap, by kind.
var formats = map[string]webrtc.RTPCodecCapability{
	"audio opus/48000/2": {MimeType: webrtc.MimeTypeOpus, ClockRate: 48000, Channels: 2},
	"audio opus/48000":   {MimeType: webrtc.MimeTypeOpus, ClockRate: 48000, Channels: 2},
	"video vp8/90000":    {MimeType: webrtc.MimeTypeVP8, ClockRate: 90000},
	"video h264/90000":   {MimeType: webrtc.MimeTypeH264, ClockRate: 90000},
	"video av1/90000":    {MimeType: webrtc.MimeTypeAV1, ClockRate: 90000},
	"video rtx/90000":    {MimeType: webrtc.MimeTypeRTX, ClockRate: 90000},
}

func parseMedia(section *sdp.MediaDescription) Media {
	offered := Media{extensionIDs: make(map[string]uint8)}
	var primary []webrtc.RTPCodecParameters
	for i, format := range section.MediaName.Formats {
		if slices.Contains(section.MediaName.Formats[:i], format) {
			continue
		}
		c, ok := parseCodec(section, format)
		if !ok {
			continue
		}
		offered.Codecs = append(offered.Codecs, c)
		if c.MimeType != webrtc.MimeTypeRTX {
			primary = append(primary, c)
		}
	}
	for _, a := range section.Attributes {
		switch fields := strings.Fields(a.Value); {
		case len(fields) < 2:
		case a.Key == sdp.AttrKeyExtMap:
			number, _, _ := strings.Cut(fields[0], "/")
			if id, err := strconv.ParseUint(number, 10, 8); err == nil {
				offered.Extensions = append(offered.Extensions, fields[1])
				offered.extensionIDs[fields[1]] = uint8(id)
			}
		case a.Key == "rid" && fields[1] == "send":
			offered.RIDs = append(offered.RIDs, fields[0])
		}
	}
	offered.Codecs = offered.Select(primary).Codecs
	return offered
}

func parseCodec(section *sdp.MediaDescription, format string) (c webrtc.RTPCodecParameters, ok bool) {
	payloadType, err := strconv.ParseUint(format, 10, 7)
	if err != nil {
		return c, false
	}
	c.PayloadType = webrtc.PayloadType(payloadType)
	for _, a := range section.Attributes {
		of, value, _ := strings.Cut(a.Value, " ")
		switch {
		case a.Key == "rtpmap" && of == format:
			known := formats[section.MediaName.Media+" "+strings.ToLower(value)]
			c.MimeType = known.MimeType
			c.ClockRate = known.ClockRate
			c.Channels = known.Channels
		case a.Key == "fmtp" && of == format:
			c.SDPFmtpLine = value
		case a.Key == "rtcp-fb" && (of == format || of == "*"):
			kind, parameter, _ := strings.Cut(value, " ")
			c.RTCPFeedback = append(c.RTCPFeedback, webrtc.RTCPFeedback{Type: kind, Parameter: parameter})
		}
	}
	interleaved := c.MimeType == webrtc.MimeTypeH264 && Parameter(c, "packetization-mode") == "2"
	return c, c.MimeType != "" && !interleaved
}
