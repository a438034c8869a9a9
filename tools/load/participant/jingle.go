package participant

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsJingle    = "urn:xmpp:jingle:1"
	nsRTP       = "urn:xmpp:jingle:apps:rtp:1"
	nsICE       = "urn:xmpp:jingle:transports:ice-udp:1"
	nsDTLS      = "urn:xmpp:jingle:apps:dtls:0"
	nsSource    = "urn:xmpp:jingle:apps:rtp:ssma:0"
	nsFeedback  = "urn:xmpp:jingle:apps:rtp:rtcp-fb:0"
	nsExtension = "urn:xmpp:jingle:apps:rtp:rtp-hdrext:0"
	nsColibri   = "http://jitsi.org/protocol/colibri"
	nsFocus     = "http://jitsi.org/protocol/focus"
	nsDisco     = "http://jabber.org/protocol/disco#info"
	nsCaps      = "http://jabber.org/protocol/caps"
	capsNode    = "https://jitsi.org/jitsi-meet"

	extSendTime    = "http://www.webrtc.org/experiments/rtp-hdrext/abs-send-time"
	extTransportCC = "http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01"

	payloadOpus = 111
	payloadVP8  = 100
	payloadRTX  = 96
)

// offer is a parsed session-initiate or transport-info.
type offer struct {
	sid           string
	initiator     string
	bridgeSession string
	remote        Remote
	webSocket     string
	sctp          bool
	dtx           bool
	socket        string                    // of the node that a restart goes to
	armed         bool                      // it names a standby
	standby       string                    // URL
	restart       string                    // ice-generation; "" unless it is a restart
	payloads      map[string]map[int]string // content name -> payload type -> codec name
}

func parseOffer(jingle *stanza.Element) (offer, error) {
	o := offer{sid: jingle.Attr("sid"), initiator: jingle.Attr("initiator"), payloads: make(map[string]map[int]string)}
	if s := jingle.Child(nsFocus, "bridge-session"); s != nil {
		o.bridgeSession = s.Attr("id")
	}
	for _, content := range jingle.Children {
		if content.Local != "content" {
			continue
		}
		name := content.Attr("name")
		if d := content.Child(nsRTP, "description"); d != nil {
			o.payloads[name] = make(map[int]string)
			for _, pt := range d.Children {
				if pt.Local == "payload-type" {
					var id int
					if _, err := fmt.Sscan(pt.Attr("id"), &id); err != nil {
						return o, fmt.Errorf("payload type %q: %w", pt.Attr("id"), err)
					}
					o.payloads[name][id] = pt.Attr("name")
					o.dtx = o.dtx || slices.ContainsFunc(pt.Children, enablesDTX)
				}
			}
		}
		t := content.Child(nsICE, "transport")
		if t == nil {
			return o, fmt.Errorf("content %s has no transport with its own xmlns", name)
		}
		o.restart = t.Attr("ice-generation")
		if s := t.Child("urn:atoll:move:0", "socket"); s != nil {
			o.socket = s.Attr("url")
		}
		if s := t.Child(nsStandby, "standby"); s != nil {
			o.armed, o.standby = true, s.Attr("url")
		}
		f := t.Child(nsDTLS, "fingerprint")
		if f == nil && o.restart != "" {
			f = &stanza.Element{} // the DTLS association is kept
		}
		if f == nil {
			return o, fmt.Errorf("content %s has no fingerprint", name)
		}
		o.remote = Remote{Ufrag: t.Attr("ufrag"), Pwd: t.Attr("pwd"), Fingerprint: strings.TrimSpace(f.Text)}
		o.sctp = o.sctp || name == "data" && t.Child(nsSCTP, "sctpmap") != nil
		if ws := t.Child(nsColibri, "web-socket"); ws != nil {
			o.webSocket = ws.Attr("url")
		}
		for _, c := range t.Children {
			if c.Local == "candidate" && c.Attr("protocol") == "udp" {
				o.remote.Candidates = append(o.remote.Candidates, fmt.Sprintf("%s %s udp %s %s %s typ %s",
					c.Attr("foundation"), c.Attr("component"), c.Attr("priority"), c.Attr("ip"), c.Attr("port"), c.Attr("type")))
			}
		}
	}
	if o.sid == "" || o.remote.Ufrag == "" {
		return o, fmt.Errorf("offer without sid or transport")
	}
	return o, nil
}

