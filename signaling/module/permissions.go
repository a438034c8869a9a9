package module

import (
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Restrictions is the member permissions of the metadata. What is restricted is left to moderators.
type Restrictions struct {
	GroupChat   bool `json:"groupChatRestricted"`
	PrivateChat bool `json:"privateChatRestricted"`
	Polls       bool `json:"pollCreationRestricted"`
}

// Restricted returns what is left to moderators.
func Restricted(state room.Values) Restrictions {
	return ReadMetadata[Restrictions](state, "permissions")
}

// MaySay returns why an occupant may not send a chat message, or nil. The recipient is nil for a message to all.
func (r Room) MaySay(from Occupant, to *Occupant) *Refusal {
	switch {
	case from.Moderator:
	case to == nil && Restricted(r.State).GroupChat:
		return NotAllowed("only moderators may write to everybody")
	case to != nil && !to.Moderator && Restricted(r.State).PrivateChat:
		return NotAllowed("private messages may only go to moderators")
	}
	return nil
}

// Permissions returns the element of an occupant's own presence that tells Jitsi's clients that it is exempt from the
// restrictions, with the permissions that other modules give it. It is nil if there are none.
func (r Room) Permissions(o Occupant, more ...string) *stanza.Element {
	var names []string
	if o.Moderator {
		names = []string{"create-polls", "send-groupchat", "send-private-message", "share-video"}
	}
	names = append(names, more...)
	if len(names) == 0 {
		return nil
	}
	all := stanza.New(NSJitmeet, "permissions")
	for _, name := range names {
		all.With(stanza.New(NSJitmeet, "p", "name", name, "val", "true"))
	}
	return all
}

const formOpenSubject = "muc#roomconfig_changesubject"

// Chat lets an owner open the subject to everybody, and tells clients that moderators can remove messages.
// signaling/muc checks the messages.
var Chat = Module{
	Reads: []room.Rule{room.FieldOpenSubject.Rule()},

	Inherited: []string{room.FieldVisitor.Key},

	Info: func(Room) []FormField { return []FormField{Checkbox("muc#roominfo_messageModerationEnabled", true)} },
	Form: func(r Room) []FormField {
		return []FormField{Checkbox(formOpenSubject, room.FieldOpenSubject.Get(r.State))}
	},

	Configure: func(r Room, form Form) ([]room.Write, *Refusal) {
		open, refusal := form.Bool(formOpenSubject, room.FieldOpenSubject.Get(r.State))
		return []room.Write{room.FieldOpenSubject.Set(open)}, refusal
	},
}
