package config

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config/textfile"
)

// hyphens undoes what word processors and chat apps substitute for a hyphen.
var hyphens = strings.NewReplacer("‐", "-", "‑", "-", "‒", "-", "–", "-", "—", "-", "−", "-")

// Secrets returns [Config].Secret, which signs, followed by the secrets that only verify.
func (c *Config) Secrets() []identity.Secret {
	return append([]identity.Secret{c.Secret}, c.otherSecrets...)
}

// SecretFile returns the value of --secret-file.
func (c *Config) SecretFile() string { return c.secretFile }

// ParseSecrets parses the secrets in a file or a setting, one on each line. The error never repeats the text.
func ParseSecrets(text string) ([]identity.Secret, error) {
	var secrets []identity.Secret
	for i, line := range strings.Split(text, "\n") {
		if value := textfile.Value(line); value == "" || strings.HasPrefix(value, "#") {
			continue
		}
		secret, err := parseSecret(line)
		if err != nil && secrets == nil && strings.Count(strings.ToLower(text), "atoll1") < 2 {
			break
		}
		switch {
		case err != nil:
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		case slices.Contains(secrets, secret):
			return nil, fmt.Errorf("there is more than the secret: line %d repeats it", i+1)
		case len(secrets) == identity.MaxSecrets:
			return nil, fmt.Errorf("line %d: there are more than %d secrets; remove one", i+1, identity.MaxSecrets)
		}
		secrets = append(secrets, secret)
	}
	if secrets == nil { // the whole text tells more, if a single secret was wrapped or encoded
		_, err := parseSecret(text)
		return nil, cmp.Or(err, errors.New("not a secret"))
	}
	return secrets, nil
}

// parseSecret parses one secret. The secret has a checksum, so it is safe to ignore letter case
// and what editors add around it. The error never repeats the text.
func parseSecret(text string) (identity.Secret, error) {
	var found []string
	for line := range strings.Lines(text) {
		line = textfile.Value(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			found = append(found, strings.Fields(line)...)
		}
	}
	if decoded, _ := base64.StdEncoding.DecodeString(strings.Join(found, "")); bytes.HasPrefix(decoded, []byte("atoll1-")) {
		return identity.Secret{}, errors.New("the secret is in base64, as kubectl shows it; decode it with base64 -d")
	}
	line := strings.ToLower(hyphens.Replace(strings.Join(found, " ")))
	line = strings.Map(func(r rune) rune {
		if textfile.Invisible(r) {
			return -1
		}
		return r
	}, line)
	if len(found) > 1 || strings.Index(line, "atoll1-") > 0 {
		return identity.Secret{}, errors.New("there is more than the secret; put it alone on one line, and begin other lines with #")
	}
	return identity.ParseSecret(line)
}
