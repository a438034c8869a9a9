package muc

import (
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
