package main

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

const loginTokenSecret = "0123456789abcdef0123456789abcdef"

// loginFolder returns a folder with files, in which FILES stands for the folder, and with the accounts file of ann, a teacher with the password "secret".
func loginFolder(t *testing.T, files map[string]string) string {
	t.Helper()
	ann, err := account.New("ann", "secret", []string{"teachers"}, "")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	files["accounts"] = ann.String()
	for name, text := range files {
		testfile.Write(t, filepath.Join(folder, name), strings.ReplaceAll(text, "FILES", folder))
	}
	return folder
}

// tryLogin runs atoll login test in a folder, and returns the exit code and all output.
func tryLogin(t *testing.T, folder, input string, args ...string) (int, string) {
	t.Helper()
	return atollOn(t, folder, input, append([]string{"login", "test"}, args...), "ATOLL_CONFIG="+filepath.Join(folder, "atoll.yaml"))
}

func TestLoginTest(t *testing.T) {
	user := func(name, kind string) ldap.Entry {
		return ldap.Entry{DN: "uid=" + name + ",dc=a", Attributes: map[string][]string{
			"uid": {name}, "userPassword": {"pw-" + name}, "employeeType": {kind}, "cn": {name + "\x1b[2J"}, "memberOf": {"cn=Staff,dc=a"},
		}}
	}
	ldap := ldap.Start(t, user("tom", "staff"), user("sue", "student"))
	ldap.Anonymous.Store(true)
	secret := identity.NewSecret()
	folder := loginFolder(t, map[string]string{"ca": string(ldap.Certificate), "key": loginTokenSecret, "secret": secret.Reveal(), "open.yaml": "region: eu\n", "atoll.yaml": `
login:
  accounts: FILES/accounts
  directory: {servers: '` + ldap.URL + `', ca-file: FILES/ca, base: dc=a, filter: '(&(uid={name})(employeeType=staff))'}
  tokens: {issuer: app, secret-file: FILES/key}
  rooms:
    - {name: [lecture-*, School/Büro], open: teachers, moderate: teachers, enter: users}
    - {name: board, enter: teachers}
    - {moderate: everybody}
`})
	issue := func(key string, claims map[string]any) string {
		claims["iss"] = "app"
		return testtoken.Sign(t, testtoken.HS256(key), claims) + "\r\n"
	}
	standup := issue(loginTokenSecret, map[string]any{"room": "standup", "context": map[string]any{"user": map[string]any{"id": "7", "moderator": false}}})
	now := time.Now()
	session, err := token.Sessions{Keys: identity.NewKeyring(secret).Keys("login pass"), Domain: "meet.example.org"}.Issue(&rights.Person{Method: "account", ID: "ann", Salt: saltOf(t, folder)}, now, now.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		input, args string
		code        int
		want        string // parts of the output, between |, with single spaces
	}{
		{"secret\r\n", "ann", 0, "method account id ann|groups teachers|lecture-* yes yes yes yes school/büro yes yes yes yes board yes yes yes yes * yes yes if first as moderator"},
		{"\xff\xfes\x00e\x00c\x00r\x00e\x00t\x00\r\x00\n\x00", "ann", 0, "id ann"},
		{"pw-tom", "TOM", 0, "method directory id tom name tom?[2J|groups Staff|lecture-* no yes no|board no no no no ("},
		{"", "tom --no-password --room https://meet.example.org/school/B%C3%BCro", 0, "MODERATE RECORD school/büro no yes no"},
		{"", "tom --no-password --room board", exitFailure, "board no no no|not for this room"},
		{"wrong", "ann", exitFailure, "refused: accounts:|another password|refused: directory: filter finds no entry"},
		{"wrong", "tom", exitFailure, "no account of this name|has the user and refuses the password"},
		{"pw-sue", "sue", exitFailure, "does not match filter"},
		{"", "sue --no-password", exitFailure, "does not match filter"},
		{"", "ann", exitFailure, "the password is empty"},
		{standup, "--token", 0, "method token id 7|MODERATE RECORD standup yes yes no"},
		{standup, "--token --room other", exitFailure, "the token is for another room"},
		{issue(loginTokenSecret, map[string]any{"room": "*", "exp": 1}), "--token", exitFailure, "refused: token:|expired"},
		{issue(strings.Repeat("x", 32), map[string]any{"room": "*"}), "--token", exitFailure, "signature"},
		{session, "--token --secret-file secret --domain meet.example.org", 0, "id ann|groups teachers"},
		{session, "--token --domain meet.example.org", exitFailure, "refused: token:|name it with --secret-file"},
		{"https://meet.example.org/a#jwt=%22" + session + "%22&config.a=true", "--token --secret-file secret --domain meet.example.org", 0, "id ann"},
		{"https://meet.example.org/standup?jwt=" + standup, "--token", 0, "method token id 7"},
		{"secret", "ann --config open.yaml", exitFailure, "no login section"},
		{"", "", exitUsage, "want a user's name, or --token"},
		{"", "--token eyJ", exitUsage, "standard input"},
		{"", "ann --room a/b/c", exitUsage, "is not a valid room"},
	} {
		code, out := tryLogin(t, folder, c.input, strings.Fields(c.args)...)
		for part := range strings.SplitSeq(c.want, "|") {
			if code != c.code || !strings.Contains(strings.Join(strings.Fields(out), " "), part) || strings.Contains(out, "pw-") {
				t.Errorf("%s: code %d, want %d and %q:\n%s", c.args, code, c.code, part, out)
			}
		}
	}

	_, out := tryLogin(t, folder, "pw-tom\n", "tom", "--json", "--room", "lecture-1")
	var got loginResult
	if err := json.Unmarshal([]byte(out), &got); err != nil || got.ID != "tom" || len(got.Rooms) != 1 || got.Rooms[0] != (roomRights{Room: "lecture-1", Enter: true, Moderate: "no", Record: "as moderator"}) {
		t.Errorf("%v: %s", err, out)
	}
}

func saltOf(t *testing.T, folder string) string {
	t.Helper()
	accounts, err := account.Open(filepath.Join(folder, "accounts"), nil)
	if err != nil {
		t.Fatal(err)
	}
	return accounts.Find("ann").Salt
}

// TestLoginTestAsInTheManual runs the manual's commands for ann with the manual's rules, and compares the output with the one printed there.
func TestLoginTestAsInTheManual(t *testing.T) {
	page := testfile.Read(t, "../../../deploy/docs/configure/login.md")
	find := func(pattern string) string {
		match := regexp.MustCompile(pattern).FindSubmatch(page)
		if match == nil {
			t.Fatalf("the manual has nothing like %s", pattern)
		}
		return string(match[1])
	}
	folder := loginFolder(t, map[string]string{"atoll.yaml": strings.ReplaceAll(find("(?s)## Rules.*?```yaml\n(.*?)```"), "/var/lib/atoll", "FILES")})
	if _, out := tryLogin(t, folder, "secret\n", "ann"); out != find("(?s)```text\n(method .*?)```") {
		t.Errorf("the manual shows something else than\n%s", out)
	}
	commands := regexp.MustCompile(`(?m)^atoll login test (ann[^#]*)`).FindAllSubmatch(page, -1)
	for _, line := range commands {
		if code, out := tryLogin(t, folder, "secret\n", strings.Fields(string(line[1]))...); code != 0 {
			t.Errorf("%s: %s", line[0], out)
		}
	}
	if len(commands) < 3 {
		t.Errorf("only %d commands found", len(commands))
	}
}
