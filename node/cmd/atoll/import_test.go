package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

const tokenEnv = "export ENABLE_AUTH=1\r\nAUTH_TYPE=\"jwt\"\r\nJWT_APP_ID='app'\r\nJWT_APP_SECRET=" + loginTokenSecret + "\r\nJVB_AUTH_PASSWORD=cut$hunter2\r\nETHERPAD_URL_BASE=x\r\n"

func TestImportedTokensLogIn(t *testing.T) {
	root := machine(t, map[string]string{".env": tokenEnv})
	code, out := atollOn(t, root, "", []string{"import"})
	if code != 0 || !strings.Contains(out, "No counterpart:\n  ETHERPAD_URL_BASE") || strings.Contains(out, loginTokenSecret) || strings.Contains(out, "hunter2") {
		t.Fatalf("code %d: %s", code, out)
	}
	for key, want := range map[string]int{loginTokenSecret: 0, strings.Repeat("x", 32): exitFailure} {
		token := testtoken.Sign(t, testtoken.HS256(key), map[string]any{"iss": "app", "room": "x"})
		if code, out := tryLogin(t, root, token, "--token", "--room", "x"); code != want {
			t.Errorf("code %d, want %d: %s", code, want, out)
		}
	}
}

func TestImportedDirectoryLogsIn(t *testing.T) {
	user := func(name, kind string) ldap.Entry {
		return ldap.Entry{DN: "uid=" + name + ",dc=a", Attributes: map[string][]string{"uid": {name}, "userPassword": {"pw $" + name}, "employeeType": {kind}}}
	}
	ldap := ldap.Start(t, user("tom", "staff"), user("sue", "student"), user("jitsi", "service"))
	root := machine(t, map[string]string{"cfg/prosody/config/ca.pem": string(ldap.Certificate), ".env": "CONFIG=cfg\nENABLE_AUTH=1\nAUTH_TYPE=ldap\nLDAP_URL=" + ldap.URL + `
LDAP_BASE=dc=a
LDAP_BINDDN=uid=jitsi,dc=a
LDAP_BINDPW='pw $jitsi'
LDAP_FILTER=(&(uid=%u)(employeeType=staff))
LDAP_START_TLS=1
LDAP_TLS_CACERT_FILE=/config/ca.pem
`})
	if code, out := atollOn(t, root, "", []string{"import"}); code != 0 {
		t.Fatalf("code %d: %s", code, out)
	}
	for name, want := range map[string]int{"tom": 0, "sue": exitFailure} {
		if code, out := tryLogin(t, root, "pw $"+name+"\n", name); code != want {
			t.Errorf("%s: code %d, want %d: %s", name, code, want, out)
		}
	}
}

func TestImportReplacesNothingUnasked(t *testing.T) {
	root := machine(t, map[string]string{".env": tokenEnv, "token-secret": "old"})
	secret := filepath.Join(root, "token-secret")
	if err := os.Chmod(secret, 0o644); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"import":                         "token-secret exists",
		"import --force -o .env":         "is the file to import",
		"import --force -o token-secret": "is needed for another file",
		"import --force -o .":            "is not a regular file",
		"import -o missing/atoll.yaml":   "does not exist",
		"import missing.env":             "no such file",
	} {
		code, out := atollOn(t, root, "", strings.Fields(args))
		contents, _ := os.ReadFile(secret)
		if code != exitFailure || !strings.Contains(out, want) || string(contents) != "old" || exists(filepath.Join(root, "atoll.yaml")) {
			t.Errorf("%s: code %d, secret %q: %s", args, code, contents, out)
		}
	}
	if code, out := atollOn(t, root, "", []string{"import", "--force"}); code != 0 {
		t.Fatalf("code %d: %s", code, out)
	}
	for name, want := range map[string]fs.FileMode{"token-secret": 0o600, "atoll.yaml": 0o644} {
		if info, err := os.Stat(filepath.Join(root, name)); err != nil || info.Mode() != want {
			t.Errorf("%s: %v, %v; want mode %v", name, info, err, want)
		}
	}
}
