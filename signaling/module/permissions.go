package module

import (
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// restrictions is the member permissions of the metadata. What is restricted is left to moderators.
type restrictions struct {
	GroupChat   bool `json:"groupChatRestricted"`
	PrivateChat bool `json:"privateChatRestricted"`
	Polls       bool `json:"pollCreationRestricted"`
}

func restricted(state room.Values) restrictions {
	return readMetadata[restrictions](state, "permissions")
}

// permissions enforces the restrictions on chat, and tells Jitsi's clients that moderators are exempt, and who may record.
var permissions = Module{
	MaySay: func(r Room, from Occupant, to *Occupant) *Refusal {
		switch {
		case from.Moderator:
		case to == nil && restricted(r.State).GroupChat:
			return notAllowed("only moderators may write to everybody")
		case to != nil && !to.Moderator && restricted(r.State).PrivateChat:
			return notAllowed("private messages may only go to moderators")
		}
		return nil
	},

	SelfPresence: func(r Room, o Occupant) *stanza.Element {
		var names []string
		if o.Moderator {
			names = []string{"create-polls", "send-groupchat", "send-private-message", "share-video"}
		}
		if r.Recorder.Offers(File) && r.MayRecord(o, File) && o.Check == "" {
			names = append(names, "recording")
		}
		if r.Recorder.Offers(Stream) && r.MayRecord(o, Stream) && o.Check == "" {
			names = append(names, "livestreaming")
		}
		if len(names) == 0 {
			return nil
		}
		all := stanza.New(nsJitmeet, "permissions")
		for _, name := range names {
			all.With(stanza.New(nsJitmeet, "p", "name", name, "val", "true"))
		}
		return all
	},

	// signaling/muc checks edits, retractions and the moderation of messages.
	Info: func(Room) []FormField { return []FormField{Checkbox("muc#roominfo_messageModerationEnabled", true)} },
}
