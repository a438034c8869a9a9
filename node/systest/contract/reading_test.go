package contract

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// reader reads what one client is sent by the rules of lib-jitsi-meet. An error is something over which that client throws, or which it
// drops without a word.
type reader struct {
	mu         sync.Mutex // what is sent and what comes are of two goroutines
	counting   bool       // stream management is on
	sent       uint64     // stanzas of the client since then
	acked      uint64     // the last counter of the node
	iceServers []string
	forger     bool // it sends what no stock client does, and may be refused
}

// wrote takes note of what the client sent.
func (r *reader) wrote(message string) {
	el, err := stanza.Parse([]byte(message), limits)
	if err != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case el.Local == "enable":
		r.counting, r.sent, r.acked = true, 0, 0
	case r.counting && (el.Local == "iq" || el.Local == "message" || el.Local == "presence"):
		r.sent++
	}
}

func (r *reader) read(message string) error {
	el, err := stanza.Parse([]byte(message), limits)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := givesUp(el); err != nil && !r.forger {
		return err
	}
	if el.Is("urn:xmpp:sm:3", "a") || el.Is("urn:xmpp:sm:3", "resumed") {
		return r.count(el.Attr("h"))
	}
	if services := el.Child("urn:xmpp:extdisco:2", "services"); services != nil {
		return r.services(services)
	}
	if jingle := el.Child("urn:xmpp:jingle:1", "jingle"); jingle != nil {
		for _, content := range jingle.Children {
			if t := content.Child("urn:xmpp:jingle:transports:ice-udp:1", "transport"); t != nil {
				if err := transport(t); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// givesUp returns an error where an answer is the end of a meeting, or of the way into it: ChatRoom.onPresenceError, moderator.js and
// Strophe's _checkStreamError. A question to the user is none.
func givesUp(el *stanza.Element) error {
	const errorsNS = "urn:ietf:params:xml:ns:xmpp-stanzas"
	refused := el.Child("jabber:client", "error")
	is := func(conditions ...string) bool {
		return refused != nil && slices.ContainsFunc(conditions, func(c string) bool { return refused.Child(errorsNS, c) != nil })
	}
	switch {
	case el.Is("http://etherx.jabber.org/streams", "error"):
		return errors.New("the connection fails")
	case el.Local == "presence" && el.Attr("type") == "error" && !is("not-authorized", "registration-required"):
		return errors.New("the conference fails")
	case el.Local == "iq" && strings.HasPrefix(el.Attr("from"), "focus.") && refused != nil && !is("not-authorized", "not-acceptable"):
		return errors.New("the conference request fails")
	}
	if c := el.Child("http://jitsi.org/protocol/focus", "conference"); c != nil {
		properties := map[string]any{}
		for _, p := range c.Children {
			properties[p.Attr("name")] = p.Attr("value")
		}
		return conference(conferenceAnswer{c.Attr("ready") == "true", c.Attr("focusjid"), c.Attr("vnode"), properties})
	}
	return nil
}

// conferenceAnswer is the answer to a conference request over HTTP.
type conferenceAnswer struct {
	Ready           bool
	FocusJID, VNode string
	Properties      map[string]any
}

// conference is _handleSuccess of moderator.js.
func conference(a conferenceAnswer) error {
	switch {
	case a.Properties == nil:
		return errors.New("the client reads the properties of nothing")
	case a.Properties["live"] == "false", a.VNode != "", !a.Ready:
		return errors.New("the client does not join")
	case a.FocusJID == "":
		return errors.New("the client knows no focus")
	}
	return nil
}

// count is _handleAcknowledgedStanzas of strophe.stream-management.ts.
func (r *reader) count(text string) error {
	h, err := strconv.ParseUint(text, 10, 32)
	switch {
	case err != nil:
		return fmt.Errorf("counter: %w", err)
	case h < r.acked:
		return fmt.Errorf("counter %d after %d", h, r.acked)
	case h > r.sent:
		return fmt.Errorf("counter %d, but %d stanzas were sent", h, r.sent)
	}
	r.acked = h
	return nil
}

// services is _parseService of strophe.jingle.js: the URL is put together from the attributes as they are. One that the browser does not
// take is the end of the RTCPeerConnection, and with it of all media.
func (r *reader) services(services *stanza.Element) error {
	r.iceServers = nil
	for _, s := range services.Children {
		kind, host, port, transport := s.Attr("type"), s.Attr("host"), s.Attr("port"), s.Attr("transport")
		at := kind + ":" + host
		if port != "" {
			at += ":" + port
		}
		if kind != "stun" {
			if s.Attr("username") == "" || s.Attr("password") == "" {
				return fmt.Errorf("%s has no credential", at)
			}
			if transport != "" && transport != "udp" {
				at += "?transport=" + transport
			}
		}
		if _, err := stun.ParseURI(at); err != nil {
			return fmt.Errorf("ICE server %s: %w", at, err)
		}
		r.iceServers = append(r.iceServers, at)
	}
	return nil
}

// transport is what SDP.ts and BridgeChannel.ts make of a transport: lines of candidates, and a WebSocket.
func transport(t *stanza.Element) error {
	for _, c := range t.Children {
		switch c.Local {
		case "candidate":
			if _, err := netip.ParseAddr(c.Attr("ip")); err != nil {
				return fmt.Errorf("candidate: %w", err)
			}
			for _, name := range []string{"component", "foundation", "port", "priority", "protocol", "type"} {
				if c.Attr(name) == "" {
					return fmt.Errorf("a candidate without %s", name)
				}
			}
		case "web-socket":
			if err := socketURL(c.Attr("url")); err != nil {
				return err
			}
		}
	}
	return nil
}

// socketURL returns an error where new WebSocket(text) throws.
func socketURL(text string) error {
	u, err := url.Parse(text)
	if err != nil {
		return fmt.Errorf("WebSocket: %w", err)
	}
	if u.Scheme != "ws" && u.Scheme != "wss" || u.Host == "" || u.Fragment != "" {
		return fmt.Errorf("no URL of a WebSocket: %s", text)
	}
	return nil
}

// channelMessage is onmessage of BridgeChannel.ts.
func channelMessage(message string) error {
	var m struct {
		Class         string `json:"colibriClass"`
		SourceName    any
		MaxHeight     any
		Payload       any `json:"msgPayload"`
		MappedSources []struct{ Source, Owner, SSRC any }
		Forwarded     any `json:"forwardedSources"`
		Previous      any `json:"previousSpeakers"`
		Dominant      any `json:"dominantSpeakerEndpoint"`
		Active        any
	}
	if err := json.Unmarshal([]byte(message), &m); err != nil {
		return err
	}
	is := func(values ...any) error {
		for i := 0; i < len(values); i += 2 {
			if fmt.Sprintf("%T", values[i]) != fmt.Sprintf("%T", values[i+1]) {
				return fmt.Errorf("%s: %v is no %T", m.Class, values[i], values[i+1])
			}
		}
		return nil
	}
	switch m.Class {
	case "":
		return errors.New("no colibriClass")
	case "SenderSourceConstraints":
		return is(m.SourceName, "", m.MaxHeight, 0.0)
	case "EndpointMessage":
		return is(m.Payload, map[string]any{})
	case "ForwardedSources":
		return is(m.Forwarded, []any{})
	case "DominantSpeakerEndpointChangeEvent":
		return is(m.Dominant, "", m.Previous, []any{})
	case "EndpointConnectivityStatusChangeEvent":
		return is(m.Active, "")
	case "VideoSourcesMap", "AudioSourcesMap":
		for _, s := range m.MappedSources {
			if err := is(s.Source, "", s.Owner, "", s.SSRC, 0.0); err != nil {
				return err
			}
		}
	}
	return nil
}
