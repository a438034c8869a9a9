package muc

import (
	"cmp"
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
func (c *chat) checkGroupchat(o *occupant, children []*stanza.Element, amendments []amendment) *module.Refusal {
	for _, a := range amendments {
		switch {
		case a.id == "" || len(a.id) > c.cfg.Limits.ID || len(amendments) > maxAmendments:
			return module.NotAcceptable("name one message by its id")
		case a.kind == edit && a.text == "":
			return module.NotAcceptable("an edit needs a text")
		case a.kind != moderation && c.history.find(a.id, o) < 0 && c.history.find(a.id, nil) >= 0:
			return forbidden("only its author may change a message")
		}
	}
	return cmp.Or(c.checkModeration(o, amendments), c.checkRestrictions(o, nil, children))
}

// checkModeration refuses the moderation of a message by anybody but a moderator. o is nil if the sender has left.
func (c *chat) checkModeration(o *occupant, amendments []amendment) *module.Refusal {
	if slices.ContainsFunc(amendments, isModeration) && (o == nil || !c.roles.isModerator(o)) {
		return forbidden("only moderators may remove a message")
	}
	return nil
}

func isModeration(a amendment) bool { return a.kind == moderation }

// groupchatStanza returns a message as occupants get it. A moderation comes from the room, which vouches for it.
func (c *chat) groupchatStanza(u room.Utterance, amendments []amendment) (stanza.Envelope, []byte) {
	v := c.cfg.envelope("message", "groupchat", string(u.From))
	v.ID = u.ID
	v.Lang = u.Lang
	i := slices.IndexFunc(amendments, isModeration)
	if i < 0 {
		return v, u.Inner
	}
	v.From = c.cfg.JID
	by := mapper.Mapper{Domain: c.cfg.Domain}.Public(c.cfg.JID) + "/" + string(u.From)
	moderated := stanza.New(nsModerate, "moderated", "by", by).With(stanza.New(nsRetract, "retract"))
	return v, stanza.New(nsFasten, "apply-to", "id", amendments[i].id).With(moderated).Bytes()
}
