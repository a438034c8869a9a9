package focus

import "github.com/atoll-mesh/atoll/signaling/stanza"

// offer returns the children of a session-initiate's jingle element for a client with the given features.
func offer(t Transport, has func(feature string) bool, codecs []Codec, dtx bool) []*stanza.Element {
	group := stanza.New(nsGrouping, "group", "semantics", "BUNDLE")
	var all []*stanza.Element
	add := func(media string, payloads []payload, extensions []extension, ssrc uint32) {
		description := stanza.New(nsRTP, "description", "media", media)
		for _, p := range payloads {
			description.With(p.element())
		}
		for _, x := range extensions {
			description.With(x.element())
		}
		if ssrc != 0 {
			description.With(rtcpSource(media, ssrc))
		}
		description.With(stanza.New(nsHeader, "extmap-allow-mixed"), stanza.New(nsRTP, "rtcp-mux"))
		all = append(all, stanza.New(nsJingle, "content", "creator", "initiator", "name", media, "senders", "both").
			With(description, t.element(0)))
		group.With(stanza.New(nsGrouping, "content", "name", media))
	}
	if has(featureAudio) {
		add("audio", audioPayload(dtx), audioExtensions, t.AudioSSRC)
	}
	if has(featureVideo) {
		feedback := videoFeedback
		if has(featureREMB) && !has(featureTCC) {
			feedback = rembFeedback
		}
		add("video", videoPayload(codecs, feedback), videoExtensions(codecs), t.VideoSSRC)
	}
	if t.SCTP {
		all = append(all, dataContent(t))
		group.With(stanza.New(nsGrouping, "content", "name", dataContentName))
	}
	return append(all, group, stanza.New(nsFocus, "bridge-session", "id", t.BridgeSession, "region", t.Region))
}

// rtcpSource returns the source from which the node sends RTCP reports.
func rtcpSource(media string, ssrc uint32) *stanza.Element {
	return stanza.New(nsSource, "source", "name", "jvb-"+media[:1]+"0", "ssrc", decimal(ssrc)).With(
		stanza.New(nsSource, "parameter", "name", "msid", "value", "mixedmslabel mixedlabel"+media+"0"),
		stanza.New(nsJitmeet, "ssrc-info", "owner", "jvb"))
}
