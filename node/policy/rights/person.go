// Package rights implements authorization: it decides what a user may do in a room, independently of how the user was
// authenticated.
//
// A login method of node/login (a token, an account, LDAP) yields a [Person]. [Rules] map a person to rights, in the
// same way for all methods. The first rule that matches the room applies, and says who may:
//
//	open      enter an empty room
//	moderate  be an owner of the room, regardless of who joined first
//	enter     enter an occupied room
//	record    start a recording or a live stream
//
// Each is a list of "everybody", "users" (anybody who has logged in) and case-insensitive group names. A right that a
// rule omits defaults to users. The right to open a room includes the right to enter it. With "moderate: everybody" the
// first participant moderates, as without login; otherwise a room in which nobody may moderate has no moderator. The
// entry teachers/* matches all groups below teachers.
//
// The exception is record: omitted, it belongs to whoever moderates at the time; given, it belongs to exactly those
// whom it names, moderator or not.
//
// An incomplete rule grants nothing: an empty list is [Nobody], and see [Rule.Incomplete].
//
// A token's claims limit the rules: they name the rooms that it is valid for, and whether its holder moderates.
// Its features grant or deny recording and streaming, but do not grant what a rule's record denies.
package rights

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// Person is an authenticated user. Unknown fields are empty.
type Person struct {
	Method string   `json:"method"` // login method: "token", "account", "directory" or "openid"
	ID     string   `json:"id"`     // stable across logins, and never a display name
	Name   string   `json:"name,omitempty"`
	Email  string   `json:"email,omitempty"`
	Avatar string   `json:"avatar,omitempty"` // URL
	Groups []string `json:"groups,omitempty"`

	Issuer string `json:"issuer,omitempty"` // of a token
	Salt   string `json:"salt,omitempty"`   // of an account's password: not secret, and changes with the password
	Since  int64  `json:"since,omitempty"`  // Unix time of the login, or at which a JWT was issued

	// Session is random, and the same in all session tokens of one login. A logout names it.
	Session string `json:"session,omitempty"`

	// Proof is missing from a person that an earlier release has encoded. The ID of its token may be a display name,
	// which lasts for the present meeting, because a join needs a proof.
	Proof Proof `json:"proof,omitzero"`

	// EmailVerified says that an OpenID Connect provider vouches for Email. Without that, users may have typed any address.
	EmailVerified bool `json:"emailVerified,omitempty"`

	// PublicGroup is the member of Groups that a token's issuer wants other participants to see.
	PublicGroup string `json:"publicGroup,omitempty"`
	// Matched is the result of [Required.Match] at login.
	Matched map[string]string `json:"matched,omitempty"`

	// Moderates overrides the rules on moderation. It is nil if the login method has no such claim.
	Moderates *bool `json:"moderates,omitempty"`
	// Records and Streams are a token's features recording and livestreaming. They are nil without a features claim.
	Records *bool `json:"records,omitempty"`
	Streams *bool `json:"streams,omitempty"`
	// Scope limits the rooms that the user may enter. It is nil for no limit.
	Scope *Scope `json:"scope,omitempty"`

	// Entry is set only by the directory itself, and not encoded.
	Entry Entry `json:"-"`
}

// Entry tells a directory's user from others who have had the name.
type Entry struct {
	Base   string // digest of the search base
	Source string // digest of the server and the attribute
	ID     string // digest of the attribute's value; "" without one
	DN     string // only if the user's ID does not lead to the entry
}

// Proof is what a connection keeps of its token, so that the token can be checked again at a join.
type Proof struct {
	Signer    string   `json:"signer,omitempty"` // digest of the key that verified it
	KeyID     string   `json:"kid,omitempty"`
	Audiences []string `json:"aud,omitempty"`
	Expires   int64    `json:"exp,omitempty"` // Unix time
}

// maxPersonBytes exceeds the encoded size of any person that a login method yields.
const maxPersonBytes = 8 << 10

// String returns the person as text for [Parse].
func (p *Person) String() string {
	if p == nil {
		return ""
	}
	text, err := json.Marshal(p)
	if err != nil { // strings and booleans always marshal
		return ""
	}
	return string(text)
}

// Parse decodes the result of [Person.String]. "" is a guest, for whom it returns nil.
func Parse(text string) (*Person, error) {
	if text == "" {
		return nil, nil
	}
	var p Person
	if len(text) > maxPersonBytes {
		return nil, fmt.Errorf("encoded person has %d bytes, want at most %d", len(text), maxPersonBytes)
	}
	if err := json.Unmarshal([]byte(text), &p); err != nil {
		return nil, fmt.Errorf("read person: %w", err)
	}
	return &p, nil
}

