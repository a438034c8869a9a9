package c2s

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/google/uuid"
	"mellium.im/xmlstream"
	"mellium.im/xmpp"
	"mellium.im/xmpp/jid"
	xmppstream "mellium.im/xmpp/stream"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

const (
	nsTLS  = "urn:ietf:params:xml:ns:xmpp-tls"
	nsSASL = "urn:ietf:params:xml:ns:xmpp-sasl"
	nsBind = "urn:ietf:params:xml:ns:xmpp-bind"
)

// negotiation takes a connection through STARTTLS, SASL and resource binding.
type negotiation struct {
	cfg       *Config
	transport *transport
	visitor   stream.Visitor

	name   string // that the client logged in with
	person string
	jid    string // by which rooms know the client
	bound  string // by which the client knows itself
}

func (n *negotiation) run(ctx context.Context) (s *xmpp.Session, err error) {
	defer func() { // the library panics on a stream error in place of a stream header
		if value := recover(); value != nil {
			n.cfg.Log.Debug("a panic has ended an XMPP negotiation", "panic", value)
			s, err = nil, fmt.Errorf("negotiate: %v", value)
		}
	}()
	n.transport.allow(n.cfg.Limits.Negotiation)
	// The transport has the deadlines. The library would clear them when its context ends.
	s, err = xmpp.ReceiveSession(context.WithoutCancel(ctx), n.transport, 0, xmpp.NewNegotiator(n.configure))
	switch {
	case !errors.Is(err, xmppstream.PolicyViolation): // the library's answer to any element that it has not offered
		return s, err
	case s.State()&xmpp.Secure == 0:
		return nil, streamError{"policy-violation", "STARTTLS is required"}
	}
	return nil, streamError{condition: "not-authorized"}
}

// configure returns the one feature that comes next. The library calls it after each exchange of stream headers, and
// once before without a session.
func (n *negotiation) configure(s *xmpp.Session, _ *xmpp.StreamConfig) xmpp.StreamConfig {
	config := xmpp.StreamConfig{Lang: "en"}
	if s == nil {
		return config
	}
	t := n.transport
	t.opened = true
	t.element = nil
	switch header := s.In(); {
	case header.XMLNS != stanza.Client:
		t.err = streamError{"invalid-namespace", "this port serves clients only"}
	case !strings.EqualFold(header.To.String(), n.cfg.Domain):
		t.err = streamError{condition: "host-unknown"}
	case s.State()&xmpp.Secure == 0:
		feature := xmpp.StartTLS(n.cfg.TLS)
		feature.Negotiate = n.step(n.startTLS)
		config.Features = append(config.Features, feature)
	case s.State()&xmpp.Authn == 0:
		config.Features = append(config.Features, required(nsSASL, "mechanisms", n.step(n.authenticate), n.mechanisms()...))
	default:
		config.Features = append(config.Features, required(nsBind, "bind", n.step(n.bind)))
	}
	if t.err != nil { // without a required feature the library would consider the session ready
		config.Features = append(config.Features, required(nsTLS, "starttls", nil))
	}
	return config
}

type negotiateFunc = func(context.Context, *xmpp.Session, any) (xmpp.SessionState, io.ReadWriter, error)

// step adapts a step of the negotiation to the library. Every step but the last restarts the stream.
func (n *negotiation) step(run func(xml.TokenReader) (xmpp.SessionState, error)) negotiateFunc {
	return func(_ context.Context, s *xmpp.Session, _ any) (xmpp.SessionState, io.ReadWriter, error) {
		tokens := s.TokenReader()
		defer func() { _ = tokens.Close() }()
		state, err := run(tokens)
		if err != nil || state == xmpp.Ready {
			return state, nil, err
		}
		n.transport.opened = false
		return state, n.transport, nil
	}
}

// required returns a mandatory feature.
func required(space, local string, negotiate negotiateFunc, mechanisms ...string) xmpp.StreamFeature {
	return xmpp.StreamFeature{
		Name: xml.Name{Space: space, Local: local}, Negotiate: negotiate,
		List: func(_ context.Context, w xmlstream.TokenWriter, start xml.StartElement) (bool, error) {
			var children []xml.TokenReader
			for _, name := range mechanisms {
				children = append(children, xmlstream.Wrap(xmlstream.Token(xml.CharData(name)), xml.StartElement{Name: xml.Name{Local: "mechanism"}}))
			}
			_, err := xmlstream.Copy(w, xmlstream.Wrap(xmlstream.MultiReader(children...), start))
			return true, err
		},
	}
}

func (n *negotiation) send(el *stanza.Element) error {
	if _, err := n.transport.Write(el.Bytes()); err != nil {
		return fmt.Errorf("send %s: %w", el.Local, err)
	}
	return nil
}

func (n *negotiation) startTLS(tokens xml.TokenReader) (xmpp.SessionState, error) {
	el, err := n.transport.readElement(tokens)
	if err != nil {
		return 0, err
	}
	if !el.Is(nsTLS, "starttls") {
		return 0, xmppstream.PolicyViolation
	}
	if err := n.send(stanza.New(nsTLS, "proceed")); err != nil {
		return 0, err
	}
	return xmpp.Secure, n.transport.startTLS(n.transport.life, n.cfg.TLS)
}

func (n *negotiation) bind(tokens xml.TokenReader) (xmpp.SessionState, error) {
	iq, err := n.transport.readElement(tokens)
	if err != nil {
		return 0, err
	}
	request := iq.Child(nsBind, "bind")
	if !iq.Is(stanza.Client, "iq") || iq.Attr("type") != "set" || request == nil {
		return 0, streamError{condition: "not-authorized"}
	}
	id, resource := uuid.NewString(), uuid.NewString()[:8]
	n.jid = id + "@" + n.cfg.Domain + "/" + resource
	name, _, _ := strings.Cut(n.name, "@")
	if wanted := request.Child(nsBind, "resource"); wanted != nil {
		resource = cmp.Or(wanted.Text, resource)
	}
	n.bound = n.jid // the server may override what the client wants (RFC 6120 7.7.2.1)
	if wanted, err := jid.New(cmp.Or(name, id), n.cfg.Domain, resource); err == nil {
		n.bound = wanted.String()
	}
	result := stanza.New(nsBind, "bind").With(stanza.New(nsBind, "jid").WithText(n.bound))
	return xmpp.Ready, n.send(stanza.New(stanza.Client, "iq", "type", "result", "id", iq.Attr("id")).With(result))
}
