package config

import (
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/plain"
	"github.com/atoll-mesh/atoll/node/login/rights"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// readRule reads one entry of login.rooms. A key that is present but empty grants nothing.
func readRule(s *section) rights.Rule {
	r := rights.Rule{
		Open: readGrantees(s, "open"), Moderate: readGrantees(s, "moderate"), Enter: readGrantees(s, "enter"), Record: readGrantees(s, "record"),
		Rooms: readRoomNames(s),
	}
	s.rejectUnknown()
	switch {
	case s.has("name") && len(r.Rooms) == 0:
		s.warnEmpty("name", "the rule restricts every room and grants nothing")
		r.Incomplete = true
	case len(r.Grantees()) == 0:
		s.warn("", "the rule has none of open, moderate and enter, so it keeps guests out and leaves the rest to the next matching rule; write enter: users, or the groups")
		r.Incomplete = true
	}
	for _, who := range []string{rights.Everybody, rights.Users} {
		if slices.Contains(r.Open, who) && len(r.Enter) > 0 && !slices.Contains(r.Enter, who) && !slices.Contains(r.Enter, rights.Everybody) {
			s.warn("enter", "it keeps nobody out while open is %s, because the right to open a room includes entering it", who)
		}
	}
	return r
}

// keywordLookalikes maps likely misspellings of a keyword to the keyword. They remain group names, because Active
// Directory has Users and Okta has Everyone.
var keywordLookalikes = map[string]string{
	"everybody": rights.Everybody, "everyone": rights.Everybody, "anybody": rights.Everybody, "anyone": rights.Everybody, "all": rights.Everybody, "*": rights.Everybody,
	"users": rights.Users, "user": rights.Users, "authenticated": rights.Users,
}

// readGrantees returns who has a right, or nil if the rule omits it.
func readGrantees(s *section, key string) []string {
	grantees := s.texts(key)
	if s.has(key) && len(grantees) == 0 {
		s.warnEmpty(key, "it names nobody")
		return []string{rights.Nobody}
	}
	for _, who := range grantees {
		if keyword, ok := keywordLookalikes[strings.ToLower(plain.Value(who))]; ok && who != keyword {
			s.warn(key, "%s is read as the name of a group; the keyword is %s", quote(who), keyword)
		}
	}
	return grantees
}

// readRoomNames returns the patterns of a rule. It warns of names that match no room, because a later rule may then
// grant more.
func readRoomNames(s *section) (patterns []string) {
	for _, name := range s.texts("name") {
		if strings.Contains(name, "://") || strings.Contains(name, "#") {
			s.warn("name", "%s looks like an address or a comment; want the name of a room, or tenant/room", quote(name))
		}
		pattern := mapper.Pattern(plain.Value(name))
		if pattern == "" {
			continue
		}
		if strings.HasSuffix(name, "/") && !strings.Contains(pattern, "/") {
			s.warn("name", "%s is read as one room; the rooms of a tenant are %s*", quote(name), name)
		}
		patterns = append(patterns, pattern)
	}
	return patterns
}
