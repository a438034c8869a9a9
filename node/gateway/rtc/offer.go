package rtc

import (
	"slices"
	"strings"

	"github.com/pion/sdp/v3"
)

const (
	maxSections = 8
	// The cost of a section, here and in pion, is the product of its formats and its attributes.
	maxFormats          = 128
	maxAttributes       = 1024
	maxWildcardFeedback = 16 // each is copied to every format
)

// Offer is a valid offer with at most one section of audio and one of video. Other sections, such as a data channel,
// are rejected in the answer, unless the endpoint wants one.
type Offer struct {
	// Audio and Video have no codecs if the offer has no such section.
	Audio, Video Media
	// HasData says that a section for data channels is accepted.
	HasData bool

	ufrag      string
	normalized string                  // what pion gets
	rejected   []*sdp.MediaDescription // by position in the offer; nil for a section that pion answers
}

// ParseOffer validates an offer. Its error is an [Error].
func ParseOffer(text string, direction Direction) (*Offer, error) {
	return parseOffer(text, direction, false)
}

func parseOffer(text string, direction Direction, wantsData bool) (*Offer, error) {
	var d sdp.SessionDescription
	if err := d.UnmarshalString(strings.TrimSpace(text) + "\r\n"); err != nil || len(d.MediaDescriptions) == 0 {
		return nil, badRequest("want an SDP offer with a media section")
	}
	if len(d.MediaDescriptions) > maxSections {
		return nil, unprocessable("the offer has too many media sections")
	}
	transport, err := transportOf(&d)
	if err != nil {
		return nil, err
	}
	o := &Offer{ufrag: transport[0].Value, rejected: make([]*sdp.MediaDescription, len(d.MediaDescriptions))}
	var kept []*sdp.MediaDescription
	var mids []string
	for i, m := range d.MediaDescriptions {
		mid, _ := m.Attribute(sdp.AttrKeyMID)
		if mid == "" || strings.Contains(mid, " ") || slices.Contains(mids, mid) {
			return nil, badRequest("each media section needs a mid of its own")
		}
		if wantsData && !o.HasData && len(kept) > 0 && isData(m) && slices.Contains(bundleOf(&d), mid) {
			m.MediaName.Port = sdp.RangedPort{Value: 9}
			m.Attributes = append(slices.DeleteFunc(m.Attributes, isReplaced), transport...)
			o.HasData = true
			kept = append(kept, m)
			mids = append(mids, mid)
			continue
		}
		if !isActive(&d, m) {
			o.rejected[i] = rejection(m, mid)
			continue
		}
		if err := o.addSection(&d, m, direction); err != nil {
			return nil, err
		}
		m.MediaName.Port = sdp.RangedPort{Value: 9}
		m.Attributes = append(slices.DeleteFunc(m.Attributes, isReplaced), transport...)
		m.WithPropertyAttribute(direction.offered())
		kept, mids = append(kept, m), append(mids, mid)
	}
	if len(kept) == 0 {
		return nil, unprocessable("the offer has neither audio nor video")
	}
	if group := bundleOf(&d); len(mids) > 1 && slices.ContainsFunc(mids, func(mid string) bool { return !slices.Contains(group, mid) }) {
		return nil, unprocessable("audio and video must be in one BUNDLE group")
	}
	d.MediaDescriptions = kept
	d.Attributes = slices.DeleteFunc(d.Attributes, isReplaced)
	d.WithValueAttribute(sdp.AttrKeyGroup, "BUNDLE "+strings.Join(mids, " "))
	normalized, err := d.Marshal()
	if err != nil {
		return nil, badRequest("want an SDP offer")
	}
	o.normalized = string(normalized)
	return o, nil
}

func (o *Offer) addSection(d *sdp.SessionDescription, m *sdp.MediaDescription, direction Direction) error {
	kind, media := m.MediaName.Media, &o.Audio
	if kind == "video" {
		media = &o.Video
	}
	if len(media.Codecs) > 0 {
		return unprocessable("the offer has more than one section of " + kind)
	}
	if got := directionOf(d, m); got != direction.offered() && got != sdp.AttrKeySendRecv {
		return unprocessable("the " + kind + " must be " + direction.offered())
	}
	if isOversized(m) {
		return unprocessable("the " + kind + " has too many formats or attributes")
	}
	*media = parseMedia(m)
	if len(media.Codecs) == 0 {
		return unprocessable("the " + kind + " has no supported codec: want Opus, and VP8, H.264 or AV1")
	}
	return nil
}

