package muc

import (
	"encoding/json"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// amendment is what a message does to an earlier one.
type amendment struct {
	kind amendmentKind
	id   string
	text string // of an edit
}

type amendmentKind uint8

const (
	edit       amendmentKind = iota // by its author: XEP-0308, or Jitsi Meet's editChat
	retraction                      // by its author: XEP-0424
	moderation                      // by a moderator: XEP-0425, as Jitsi's mod_muc_message_moderation has it
)

// maxAmendments is how many one message may hold. The page sends an edit in both forms.
const maxAmendments = 2

func parseAmendments(children []*stanza.Element) (all []amendment) {
	message := stanza.Element{Children: children}
	for _, e := range children {
		switch {
		case e.Is(nsCorrect, "replace"):
			all = append(all, amendment{edit, e.Attr("id"), childText(&message, nsClient, "body")})
		case e.Is(nsRetract, "retract"):
			all = append(all, amendment{kind: retraction, id: e.Attr("id")})
		case e.Is(nsFasten, "apply-to") && e.Child(nsModerate, "moderated") != nil:
			all = append(all, amendment{kind: moderation, id: e.Attr("id")})
		case e.Is(nsJitmeet, "json-message"):
			var content map[string]any // a struct would match its keys in any case, which clients do not
			if json.Unmarshal([]byte(e.Text), &content) == nil && content["type"] == "editChat" {
				id, _ := content["messageId"].(string)
				text, _ := content["message"].(string)
				all = append(all, amendment{edit, id, text})
			}
		}
		if len(all) > maxAmendments {
			break
		}
	}
	return all
}

// checkGroupchat returns why o may not send a message to the room, or nil. A message that has left the history has no
// known author, so clients check that themselves.
func (r *Room) checkGroupchat(o *occupant, children []*stanza.Element, amendments []amendment) *module.Refusal {
	for _, a := range amendments {
		switch {
		case a.id == "" || len(a.id) > r.cfg.Limits.ID || len(amendments) > maxAmendments:
			return module.NotAcceptable("name one message by its id")
		case a.kind == edit && a.text == "":
			return module.NotAcceptable("an edit needs a text")
		case a.kind != moderation && r.findInHistory(a.id, o) < 0 && r.findInHistory(a.id, nil) >= 0:
			return &module.Refusal{Type: "auth", Condition: "forbidden", Text: "only its author may change a message"}
		}
	}
	if refusal := r.checkModeration(o, amendments); refusal != nil {
		return refusal
	}
	return r.vetoMessage(o, nil, children)
}

// checkModeration refuses the moderation of a message by anybody but a moderator. o is nil if the sender has left.
func (r *Room) checkModeration(o *occupant, amendments []amendment) *module.Refusal {
	if slices.ContainsFunc(amendments, isModeration) && (o == nil || r.role(o) != roleModerator) {
		return &module.Refusal{Type: "auth", Condition: "forbidden", Text: "only moderators may remove a message"}
	}
	return nil
}

func isModeration(a amendment) bool { return a.kind == moderation }

// findInHistory returns the index of the last message with an id, of one author unless that is nil, or -1.
func (r *Room) findInHistory(id string, author *occupant) int {
	for i, p := range slices.Backward(r.history) {
		if p.Say.ID == id && (author == nil || string(p.Say.From) == author.nick) {
			return i
		}
	}
	return -1
}

// amendHistory makes the history show a later joiner the result of an amendment by o.
func (r *Room) amendHistory(o *occupant, a amendment) {
	if a.kind != edit {
		r.history = slices.DeleteFunc(r.history, func(p room.Past) bool {
			return p.Say.ID == a.id && (a.kind == moderation || string(p.Say.From) == o.nick)
		})
		return
	}
	i := r.findInHistory(a.id, o)
	if i < 0 {
		return
	}
	children := r.parseRemoteMessage(r.envelope("message", o.nick), r.history[i].Say.Inner)
	if body := slices.IndexFunc(children, func(e *stanza.Element) bool { return e.Is(nsClient, "body") }); body >= 0 {
		children[body] = stanza.New(nsClient, "body").WithText(a.text)
		r.history[i].Say.Inner = serialize(children)
		r.trimHistory()
	}
}

// groupchatStanza returns a message as occupants get it. A moderation comes from the room, which vouches for it.
func (r *Room) groupchatStanza(u room.Utterance, amendments []amendment) (stanza.Envelope, []byte) {
	v := r.envelope("message", string(u.From))
	v.Type, v.ID, v.Lang = "groupchat", u.ID, u.Lang
	i := slices.IndexFunc(amendments, isModeration)
	if i < 0 {
		return v, u.Inner
	}
	v.From = r.cfg.JID
	by := mapper.Mapper{Domain: r.cfg.Domain}.Public(r.cfg.JID) + "/" + string(u.From)
	moderated := stanza.New(nsModerate, "moderated", "by", by).With(stanza.New(nsRetract, "retract"))
	return v, stanza.New(nsFasten, "apply-to", "id", amendments[i].id).With(moderated).Bytes()
}
