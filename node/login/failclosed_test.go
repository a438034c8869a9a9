package login

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const (
	tokenSecret = "a secret that is long enough for HS256"
	appTokens   = "  tokens:\n    issuer: app\n    secret-file: /etc/atoll/token-secret\n"
)

// deployment is a service that was set up from a settings file.
type deployment struct {
	*Service
	t        *testing.T
	folder   string // replaces /etc/atoll and /var/lib/atoll
	warnings string
	logged   bytes.Buffer
}

func newDeployment(t *testing.T) *deployment {
	t.Helper()
	d := &deployment{t: t, folder: t.TempDir()}
	d.Service = New("meet.example.org", identity.NewKeyring(identity.Secret{}), slog.New(slog.NewTextHandler(&d.logged, nil)))
	for name, text := range map[string]string{"token-secret": tokenSecret, "openid-secret": oidc.Secret, "directory-password": "x", "accounts": ""} {
		d.write(name, text)
	}
	return d
}

func deploy(t *testing.T, settings string) *deployment {
	t.Helper()
	d := newDeployment(t)
	d.load(settings)
	return d
}

func (d *deployment) write(name, text string) string {
	d.t.Helper()
	path := filepath.Join(d.folder, name)
	testfile.Write(d.t, path, text)
	return path
}

func (d *deployment) load(settings string) {
	d.t.Helper()
	file := d.write("atoll.yaml", strings.NewReplacer("/etc/atoll", d.folder, "/var/lib/atoll", d.folder).Replace(settings))
	cfg, err := config.Load([]string{"--config", file, "--data", d.folder}, nil)
	if err != nil {
		d.t.Fatalf("%s: %v", settings, err)
	}
	d.warnings = strings.Join(cfg.Warnings, "\n")
	set(d.t, d.Service, cfg.Login)
}

// mint signs a token of the issuer app for all rooms. The claims are JSON members that are added or replace those two.
func mint(t *testing.T, claims string) string {
	t.Helper()
	all := map[string]json.RawMessage{"iss": []byte(`"app"`), "room": []byte(`"*"`)}
	if err := json.Unmarshal([]byte("{"+claims+"}"), &all); err != nil {
		t.Fatalf("%s: %v", claims, err)
	}
	payload, err := json.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.HS256, Key: []byte(tokenSecret)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		t.Fatal(err)
	}
	text, err := signed.CompactSerialize()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// may lists the rights of a token's holder in a room. Without a token it is a guest.
func (d *deployment) may(token, room string) string {
	person, err := d.Identify(d.t.Context(), token)
	if err != nil {
		return "refused"
	}
	r := d.Rights(person, room)
	var all []string
	for i, has := range []bool{r.Open, r.Enter, r.Host} {
		if has {
			all = append(all, []string{"open", "enter", "moderate"}[i])
		}
	}
	return strings.Join(all, " ")
}

const everything = "open enter moderate"

func TestEmptyValuesInRulesGrantNothing(t *testing.T) {
	user, board := mint(t, `"groups": ["", " "]`), mint(t, `"groups": "board"`)
	for _, empty := range []string{"", "#board", "[]", "null", "~", `""`, `" "`, `","`, `[""]`} {
		for rules, want := range map[string][3]string{ // a guest, a user, a member of board
			"- enter: EMPTY":                                        {"", "", ""},
			"- open: board\n      enter: EMPTY":                     {"", "", everything},
			"- open: EMPTY\n      enter: everybody":                 {"enter", "enter moderate", "enter moderate"},
			"- moderate: EMPTY":                                     {"", "open enter", "open enter"},
			"- open: everybody\n      name: EMPTY":                  {"", everything, everything},
			"- enter: board\n      name: EMPTY":                     {"", "", everything},
			"- open: users\n      name: EMPTY\n    - enter: board":  {"", "", everything},
			"- enter: board\n      name: EMPTY\n    - open: admins": {"", "", "enter moderate"},
		} {
			rules = strings.ReplaceAll(rules, "EMPTY", empty)
			d := deploy(t, "login:\n"+appTokens+"  rooms:\n    "+rules+"\n")
			if got := [3]string{d.may("", "x"), d.may(user, "x"), d.may(board, "x")}; got != want || !strings.Contains(d.warnings, "is empty") {
				t.Errorf("%q: %q, want %q; warnings %q", rules, got, want, d.warnings)
			}
		}
	}
}

func TestHalfWrittenRulesGrantNothing(t *testing.T) {
	for _, rules := range []string{
		"[{}, {enter: board}]", "[{name: x}, {enter: board}]", "[{name: /, enter: board}]", "[{name: \"x\u200b\", enter: board}]", "[{name: “x”, enter: board}]",
	} {
		d := deploy(t, "login:\n"+appTokens+"  rooms: "+rules+"\n")
		if user, board := d.may(mint(t, ""), "x"), d.may(mint(t, `"groups": "board"`), "x"); user != "" || board != everything {
			t.Errorf("%s: a user may %q, the board %q", rules, user, board)
		}
	}
}

func TestEmptyValuesInTokenSettingsGrantNothing(t *testing.T) {
	for line, want := range map[string]string{
		"audience: #jitsi": "refused", "audience: []": "refused", `audience: ""`: "refused", "check-sub:": "",
	} {
		d := deploy(t, "login:\n"+appTokens+"    "+line+"\n")
		for _, audience := range []string{`"other"`, `""`} {
			if got := d.may(mint(t, `"sub": "elsewhere", "aud": `+audience), "x"); got != want || !strings.Contains(d.warnings, "is empty") {
				t.Errorf("%s: %q, want %q; warnings %q", line, got, want, d.warnings)
			}
		}
	}
}

