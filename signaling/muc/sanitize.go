package muc

import (
	"cmp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// sanitize returns the children of a client's stanza that may be passed on; see the package comment.
func sanitize(st *stanza.Element) []*stanza.Element {
	kept := make([]*stanza.Element, 0, len(st.Children))
	for _, c := range st.Children {
		if !isServerOnly(c) && !containsReserved(c, st.Local) {
			kept = append(kept, c)
		}
	}
	return kept
}

// isServerOnly reports whether the direct child c is, by its name, one that only servers add.
func isServerOnly(c *stanza.Element) bool {
	switch c.Local {
	case "identity", "permissions":
		return true
	case "login", chatOnlyElement:
		return c.Space == nsLogin
	case "region", "features":
		return strings.HasPrefix(c.Space, "http://jitsi.org/") || strings.HasPrefix(c.Space, "jitsi:")
	}
	return false
}

// containsReserved reports whether e or any descendant is an element that clients may not send. Jitsi clients search
// for these elements at any depth, so they are filtered at any depth.
func containsReserved(e *stanza.Element, stanzaName string) bool {
	switch e.Space {
	case nsMUC, nsUser, nsDelay, nsOldDelay, nsOccupantID, nsHats, nsOldHats, nsFocus:
		return true
	case nsAddress, nsName:
		if stanzaName == "message" {
			return true
		}
	case nsStanzaID:
		if e.Local == "stanza-id" {
			return true
		}
	}
	if e.Local == "status" && slices.ContainsFunc(e.Attrs, func(a stanza.Attr) bool { return a.Name == "code" }) {
		return true
	}
	return slices.ContainsFunc(e.Children, func(c *stanza.Element) bool { return containsReserved(c, stanzaName) })
}

// dropLargest drops the largest elements until it has saved excess bytes. A client whose avatar is a data URL loses
// only the avatar. An error would cost it the conference, which Jitsi's client ends on any error in reply to presence.
func dropLargest(kept []*stanza.Element, excess int) []*stanza.Element {
	size := make(map[*stanza.Element]int, len(kept))
	for _, e := range kept {
		size[e] = len(e.Bytes())
	}
	largest := slices.Clone(kept)
	slices.SortStableFunc(largest, func(a, b *stanza.Element) int { return cmp.Compare(size[b], size[a]) })
	for _, e := range largest {
		if excess <= 0 {
			break
		}
		excess -= size[e]
		delete(size, e)
	}
	return slices.DeleteFunc(kept, func(e *stanza.Element) bool { return size[e] == 0 })
}

// relayedLimits bounds the XML that other nodes relay. It exceeds the limits for clients, because a node that
// serializes a stanza again adds namespace declarations.
var relayedLimits = stanza.Limits{Bytes: 1 << 20, Depth: 70, Attributes: 200, Elements: 1 << 13, Namespaces: 1 << 13}

// parsePresence rebuilds the presence stanza of an occupancy from its serialized children. The stanza has no children
// when they cannot be parsed.
func parsePresence(cfg *Config, jid, nick string, presence []byte) *stanza.Element {
	v := stanza.Envelope{Name: "presence", From: jid, To: cfg.JID + "/" + nick}
	maxBytes := cfg.Limits.Presence + maxSeatBytes + maxAwayBytes
	if cfg.Rights != nil {
		maxBytes += maxCredentialsBytes
	}
	if len(presence) <= maxBytes {
		if st, err := stanza.Parse(v.Append(nil, presence), relayedLimits); err == nil {
			return st
		}
	}
	return stanza.New(nsClient, "presence", "from", v.From, "to", v.To)
}

// parseRemotePresence returns the sanitized presence of a remote occupant, and the credentials that its node added.
func parseRemotePresence(cfg *Config, x Remote) ([]byte, credentials) {
	st := parsePresence(cfg, x.JID, x.Nick, x.Presence)
	b := parseCredentials(cfg, st)
	b.setChatOnly(st.Child(nsLogin, chatOnlyElement) != nil)
	b.seat = seatOf(st)
	b.place = placeOf(st)
	b.elements = appendSeat(b.elements, b.seat)
	b.follower = b.follower || cfg.isGateway(x.JID)
	if cfg.isCaller(x.JID) {
		b.user = callerUser(x.JID)
	}
	return append(serialize(sanitize(st)), b.elements...), b
}

// parseRemoteMessage returns the children of a remote occupant's message without those that clients may not send, or
// nil when it cannot be parsed. It keeps the stanza id that the other node added.
func parseRemoteMessage(cfg *Config, inner []byte) []*stanza.Element {
	const maxStanzaIDBytes = 1024
	if len(inner) > cfg.Limits.Payload+maxStanzaIDBytes {
		return nil
	}
	st, err := stanza.Parse(stanza.Envelope{Name: "message"}.Append(nil, inner), relayedLimits)
	if err != nil {
		return nil
	}
	var kept []*stanza.Element
	for _, c := range st.Children {
		ownStanzaID := c.Is(nsStanzaID, "stanza-id") && c.Attr("by") == cfg.JID && len(c.Children) == 0
		if ownStanzaID || mayRelay(c) {
			kept = append(kept, c)
		}
	}
	return kept
}

// mayRelay reports whether a client may have sent a direct child of a message.
func mayRelay(c *stanza.Element) bool {
	return !isServerOnly(c) && !containsReserved(c, "message") && !c.Is(nsClient, "subject")
}
