package jitsienv

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
)

const (
	withTokens    = "ENABLE_AUTH=1\nAUTH_TYPE=jwt\nJWT_APP_ID=app\nJWT_APP_SECRET=hunter2\n"
	withDirectory = "ENABLE_AUTH=1\nAUTH_TYPE=ldap\nLDAP_URL=ldaps://ldap.example.org/\nLDAP_BASE=dc=example,dc=org\n"
)

// load converts a file and reads the result as a node does. The report must cover the file and show no secret.
func load(t rapid.TB, folder, text string) (*Result, config.Config) {
	t.Helper()
	result, err := Convert([]byte(text), Options{Source: folder, Folder: folder, Accounts: filepath.Join(folder, "accounts")})
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	path := filepath.Join(folder, "atoll.yaml")
	for _, f := range append(slices.Clone(result.Files), File{path, result.Settings}) {
		if err := os.WriteFile(f.Path, f.Contents, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cfg, err := config.Load([]string{"--config", path, "--data", folder}, nil)
	if err != nil {
		t.Fatalf("%q: %v\n%s", text, err, result.Settings)
	}
	variables, _ := parse([]byte(text), nil)
	for name, v := range variables {
		if !slices.ContainsFunc(result.Entries, func(e Entry) bool { return e.Name == name || e.Name == fmt.Sprint("line ", v.line) }) {
			t.Errorf("%q: %s is not reported", text, name)
		}
	}
	if shown := fmt.Sprint(result.Entries, result.Access, string(result.Settings)); strings.Contains(shown, "hunter2") {
		t.Errorf("%q: a secret is shown: %s", text, shown)
	}
	return result, cfg
}

// access summarises the login methods, and the rights of a user and of a guest.
func access(l config.Login) string {
	if !l.On {
		return "open"
	}
	var words []string
	add := func(word string, applies bool) {
		if applies {
			words = append(words, word)
		}
	}
	user, guest := l.Rules.Of(&rights.Person{Method: "token", ID: "ann"}, "room"), l.Rules.Of(nil, "room")
	add("accounts", l.Accounts != "")
	add("tokens", len(l.Tokens) > 0)
	add("directory", l.Directory != nil)
	add("locked", !user.Enter)
	add("by-claim", user.Enter && user.Follower)
	add("first-moderates", !user.Host && !user.Follower)
	add("guests-moderate", guest.Enter && !guest.Follower)
	add("guests", guest.Enter)
	add("guests-open", guest.Open)
	return strings.Join(words, " ")
}

func TestAccess(t *testing.T) {
	folder := t.TempDir()
	for _, c := range []struct{ text, want, blocking string }{
		{"HTTP_PORT=8000", "open", ""},
		{withTokens + "ENABLE_AUTH=False", "open", ""},
		{"ENABLE_AUTH='\"0\"'", "open", ""},
		{"XMPP_MUC_MODULES=muc_allowners, muc_size", "open", ""},
		{"ENABLE_AUTH=1", "accounts", ""},
		{"ENABLE_AUTH=yes", "accounts", ""},
		{"ENABLE_AUTH=no", "accounts", ""},
		{"ENABLE_AUTH=0\t# a tab starts no comment", "accounts", ""},
		{"ENABLE_AUTH=0\nENABLE_AUTH=1", "accounts", ""},
		{"ENABLE_AUTH=$AUTH", "accounts", "ENABLE_AUTH"},
		{"ENABLE_AUTH=${AUTH:-0}", "accounts", "ENABLE_AUTH"},
		{"ENABLE_AUTH", "accounts", "ENABLE_AUTH"},
		{"JICOFO_ENABLE_AUTH=1\nENABLE_GUESTS=1", "accounts", ""},
		{"ENABLE_AUTH=1\nENABLE_GUESTS=true", "accounts guests", ""},
		{"ENABLE_AUTH=1\nENABLE_GUESTS=1\nJICOFO_ENABLE_AUTH=0\nXMPP_MUC_MODULES=muc_wait_for_host", "accounts guests", ""},
		{"ENABLE_AUTH=1\nENABLE_GUESTS=no", "accounts", "ENABLE_GUESTS"},
		{"ENABLE_AUTH=1\nENABLE_GUESTS=1\nPROSODY_GUEST_AUTH_TYPE=token", "accounts", "ENABLE_GUESTS PROSODY_GUEST_AUTH_TYPE"},
		{"ENABLE_AUTH=1\nJWT_ALLOW_EMPTY=1", "accounts", ""},
		{"ENABLE_AUTH=1\nAUTH_TYPE=matrix\nMATRIX_UVS_AUTH_TOKEN=hunter2\nJWT_APP_ID=a\nJWT_APP_SECRET=notused", "accounts", "AUTH_TYPE"},
		{withTokens, "tokens", ""},
		{withTokens + "AUTH_TYPE=JWT", "accounts", "AUTH_TYPE"},
		{withTokens + "AUTH_TYPE=$KIND", "accounts locked", "AUTH_TYPE"},
		{withTokens + "AUTH_TYPE=internal\nPROSODY_AUTH_TYPE=jwt", "tokens", ""},
		{withTokens + "PROSODY_AUTH_TYPE=internal", "accounts", ""},
		{withTokens + "AUTH_TYPE=hybrid_matrix_token", "tokens", "AUTH_TYPE"},
		{withTokens + "JWT_ALLOW_EMPTY=1", "tokens guests", ""},
		{withTokens + "JWT_ALLOW_EMPTY=off", "tokens", "JWT_ALLOW_EMPTY"},
		{withTokens + "JWT_APP_SECRET=", "accounts", "AUTH_TYPE JWT_APP_SECRET"},
		{withTokens + "JWT_APP_SECRET=notused", "accounts", "AUTH_TYPE JWT_APP_SECRET"},
		{withTokens + "JWT_APP_SECRET=a$hunter2", "accounts", "AUTH_TYPE JWT_APP_SECRET"},
		{withTokens + "JWT_APP_SECRET='hunter2 '", "accounts", "AUTH_TYPE JWT_APP_SECRET"},
		{withTokens + "JWT_SIGN_TYPE=RS256", "accounts", "AUTH_TYPE JWT_APP_SECRET"},
		{withTokens + "JWT_APP_ID=", "accounts", "AUTH_TYPE JWT_APP_ID"},
		{withTokens + "JWT_ACCEPTED_AUDIENCES=,", "accounts", "AUTH_TYPE JWT_ACCEPTED_AUDIENCES"},
		{withTokens + "JWT_ACCEPTED_AUDIENCES=$AUD", "accounts", "AUTH_TYPE JWT_ACCEPTED_AUDIENCES"},
		{withTokens + "JWT_ASAP_KEYSERVER=http://u:hunter2@keys.example.org", "accounts", "AUTH_TYPE JWT_ASAP_KEYSERVER"},
		{withTokens + "JWT_TOKEN_AUTH_MODULE=own", "tokens locked", "JWT_TOKEN_AUTH_MODULE"},
		{withTokens + "XMPP_MUC_MODULES=token_affiliation", "tokens by-claim", ""},
		{withTokens + "ENABLE_GUESTS=1\nXMPP_MUC_MODULES=token_affiliation,token_no_wildcard", "tokens locked", "XMPP_MUC_MODULES"},
		{"XMPP_MUC_MODULES=muc_wait_for_host", "accounts locked", "XMPP_MUC_MODULES"},
		{"XMPP_MODULES=$MODULES", "accounts locked", "XMPP_MODULES"},
		{"HTTP_PORT=80\nGLOBAL_MODULES=firewall", "accounts locked", "GLOBAL_MODULES"},
		{`XMPP_CONFIGURATION=app_secret="hunter2"`, "accounts locked", "XMPP_CONFIGURATION"},
		{"PROSODY_RESERVATION_ENABLED=1", "accounts locked", "PROSODY_RESERVATION_ENABLED"},
		{"PROSODY_MODE=visitors", "accounts locked", "PROSODY_MODE"},
		{withTokens + "ENABLE_AUTO_OWNER=0", "tokens by-claim", ""},
		{withTokens + "ENABLE_AUTO_OWNER=$OWNER", "tokens by-claim", ""},
		{withTokens + "WAIT_FOR_HOST_DISABLE_AUTO_OWNERS=1", "tokens by-claim", ""},
		{withTokens + "JWT_ACCEPTED_ALLOWNER_ISSUERS=other", "tokens by-claim", ""},
		{withTokens + "JICOFO_ENABLE_AUTH=0", "tokens first-moderates", ""},
		{withDirectory + "ENABLE_AUTO_OWNER=0", "directory", ""},
		{withDirectory + "ENABLE_AUTO_OWNER=0\nJICOFO_ENABLE_AUTH=0", "directory by-claim", ""},
		{withDirectory + "ENABLE_GUESTS=1\nJICOFO_ENABLE_AUTH=0", "directory first-moderates guests-moderate guests", ""},
		{withDirectory + "ENABLE_GUESTS=1\nJICOFO_ENABLE_AUTH=no", "directory by-claim guests", ""},
		{"HTTP_PORT=80\nENABLE_AUTO_OWNER=0", "accounts guests guests-open", ""},
		{"MAX_PARTICIPANTS=5\nXMPP_MUC_MODULES=muc_max_occupants", "open", ""},
		{"XMPP_MUC_MODULES=muc_max_occupants", "open", ""},
		{"MAX_PARTICIPANTS=$MAX\nDISABLE_KICKOUT=$KICK", "open", "DISABLE_KICKOUT MAX_PARTICIPANTS"},
		{withDirectory, "directory", ""},
		{withDirectory + "ENABLE_GUESTS=1", "directory guests", ""},
		{withDirectory + "LDAP_FILTER=(&(uid=%u)(o=%d))", "accounts", "AUTH_TYPE LDAP_FILTER"},
		{withDirectory + "LDAP_FILTER=(&(uid=%u)", "accounts", "AUTH_TYPE LDAP_FILTER"},
		{withDirectory + "LDAP_FILTER=(&(uid=%u)(!(ou=G\xe4ste)))", "accounts", "AUTH_TYPE LDAP_FILTER"},
		{withDirectory + "LDAP_FILTER=$FILTER", "accounts", "AUTH_TYPE LDAP_FILTER"},
		{withDirectory + "LDAP_BASE=", "accounts", "AUTH_TYPE LDAP_BASE"},
		{withDirectory + "LDAP_URL=ldap://u:hunter2@host", "accounts", "AUTH_TYPE LDAP_URL"},
		{withDirectory + "LDAP_BINDDN=cn=a", "accounts", "AUTH_TYPE LDAP_BINDPW"},
	} {
		result, cfg := load(t, folder, c.text)
		var blocking []string
		for _, e := range result.Entries {
			if e.Outcome == Blocking {
				blocking = append(blocking, e.Name)
			}
		}
		slices.Sort(blocking)
		if got := access(cfg.Login); got != c.want || strings.Join(blocking, " ") != c.blocking {
			t.Errorf("%q: %s, blocked by %q; want %s, %q", c.text, got, blocking, c.want, c.blocking)
		}
	}
}

func TestSettings(t *testing.T) {
	folder := t.TempDir()
	certificate, _ := ldap.Certificate(t, "127.0.0.1")
	volume := filepath.Join(folder, "cfg", "prosody", "config")
	if err := os.MkdirAll(volume, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(volume, "ca.pem"), certificate, 0o600); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"HTTP_PORT=80\nHTTPS_PORT=8443\nPUBLIC_URL=https://meet.example.org:${HTTPS_PORT}/\nJVB_PORT=4000": `http: ":80" https: ":8443" media: ":4000" domain: "meet.example.org"`,
		"HTTP_PORT=127.0.0.1:8000\nHTTPS_PORT=443\nDISABLE_HTTPS=1\nENABLE_LETSENCRYPT=1":                  `https: "off" http: "127.0.0.1:8000"`,
		"PUBLIC_URL=https://192.0.2.1:8443\nDOCKER_HOST_ADDRESS=192.0.2.1\nENABLE_LETSENCRYPT=1":           `public-url: "https://192.0.2.1:8443" advertise: "192.0.2.1"`,
		"HTTPS_PORT=8443\nPUBLIC_URL=https://a.example":                                                    `https: ":8443" domain: "a.example" public-url: "https://a.example"`,
		"DISABLE_HTTPS=1\nPUBLIC_URL=https://A.example:444/meet/":                                          `https: "off" domain: "A.example" public-url: "https://a.example:444/meet"`,
		"HTTPS_PORT=443\nPUBLIC_URL=https://a.example:443/":                                                `https: ":443" domain: "a.example"`,
		"HTTP_PORT=9090\nHTTPS_PORT=9091\nJVB_PORT=3478":                                                   `http: ":9090" https: ":9091" media: ":3478" admin: "127.0.0.1:9092" turn: ":3479"`,
		"HTTPS_PORT=8080\nJVB_PORT=7947":                                                                   `https: ":8080" media: ":7947" http: ":8081" mesh: ":7948"`,
		"HTTP_PORT=443\nPUBLIC_URL=a.example":                                                              `http: ":443" https: ":8443" domain: "a.example" public-url: "https://a.example"`,
		"JVB_ADVERTISE_IPS=192.0.2.1#4000, name,2001:db8::1#4000\nDOCKER_HOST_ADDRESS=192.0.2.9":           `advertise: "192.0.2.1:4000,[2001:db8::1]:4000"`,
		"ENABLE_LETSENCRYPT=1\nLETSENCRYPT_DOMAIN=a.example\nLETSENCRYPT_EMAIL=b@a.example":                `domain: "a.example" acme: "letsencrypt" acme-email: "b@a.example"`,
		"ENABLE_LETSENCRYPT=1\nPUBLIC_URL=a.example\nLETSENCRYPT_ACME_SERVER=buypass":                      `domain: "a.example"`,
		"MAX_PARTICIPANTS=9000\nLOG_LEVEL=warn\nJVB_OCTO_REGION=eu\nDEPLOYMENTINFO_REGION=us":              `max-room-size: "500" log: "warn" region: "eu"`,
		"JVB_PORT=4000\nENABLE_RECORDING=1\nENABLE_LIVESTREAMING=1":                                        `media: ":4000" recordings: "/recordings"`,
		"JVB_PORT=4000\nENABLE_RECORDING=1\nENABLE_SERVICE_RECORDING=0":                                    `media: ":4000"`,
		"JVB_PORT=4000\nENABLE_RECORDING=no\nENABLE_SERVICE_RECORDING=1":                                   `media: ":4000"`,
		"MAX_PARTICIPANTS=$MAX\nDISABLE_PRIVATE_CHAT=1\nENABLE_RECORDING=1\nENABLE_SERVICE_RECORDING=$ON":  `max-room-size: "2" client: remoteVideoMenu: disablePrivateChat: true`,
		"MAX_PARTICIPANTS=1\nLOG_LEVEL=loud\nRESOLUTION=high\nhunter2hunter2==":                            `max-room-size: "2"`,
		"JVB_PORT=\nENABLE_PREJOIN_PAGE=0\nRESOLUTION=360\nTOOLBAR_BUTTONS=chat,hangup\nDEFAULT_LANGUAGE=no": `client: resolution: 360 prejoinConfig: enabled: false ` +
			`defaultLanguage: "no" toolbarButtons: ["chat","hangup"]`,
		withTokens + "JWT_ACCEPTED_ISSUERS=a,b\nJWT_ACCEPTED_AUDIENCES=c\nJWT_ENABLE_DOMAIN_VERIFICATION=1": `login: tokens: issuer: ["a","b"] audience: ["c"] ` +
			`secret-file: "/token-secret" check-sub: true`,
		withTokens + "JWT_ASAP_KEYSERVER=https://keys.example.org": `login: tokens: issuer: ["app"] key-files: "https://keys.example.org"`,
		withDirectory + "LDAP_URL=ldap://a ldap://b\nLDAP_BINDDN=cn=x\nLDAP_BINDPW=hunter2\nLDAP_FILTER=&(uid=%U)(o=5%%u)": `login: directory: servers: ["ldap://a","ldap://b"] ` +
			`base: "dc=example,dc=org" filter: "(&(uid={name})(o=5%u))" bind: "cn=x" password-file: "/directory-password"`,
		withDirectory + "LDAP_URL=ldap://127.0.0.1\nLDAP_AUTH_METHOD=fastbind\nLDAP_FILTER=%u@example.org": `login: directory: servers: ["ldap://127.0.0.1"] ` +
			`base: "dc=example,dc=org" bind: "{name}@example.org" start-tls: false`,
		withDirectory + "CONFIG=./cfg\nLDAP_TLS_CACERT_FILE=/config/ca.pem": `login: directory: servers: ["ldaps://ldap.example.org/"] ` +
			`base: "dc=example,dc=org" filter: "(uid={name})" ca-file: "/directory-ca.pem"`,
	} {
		result, _ := load(t, folder, text)
		_, settings, _ := strings.Cut(strings.ReplaceAll(string(result.Settings), folder, ""), "\n")
		if d := cmp.Diff(want, strings.Join(strings.Fields(settings), " ")); d != "" {
			t.Errorf("%q: %s", text, d)
		}
	}
}

func TestConclusionNamesModeratorsAndLostLimits(t *testing.T) {
	result, cfg := load(t, t.TempDir(), withTokens+"ENABLE_AUTO_OWNER=0\nENABLE_LOBBY=1\nENABLE_BREAKOUT_ROOMS=0\nJICOFO_CONF_MAX_VIDEO_SENDERS=0")
	if !strings.Contains(result.Access, "claim it moderate") || !strings.HasSuffix(result.Access, ": ENABLE_BREAKOUT_ROOMS, JICOFO_CONF_MAX_VIDEO_SENDERS.") {
		t.Error(result.Access)
	}
	if warnings := strings.Join(cfg.Warnings, "\n"); strings.Contains(warnings, "remove the key") {
		t.Errorf("a node advises against the imported rule: %s", warnings)
	}
}

func TestLockedImportGetsNoAdviceAboutQuotes(t *testing.T) {
	_, cfg := load(t, t.TempDir(), "XMPP_MUC_MODULES=firewall")
	if warnings := strings.Join(cfg.Warnings, "\n"); !strings.Contains(warnings, "nobody has this right") || strings.Contains(warnings, "quotes") {
		t.Error(warnings)
	}
}

func TestSecretsReachTheNodeUnchanged(t *testing.T) {
	for written, want := range map[string]string{`'a$b #c'`: "a$b #c", `'"quoted"'`: `"quoted"`, `a$$b`: "a$b", "p\xe4ss": "p\xe4ss"} {
		result, _ := load(t, t.TempDir(), withTokens+"JWT_APP_SECRET="+written)
		if len(result.Files) != 1 || textfile.Value(string(result.Files[0].Contents)) != want {
			t.Errorf("%s: %q, want %q", written, result.Files, want)
		}
	}
}

// Whatever else a file with login says, a node accepts the result and guests open no room.
func TestClosedServersStayClosed(t *testing.T) {
	folder := t.TempDir()
	choices := map[string][]string{
		"AUTH_TYPE": {"jwt", "ldap", "matrix", "hybrid_matrix_token"}, "PROSODY_AUTH_TYPE": {"jwt", "ldap"}, "ENABLE_GUESTS": nil, "JICOFO_ENABLE_AUTH": nil,
		"JWT_APP_ID": {"app"}, "JWT_APP_SECRET": {"secret"}, "JWT_ALLOW_EMPTY": nil, "JWT_ACCEPTED_ISSUERS": nil, "JWT_ACCEPTED_AUDIENCES": nil,
		"JWT_ASAP_KEYSERVER": {"https://a.example"}, "LDAP_URL": {"ldap://a.example"}, "LDAP_BASE": {"dc=a"}, "LDAP_FILTER": {"cn=%u"}, "LDAP_BINDDN": {"cn=a", "{name}"},
		"LDAP_BINDPW": {"secret"}, "LDAP_AUTH_METHOD": {"fastbind"}, "XMPP_MUC_MODULES": {"token_affiliation"}, "PUBLIC_URL": {"a.example"}, "ENABLE_LETSENCRYPT": nil,
		"LETSENCRYPT_EMAIL": nil, "MAX_PARTICIPANTS": nil, "JVB_ADVERTISE_IPS": {"::1#1"}, "DEFAULT_LANGUAGE": nil, "TOOLBAR_BUTTONS": nil,
	}
	odd := []string{"", "0", "1", "no", ",", "*", "' '", "$UNSET", "'a: #b'", `"a\nlogin: x"`, "null", "\u2028", "a\u00a0b", "\xff", `'a\b"'`, "a\x7fb"}
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.SampledFrom([]string{"ENABLE_AUTH=1\n", withTokens, withDirectory}).Draw(t, "start")
		for _, name := range rapid.SliceOfN(rapid.SampledFrom(slices.Sorted(maps.Keys(choices))), 0, 8).Draw(t, "names") {
			text += name + "=" + rapid.SampledFrom(slices.Concat(choices[name], odd)).Draw(t, name) + "\n"
		}
		if _, cfg := load(t, folder, text); !cfg.Login.On || cfg.Login.Rules.Of(nil, "room").Open {
			t.Errorf("%q: %s", text, access(cfg.Login))
		}
	})
}
