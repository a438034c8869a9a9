package muc

import (
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// chatOnlyElement marks the presence of an occupant without media.
const chatOnlyElement = "chat-only"

func (c *credentials) setChatOnly(chatOnly bool) {
	if chatOnly {
		c.chatOnly, c.follower = true, !c.host
		c.elements = stanza.New(nsLogin, chatOnlyElement).Append(c.elements)
	}
}

func (r *Room) hasOnlyChat() bool {
	return len(r.roster.order) > 0 && !slices.ContainsFunc(r.roster.order, func(o *occupant) bool { return !o.chatOnly })
}

// isNameTaken reports whether o takes part only in the chat and the presence names it like another occupant. Its client
// uses names as nicks, which are unique (XEP-0045 7.2.8). Other occupants may share a name.
func (r *Room) isNameTaken(o *occupant, presence []byte) bool {
	if !o.chatOnly {
		return false
	}
	name := displayName(presence)
	return slices.ContainsFunc(r.roster.order, func(other *occupant) bool {
		return other != o && strings.EqualFold(strings.TrimSpace(displayName(other.presence)), name)
	})
}
