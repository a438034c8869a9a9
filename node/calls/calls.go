// Package calls keeps the summaries of ended sessions, and finds them again.
//
// A call is one session. The node at which it ends appends its summary, with the user and the series, to a [seglog.Log] in the data folder, and no
// other node has a copy. Without a retention period the log keeps nothing. Calls are ordered by their start, and expire by their end.
package calls

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/data/seglog"
)

// The keys of a kept call. Later releases may append others.
const (
	roomKey = iota // first, as node/admin/history wants it
	idKey
	participantKey
	userKey // in lower case
	keyCount
)

// Digits of an ID.
const (
	minIDDigits   = 4
	shownIDDigits = 12
	idDigits      = 24
)

// Record returns a call as the log keeps it.
func Record(s summary.Summary) seglog.Record {
	keys := [keyCount]string{roomKey: s.Room, idKey: s.ID, participantKey: s.Participant, userKey: strings.ToLower(s.User)}
	return seglog.Record{Time: s.Start, Until: s.End, Keys: keys[:], Value: s}
}

// Filter is what a search asks of calls besides their room and time.
type Filter struct {
	ID     string `json:"id,omitempty"`   // a prefix, from [ParseID]
	User   string `json:"user,omitempty"` // a part of a user's ID in any case, or a whole participant ID
	Series bool   `json:"series,omitempty"`
}

// Matcher returns the test of a call's keys.
func (f Filter) Matcher() func(keys []string) bool {
	user := strings.ToLower(strings.TrimSpace(f.User))
	return func(keys []string) bool {
		return len(keys) >= keyCount && strings.HasPrefix(keys[idKey], f.ID) && (strings.Contains(keys[userKey], user) || keys[participantKey] == user)
	}
}

// Decode reads a kept call. It skips the series, which takes longest to parse, unless the filter asks for it.
func (f Filter) Decode(text []byte, s *summary.Summary) error {
	if f.Series {
		return json.Unmarshal(text, s)
	}
	return json.Unmarshal(text, &struct {
		*summary.Summary
		Series struct{} `json:"series"`
	}{Summary: s})
}

// ParseID returns the digits of an ID, or of its beginning, that somebody has read from the page: in any case and grouping, and with the letters
// that look like 0 and 1.
func ParseID(text string) (string, error) {
	id := strings.Map(func(r rune) rune {
		r = unicode.ToLower(r)
		switch {
		case unicode.In(r, unicode.White_Space, unicode.Punct, unicode.Dash, unicode.Cf):
			return -1
		case r == 'o':
			return '0'
		case r == 'i', r == 'l':
			return '1'
		}
		return r
	}, text)
	if len(id) < minIDDigits || len(id) > idDigits || strings.Trim(id, "0123456789abcdef") != "" {
		return "", errors.New("want the ID that the page shows, such as 1a2b-3c4d-5e6f, or at least its first four digits")
	}
	return id, nil
}

// ShortID returns an ID as the page shows it.
func ShortID(id string) string {
	if len(id) < shownIDDigits {
		return id
	}
	return fmt.Sprintf("%s-%s-%s", id[:4], id[4:8], id[8:shownIDDigits])
}