func enablesDTX(parameter *stanza.Element) bool {
	return parameter.Attr("name") == "usedtx" && parameter.Attr("value") == "1"
}

// DTX reports whether the offer asks for discontinuous transmission of Opus (RFC 7587 6.1).
func (p *Participant) DTX() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lastOffer.dtx
}

// SSRCs are those that a participant sends on. Video has one entry per encoding.
type SSRCs struct {
	Audio uint32
	Video []uint32
	RTX   []uint32 // one per entry of Video
}

func (p *Participant) acceptXML(o offer, t *Transport) (string, error) {
	ufrag, pwd, fingerprint, err := t.Local()
	if err != nil {
		return "", err
	}
	ep := p.Endpoint()
	transport := fmt.Sprintf(`<transport pwd="%s" ufrag="%s" xmlns="%s"><fingerprint hash="sha-256" setup="active" xmlns="%s">%s</fingerprint></transport>`,
		pwd, ufrag, nsICE, nsDTLS, fingerprint)
	var b strings.Builder
	fmt.Fprintf(&b, `<jingle action="session-accept" initiator="%s" responder="%s" sid="%s" xmlns="%s">`, o.initiator, p.stream.JID, o.sid, nsJingle)
	b.WriteString(`<group semantics="BUNDLE" xmlns="urn:xmpp:jingle:apps:grouping:0"><content name="audio"/><content name="video"/></group>`)
	fmt.Fprintf(&b, `<content creator="responder" name="audio" senders="both"><description media="audio" xmlns="%s"><payload-type channels="2" clockrate="48000" id="%d" name="opus">%s</payload-type>%s%s`,
		nsRTP, payloadOpus, feedback("transport-cc", ""), extension(1, "urn:ietf:params:rtp-hdrext:ssrc-audio-level"), extension(5, extTransportCC))
	if p.cfg.SSRCs.Audio != 0 {
		b.WriteString(source(p.cfg.SSRCs.Audio, ep+"-a0", "", ep+"-audio-0-1 "+ep+"-a"))
	}
	fmt.Fprintf(&b, `<rtcp-mux/></description>%s</content>`, transport)
	fmt.Fprintf(&b, `<content creator="responder" name="video" senders="both"><description media="video" xmlns="%s"><payload-type clockrate="90000" id="%d" name="VP8">%s%s%s%s</payload-type><payload-type clockrate="90000" id="%d" name="rtx"><parameter name="apt" value="%d"/></payload-type>%s%s`,
		nsRTP, payloadVP8, feedback("ccm", "fir"), feedback("nack", ""), feedback("nack", "pli"), feedback("transport-cc", ""),
		payloadRTX, payloadVP8, extension(3, extSendTime), extension(5, extTransportCC))
	b.WriteString(p.videoSources(ep + "-v0"))
	fmt.Fprintf(&b, `<rtcp-mux/></description>%s</content>`, transport)
	if o.sctp && p.cfg.NoWebSocket {
		sctpmap := `<sctpmap number="5000" protocol="webrtc-datachannel" streams="0" xmlns="` + nsSCTP + `"/>`
		fmt.Fprintf(&b, `<content creator="responder" name="data">%s</content>`, strings.Replace(transport, "<fingerprint", sctpmap+"<fingerprint", 1))
	}
	b.WriteString(`</jingle>`)
	return b.String(), nil
}

