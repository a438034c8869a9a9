// Package naming finds out whom somebody means who types or pastes the names of people.
//
// [Parse] reduces a text to IDs, email addresses and keys (rights.Person.Key). A display name beside an address is
// dropped. [Resolve] gives each name one meaning at most.
//
// A realm is what the keys of one login method and issuer begin with: "account:", "directory:", "openid:PATH:" or
// "token:ISSUER:". The realm "token:" stands for any issuer. The first two are enumerable: a node can ask who is in
// them. It knows people of the others only once they have appeared.
//
// Case never matters in addresses and in enumerable realms. Elsewhere IDs that differ in case are different people,
// but a bare name in lower case also finds an ID with capitals, because handles are shown and stored that way.
package naming

import (
	"regexp"
	"strconv"
	"strings"
)

// Name is one ID, email address or key, in the case in which it was written. A stored handle is a valid Name.
type Name string

const (
	accounts  = "account:"
	directory = "directory:"
	openID    = "openid:"
	tokens    = "token:"
)

var (
	realmPrefix = regexp.MustCompile(`^(account:|directory:|openid:[^:]*:|token:([^:]*:)?)`)
	mailAddress = regexp.MustCompile(`^[^\s@<>(),;:"\\|]+@[^\s@<>(),;:"\\|]+$`)
	logonDomain = regexp.MustCompile(`^[\w.-]+\\`)
)

// Realm returns the realm of a key, or "" if the text is no key.
func Realm(key string) string { return realmPrefix.FindString(key) }

// IsKey reports whether the name says which realm it is from.
func (n Name) IsKey() bool { return Realm(string(n)) != "" }

// Handle returns what to search a directory for: the ID or address in lower case, without a Windows domain.
func (n Name) Handle() string { return strings.ToLower(logonDomain.ReplaceAllString(n.bare(), "")) }

// Text returns a text that [Parse] reads as this name, if it is a key. Any other is quoted where needed.
func (n Name) Text() string {
	switch {
	case n.isPlain():
		return string(n)
	case n.IsKey():
		return strconv.QuoteToASCII(string(n))
	}
	return `"` + string(n) + `"`
}

// Keys returns the name itself if it is a key, and else the keys that it would give as an ID in these realms.
func (n Name) Keys(realms []string) (all []string) {
	if Realm(string(n)) == accounts {
		return []string{strings.ToLower(string(n))}
	}
	if n.IsKey() {
		return []string{string(n)}
	}
	for _, realm := range realms {
		id := string(n)
		if isEnumerable(realm) {
			id = n.Handle()
		}
		if canHave(realm, id) && !(strings.HasPrefix(realm, openID) && isAddress(id)) {
			all = append(all, qualify(realm, id))
		}
	}
	return all
}

// Fits reports whether the name can mean the person with a key, who has its handle.
func (n Name) Fits(key string) bool {
	realm, id := Realm(key), n.bare()
	isSpelt := isCaseless(realm, id) || idOf(key) == id
	if n.IsKey() {
		return isSpelt && realm == Realm(string(n))
	}
	return isSpelt || isLower(id)
}

func (n Name) isPlain() bool {
	parsed, _ := Parse(string(n))
	return len(parsed) == 1 && parsed[0] == n
}

// bare returns the ID or address. The ID of a provider's user begins with the provider's path.
func (n Name) bare() string {
	realm := Realm(string(n))
	rest := string(n[len(realm):])
	if strings.HasPrefix(realm, openID) && !isAddress(rest) {
		return string(n[len(openID):])
	}
	return rest
}

func isAddress(text string) bool { return mailAddress.MatchString(text) }

func isLower(text string) bool { return text == strings.ToLower(text) }
