package room

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// DeriveID derives the ID of a session, a meeting or an event from values. Nodes of different releases must agree on it.
func DeriveID(parts ...string) string {
	h := sha256.New()
	for _, part := range parts {
		h.Write(fmt.Appendf(nil, "%d:%s", len(part), part))
	}
	return hex.EncodeToString(h.Sum(nil)[:12])
}
