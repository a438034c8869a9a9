package config

import (
	"regexp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// readRule reads one entry of login.rooms. A key that is present but empty grants nothing.
func readRule(s *section) rights.Rule {
	r := rights.Rule{
		Open: readGrantees(s, "open"), Moderate: readGrantees(s, "moderate"), Enter: readGrantees(s, "enter"), Record: readGrantees(s, "record"),
	}
	r.Rooms, r.Aliases = readRoomNames(s)
	r.NoTelephone = !s.boolean("telephone") && s.has("telephone")
	if s.null("telephone") {
		s.warnEmpty("telephone", "callers are kept out")
	}
	s.rejectUnknown()
	switch {
	case s.has("name") && len(r.Rooms) == 0:
		s.warnEmpty("name", "the rule restricts every room and grants nothing")
		r.Incomplete = true
	case len(r.Grantees()) == 0 && r.NoTelephone: // all else is left to the next matching rule
		r.Open = []string{rights.Everybody}
		r.Moderate = []string{rights.Everybody, rights.Users}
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
	"*": rights.Everybody, "guests": rights.Everybody, "public": rights.Everybody, "anonymous": rights.Everybody,
	"users": rights.Users, "user": rights.Users, "authenticated": rights.Users,
}

// readGrantees returns who has a right, or nil if the rule omits it.
func readGrantees(s *section, key string) []string {
	const want = "everybody, users, the names of groups, or [] for nobody"
	if _, isSwitch := s.values[key].(bool); isSwitch {
		s.take(key)
		s.fail(key, invalid("it is not a switch", want))
		return []string{rights.Nobody}
	}
	grantees := s.texts(key)
	if s.has(key) && len(grantees) == 0 {
		switch list, isList := s.values[key].([]any); {
		case !isList || len(list) > 0:
			s.warnEmpty(key, "it names nobody")
		case key == "moderate":
			s.warn(key, "the value is empty, so only tokens that claim it moderate")
		default: // [] is no accident of YAML, and removing the key would grant the right
			s.warn(key, "the value is empty, so nobody has this right")
		}
		return []string{rights.Nobody}
	}
	for _, who := range grantees {
		word := strings.ToLower(textfile.Value(who))
		keyword := keywordLookalikes[word]
		if module.MeansAll(word) {
			keyword = rights.Everybody
		}
		switch {
		case word == "true", word == "yes", word == "on":
			s.fail(key, invalid("it is not a switch", want))
		case keyword != "" && who != keyword:
			s.warn(key, "%s is read as the name of a group; the keyword is %s", quote(who), keyword)
		}
	}
	return grantees
}

// readRoomNames returns the patterns of a rule. It warns of names that match no room, because a later rule may then
// grant more.
func readRoomNames(s *section) (patterns, aliases []string) {
	for _, name := range s.roomNames("name") {
		if strings.Contains(name, "://") || strings.Contains(name, "#") {
			s.warn("name", "%s looks like an address or a comment; want the name of a room, or tenant/room", quote(name))
		}
		pattern := mapper.Pattern(textfile.Value(name))
		if pattern == "" {
			continue
		}
		if strings.HasSuffix(name, "/") && !strings.Contains(pattern, "/") {
			s.warn("name", "%s is read as one room; the rooms of a tenant are %s*", quote(name), name)
		}
		others := mapper.Aliases(textfile.Value(name))
		if len(others) > 0 && punctuatedWildcard.MatchString(name) {
			s.warn("name", "%s also matches %s, because links drop punctuation; percent-encode it to make it count", quote(name), quote(others[len(others)-1]))
		}
		patterns, aliases = append(patterns, pattern), append(aliases, others...)
	}
	items, ok := s.values["name"].([]any)
	if !ok {
		items = []any{s.values["name"]}
	}
	for _, item := range items {
		if text, _ := item.(string); strings.Contains(text, ", ") { // a list, or one name with a comma
			aliases = append(append(aliases, mapper.Pattern(text)), mapper.Aliases(text)...)
		}
	}
	return patterns, aliases
}

var punctuatedWildcard = regexp.MustCompile(`[]:?#[@!$&()+;=<>]\*|\*[]:?#[@!$&()+;=<>]`)

// roomNames returns a list of rooms or tenants.
func (s *section) roomNames(key string) []string {
	if s.values[key] == true {
		s.values[key] = "true"
	}
	names := s.texts(key)
	if err := module.CheckRoomNames(names); err != nil {
		s.fail(key, err)
	}
	return names
}
