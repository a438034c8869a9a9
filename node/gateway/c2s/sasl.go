package c2s

import (
	"context"
	"encoding/base64"
	"encoding/xml"
	"slices"
	"strings"
	"time"

	"mellium.im/xmpp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

const (
	maxAttempts = 3
	// loginTimeout is how long a directory or a key server may take for one step.
	loginTimeout = 8 * time.Second
)

func (n *negotiation) mechanisms() []string {
	all := n.cfg.Login.Mechanisms(n.visitor)
	if !slices.Contains(all, "PLAIN") {
		all = append(all, "PLAIN")
	}
	return append(all, "ANONYMOUS")
}

// authenticate runs SASL (RFC 6120 6.4) until an attempt succeeds.
func (n *negotiation) authenticate(tokens xml.TokenReader) (xmpp.SessionState, error) {
	for range maxAttempts {
		verdict, err := n.attempt(tokens)
		if err != nil {
			return 0, err
		}
		if verdict.Refused == "" {
			n.person = verdict.Person
			n.transport.maxBytes = n.cfg.Limits.Message
			n.transport.allow(n.cfg.Limits.Negotiation)
			return xmpp.Authn, n.send(saslData("success", verdict.Data))
		}
		failure := stanza.New(nsSASL, "failure").With(stanza.New(nsSASL, verdict.Refused))
		if verdict.Text != "" {
			failure.With(stanza.New(nsSASL, "text", "xml:lang", "en").WithText(verdict.Text))
		}
		if err := n.send(failure); err != nil {
			return 0, err
		}
	}
	return 0, streamError{"policy-violation", "too many attempts to log in"}
}

// attempt runs one exchange, from <auth/> to its verdict.
func (n *negotiation) attempt(tokens xml.TokenReader) (stream.Verdict, error) {
	var mechanism string
	var exchange stream.Exchange
	for expected := "auth"; ; expected = "response" {
		el, err := n.transport.readElement(tokens)
		if err != nil {
			return stream.Verdict{}, err
		}
		if expected == "auth" {
			mechanism = el.Attr("mechanism")
		}
		message, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(strings.TrimSpace(el.Text), "="))
		var verdict stream.Verdict
		switch {
		case el.Space != nsSASL:
			return verdict, streamError{condition: "not-authorized"}
		case el.Local == "abort":
			verdict.Refused = "aborted"
		case el.Local != expected:
			verdict.Refused = "malformed-request"
		case !slices.Contains(n.mechanisms(), mechanism):
			verdict.Refused = "invalid-mechanism"
		case err != nil:
			verdict.Refused = "incorrect-encoding"
		case expected == "auth" && el.Text == "" && mechanism != "ANONYMOUS": // an empty challenge asks for the first message
		default:
			if exchange == nil {
				exchange = n.begin(mechanism, string(message))
			}
			verdict = n.ask(exchange, message)
		}
		if verdict.Done || verdict.Refused != "" {
			return verdict, nil
		}
		if err := n.send(saslData("challenge", verdict.Data)); err != nil {
			return verdict, err
		}
	}
}

// begin starts the exchange for a client's first message, and notes the name in it. It returns nil if that is malformed.
func (n *negotiation) begin(mechanism, message string) stream.Exchange {
	n.name = ""
	switch {
	case mechanism == "PLAIN":
		parts := strings.Split(message, "\x00") // RFC 4616 2
		if len(parts) != 3 {
			return nil
		}
		n.name = parts[1]
		if password := parts[2]; isJWT(password) || !slices.Contains(n.cfg.Login.Mechanisms(n.visitor), "PLAIN") {
			bearer := n.visitor
			bearer.Token = password
			return n.cfg.Login.Begin("ANONYMOUS", bearer)
		}
	case strings.HasPrefix(mechanism, "SCRAM-"):
		_, rest, _ := strings.Cut(message, ",n=") // RFC 5802 7
		n.name, _, _ = strings.Cut(rest, ",")
	}
	return n.cfg.Login.Begin(mechanism, n.visitor)
}

func (n *negotiation) ask(exchange stream.Exchange, message []byte) stream.Verdict {
	if exchange == nil {
		return stream.Verdict{Refused: "malformed-request"}
	}
	ctx, cancel := context.WithTimeout(n.transport.life, loginTimeout)
	defer cancel()
	verdict := exchange.Next(ctx, message)
	if verdict.Refused == "not-allowed" { // Jitsi's condition for a bad token is none of RFC 6120 6.5
		verdict.Refused = "not-authorized"
	}
	return verdict
}

// isJWT reports whether text has three parts, of which the first is a JSON object in base64.
func isJWT(text string) bool { return strings.HasPrefix(text, "eyJ") && strings.Count(text, ".") == 2 }

func saslData(name string, data []byte) *stanza.Element {
	return stanza.New(nsSASL, name).WithText(base64.StdEncoding.EncodeToString(data))
}
