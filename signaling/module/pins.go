package module

import (
	"cmp"
	"slices"
	"sort"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	maxPins   = 5
	maxDigest = 64 // bytes
)

// pin is a copy of a message, which outlasts the history.
type pin struct {
	ChatMessage
	Edited bool `json:"edited,omitempty"`
	// Digest stands for the text of an encrypted message, which clients get from each other.
	Digest string `json:"digest,omitempty"`
}

// fieldPin has the subject "<nick>/<id>", because only one sender's ids are unique. The latest write wins, so that the
// end of a partition does not bring back what was deleted.
var fieldPin = room.Field[pin]{Key: "pin/", Codec: JSONCodec[pin](), Merge: room.LastWins, Expendable: 4}

// fieldHadPins says that a client whose session has moved may show a pin that is gone.
var fieldHadPins = room.Field[bool]{Key: "had-pins", Codec: room.Bool}

func pinOf(from, id string) room.Field[pin] { return fieldPin.Of(from + "/" + id) }

// Pins lets moderators keep a few messages at the top of the chat.
var Pins = Module{
	Fields:       []room.Rule{fieldPin.Rule(), fieldHadPins.Rule()},
	FocusRequest: NSChat,
	Features:     func(Room) []string { return []string{NSChat} },

	Handle: func(r Room, req *Request) ([]room.Write, *Refusal) {
		e := req.Stanza.Child(NSChat, "*")
		from, id, digest := e.Attr("from"), e.Attr("id"), e.Attr("digest")
		switch {
		case len(digest) > maxDigest:
			return nil, BadRequest("the digest is too long")
		case e.Local == "revise":
			return revisePin(r, req.From, pinOf(from, id), digest)
		case !req.From.Moderator:
			return nil, ModeratorsOnly()
		case e.Local == "pin":
			return addPin(r, from, id, digest)
		case e.Local == "unpin":
			return []room.Write{{Key: pinOf(from, id).Key}}, nil
		}
		return nil, BadRequest("want pin, unpin or revise")
	},

	Changed: func(r Room, _ room.Values, _ []string) []Notice {
		return []Notice{NewNotice(nil, pinsMessage(r.State))}
	},
	Greet: func(r Room, _ Occupant, g Greeting) []*stanza.Element {
		if g.Occasion == Promoted || !fieldHadPins.Get(r.State) {
			return nil
		}
		return []*stanza.Element{pinsMessage(r.State)}
	},
}

// addPin takes the message from the history, which holds no private one.
func addPin(r Room, from, id, digest string) ([]room.Write, *Refusal) {
	field := pinOf(from, id)
	if r.State[field.Key] != "" {
		return nil, nil
	}
	message, ok := r.Message(from, id)
	switch {
	case !ok:
		return nil, NotFound("the history has no such message")
	case (message.Text == "") == (digest == ""):
		return nil, BadRequest("a digest goes with an encrypted message, and with no other")
	case len(fieldPin.Subjects(r.State)) >= maxPins:
		return nil, OverLimit("at most %d messages are pinned", maxPins)
	}
	p := pin{ChatMessage: message, Digest: digest}
	p.Text = p.shorten(p.Text)
	if !p.fits(p.Text) {
		return nil, BadRequest("the message's id is too long")
	}
	return []room.Write{field.Set(p), fieldHadPins.Set(true)}, nil
}

// revisePin follows the edit of an encrypted message, which the node cannot read.
func revisePin(r Room, by Occupant, field room.Field[pin], digest string) ([]room.Write, *Refusal) {
	p := field.Get(r.State)
	switch {
	case p.Digest == "" || digest == "":
		return nil, NotFound("no such encrypted message is pinned")
	case !by.Moderator && by.Nick != p.From:
		return nil, ModeratorsOnly()
	}
	if refusal := r.MaySay(by, nil); refusal != nil || digest == p.Digest {
		return nil, refusal
	}
	p.Digest = digest
	p.Edited = true
	return []room.Write{field.Set(p)}, nil
}

// fits reports whether the room state can hold the pin with a text, also after an edit.
func (p pin) fits(text string) bool {
	p.Text = text
	p.Edited = true
	return len(EncodeJSON(p)) <= room.MaxFieldValue
}

// shorten returns as much of a text as fits.
func (p pin) shorten(text string) string {
	if p.fits(text) {
		return text
	}
	runes := []rune(text)
	cut := func(length int) string { return string(runes[:length]) + "…" }
	return cut(sort.Search(len(runes), func(length int) bool { return !p.fits(cut(length + 1)) }))
}

// pinsMessage lists the pinned messages, the oldest first.
func pinsMessage(state room.Values) *stanza.Element {
	all := []pin{}
	for _, subject := range fieldPin.Subjects(state) {
		all = append(all, fieldPin.Of(subject).Get(state))
	}
	slices.SortStableFunc(all, func(a, b pin) int { return cmp.Compare(a.At, b.At) })
	return JSONMessage("chat_pins", Object{"pins": all})
}

// AmendPins returns the writes that apply an edit to the pinned messages with an id, or their deletion if text is "".
// author is "" for anybody's. There are none if the pins already agree.
func AmendPins(state room.Values, author, id, text string) (writes []room.Write) {
	for _, subject := range fieldPin.Subjects(state) {
		field := fieldPin.Of(subject)
		switch p := field.Get(state); {
		case p.ID != id || author != "" && p.From != author:
		case text == "":
			writes = append(writes, room.Write{Key: field.Key})
		case p.Digest == "" && p.Text != p.shorten(text):
			p.Text = p.shorten(text)
			p.Edited = true
			writes = append(writes, field.Set(p))
		}
	}
	return writes
}
