package config

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

var ruleKey = regexp.MustCompile(`"(rooms|open|moderate|enter)"`)

// checkDropped reports what encoding/json silently drops from the login section: text after a brace that closes too
// early, and the first of two equal keys. Dropping a rule would admit the users that it excludes, so that prevents the
// start.
func (s *section) checkDropped(text string) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	for _, path := range duplicateKeys(decoder, nil) {
		key := strings.Join(path, ": ")
		if path[0] == "rooms" {
			s.fail(key, invalid("duplicate key", "each key once"))
		} else {
			s.warn(key, "duplicate key; the last one is used")
		}
	}
	switch rest := strings.TrimSpace(text[decoder.InputOffset():]); {
	case ruleKey.MatchString(rest):
		s.fail("rooms", invalid("rules follow after the brace that closes the section", "one JSON object"))
	case rest != "":
		s.warn("", "the text after the brace that closes the section is ignored")
	}
}

// duplicateKeys consumes one valid JSON value and returns the paths of keys that occur twice in an object.
func duplicateKeys(decoder *json.Decoder, path []string) (duplicates [][]string) {
	opening, _ := decoder.Token()
	if _, nested := opening.(json.Delim); !nested {
		return nil
	}
	seen := map[string]bool{}
	for decoder.More() {
		inner := path
		if opening == json.Delim('{') {
			token, _ := decoder.Token()
			key, _ := token.(string)
			inner = append(slices.Clip(path), key)
			if seen[key] {
				duplicates = append(duplicates, inner)
			}
			seen[key] = true
		}
		duplicates = append(duplicates, duplicateKeys(decoder, inner)...)
	}
	_, _ = decoder.Token() // the closing delimiter
	return duplicates
}
