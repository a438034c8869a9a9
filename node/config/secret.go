package config

import (
	"bytes"
	"encoding/base64"
	"errors"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config/plain"
)

// hyphens undoes what word processors and chat apps substitute for a hyphen.
var hyphens = strings.NewReplacer("‐", "-", "‑", "-", "‒", "-", "–", "-", "—", "-", "−", "-")

// parseSecret parses the secret in a file or a setting. The secret has a checksum, so it is safe to ignore letter case
// and what editors add around it. The error never repeats the text.
func parseSecret(text string) (identity.Secret, error) {
	var found []string
	for line := range strings.Lines(text) {
		line = plain.Value(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			found = append(found, strings.Fields(line)...)
		}
	}
	if decoded, _ := base64.StdEncoding.DecodeString(strings.Join(found, "")); bytes.HasPrefix(decoded, []byte("atoll1-")) {
		return identity.Secret{}, errors.New("the secret is in base64, as kubectl shows it; decode it with base64 -d")
	}
	line := strings.ToLower(hyphens.Replace(strings.Join(found, " ")))
	line = strings.Map(func(r rune) rune {
		if plain.Invisible(r) {
			return -1
		}
		return r
	}, line)
	if len(found) > 1 || strings.Index(line, "atoll1-") > 0 {
		return identity.Secret{}, errors.New("there is more than the secret; put it alone on one line, and begin other lines with #")
	}
	return identity.ParseSecret(line)
}
