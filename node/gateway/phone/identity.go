package phone

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"unicode"

	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

const (
	shownDigits = 4
	maxName     = 40 // characters
)

// displayName returns what the room shows of a caller. Providers often give the number as the name, so a name with digits is left out. Of a
// short number, such as an extension, half is shown.
func displayName(name, number string) string {
	words := []string{"☎"}
	isHidden := func(r rune) bool { return !unicode.IsGraphic(r) || unicode.IsSpace(r) }
	if !strings.ContainsFunc(name, unicode.IsNumber) {
		letters := []rune(name)
		words = append(words, strings.FieldsFunc(string(letters[:min(len(letters), maxName)]), isHidden)...)
	}
	digits := strings.TrimPrefix(number, "+")
	if n := min(shownDigits, len(digits)/2); n > 0 {
		words = append(words, "…"+digits[len(digits)-n:])
	}
	return strings.Join(words, " ")
}

// userOf returns what stands for a number in a room, or "" for a withheld one.
func userOf(key []byte, room, number string) string {
	if number == "" {
		return ""
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(strings.TrimLeft(number, "+0") + " " + room))
	return hex.EncodeToString(mac.Sum(nil)[:8])
}

// roomOf returns the local part of the main room that a [RoomHeader] names, as name, tenant/name or JID. It returns "" for anything else.
func roomOf(domain, header string) string {
	names := mapper.Mapper{Domain: domain}
	if found, ok, err := names.Find(header); ok && err == nil {
		main, _ := names.Main(found.JID.Bare().String())
		local, _, _ := strings.Cut(main, "@")
		return local
	}
	if strings.Contains(header, "@") {
		return ""
	}
	local, _ := stored.ParseName(header)
	return local
}
