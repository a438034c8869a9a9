package muc

import (
	"bytes"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Encrypts reports whether the children of a presence say that the occupant encrypts its media end to end, in the way
// of Jitsi's clients or in that of the web client.
func Encrypts(presence []byte) bool {
	return bytes.Contains(presence, []byte(">true</jitsi_participant_e2ee.enabled>")) || checkOf(presence) != ""
}

// checkOf returns the check value in the children of a presence.
func checkOf(presence []byte) string {
	if st := parseIfEncrypted(presence); st != nil {
		return strings.Clone(module.CheckOf(st))
	}
	return ""
}

// isSealed reports whether the children of a message hold encrypted chat, for which no later joiner has the key.
func isSealed(inner []byte) bool {
	st := parseIfEncrypted(inner)
	return st != nil && st.Child(module.NSEncryption, "encrypted") != nil
}

// parseIfEncrypted returns an element with the children, or nil if they do not mention the namespace of encryption.
func parseIfEncrypted(children []byte) *stanza.Element {
	if !bytes.Contains(children, []byte(module.NSEncryption)) {
		return nil
	}
	st, err := stanza.Parse(stanza.Envelope{Name: "message"}.Append(nil, children), relayedLimits)
	if err != nil {
		return nil
	}
	return st
}