func (p *Participant) videoSources(name string) string {
	var b strings.Builder
	ep := p.Endpoint()
	s := p.cfg.SSRCs
	for i, ssrc := range s.Video {
		b.WriteString(source(ssrc, name, "camera", ep+"-video-0-1 "+ep+"-v"))
		b.WriteString(source(s.RTX[i], name, "camera", ep+"-video-0-1 "+ep+"-v"))
	}
	for i, ssrc := range s.Video {
		fmt.Fprintf(&b, `<ssrc-group semantics="FID" xmlns="%s"><source ssrc="%d"/><source ssrc="%d"/></ssrc-group>`, nsSource, ssrc, s.RTX[i])
	}
	if len(s.Video) > 1 {
		fmt.Fprintf(&b, `<ssrc-group semantics="SIM" xmlns="%s">`, nsSource)
		for _, ssrc := range s.Video {
			fmt.Fprintf(&b, `<source ssrc="%d"/>`, ssrc)
		}
		b.WriteString(`</ssrc-group>`)
	}
	return b.String()
}

// screenJingle returns the source-add or source-remove of the participant's screen.
func (p *Participant) screenJingle(action string, ssrc, rtx uint32) string {
	p.mu.Lock()
	o := p.lastOffer
	p.mu.Unlock()
	name, msid := p.Endpoint()+"-v1", p.Endpoint()+"-video-1-1 "+p.Endpoint()+"-screen"
	return fmt.Sprintf(
		`<jingle action="%s" initiator="%s" sid="%s" xmlns="%s"><content creator="responder" name="video"><description media="video" xmlns="%s">%s%s<ssrc-group semantics="FID" xmlns="%s"><source ssrc="%d"/><source ssrc="%d"/></ssrc-group></description></content></jingle>`,
		action, o.initiator, o.sid, nsJingle, nsRTP, source(ssrc, name, "desktop", msid), source(rtx, name, "desktop", msid), nsSource, ssrc, rtx)
}

// SignalScreen adds or removes the source of the participant's screen, without waiting for the answer.
func (p *Participant) SignalScreen(shared bool, ssrc, rtx uint32) {
	action := "source-remove"
	if shared {
		action = "source-add"
	}
	p.stream.Send(fmt.Sprintf(`<iq id="%s" to="%s/focus" type="set" xmlns="jabber:client">%s</iq>`, p.stream.NewID(), p.RoomJID(), p.screenJingle(action, ssrc, rtx)))
}

// Share announces a screen source with the given SSRCs, and waits until the node has accepted it.
func (p *Participant) Share(ctx context.Context, ssrc, rtx uint32) error {
	name := p.Endpoint() + "-v1"
	answer, err := p.stream.Request(ctx, p.RoomJID()+"/focus", "set", p.screenJingle("source-add", ssrc, rtx))
	if err != nil {
		return err
	}
	if answer.Attr("type") != "result" {
		return fmt.Errorf("share the screen: answer is %s", answer.Raw)
	}
	info := strings.TrimSuffix(p.sourceInfo(), "}")
	if info == "" {
		info = "{"
	} else {
		info += ","
	}
	p.SendPresence(info + fmt.Sprintf(`"%s":{"muted":false,"videoType":"desktop"}}`, name))
	return p.Bridge(map[string]any{"colibriClass": "SourceVideoTypeMessage", "sourceName": name, "videoType": "desktop"})
}

func feedback(kind, subtype string) string {
	if subtype != "" {
		subtype = ` subtype="` + subtype + `"`
	}
	return `<rtcp-fb type="` + kind + `"` + subtype + ` xmlns="` + nsFeedback + `"/>`
}

func extension(id int, uri string) string {
	return fmt.Sprintf(`<rtp-hdrext id="%d" uri="%s" xmlns="%s"/>`, id, uri, nsExtension)
}

func source(ssrc uint32, name, videoType, msid string) string {
	if videoType != "" {
		videoType = ` videoType="` + videoType + `"`
	}
	return fmt.Sprintf(`<source name="%s" ssrc="%d"%s xmlns="%s"><parameter name="msid" value="%s"/></source>`, name, ssrc, videoType, nsSource, msid)
}
