package config

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/module"
)

const (
	// maxStoredRooms is about as many ordinary rooms as their budget in the table holds.
	maxStoredRooms = 500_000
	maxAPIKeys     = 100
	nobody         = "nobody"
)

// apiKey matches a bearer token (RFC 6750) that holds 128 bits even in hex.
var apiKey = regexp.MustCompile(`^[\w.~+/=-]{32,256}$`)

// StoredRooms says who may store rooms, and how many.
type StoredRooms struct {
	// Who lists keywords and groups as a login rule does. OwnWho is the node's own list, which applies as well unless it is nil.
	Who, OwnWho      []string
	Max, MaxPerOwner int
	Keys             APIKeys

	keysFile, keysText string
}

// APIKeys are the hashes of the operator's keys for the public API.
type APIKeys [][sha256.Size]byte

// Has reports, in constant time, whether a text is one of the keys.
func (k APIKeys) Has(text string) bool {
	sum, found := sha256.Sum256([]byte(text)), 0
	for _, key := range k {
		found |= subtle.ConstantTimeCompare(key[:], sum[:])
	}
	return found == 1
}

var storeRoomsSetting = accessor{
	set: func(c *Config, values []string) []error {
		const want = "everybody, users, the names of groups, or nobody"
		var who []string
		for _, value := range values {
			switch word := strings.ToLower(value); {
			case word == rights.Everybody, word == rights.Users && value == word:
				who = append(who, word)
			case (word == nobody || module.MeansOff(word)) && len(values) == 1:
				who = append(who, rights.Nobody)
			case word == "", word == nobody, module.MeansOff(word), module.MeansAll(word), slices.Contains([]string{"true", "yes", "on"}, word):
				return []error{invalid(quote(value)+" would be read as the name of a group", want)}
			default:
				who = append(who, value)
			}
		}
		c.StoredRooms.Who = who
		return nil
	},
	get: func(c *Config) []string {
		if slices.Contains(c.StoredRooms.Who, rights.Nobody) {
			return []string{nobody}
		}
		return c.StoredRooms.Who
	},
}

func parseRoomCount(text string) (int, error) {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil || n < 1 || n > maxStoredRooms {
		return 0, invalid(quote(text)+" is not a number of rooms", fmt.Sprintf("1 to %d; --store-rooms nobody allows none", maxStoredRooms))
	}
	return int(n), nil
}

func (c *Config) checkAPIKeys(report report) {
	s := &c.StoredRooms
	name, text := "api-keys", s.keysText
	s.keysText = ""
	switch inline, inFile := c.Given("api-keys"), c.Given("api-keys-file"); {
	case inline && inFile:
		report(name, "--api-keys-file is also set", "one of them")
		return
	case inFile:
		name = "api-keys-file"
		contents, ok := c.readable(name, s.keysFile, report)
		if !ok {
			return
		}
		c.warnIfWorldReadable(c.where(name), s.keysFile)
		var err error
		if text, err = textfile.Text(contents); err != nil {
			report(name, "it is not a text file", "one key on each line")
			return
		}
	case inline && c.where(name) == "--api-keys":
		c.Warnings = append(c.Warnings, "--api-keys: every user of this machine can see them in the process list; use --api-keys-file")
	}
	var keys APIKeys
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		for _, key := range strings.FieldsFunc(line, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
			key = textfile.Value(key)
			if !apiKey.MatchString(key) || len(keys) == maxAPIKeys {
				want := fmt.Sprintf("at most %d keys of 32 to 256 random letters and digits, as from openssl rand -hex 32", maxAPIKeys)
				report(name, fmt.Sprintf("key %d cannot be used", len(keys)+1), want)
				return
			}
			keys = append(keys, sha256.Sum256([]byte(key)))
		}
	}
	s.Keys = keys
}
