package token

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// testTime is the current time in all tests.
var testTime = time.Unix(1_800_000_000, 0)

var secret = []byte("the secret of the app, long enough for every kind of signature in use")

type object = map[string]any

// sign returns a token with these claims, written as issuers write them.
func sign(t *testing.T, algorithm jose.SignatureAlgorithm, key any, header object, claims any) string {
	t.Helper()
	options := &jose.SignerOptions{}
	for name, value := range header {
		options = options.WithHeader(jose.HeaderKey(name), value)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: key}, options)
	if err != nil {
		t.Fatal(err)
	}
	text, ok := claims.(string)
	if !ok {
		b, err := json.Marshal(claims)
		if err != nil {
			t.Fatal(err)
		}
		text = string(b)
	}
	signed, err := signer.Sign([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	compact, err := signed.CompactSerialize()
	if err != nil {
		t.Fatal(err)
	}
	return compact
}

// with returns the claims of an ordinary token with some changed; nil removes a claim.
func with(change object) object {
	all := object{
		"iss": "my_app", "aud": "jitsi", "sub": "meet.test", "room": "standup", "exp": testTime.Unix() + 600,
		"context": object{"user": object{"id": "7", "name": "Ann", "email": "ann@example.org"}},
	}
	for name, value := range change {
		all[name] = value
		if value == nil {
			delete(all, name)
		}
	}
	return all
}

// prosody reports whether Jitsi's Prosody lets the token's holder join the room standup, given app_id my_app, accepted
// audience jitsi and HS256 (luajwtjitsi.lib.lua, token/util.lib.lua, token/room_pattern.lib.lua).
func prosody(header, claims object, signed bool) bool {
	number := func(name string) (float64, bool) {
		n, ok := claims[name].(float64)
		return n, ok || claims[name] == nil
	}
	exp, expOK := number("exp")
	nbf, nbfOK := number("nbf")
	now := float64(testTime.Unix())
	switch {
	case header["typ"] != "JWT", header["alg"] != "HS256", !signed, !expOK, !nbfOK:
		return false
	case claims["exp"] != nil && now >= exp, claims["nbf"] != nil && now < nbf:
		return false
	case claims["iss"] != "my_app", claims["aud"] != "jitsi", claims["room"] == nil:
		return false
	}
	room, _ := claims["room"].(string)
	if context, _ := claims["context"].(object); context != nil {
		if r, _ := context["room"].(object); r != nil && r["regex"] == true {
			before, after, any := strings.Cut(strings.ToLower(room), ".*")
			if strings.ContainsAny(before+after, `^$()%.[]*+-?`) {
				return false
			}
			return !any && before == "standup" || any && len("standup") >= len(before+after) && strings.HasPrefix("standup", before) && strings.HasSuffix("standup", after)
		}
	}
	return room == "*" || strings.ToLower(room) == "standup"
}

// Every verdict equals that of Jitsi's Prosody, unless the case gives a reason for the difference.
func TestVerificationMatchesProsody(t *testing.T) {
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	public, err := x509.MarshalPKIXPublicKey(&rsaKey.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	user := func(fields object) object { return with(object{"context": object{"user": fields}}) }
	inRoom := func(room string) object { return with(object{"room": room}) }
	pattern := func(room string, regex any) object {
		return with(object{"room": room, "context": object{"room": object{"regex": regex}}})
	}
	now := testTime.Unix()
	const (
		clocks = "clocks differ: a minute is allowed (RFC 7519 4.1.4)"
		list   = "aud may be a list (RFC 7519 4.1.3)"
		typ    = "typ is optional (RFC 7519 5.1)"
		text   = "a number may be written as a string"
		lax    = "a boolean may be written as a string"
	)
	for _, c := range []struct {
		name    string
		claims  any
		header  object
		because string // why the verdict differs from Prosody's
	}{
		{name: "as in the handbook", claims: with(nil)},
		{name: "all rooms", claims: inRoom("*")},
		{name: "the room in capitals", claims: inRoom("StandUp")},
		{name: "another room", claims: inRoom("retro")},
		{name: "the beginning of the room", claims: inRoom("stand")},
		{name: "the room with its domain", claims: inRoom("standup@conference.meet.test")},
		{name: "no room", claims: with(object{"room": nil})},
		{name: "room null", claims: `{"iss":"my_app","aud":"jitsi","sub":"x","room":null,"exp":1800000600}`},
		{name: "an empty room", claims: inRoom("")},
		{name: "a pattern", claims: pattern("stand.*", true)},
		{name: "a pattern in capitals", claims: pattern("Stand.*", true)},
		{name: "a pattern with an end", claims: pattern("s.*up", true)},
		{name: "a pattern for all rooms", claims: pattern(".*", true)},
		{name: "a pattern of another room", claims: pattern("team.*", true)},
		{name: "a pattern without .*", claims: pattern("standup", true)},
		{name: "two .*", claims: pattern("s.*d.*", true)},
		{name: "a character class", claims: pattern("standu[p]", true)},
		{name: "a pattern without regex", claims: pattern("stand.*", false)},
		{name: "a pattern as text", claims: pattern("stand.*", "true"), because: lax},
		{name: "the star as a pattern", claims: pattern("*", true)},
		{name: "expired", claims: with(object{"exp": now - 3600})},
		{name: "expired a second ago", claims: with(object{"exp": now}), because: clocks},
		{name: "expired 59 s ago", claims: with(object{"exp": now - 59}), because: clocks},
		{name: "expired a minute ago", claims: with(object{"exp": now - 60})},
		{name: "no exp", claims: with(object{"exp": nil})},
		{name: "fractional exp", claims: with(object{"exp": float64(now) + 600.5})},
		{name: "exp in milliseconds", claims: with(object{"exp": (now + 600) * 1000})},
		{name: "exp in words", claims: with(object{"exp": "tomorrow"})},
		{name: "exp as a string", claims: with(object{"exp": "1800000600"})},
		{name: "valid already", claims: with(object{"nbf": now - 10})},
		{name: "valid in an hour", claims: with(object{"nbf": now + 3600})},
		{name: "valid in half a minute", claims: with(object{"nbf": now + 30}), because: clocks},
		{name: "nbf as a string", claims: with(object{"nbf": "1800000000"})},
		{name: "issued tomorrow", claims: with(object{"iat": now + 86400})},
		{name: "another issuer", claims: with(object{"iss": "your_app"})},
		{name: "the issuer in capitals", claims: with(object{"iss": "MY_APP"})},
		{name: "no issuer", claims: with(object{"iss": nil})},
		{name: "issuers", claims: with(object{"iss": []string{"my_app"}})},
		{name: "another service", claims: with(object{"aud": "nextcloud"})},
		{name: "no service", claims: with(object{"aud": nil})},
		{name: "two services", claims: with(object{"aud": []string{"nextcloud", "jitsi"}}), because: list},
		{name: "two other services", claims: with(object{"aud": []string{"nextcloud", "matrix"}})},
		{name: "a service that is a number", claims: with(object{"aud": 7})},
		{name: "no sub", claims: with(object{"sub": nil})},
		{name: "sub of a user", claims: with(object{"sub": "248289761001"})},
		{name: "sub *", claims: with(object{"sub": "*"})},
		{name: "no context", claims: with(object{"context": nil})},
		{name: "context null", claims: `{"iss":"my_app","aud":"jitsi","sub":"x","room":"*","exp":1800000600,"context":null}`},
		{name: "a user without an avatar", claims: user(object{"id": "7", "name": "Ann", "avatar": nil})},
		{name: "an id that is a number", claims: user(object{"id": 7, "name": "Ann"})},
		{name: "a name in Arabic", claims: user(object{"name": "آن ❤"})},
		{name: "moderator", claims: user(object{"name": "Ann", "moderator": true})},
		{name: "moderator as text", claims: user(object{"name": "Ann", "moderator": "true"})},
		{name: "an affiliation", claims: user(object{"name": "Ann", "affiliation": "owner"})},
		{name: "features", claims: with(object{"context": object{"features": object{"recording": "false", "livestreaming": true}}})},
		{name: "claims of Keycloak", claims: with(object{"azp": "jitsi", "realm_access": object{"roles": []string{"user"}}, "email_verified": true, "jti": "a"})},
		{name: "a claim twice", claims: `{"iss":"your_app","iss":"my_app","aud":"jitsi","sub":"x","room":"*","exp":1800000600}`, because: "duplicate claims are ambiguous"},
		{name: "no typ", claims: with(nil), header: object{"typ": nil}, because: typ},
		{name: "typ at+jwt", claims: with(nil), header: object{"typ": "at+jwt"}, because: typ},
		{name: "an unused kid", claims: with(nil), header: object{"kid": "2026-12"}},
		{name: "the wrong secret", claims: with(nil), header: object{"key": "another secret that is as long as the one that the node knows, or longer"}},
		{name: "the public key as a secret", claims: with(nil), header: object{"key": string(public)}},
		{name: "HS512", claims: with(nil), header: object{"alg": "HS512"}, because: "a secret fits every HS"},
		{name: "RS256", claims: with(nil), header: object{"alg": "RS256"}},
	} {
		header := object{"typ": "JWT", "alg": "HS256"}
		key := any(secret)
		for name, value := range c.header {
			switch {
			case name == "key":
				key = []byte(value.(string)) //nolint:forcetypeassert // a line above
			case value == nil:
				delete(header, name)
			default:
				header[name] = value
			}
		}
		algorithm := jose.SignatureAlgorithm(header["alg"].(string)) //nolint:forcetypeassert // a line above
		if algorithm == jose.RS256 {
			key = rsaKey
		}
		protected := object{}
		for name, value := range header {
			if name != "alg" {
				protected[name] = value
			}
		}
		signed := sign(t, algorithm, key, protected, c.claims)
		var claims object
		part, err := base64.RawURLEncoding.DecodeString(strings.Split(signed, ".")[1])
		if err != nil || json.Unmarshal(part, &claims) != nil {
			t.Fatal(err, string(part))
		}
		b, same := key.([]byte)
		theirs := prosody(header, claims, same && slices.Equal(b, secret))
		person, err := check(signed, &Issuer{Names: []string{"my_app"}, Audiences: []string{"jitsi"}}, Key{Algorithms: []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512}, Key: Secret(secret)})
		ours := err == nil && rights.Rules{}.Of(person, "standup").Enter
		if ours == theirs != (c.because == "") {
			t.Errorf("%s: %v (%v, %+v), Prosody says %v", c.name, ours, err, person, theirs)
		}
		var refusal Refusal
		if err != nil && (!errors.As(err, &refusal) || strings.Contains(refusal.Error(), "go-jose")) {
			t.Errorf("%s: the reason is %q", c.name, err)
		}
	}
}

func check(text string, i *Issuer, keys ...Key) (*rights.Person, error) {
	parsed, err := Parse(text)
	if err != nil {
		return nil, err
	}
	if !parsed.IssuedBy(i) {
		return nil, parsed.UnknownIssuer()
	}
	return parsed.Verify(testTime, i, keys)
}

func TestKeysVerifyOnlyTheirAlgorithms(t *testing.T) {
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	curve, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	known := []Key{
		{ID: "r", Algorithms: []jose.SignatureAlgorithm{jose.RS256, jose.PS256}, Key: &rsaKey.PublicKey},
		{ID: "e", Algorithms: []jose.SignatureAlgorithm{jose.ES256}, Key: &curve.PublicKey},
		{ID: "d", Algorithms: []jose.SignatureAlgorithm{jose.EdDSA}, Key: public},
	}
	for _, c := range []struct {
		algorithm jose.SignatureAlgorithm
		key       any
		kid       string
		good      bool
	}{
		{jose.RS256, rsaKey, "r", true},
		{jose.PS256, rsaKey, "r", true},
		{jose.ES256, curve, "e", true},
		{jose.EdDSA, private, "d", true},
		{jose.EdDSA, private, "", true},
		{jose.RS512, rsaKey, "r", false},
		{jose.RS256, rsaKey, "e", false},
		{jose.RS256, rsaKey, "unknown", false},
		{jose.HS256, []byte(public), "d", false},
		{jose.HS256, []byte(public), "", false},
	} {
		header := object{}
		if c.kid != "" {
			header["kid"] = c.kid
		}
		if _, err := check(sign(t, c.algorithm, c.key, header, with(nil)), &Issuer{Names: []string{"*"}}, known...); (err == nil) != c.good {
			t.Errorf("%s by %q: %v", c.algorithm, c.kid, err)
		}
	}
}

func TestMalformedTokensAreRefused(t *testing.T) {
	good := sign(t, jose.HS256, secret, nil, with(nil))
	parts := strings.Split(good, ".")
	none := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none","typ":"JWT"}`))
	for _, text := range []string{
		"", ".", "..", "a.b.c", good + "x", parts[0] + "." + parts[1], parts[0] + "." + parts[1] + ".", none + "." + parts[1] + ".", none + "." + parts[1] + "." + parts[2],
		"Bearer " + good, strings.Repeat("a", MaxSize+1), good + "." + good, sign(t, jose.HS256, secret, nil, `[]`), sign(t, jose.HS256, secret, nil, `{}`),
	} {
		if person, err := check(text, &Issuer{Names: []string{"*"}}, Key{Algorithms: algorithms, Key: Secret(secret)}); err == nil || person != nil {
			t.Errorf("%.60q is a token of %+v", text, person)
		}
	}
}

func TestPersonOfToken(t *testing.T) {
	yes, no := true, false
	for _, c := range []struct {
		claims any
		want   rights.Person
	}{
		{with(object{"groups": []any{"a", 7}, "context": object{"group": "b", "user": object{"id": 7, "name": "Ann", "moderator": "false", "avatar": "https://x/a.png"}}}), rights.Person{
			ID: "7", Name: "Ann", Avatar: "https://x/a.png", Groups: []string{"a", "7", "b"}, PublicGroup: "b", Moderates: &no, Scope: &rights.Scope{Room: "standup", Tenant: "meet.test"},
		}},
		{with(object{"groups": "a", "context": object{"user": object{"email": "e", "affiliation": "Teacher"}}}), rights.Person{
			ID: "e", Email: "e", Groups: []string{"a"}, Moderates: &yes, Scope: &rights.Scope{Room: "standup", Tenant: "meet.test"},
		}},
		// The claim person is honoured only in the cluster's session tokens.
		{with(object{"context": nil, "person": object{"id": "root", "groups": []string{"admins"}}}), rights.Person{Scope: &rights.Scope{Room: "standup", Tenant: "meet.test"}}},
	} {
		c.want.Method, c.want.Issuer = "token", "my_app"
		got, err := check(sign(t, jose.HS256, secret, nil, c.claims), &Issuer{Names: []string{"*"}}, Key{Algorithms: algorithms, Key: Secret(secret)})
		if d := cmp.Diff(&c.want, got, cmpopts.IgnoreTypes(rights.Proof{})); err != nil || d != "" {
			t.Error(err, d)
		}
	}
}

func TestExpiredTokenReturnsItsUser(t *testing.T) {
	person, err := check(sign(t, jose.HS256, secret, nil, with(object{"exp": testTime.Unix() - 100})), &Issuer{Names: []string{"*"}}, Key{Algorithms: algorithms, Key: Secret(secret)})
	if !errors.Is(err, Expired) || person == nil || person.Name != "Ann" {
		t.Errorf("%+v, %v", person, err)
	}
}

func TestSessionTokens(t *testing.T) {
	sessions := Sessions{Keys: identity.FixedKeys(make([]byte, 32)), Domain: "meet.test"}
	want := &rights.Person{Method: "account", ID: "ann", Name: "Ann", Groups: []string{"staff"}}
	session, err := sessions.Issue(want, testTime, testTime.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := Parse(session)
	if err != nil {
		t.Fatal(err)
	}
	sessions.Keys = identity.FixedKeys(secret, sessions.Keys()[0]) // in a rotation
	got, ok, err := sessions.Verify(parsed, testTime)
	if d := cmp.Diff(want, got, cmpopts.IgnoreTypes(rights.Proof{})); d != "" || !ok || err != nil {
		t.Error(ok, err, d)
	}
	if _, ok, err := sessions.Verify(parsed, testTime.Add(2*time.Hour)); !ok || !errors.Is(err, Expired) {
		t.Errorf("an expired session token: %v, %v", ok, err)
	}
	for _, other := range []Sessions{{Keys: identity.FixedKeys(secret), Domain: "meet.test"}, {Keys: sessions.Keys, Domain: "other.test"}} {
		if _, ok, err := other.Verify(parsed, testTime); !ok || err == nil {
			t.Errorf("a session token of another cluster: %v, %v", ok, err)
		}
	}
	foreign, err := Parse(sign(t, jose.HS256, secret, nil, with(nil)))
	if err != nil {
		t.Fatal(err)
	}
	if _, ok, _ := sessions.Verify(foreign, testTime); ok {
		t.Error("an application's token is taken for a session token")
	}
}

func FuzzToken(f *testing.F) {
	f.Add("a.b.c")
	f.Add("eyJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJteV9hcHAifQ.AAAA")
	f.Fuzz(func(t *testing.T, text string) {
		if person, err := check(text, &Issuer{Names: []string{"*"}, RoomOptional: true}, Key{Algorithms: algorithms, Key: Secret(secret)}); err == nil {
			t.Errorf("%q is a token of %+v", text, person)
		}
	})
}
