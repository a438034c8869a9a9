package conference

import (
	"strings"

	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsStoredRoom     = "urn:atoll:room"
	maxHostKeyLength = 128
)

// hostKey is what a client has presented as the key of the stored room. One that is not valid is kept too, because
// this node may not have heard of it yet.
type hostKey struct {
	text     string
	wasValid bool
}

// export returns a key by which the client has hosted, or "".
func (k hostKey) export() string {
	if !k.wasValid {
		return ""
	}
	return k.text
}

// isOf reports whether the client has hosted a room by the key.
func (k hostKey) isOf(roomID string) bool { return stored.HostKeyRoom(k.export()) == roomID }

// noteHostKey takes the key in a client's join, and reports whether it is a new one. Only a valid key replaces one by
// which the client hosts.
func (s *storedRoom) noteHostKey(jid string, join *stanza.Element) bool {
	e, known := join.Child(nsMUC, "x").Child(nsStoredRoom, "host"), s.roster.hostKeys[jid]
	if e == nil || len(e.Text) > maxHostKeyLength || e.Text == known.text || known.wasValid && !s.room.IsHostKey(e.Text) {
		return false
	}
	s.roster.hostKeys[jid] = hostKey{text: strings.Clone(e.Text)}
	return true
}
