package token

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	strictjson "github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

type claims struct {
	jwt.Claims
	Room      lenientString          `json:"room"`
	UserID    lenientString          `json:"user_id"`
	Groups    lenientStrings         `json:"groups"`
	Moderator literal                `json:"moderator"`
	Context   optional[contextClaim] `json:"context"`
	Person    *rights.Person         `json:"person"` // only in session tokens

	all untyped
}

type contextClaim struct {
	User      optional[userClaim] `json:"user"`
	Group     lenientString       `json:"group"`
	Moderator literal             `json:"moderator"`
	Room      optional[struct {
		Regex literal `json:"regex"`
	}] `json:"room"`
}

type userClaim struct {
	ID          lenientString `json:"id"`
	Name        lenientString `json:"name"`
	Email       lenientString `json:"email"`
	Avatar      lenientString `json:"avatar"`
	Affiliation literal       `json:"affiliation"`
	Moderator   literal       `json:"moderator"`
}

// verifySignature checks the token's signature and decodes its claims.
func (t *Token) verifySignature(key any) (*claims, error) {
	var c claims
	return &c, t.signed.Claims(key, &c, &c.all)
}

func (c *claims) validate(now time.Time, i *Issuer) (*rights.Person, error) {
	switch {
	case c.has("exp") && c.Expiry == nil, c.has("nbf") && c.NotBefore == nil:
		return nil, refuse(rights.TokenMalformed, "the token's exp or nbf is null; want a number")
	case c.NotBefore != nil && now.Add(leeway).Before(c.NotBefore.Time()):
		return nil, refuse(rights.TokenNotYet, "the token is not valid yet (nbf)")
	case !i.hasAudience(c.Audience):
		return nil, refuse(rights.TokenAudience, "the token is for another service (aud is %.64q)", strings.Join(c.Audience, ", "))
	case c.Room == "" && (c.has("room") || !i.RoomOptional):
		return nil, refuse(rights.TokenMalformed, "the token does not name a room (room)")
	}
	matched, unmet, ok := i.Required.Match(rights.Claims(c.all))
	if !ok {
		return nil, refuse(rights.RequiredClaim, "the token's claim %q is missing, or its value is not accepted", unmet)
	}
	p := c.person(i)
	p.Matched = matched
	if c.Expiry != nil && hasPassed(now, c.Expiry.Time()) {
		return p, Expired
	}
	return p, nil
}

// unix returns 0 for a missing date.
func unix(date *jwt.NumericDate) int64 { return max(date.Time().Unix(), 0) }

func (c *claims) has(name string) bool {
	_, ok := c.all[name]
	return ok
}

func (c *claims) person(i *Issuer) *rights.Person {
	context := &c.Context.value
	u := &context.User.value
	p := &rights.Person{
		Method: "token", Issuer: c.Issuer, Name: string(u.Name), Email: string(u.Email), Avatar: string(u.Avatar),
		Groups: c.Groups, PublicGroup: string(context.Group), Moderates: c.moderates(),
		Records: c.feature("recording"), Streams: c.feature("livestreaming"),
		ID: string(cmp.Or(u.ID, c.UserID, u.Email)), Since: cmp.Or(unix(c.IssuedAt), unix(c.NotBefore)),
		Proof: rights.Proof{Audiences: c.Audience, Expires: unix(c.Expiry)},
	}
	if p.PublicGroup != "" {
		p.Groups = append(p.Groups, p.PublicGroup)
	}
	p.Scope = &rights.Scope{Room: string(c.Room), Pattern: context.Room.value.Regex.isTrue(), Tenant: c.Subject, Domain: i.Domain}
	if i.Tenant != "" {
		p.Scope.Tenant = i.Tenant
	}
	return p
}

// moderates returns nil if the token has no claim on moderation. Otherwise one of them must grant it and all others must agree or be empty.
func (c *claims) moderates() *bool {
	context := &c.Context.value
	user := &context.User.value
	var present, granted, denied bool
	count := func(claim literal, grants bool) {
		present = present || claim.present
		granted = granted || grants
		denied = denied || !grants && claim.text != ""
	}
	for _, claim := range []literal{c.Moderator, context.Moderator, user.Moderator} {
		count(claim, claim.isTrue())
	}
	count(user.Affiliation, slices.Contains([]string{"owner", "moderator", "teacher"}, user.Affiliation.text))
	if !present {
		return nil
	}
	moderates := granted && !denied
	return &moderates
}

// feature returns nil if the token has no features. As in Jitsi, a token that has them denies those that it omits.
func (c *claims) feature(name string) *bool {
	claim := rights.Claims(c.all).Find("context.features")
	if claim == nil || claim == "" {
		return nil
	}
	features, _ := claim.(map[string]any)
	granted := features[name] == true || features[name] == "true"
	return &granted
}

// untyped holds all claims of a token.
type untyped map[string]any

// UnmarshalJSON keeps numbers as they are written.
func (u *untyped) UnmarshalJSON(b []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(b))
	decoder.UseNumber()
	return decoder.Decode((*map[string]any)(u))
}

var errNoObject = errors.New("not an object")

// optional is an object that may be empty the way Rocket.Chat ("") and PHP ([]) write it.
type optional[T any] struct{ value T }

// UnmarshalJSON refuses a key that occurs twice, as go-jose does at the top level.
func (o *optional[T]) UnmarshalJSON(b []byte) error {
	if slices.Contains([]string{`""`, "[]", "null"}, strings.Join(strings.Fields(string(b)), "")) {
		return nil
	}
	if strictjson.Unmarshal(b, &o.value) != nil {
		return errNoObject
	}
	return nil
}

// literal is a claim of any type as lower-case text without quotes. Null is empty.
type literal struct {
	present bool
	text    string
}

func (l literal) isTrue() bool { return l.text == "true" || l.text == "1" }

// UnmarshalJSON never fails.
func (l *literal) UnmarshalJSON(b []byte) error {
	var text string
	if json.Unmarshal(b, &text) != nil {
		text = string(b)
	}
	*l = literal{present: true, text: strings.ToLower(strings.TrimSpace(text))}
	return nil
}

// lenientString is a string claim as issuers write it: a number is kept as text, and null or any other type is empty.
type lenientString string

// UnmarshalJSON never fails.
func (w *lenientString) UnmarshalJSON(b []byte) error {
	var text string
	var number json.Number
	if json.Unmarshal(b, &text) == nil {
		*w = lenientString(text)
	} else if json.Unmarshal(b, &number) == nil {
		*w = lenientString(number)
	}
	return nil
}

// lenientStrings is a list of strings, or a single string.
type lenientStrings []string

// UnmarshalJSON never fails.
func (w *lenientStrings) UnmarshalJSON(b []byte) error {
	var all []lenientString
	if json.Unmarshal(b, &all) != nil {
		all = make([]lenientString, 1)
		_ = all[0].UnmarshalJSON(b)
	}
	for _, one := range all {
		if one != "" {
			*w = append(*w, string(one))
		}
	}
	return nil
}
