package muc

import (
	"bytes"
	"encoding/xml"
	"slices"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// outbox collects the effects of one call, in order.
type outbox struct {
	roster  *roster
	effects []Effect
}

func (b *outbox) emit(effects ...Effect) { b.effects = append(b.effects, effects...) }
func (b *outbox) prepend(e Effect)       { b.effects = slices.Insert(b.effects, 0, e) }

// take hands the effects over to the caller.
func (b *outbox) take() (effects []Effect) {
	effects = b.effects
	b.effects = nil
	return effects
}

// confirm runs send. If needed, the effects of send wait until a second node has the room state.
func (b *outbox) confirm(needed bool, send func()) {
	start := len(b.effects)
	send()
	if needed && len(b.effects) > start {
		b.effects = append(b.effects[:start], AfterConfirmation{slices.Clone(b.effects[start:])})
	}
}

// awaitSave has the effects from start on wait until the keys of the stored room are on the disk.
func (b *outbox) awaitSave(start int, req request) {
	const text = "the key is replaced, but the node could not save that, so a restart may undo it"
	unsaved := reply(req.from, stanza.ErrorReply(req.Element, "wait", "internal-server-error", text))
	b.effects = append(b.effects[:start], AfterSave{Saved: slices.Clone(b.effects[start:]), Unsaved: []Effect{unsaved}})
}

func (b *outbox) send(to *occupant, v stanza.Envelope, inner []byte) {
	v.To = to.jid
	b.emit(Deliver{To: to.jid, Stanza: v.Append(nil, inner)})
}

// sendCopy sends a serialized stanza that has no recipient yet. The address is spliced in after the element name.
func (b *outbox) sendCopy(to *occupant, name string, unaddressed []byte) {
	split := 1 + len(name)
	b.emit(Deliver{To: to.jid, Stanza: slices.Concat(unaddressed[:split], to.toAttr, unaddressed[split:])})
}

// broadcast sends a stanza to every local occupant who is not away, apart from the exceptions. It is serialized once.
func (b *outbox) broadcast(v stanza.Envelope, inner []byte, except ...*occupant) {
	unaddressed := v.Append(nil, inner)
	b.effects = slices.Grow(b.effects, len(b.roster.local))
	for _, o := range b.roster.local {
		if !o.isAway() && !slices.Contains(except, o) {
			b.sendCopy(o, v.Name, unaddressed)
		}
	}
}

// result answers an IQ. payload may be nil.
func (b *outbox) result(req request, payload *stanza.Element) {
	b.emit(reply(req.from, stanza.Result(req.Element, payload)))
}

// errorReply answers a stanza with an error, unless it is one that must not be answered.
func errorReply(to string, st *stanza.Element, refusal *module.Refusal) []Effect {
	if t := st.Attr("type"); refusal == nil || t == "error" || st.Local == "iq" && t == "result" {
		return nil
	}
	return []Effect{reply(to, refusal.Reply(st))}
}

func reply(to string, st *stanza.Element) Deliver {
	st.Set("to", to)
	return Deliver{To: to, Stanza: st.Bytes()}
}

// toAttribute returns the serialized "to" attribute for a JID.
func toAttribute(jid string) []byte {
	var b bytes.Buffer
	b.WriteString(` to="`)
	_ = xml.EscapeText(&b, []byte(jid)) // a bytes.Buffer cannot fail
	b.WriteByte('"')
	return b.Bytes()
}

// serialize returns the concatenated XML of the elements.
func serialize(elements []*stanza.Element) []byte {
	var b []byte
	for _, e := range elements {
		b = e.Append(b)
	}
	return b
}

func childText(e *stanza.Element, space, local string) string {
	if c := e.Child(space, local); c != nil {
		return c.Text
	}
	return ""
}
