package webcast

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

const passPrefix = "pass-"

// Pass returns the secret with which a user, or a guest for "", watches after passing the room's locks. It returns ""
// while there is no broadcast. Nothing is stored: a pass ends when anything changes that it is derived from.
func Pass(r module.Room, user string) string {
	b, key := Current(r.State), ViewerKey(r.State)
	if !b.On || key == "" {
		return ""
	}
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write(fmt.Appendf(nil, "pass %q %d ", room.FieldMeeting.Get(r.State), b.Since))
	mac.Write(fmt.Appendf(nil, "%q %t ", module.FieldPassword.Get(r.State), module.HasLobby(r)))
	mac.Write(fmt.Appendf(nil, "%q %d", user, module.LastRemoval(r.State, user).At))
	return fmt.Sprintf("%s%x", passPrefix, mac.Sum(nil))
}

// LooksLikePass reports whether a secret has the form of a [Pass].
func LooksLikePass(secret string) bool {
	return strings.HasPrefix(secret, passPrefix) && len(secret) == len(passPrefix)+2*sha256.Size
}
