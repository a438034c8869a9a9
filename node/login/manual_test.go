package login

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/tools/fake/oidc"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

func readManual(t *testing.T) string {
	t.Helper()
	return testfile.Text(t, "../../deploy/docs/configure/login.md")
}

// examples returns the YAML blocks of the manual that contain a text.
func examples(t *testing.T, containing string) (found []string) {
	t.Helper()
	for _, block := range regexp.MustCompile("(?ms)^```yaml\n(.*?)^```$").FindAllStringSubmatch(readManual(t), -1) {
		if strings.Contains(block[1], containing) {
			found = append(found, block[1])
		}
	}
	if len(found) == 0 {
		t.Fatalf("the manual has no example with %q", containing)
	}
	return found
}

func uncomment(t *testing.T, example, key string) string {
	t.Helper()
	if !strings.Contains(example, "# "+key+":") {
		t.Fatalf("the example does not offer %s:\n%s", key, example)
	}
	return strings.Replace(example, "# "+key+":", key+":", 1)
}

func TestManualExamplesStartWithoutWarnings(t *testing.T) {
	for _, example := range examples(t, "") {
		if d := deploy(t, example); !d.Active() || d.warnings != "" {
			t.Errorf("%s\nwarnings: %s", example, d.warnings)
		}
	}
}

func TestManualExplainsEveryReason(t *testing.T) {
	manual := readManual(t)
	for _, reason := range rights.Reasons() {
		if !strings.Contains(manual, "`"+string(reason)+"`") {
			t.Errorf("%s is missing", reason)
		}
	}
}

func TestManualRules(t *testing.T) {
	d := newDeployment(t)
	var file string
	for _, name := range []string{"teachers", "staff", "pupils"} {
		a, err := account.New(name, "secret", []string{name}, "")
		if err != nil {
			t.Fatal(err)
		}
		file += a.String() + "\n"
	}
	d.write("accounts", file)
	may := func(name, room string) string {
		token := ""
		if name != "guest" {
			_, token = d.SessionToken(plain(t, d.Service, name, "secret").Person)
		}
		return d.may(token, room)
	}
	d.load(examples(t, "accounts:")[0])
	if teacher, guest := may("teachers", "x"), may("guest", "x"); teacher != everything || guest != "" {
		t.Errorf("the first example: a user may %q, a guest %q", teacher, guest)
	}
	d.load(examples(t, "lecture-*")[0])
	for room, want := range map[string][4]string{
		"lecture-1":      {everything, "enter", "enter", "enter"},
		"staff":          {everything, everything, "", ""},
		"[school]lesson": {everything, everything, "", ""},
		"other":          {everything, everything, everything, "enter"},
	} {
		if got := [4]string{may("teachers", room), may("staff", room), may("pupils", room), may("guest", room)}; got != want {
			t.Errorf("%s: %q, want %q", room, got, want)
		}
	}
}

func TestManualTokens(t *testing.T) {
	example := examples(t, "tokens:")[0]
	for _, c := range []struct{ key, claims, room, want string }{
		{"", `"aud": "RocketChat", "room": "x", "context": ""`, "x", everything},
		{"", `"aud": "jitsi_admin", "room": "x", "moderator": false`, "x", "open enter"},
		{"", `"room": "x"`, "y", ""},
		{"audience", `"aud": "jitsi"`, "x", everything},
		{"audience", `"aud": "other"`, "x", "refused"},
		{"require", `"exp": 99999999999`, "x", everything},
		{"require", `"aud": "jitsi"`, "x", "refused"},
		{"check-sub", `"sub": "meet.example.org"`, "x", everything},
		{"check-sub", `"sub": ""`, "x", ""},
		{"tenant", `"sub": "meet.example.org", "room": "x"`, "[school]x", everything},
		{"tenant", `"sub": "*"`, "[other]x", ""},
		{"tenant", `"sub": "meet.example.org"`, "x", ""},
	} {
		settings := example
		if c.key != "" {
			settings = uncomment(t, example, c.key)
		}
		if got := deploy(t, settings).may(mint(t, `"iss": "my_app", `+c.claims), c.room); got != c.want {
			t.Errorf("%s: %s in %s: %q, want %q", c.key, c.claims, c.room, got, c.want)
		}
	}
}

func TestManualPublicKeys(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	public := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
	mux := http.NewServeMux()
	mux.HandleFunc(fmt.Sprintf("/%x.pem", sha256.Sum256([]byte("one"))), func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(public) })
	mux.HandleFunc("/jwks.json", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public(), KeyID: "one"}}})
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	roomless := testtoken.Sign(t, jose.SigningKey{Algorithm: jose.EdDSA, Key: jose.JSONWebKey{Key: key, KeyID: "one"}}, object{"iss": "my_app"})
	example := regexp.MustCompile(`https://[a-z.]+`).ReplaceAllString(examples(t, "tokens:")[0], server.URL)
	example = strings.Replace(example, "secret-file:", "# secret-file:", 1)
	for _, source := range []string{"key-file", "keys", "key-files"} {
		d := newDeployment(t)
		d.write("token.pem", string(public))
		d.load(uncomment(t, example, source))
		strict := d.may(roomless, "x")
		d.load(uncomment(t, uncomment(t, example, source), "without-room"))
		if got := d.may(roomless, "x"); strict != "refused" || got != everything {
			t.Errorf("%s: %q, and with without-room %q", source, strict, got)
		}
	}
}

// atProvider points an example at a provider of the test.
func atProvider(example string, p *oidc.Provider) string {
	example = regexp.MustCompile(`issuer: \S+`).ReplaceAllString(example, "issuer: "+p.URL)
	return regexp.MustCompile(`client-id: \S+`).ReplaceAllString(example, "client-id: "+oidc.ClientID)
}

func TestManualOpenID(t *testing.T) {
	example := examples(t, "realms/example")[0]
	plainProvider := oidc.Start(t)
	d := deploy(t, atProvider(example, plainProvider))
	if token, page := d.logIn(nil); d.may(token, "x") != everything || !strings.Contains(readManual(t), "/api/v1/login/"+d.Providers()[0].Path+"/callback") {
		t.Errorf("as printed: %s", page)
	}

	p, ca, transport := startTLSProvider(t)
	p.Claims = object{"realm_access": object{"roles": []string{"teachers"}}}
	d.write("openid-ca.pem", ca)
	d.load(atProvider(uncomment(t, uncomment(t, example, "ca-file"), "groups-claim"), p) + "  rooms: {enter: teachers}\n")
	if token, page := d.logIn(transport); d.may(token, "x") != everything {
		t.Errorf("with roles and a private CA: %s", page)
	}
}

func TestManualGoogle(t *testing.T) {
	p := oidc.Start(t)
	d := deploy(t, atProvider(examples(t, "accounts.google.com")[0], p))
	for _, c := range []struct {
		claims object
		want   string
	}{
		{object{"email": "ann@example.org", "hd": "example.org"}, everything},
		{object{"email": "ann@example.org"}, ""},
		{object{"email": "x@gmail.com"}, ""},
		{object{"email": "x@other.example", "hd": "other.example"}, ""},
	} {
		p.Claims = c.claims
		if token, _ := d.logIn(nil); d.may(token, "x") != c.want {
			t.Errorf("%v: %q, want %q", c.claims, d.may(token, "x"), c.want)
		}
	}
}
