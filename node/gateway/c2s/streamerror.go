package c2s

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"os"

	xmppstream "mellium.im/xmpp/stream"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// streamError is why a stream ends (RFC 6120 4.9). The zero value is an end without an error.
type streamError struct{ condition, text string }

func (e streamError) Error() string { return "stream error " + e.condition }

func (e streamError) append(b []byte) []byte {
	if e.condition == "" {
		return b
	}
	b = stanza.New(xmppstream.NSError, e.condition).Append(append(b, "<stream:error>"...))
	if e.text != "" {
		b = stanza.New(xmppstream.NSError, "text", "xml:lang", "en").WithText(e.text).Append(b)
	}
	return append(b, "</stream:error>"...)
}

// explain returns the stream error for an error of reading. Most errors of the library have no type, so the input
// that caused them decides.
func (t *transport) explain(err error) streamError {
	if own, ok := errors.AsType[streamError](errors.Join(t.err, err)); ok {
		return own
	}
	input := t.element
	if bytes.HasPrefix(input, []byte("<?xml ")) && !t.opened {
		_, input, _ = bytes.Cut(input, []byte("?>"))
	}
	_, isSyntax := errors.AsType[*xml.SyntaxError](err)
	library, isTyped := errors.AsType[xmppstream.Error](err)
	switch {
	case t.life.Err() != nil:
		return streamError{condition: "system-shutdown"}
	case errors.Is(t.err, os.ErrDeadlineExceeded):
		return streamError{condition: "connection-timeout"}
	case t.err != nil, errors.Is(err, io.EOF), bytes.HasPrefix(input, []byte("<stream:error")), bytes.HasPrefix(input, []byte("</")) && !isSyntax:
		return streamError{}
	case isTyped:
		return streamError{condition: library.Err}
	case len(input) == 0: // the XML declaration was refused
		return streamError{condition: "unsupported-encoding"}
	}
	_, err = stanza.Parse(input, stanza.Limits{})
	if condition := stanza.Condition(err); err != nil && (isSyntax || condition == "restricted-xml") {
		return streamError{condition: condition}
	}
	return streamError{condition: "bad-format"}
}
