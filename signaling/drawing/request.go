package drawing

import (
	"errors"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Kind says what a [Request] asks for.
type Kind string

// The kinds, by the names of their elements.
const (
	Subscribe Kind = "subscribe"
	Draw      Kind = "stroke"
	Erase     Kind = "erase"
	Gesture   Kind = "gesture"
)

// The reasons why a request is not read.
var (
	ErrMalformed = errors.New("want short ids, and data in base64url")
	ErrTooLarge  = errors.New("the request is too large")
)

// Request is a client's request that its own node handles. It shares no memory with the stanza.
type Request struct {
	Kind    Kind
	Surface string
	// ID names a new stroke, and Data is that of a stroke or a gesture.
	ID, Data string
	// Erased has the surface, author and id of each stroke to erase.
	Erased []room.Stroke
}

// KindOf returns the kind of request in a stanza, "" if it has none.
func KindOf(st *stanza.Element) Kind {
	e := st.Child(Namespace, "*")
	if e == nil {
		return ""
	}
	switch kind, isSet := Kind(e.Local), st.Local == "iq" && st.Attr("type") == "set"; {
	case kind == Gesture && st.Local == "message" && st.Attr("type") != "error", isSet && (kind == Subscribe || kind == Draw || kind == Erase):
		return kind
	}
	return ""
}

// ParseRequest reads a stanza for which [KindOf] has found a kind.
func ParseRequest(st *stanza.Element) (Request, error) {
	e := st.Child(Namespace, "*")
	r := Request{Kind: KindOf(st), Surface: strings.Clone(e.Attr("surface"))}
	limit := MaxGestureBytes
	switch r.Kind {
	case Subscribe:
		return r, nil
	case Erase:
		return r, r.readErased(e)
	case Draw:
		r.ID = strings.Clone(e.Attr("id"))
		limit = MaxStrokeBytes
		if !isID(r.ID) {
			return r, ErrMalformed
		}
	}
	switch {
	case len(e.Text) > limit:
		return r, ErrTooLarge
	case e.Text == "" || !isText(e.Text, limit):
		return r, ErrMalformed
	}
	r.Data = strings.Clone(e.Text)
	return r, nil
}

func (r *Request) readErased(e *stanza.Element) error {
	if len(e.Children) > MaxErased {
		return ErrTooLarge
	}
	for _, c := range e.Children {
		author, id := c.Attr("author"), c.Attr("id")
		if !isID(author) || !isID(id) {
			return ErrMalformed
		}
		r.Erased = append(r.Erased, room.Stroke{Surface: r.Surface, Author: room.EndpointID(strings.Clone(author)), ID: strings.Clone(id)})
	}
	return nil
}

func isID(text string) bool { return text != "" && isText(text, maxID) }

// isText reports whether text is short base64url, which needs no escaping anywhere.
func isText(text string, limit int) bool {
	return len(text) <= limit && !strings.ContainsFunc(text, func(c rune) bool {
		return (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '-' && c != '_'
	})
}
