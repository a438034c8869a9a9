package conference

import (
	"strings"

	"github.com/atoll-mesh/atoll/cascade/session"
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
	validFor string // the ID of the room in which the client has hosted by a key
}

func (k *hostKey) export() string {
	if k == nil {
		return ""
	}
	return k.text
}

// importHostKey continues the key of a session from another node.
func (r *roster) importHostKey(jid string, o session.Occupancy) {
	if o.HostKey == "" {
		return
	}
	r.hostKeys[jid] = &hostKey{text: o.HostKey}
	if o.Affiliation == "owner" {
		r.hostKeys[jid].validFor = stored.HostKeyRoom(o.HostKey)
	}
}

// noteHostKey takes the key in a caller's join, and reports whether it is a new one.
func (r *roster) noteHostKey(jid string, join *stanza.Element) bool {
	e, known := join.Child(nsMUC, "x").Child(nsStoredRoom, "host"), r.hostKeys[jid]
	if e == nil || len(e.Text) > maxHostKeyLength || e.Text == known.export() {
		return false
	}
	if known == nil {
		known = new(hostKey)
		r.hostKeys[jid] = known
	}
	known.text = strings.Clone(e.Text)
	return true
}
