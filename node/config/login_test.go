package config

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

func TestLoginSection(t *testing.T) {
	secret, accounts := write(t, "app", "a secret that is long enough for HS256", 0o600), write(t, "accounts", "", 0o600)
	c, err := client(t, `login:
  accounts: `+accounts+`
  tokens:
    - issuer: my_app
      audience: [jitsi, meet]
      secret-file: "`+secret+`"
      check-sub: yes
    - {issuer: '*', keys: 'https://id.example.org/jwks', without-room: true}
  rooms:
    - name: [Lecture-*, "/School/Überblick/"]
      open: teachers
      enter: everybody
    - open: users, staff
`)
	if err != nil {
		t.Fatal(err)
	}
	want := Login{
		On: true, Accounts: accounts, DormantAfter: 90 * day,
		Tokens: []Tokens{
			{Issuers: []string{"my_app"}, Audiences: []string{"jitsi", "meet"}, SecretFile: secret, CheckSub: true},
			{Issuers: []string{"*"}, Keys: "https://id.example.org/jwks", Roomless: true},
		},
		Rules: rights.Rules{
			{Rooms: []string{"lecture-*", "school/%c3%bcberblick"}, Aliases: []string{"school-%c3%bcberblick"}, Open: []string{"teachers"}, Enter: []string{"everybody"}},
			{Open: []string{"users", "staff"}},
		},
	}
	if d := cmp.Diff(want, c.Login, cmpopts.IgnoreUnexported(Login{})); d != "" {
		t.Error(d)
	}
	if len(c.Warnings) > 0 {
		t.Errorf("warnings %q", c.Warnings)
	}
}

func TestLoginSectionIsWrong(t *testing.T) {
	file := write(t, "x", "x", 0o600)
	for section, want := range map[string]string{
		"":                                     "nobody can log in",
		"{}":                                   "nobody can log in",
		"{acounts: " + file + "}":              "want accounts",
		"{accounts: [a]}":                      "not a path",
		"{tokens: yes}":                        "not a section",
		"{tokens: {issuer: a}}":                "0 key sources",
		"{tokens: {keys: https://a.example/}}": "issuer: it is missing",
		"{tokens: {issuer: a, keys: http://a.example/}}":                           "not a valid server URL",
		"{tokens: {issuer: a, secret: geheim}}":                                    "does not belong into this file",
		"{tokens: {issuer: a, secret-file: " + file + ", key-file: " + file + "}}": "2 key sources",
		"{tokens: {issuer: a, key-file: " + file + ", check-sub: perhaps}}":        "neither true nor false",
		"{accounts: " + file + ", rooms: {nme: a}}":                                "want name",
	} {
		_, err := client(t, "login: "+section+"\n")
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "login") {
			t.Errorf("%s: %v, want %q", section, err, want)
		}
	}
	c, err := client(t, "login: {accounts: /nowhere, tokens: {issuer: a, secret-file: "+file+"}}\n")
	if warnings := strings.Join(c.Warnings, " "); err != nil || !strings.Contains(warnings, "/nowhere does not exist yet") || !strings.Contains(warnings, "less than 32") {
		t.Errorf("%v, warnings %q", err, c.Warnings)
	}
	c, err = client(t, "login: {accounts: "+file+", rooms: [{enter: everybody}, {name: a}]}\n")
	if err != nil || !strings.Contains(strings.Join(c.Warnings, " "), "never apply") {
		t.Errorf("%v, warnings %q", err, c.Warnings)
	}
}

// Root inspects the settings of a service that runs as another user.
func TestFilesTheServiceCannotRead(t *testing.T) {
	mine, all := write(t, "mine", "a secret that is long enough for HS256", 0o600), write(t, "all", "", 0o644)
	file := write(t, "atoll.yaml", "login: {accounts: "+all+", tokens: {issuer: a, secret-file: "+mine+"}}\n", 0o644)
	openFolders(t, mine, all)
	for uid, want := range map[int]int{os.Getuid(): 0, os.Getuid() + 1: 1} {
		c, err := loader{inspecting: true, service: &service{"atoll", uint32(uid), uint32(os.Getgid() + 1)}}.read([]string{"--config", file, "--data", "/nowhere"}, nil)
		if err != nil || len(c.Warnings) != want || want > 0 && !strings.Contains(c.Warnings[0], "chown atoll "+mine) {
			t.Errorf("%v, warnings %q, want %d", err, c.Warnings, want)
		}
	}
}
