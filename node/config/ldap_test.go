package config

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestDirectorySection(t *testing.T) {
	password := write(t, "password", "geheim", 0o600)
	c, err := client(t, `login:
  directory:
    servers:
      - ldap://dc1.example.org
      - ldaps://dc2.example.org:3269
    base: dc=example,dc=org
    bind: cn=atoll,dc=example,dc=org
    password-file: `+password+`
    group-base: ou=groups,dc=example,dc=org
`)
	if err != nil {
		t.Fatal(err)
	}
	want := &Directory{
		Servers: []string{"ldap://dc1.example.org", "ldaps://dc2.example.org:3269"}, StartTLS: true, Base: "dc=example,dc=org", Filter: PersonFilter,
		Bind: "cn=atoll,dc=example,dc=org", PasswordFile: password, GroupBase: "ou=groups,dc=example,dc=org", GroupFilter: groupFilter, Name: "displayName", Mail: "mail",
		EntryID: []string{"objectGUID", "nsUniqueId", "entryUUID"}, Recheck: 5 * time.Minute,
	}
	if d := cmp.Diff(want, c.Login.Directory); d != "" || !c.Login.On || len(c.Warnings) > 0 {
		t.Errorf("%s\nwarnings %q", d, c.Warnings)
	}
}

func TestDirectorySectionIsWrong(t *testing.T) {
	file := write(t, "x", "x", 0o600)
	for section, want := range map[string]string{
		"{}":                        "directory: servers: it is missing",
		"{servers: http://a}":       "not a valid LDAP URL",
		"{servers: 'ldap://a/o=x'}": "not a valid LDAP URL",
		"{servers: ldap://a}":       "base: ",
		"{servers: ldap://a, base: dc=a, start-tls: no}":                                  "passwords are sent to a in clear text",
		"{servers: ldap://a, base: dc=a, start-tls: perhaps}":                             "neither true nor false",
		"{servers: ldap://a, base: example.org}":                                          "not a valid DN",
		"{servers: ldap://a, base: dc=a, filter: '(uid=anna)'}":                           "does not depend on the user",
		"{servers: ldap://a, base: dc=a, filter: 'uid={name}'}":                           "not a valid LDAP filter",
		"{servers: ldap://a, base: dc=a, group-filter: '(member={dn}'}":                   "not a valid LDAP filter",
		"{servers: ldap://a, base: dc=a, bind: cn=b}":                                     "password-file: it is missing",
		"{servers: ldap://a, base: dc=a, bind: cn=b, password: geheim}":                   "does not belong into this file",
		"{servers: ldap://a, base: dc=a, password-file: " + file + "}":                    "bind: it is missing",
		"{servers: ldap://a, base: dc=a, bind: cn=b, password-file: /nowhere}":            "no such file",
		"{servers: ldap://a, base: dc=a, ca-file: /nowhere}":                              "no such file",
		"{servers: ldap://a, base: dc=a, bind: 'cn={name}', password-file: " + file + "}": "users search with their own passwords",
		"{servers: ldap://a, base: dc=a, fliter: '(uid={name})'}":                         "want filter",
		"[{servers: ldap://a, base: dc=a}, {servers: ldap://b, base: dc=b}]":              "more than one",
	} {
		_, err := client(t, "login: {directory: "+section+"}\n")
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "login: directory") && !strings.Contains(want, "no such file") {
			t.Errorf("%s: %v, want %q", section, err, want)
		}
	}
	if _, err := client(t, "login: {directory: {servers: ldap://127.0.0.1, base: dc=a, start-tls: no}}\n"); err != nil {
		t.Errorf("in clear on this machine: %v", err)
	}
}