func isOversized(m *sdp.MediaDescription) bool {
	wildcards := 0
	for _, a := range m.Attributes {
		if a.Key == "rtcp-fb" && strings.HasPrefix(a.Value, "*") {
			wildcards++
		}
	}
	return len(m.MediaName.Formats) > maxFormats || len(m.Attributes) > maxAttributes || wildcards > maxWildcardFeedback
}

// offered returns the direction attribute of a client.
func (d Direction) offered() string {
	if d == Ingest {
		return sdp.AttrKeySendOnly
	}
	return sdp.AttrKeyRecvOnly
}

var directions = []string{sdp.AttrKeySendOnly, sdp.AttrKeyRecvOnly, sdp.AttrKeySendRecv, sdp.AttrKeyInactive}

func directionOf(d *sdp.SessionDescription, m *sdp.MediaDescription) string {
	for _, a := range slices.Concat(m.Attributes, d.Attributes) {
		if slices.Contains(directions, a.Key) {
			return a.Key
		}
	}
	return sdp.AttrKeySendRecv
}

func isActive(d *sdp.SessionDescription, m *sdp.MediaDescription) bool {
	_, bundleOnly := m.Attribute("bundle-only")
	kind := m.MediaName.Media
	return (kind == "audio" || kind == "video") && (m.MediaName.Port.Value != 0 || bundleOnly) && directionOf(d, m) != sdp.AttrKeyInactive
}

func isData(m *sdp.MediaDescription) bool {
	_, bundleOnly := m.Attribute("bundle-only")
	name := m.MediaName
	return name.Media == "application" && slices.Equal(name.Formats, []string{"webrtc-datachannel"}) && (name.Port.Value != 0 || bundleOnly) && !isOversized(m)
}

// isReplaced reports whether pion gets an attribute in another form, or not at all.
func isReplaced(a sdp.Attribute) bool {
	switch a.Key {
	case "ice-ufrag", "ice-pwd", "fingerprint", "setup", "rtcp-mux", "group", "bundle-only", "ice-lite", "candidate", "end-of-candidates":
		return true
	}
	return slices.Contains(directions, a.Key)
}

func bundleOf(d *sdp.SessionDescription) (mids []string) {
	for _, a := range d.Attributes {
		if group, ok := strings.CutPrefix(a.Value, "BUNDLE "); ok && a.Key == sdp.AttrKeyGroup {
			return strings.Fields(group)
		}
	}
	return nil
}

// transportOf returns the attributes of the bundled transport (RFC 9143 7.2), with ice-ufrag first.
func transportOf(d *sdp.SessionDescription) ([]sdp.Attribute, error) {
	tagged, group := d.MediaDescriptions[0], bundleOf(d)
	muxed := false
	for _, m := range d.MediaDescriptions {
		if mid, _ := m.Attribute(sdp.AttrKeyMID); len(group) > 0 && mid == group[0] {
			tagged = m
		}
		_, has := m.Attribute(sdp.AttrKeyRTCPMux)
		muxed = muxed || has
	}
	all := slices.Concat(tagged.Attributes, d.Attributes)
	var transport []sdp.Attribute
	for _, key := range []string{"ice-ufrag", "ice-pwd", "fingerprint", "setup"} {
		i := slices.IndexFunc(all, func(a sdp.Attribute) bool { return a.Key == key && a.Value != "" })
		if i < 0 || key == "fingerprint" && len(strings.Fields(all[i].Value)) != 2 {
			return nil, badRequest("the offer has no valid " + key)
		}
		transport = append(transport, all[i])
	}
	if !muxed {
		return nil, unprocessable("the offer must have rtcp-mux")
	}
	return append(transport, sdp.NewPropertyAttribute(sdp.AttrKeyRTCPMux)), nil
}

// rejection returns the answer to a section that is not used (RFC 3264 6).
func rejection(m *sdp.MediaDescription, mid string) *sdp.MediaDescription {
	name := m.MediaName
	name.Port = sdp.RangedPort{}
	return &sdp.MediaDescription{
		MediaName:             name,
		ConnectionInformation: &sdp.ConnectionInformation{NetworkType: "IN", AddressType: "IP4", Address: &sdp.Address{Address: "0.0.0.0"}},
		Attributes:            []sdp.Attribute{sdp.NewAttribute(sdp.AttrKeyMID, mid)},
	}
}
