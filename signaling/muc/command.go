package muc

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// handleRemoteCommand applies, at the sequencer, a stanza that a remote occupant's node forwarded as a [Command]. It
// refuses every other stanza.
func (r *Room) handleRemoteCommand(now time.Time, o *occupant, nick string, st *stanza.Element) []Effect {
	if r.isSequencer && nick == "" {
		switch kind := st.Attr("type"); {
		case isInvitation(st), st.Local == "message" && kind == "groupchat" && st.Child(nsClient, "subject") != nil && st.Child(nsClient, "body") == nil:
			return r.handleMessage(now, o.jid, o, "", st)
		case kind == "set" && IsAdministration(st):
			return r.handleIQ(now, o.jid, o, "", st)
		}
	}
	if st.Local == "presence" && st.Attr("type") != "" {
		return nil
	}
	return refuse(o.jid, st, "cancel", "conflict", "in the room at another node")
}

// IsAdministration reports whether st is a muc#admin or muc#owner request to a room.
func IsAdministration(st *stanza.Element) bool {
	q := st.Child("*", "*")
	return st.Local == "iq" && resource(st.Attr("to")) == "" && q != nil && (q.Is(nsAdmin, "query") || q.Is(nsOwner, "query"))
}

// FailCommand answers a local client's [Command] that no other node accepted. A message gets no answer: its sender sees
// that the subject has not changed.
func (r *Room) FailCommand(_ time.Time, jid string, st *stanza.Element) []Effect {
	if st.Local != "iq" {
		return nil
	}
	return refuse(jid, st, "wait", "remote-server-timeout", "the node that decides cannot be reached")
}