// IsAmong reports whether a list of keywords and groups, as in a [Rule], includes the person, who is nil for a guest.
func (p *Person) IsAmong(who []string) bool { return slices.Contains(who, Everybody) || p.inAny(who) }

// IsListed is IsAmong without the keyword [Everybody].
func (p *Person) IsListed(who []string) bool { return p.inAny(who) }

// IsForOneRoom reports whether the person's token names a single room.
func (p *Person) IsForOneRoom() bool {
	if p == nil || p.Scope == nil {
		return false
	}
	isWildcard := p.Scope.Pattern && strings.Contains(p.Scope.Room, ".*")
	return p.Scope.Room != "" && p.Scope.Room != "*" && !isWildcard
}

// inAny reports whether the person is in one of the groups.
func (p *Person) inAny(groups []string) bool {
	return p != nil && slices.ContainsFunc(groups, func(g string) bool {
		return g == Users || slices.ContainsFunc(p.Groups, func(own string) bool { return p.groupMatches(own, g) })
	})
}

// groupMatches reports whether an entry of a rule names a group of the person.
func (p *Person) groupMatches(group, entry string) bool {
	if entry == Nobody || entry == Everybody {
		return false
	}
	if p.Method == "openid" { // openid strips the leading slash from a provider's groups
		entry = strings.TrimPrefix(entry, "/")
	}
	if parent, ok := strings.CutSuffix(entry, "/*"); ok {
		return strings.HasPrefix(strings.ToLower(group), strings.ToLower(parent)+"/")
	}
	return strings.EqualFold(group, entry)
}

// Public returns the ID and the name that other participants may see. Issuers and providers put email addresses into
// both: such an ID is omitted, and such a name loses its domain.
func (p *Person) Public() (id, name string) {
	id, name = p.ID, p.Name
	if p.isMailAddress(id) {
		id = ""
	}
	if p.isMailAddress(name) {
		name, _, _ = strings.Cut(name, "@")
	}
	return id, name
}

// Key returns a name that is the same for all logins of a user, and differs between methods and issuers. It is "" for a guest, and for a token
// with neither an ID nor an address.
func (p *Person) Key() string {
	switch {
	case p == nil || p.ID == "":
		return ""
	case p.Issuer != "":
		return p.Method + ":" + url.QueryEscape(p.Issuer) + ":" + p.ID
	}
	return p.Method + ":" + p.ID
}

// LegacyKey returns the key under which earlier releases stored the person. Unlike Key, it takes a token's display name
// for a missing ID, so it must match only their records.
func (p *Person) LegacyKey() string {
	if p == nil || p.ID != "" {
		return p.Key()
	}
	named := Person{Method: p.Method, Issuer: p.Issuer, ID: p.Name}
	return named.Key()
}

// Mark identifies the person's login among those with the same key, for a pass that must end with it. It is no secret,
// has at most 48 characters, and needs no escaping in a URL. It is "" without a key.
func (p *Person) Mark() string {
	if p.Key() == "" {
		return ""
	}
	return fmt.Sprintf("%d_%s_%.8s", p.Since, p.Session, p.Salt)
}

// Fold returns one text for all spellings of a key. LDAP ignores the case of names.
func Fold(key string) string {
	if strings.HasPrefix(key, "directory:") {
		return strings.ToLower(key)
	}
	return key
}

// Handles returns the names by which other users can refer to the person, in lower case.
func (p *Person) Handles() (all []string) {
	if p.Key() == "" {
		return nil
	}
	all = append(all, strings.ToLower(p.ID))
	if p.HasTrustedEmail() && !strings.EqualFold(p.Email, p.ID) {
		all = append(all, strings.ToLower(p.Email))
	}
	return all
}

// HasTrustedEmail reports whether the person has an address for which the login method vouches.
func (p *Person) HasTrustedEmail() bool {
	return p.Email != "" && (p.Method != "openid" || p.EmailVerified)
}

// IsAppointed reports whether the person's token makes them a moderator of the rooms that it names, as opposed to all rooms.
func (p *Person) IsAppointed() bool {
	return p != nil && p.Moderates != nil && *p.Moderates && !p.Scope.HasAllRooms()
}

func (p *Person) isMailAddress(text string) bool {
	if strings.EqualFold(text, p.Email) {
		return true
	}
	local, domain, _ := strings.Cut(text, "@")
	return local != "" && strings.Contains(domain, ".") && !strings.ContainsFunc(text, unicode.IsSpace)
}

// Group normalizes a group name so that a rule can refer to it. Commas, which separate names in rules, become spaces,
// and runs of spaces collapse to one.
func Group(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return r == ',' || unicode.IsSpace(r) || unicode.IsControl(r) }), " ")
}
