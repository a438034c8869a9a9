package focus

import (
	"fmt"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// stanzaError is an error response: the type and condition from RFC 6120 8.3, and an optional Jingle condition.
type stanzaError struct {
	kind, condition, jingle, text string
}

func (r *stanzaError) Error() string { return r.condition + ": " + r.text }

func (r *stanzaError) reply(iq *stanza.Element) *stanza.Element {
	var extra []*stanza.Element
	if r.jingle != "" {
		extra = append(extra, stanza.New(nsJingleError, r.jingle))
	}
	return stanza.ErrorReply(iq, r.kind, r.condition, r.text, extra...)
}

func badRequest(format string, args ...any) *stanzaError {
	return &stanzaError{kind: "modify", condition: "bad-request", text: fmt.Sprintf(format, args...)}
}

func forbidden(format string, args ...any) *stanzaError {
	return &stanzaError{kind: "auth", condition: "forbidden", text: fmt.Sprintf(format, args...)}
}

func tooMany(what string, limit int) *stanzaError {
	return &stanzaError{kind: "wait", condition: "resource-constraint", text: fmt.Sprintf("more than %d %s", limit, what)}
}

var (
	unknownSession = &stanzaError{kind: "cancel", condition: "item-not-found", jingle: "unknown-session"}
	outOfOrder     = &stanzaError{kind: "wait", condition: "unexpected-request", jingle: "out-of-order"}
)