func TestEmptyClaimsGrantNothing(t *testing.T) {
	d := deploy(t, "login:\n"+appTokens+"    without-room: true\n")
	for _, claims := range []string{
		`"room": ""`, `"room": null`, `"room": []`, `"room": ["a"]`, `"room": false`, `"room": {}`, `"exp": null`, `"exp": ""`, `"exp": 0`, `"nbf": null`,
		`"iss": ""`, `"iss": null`, `"context": "moderator=false"`, `"context": {"user": [{"moderator": false}]}`,
	} {
		if got := d.may(mint(t, claims), "x"); got != "refused" {
			t.Errorf("%s: %q", claims, got)
		}
	}
}

func TestModeratorClaim(t *testing.T) {
	d := deploy(t, "login:\n"+appTokens+"  rooms: {name: class, moderate: teachers}\n")
	check := func(claims string, want bool) {
		t.Helper()
		for _, room := range []string{"class", "other"} { // the rules deny moderation in one and grant it in the other
			if got := d.may(mint(t, claims), room); got != map[bool]string{true: everything, false: "open enter"}[want] {
				t.Errorf("%s in %s: %q", claims, room, got)
			}
		}
	}
	for _, place := range []string{`"moderator": V`, `"context": {"moderator": V}`, `"context": {"user": {"moderator": V}}`} {
		for _, value := range []string{`true`, `"true"`, `"True"`, `1`, `"1"`} {
			check(strings.Replace(place, "V", value, 1), true)
		}
		for _, value := range []string{`false`, `"false"`, `0`, `"0"`, `"no"`, `""`, `null`, `[]`, `{}`, `2`, `[true]`} {
			check(strings.Replace(place, "V", value, 1), false)
		}
	}
	for claims, want := range map[string]bool{
		`"context": {"user": {"affiliation": "owner"}}`:                     true,
		`"context": {"user": {"affiliation": "member"}}`:                    false,
		`"context": {"user": {"affiliation": ""}}`:                          false,
		`"context": {"user": {"affiliation": null}}`:                        false,
		`"context": {"user": {"affiliation": "", "moderator": true}}`:       true,
		`"moderator": null, "context": {"user": {"affiliation": "owner"}}`:  true,
		`"moderator": false, "context": {"user": {"affiliation": "owner"}}`: false,
		`"moderator": false, "context": {"user": {"moderator": true}}`:      false,
		`"moderator": true, "context": {"user": {"moderator": false}}`:      false,
		`"moderator": true, "context": {"user": {"affiliation": "member"}}`: false,
		`"moderator": false, "context": ""`:                                 false,
		`"moderator": true, "context": []`:                                  true,
	} {
		check(claims, want)
	}
}

func TestApplicationTokens(t *testing.T) {
	d := deploy(t, "login: {tokens: {issuer: [app, atoll], secret-file: /etc/atoll/token-secret}}")
	for _, claims := range []string{`"context": ""`, `"context": []`, `"context": {"user": []}`, `"context": {"user": "", "room": [ ]}`, `"iss": "atoll"`} {
		if got := d.may(mint(t, claims), "x"); got != everything {
			t.Errorf("%s: %q", claims, got)
		}
	}
	if got := d.may(mint(t, `"iss": "atoll", "aud": "meet.example.org", "person": {"method": "token", "issuer": "app"}`), "x"); got != "refused" {
		t.Errorf("an application writes a session token: %q", got)
	}
}

func TestEmailAddressesStayPrivate(t *testing.T) {
	d := deploy(t, "login:\n"+appTokens+"  openid: {name: id, issuer: 'https://id.example.org', client-id: a}\n  rooms: {name: board, enter: board}\n")
	people := map[string]string{
		`{"method": "openid", "id": "id:ann@example.org", "name": "ann@example.org"}`: "<user><name>ann</name></user>",
		`{"method": "openid", "id": "id:7", "name": "Ann @ home"}`:                    "<user><id>id:7</id><name>Ann @ home</name></user>",
	}
	for claims, want := range map[string]string{
		`"context": {"user": {"name": "Ann", "email": "ann@example.org"}}`:                            "<user><name>Ann</name></user>",
		`"context": {"user": {"email": "ann@example.org"}}`:                                           "<user/>",
		`"context": {"user": {"id": "Ann@example.org", "email": "ann@example.org"}}`:                  "<user/>",
		`"context": {"user": {"id": "7", "name": "ann@example.org"}}`:                                 "<user><id>7</id><name>ann</name></user>",
		`"context": {"user": {"name": "ann@example.org"}}`:                                            "<user><name>ann</name></user>",
		`"groups": ["list@example.org"], "context": {"user": {"id": "@ann:matrix"}, "group": "team"}`: "<user><id>@ann:matrix</id></user><group>team</group>",
	} {
		person, err := d.Identify(t.Context(), mint(t, claims))
		if err != nil {
			t.Fatal(err)
		}
		people[person] = want
	}
	for person, want := range people {
		r := d.Rights(person, "board")    // the whole room sees Why on a removal
		name, _ := d.SessionToken(person) // clients offer it as the display name
		shown := strings.ReplaceAll(string(r.Identity.Bytes()), ` xmlns="jabber:client"`, "")
		if shown != "<identity>"+want+"</identity>" || strings.Contains(r.Why+name, "example.org") {
			t.Errorf("%s: %s, %q, %q", person, shown, r.Why, name)
		}
	}
}
