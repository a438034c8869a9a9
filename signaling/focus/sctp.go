package focus

import "github.com/atoll-mesh/atoll/signaling/stanza"

// dataContentName is the name by which Jitsi's clients recognise the content.
const dataContentName = "data"

// SupportsSCTP reports whether the client has the feature and has not declined an offer of SCTP.
func (p *Participant) SupportsSCTP() bool { return p.has(featureSCTP) && !p.sctpDeclined }

// UsesSCTP reports whether the latest offer, of a session that may have ended since, had the bridge channel on SCTP.
func (p *Participant) UsesSCTP() bool { return p.sctp }

// dataContent returns the content that offers an SCTP association for data channels (XEP-0343).
func dataContent(t Transport) *stanza.Element {
	sctpmap := stanza.New(nsSCTP, "sctpmap", "number", "5000", "protocol", "webrtc-datachannel", "streams", "1024")
	return stanza.New(nsJingle, "content", "creator", "initiator", "name", dataContentName, "senders", "both").
		With(stanza.New(nsRTP, "description", "media", "application"), t.element(0).With(sctpmap))
}

// acceptsSCTP reports whether an answer accepts the content of dataContent.
func acceptsSCTP(jingle *stanza.Element) bool {
	for _, content := range jingle.Children {
		if content.Is(nsJingle, "content") && content.Attr("name") == dataContentName {
			return content.Attr("senders") != "rejected"
		}
	}
	return false
}
