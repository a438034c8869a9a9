package stored

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"regexp"
)

var aliasShape = regexp.MustCompile(`^([0-9a-f]{24})-[0-9a-f]{16}$`)

// Alias returns what stands for a name of the room in a viewers' link. It reveals nothing of the name. The ID alone
// would not do: guests know it, and could go on watching after their link was replaced.
func (r Room) Alias(name string) string {
	mac := hmac.New(sha256.New, r.Seed)
	mac.Write([]byte("alias " + name))
	return fmt.Sprintf("%s-%x", r.ID, mac.Sum(nil)[:8])
}

// AliasRoom returns the ID of the room that a text claims to be an alias of, or "".
func AliasRoom(text string) string {
	if m := aliasShape.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}
