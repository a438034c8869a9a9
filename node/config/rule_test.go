package config

import (
	"strings"
	"testing"
)

// Earlier releases accepted these settings.
func TestDoubtfulLoginSettingsStart(t *testing.T) {
	const google = "openid: {name: g, client-id: a, issuer: 'https://accounts.google.com/'"
	accounts := write(t, "accounts", "", 0o600)
	for section, want := range map[string]string{
		"rooms: {enter: Everybody}":                                           `a.yaml:1: login: rooms: enter: "Everybody" is read as the name of a group; the keyword is everybody`,
		"rooms: [{name: a, open: x}, {open: everyone}]":                       `rooms 2: open: "everyone" is read as the name of a group; the keyword is everybody`,
		"rooms: {moderate: 'staff, Users'}":                                   "the keyword is users",
		"rooms: {enter: 'everybody, users, Domain Users'}":                    "",
		"rooms: {enter: []}":                                                  "enter: the value is empty",
		"rooms: {name: a}":                                                    "none of open, moderate and enter",
		"rooms: {open: users, enter: board}":                                  "keeps nobody out",
		"rooms: {open: users, enter: everybody}":                              "",
		"rooms: {name: 'https://a.example/b', enter: b}":                      "looks like an address",
		"rooms: {name: school/, enter: b}":                                    "the rooms of a tenant are school/*",
		"rooms: null":                                                         "every user may open",
		"rooms: []":                                                           "every user may open",
		"directory: {servers: 'ldap://localhost', base: dc=a, bind: null}":    "searches anonymously",
		"directory: {servers: 'ldap://localhost', base: dc=a, ca-file: null}": "the system's CAs",
		google + "}":                                                        "EVERY GOOGLE ACCOUNT",
		google + ", require: {hd: '*'}}":                                    "EVERY GOOGLE ACCOUNT",
		google + ", require: {email_verified: true}}":                       "EVERY GOOGLE ACCOUNT",
		google + ", require: {hd: example.org}}":                            "",
		"tokens: {issuer: accounts.google.com, keys: 'https://a.example/'}": "EVERY GOOGLE ACCOUNT",
		"openid: {name: e, client-id: a, issuer: 'https://login.microsoftonline.com/organizations/v2.0'}": "<tenant ID>",
	} {
		c, err := client(t, "login: {accounts: "+accounts+", "+section+"}\n")
		if warnings := strings.Join(c.Warnings, "\n"); err != nil || !strings.Contains(warnings, want) || (warnings == "") != (want == "") {
			t.Errorf("%s: %v, warnings %q, want %q", section, err, warnings, want)
		}
	}
}

func TestEmptyFiltersDisableLDAP(t *testing.T) {
	for _, key := range []string{"filter", "group-base", "group-filter"} {
		c, err := client(t, "login:\n  directory:\n    servers: ldap://localhost\n    base: dc=example\n    "+key+": # to do\n")
		if err != nil || !c.Login.On || c.Login.Directory != nil || !strings.Contains(strings.Join(c.Warnings, "\n"), key+": the value is empty") {
			t.Errorf("%s: %v, %+v, warnings %q", key, err, c.Login, c.Warnings)
		}
	}
}

// No earlier release had these keys.
func TestEmptyRestrictionsStopTheStart(t *testing.T) {
	for keys, want := range map[string]string{
		"require: null":              "names no claim",
		"require: {}":                "names no claim",
		"require: hd":                "names no claim",
		"require: {hd: null}":        "require: hd: a value is empty",
		"require: {hd: ' '}":         "a value is empty",
		"require: {hd: []}":          "a value is empty",
		"require: {hd: [a, '']}":     "a value is empty",
		"require: {a: {b: c}}":       "not text",
		"ca-file: null":              "ca-file: the value is empty",
		"ca-file: ''":                "not a path",
		"tenant: null":               "tenant",
		"tenant: '*'":                "tenant",
		"tenant: a, check-sub: true": "tenant",
	} {
		for _, section := range []string{"tokens: {issuer: a, keys: 'https://a.example/', ", "openid: {name: a, client-id: a, issuer: 'https://a.example/', "} {
			if _, err := client(t, "login: {"+section+keys+"}}\n"); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s%s: %v, want %q", section, keys, err, want)
			}
		}
	}
}

func TestLoginAsJSONLosesNothing(t *testing.T) {
	start := `{"accounts": "` + write(t, "accounts", "", 0o600) + `"`
	for _, c := range []struct{ value, problem, warning string }{
		{value: start + `}, "rooms": {"enter": "board"}}`, problem: "rules follow after the brace"},
		{value: start + `, "rooms": {"enter": "board"}, "rooms": []}`, problem: "rooms: duplicate key"},
		{value: start + `, "rooms": [{"enter": "board", "enter": "users"}]}`, problem: "rooms: enter: duplicate key"},
		{value: start + `}}`, warning: "is ignored"},
		{value: start + ", " + start[1:] + "}", warning: "accounts: duplicate key"},
		{value: "", warning: "ATOLL_LOGIN: the value is empty"},
	} {
		got, err := load(nil, append([]string{"ATOLL_LOGIN=" + c.value}, home...), false)
		if (err != nil) != (c.problem != "") || err != nil && !strings.Contains(err.Error(), c.problem) || !strings.Contains(strings.Join(got.Warnings, "\n"), c.warning) {
			t.Errorf("%s: %v, warnings %q", c.value, err, got.Warnings)
		}
	}
}
