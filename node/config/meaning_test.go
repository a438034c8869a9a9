package config

import (
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

func TestNoSettingTakesASwitchForAName(t *testing.T) {
	// These turn nothing on or off, and any word may be their value: no is a region.
	names := []string{"data", "machine", "region", "acme-profile", "speech-model", "recordings-s3-region", "recordings-s3-secret-key-file", "recordings-s3-session-token-file"}
	for _, s := range settings {
		for _, word := range []string{"true", "Yes", "on", "all", "1", "everybody", "enabled", "false", "no", "none", "0", "disabled"} {
			if slices.Contains(names, s.name) || s.placeholder == "NUMBER" && len(word) == 1 || s.placeholder == "on|off" && word == "on" {
				continue
			}
			if s.name == "store-rooms" && word == rights.Everybody { // its keyword
				continue
			}
			c, err := load([]string{s.flag() + "=" + word}, home, false)
			if err == nil && strings.EqualFold(strings.Join(s.get(&c), ","), word) {
				t.Errorf("%s takes %s for a name", s.flag(), word)
			}
		}
	}
}

func TestSwitchesAreAnsweredWithTheRightSpelling(t *testing.T) {
	login := "login:\n  accounts: " + write(t, "accounts", "", 0o600) + "\n  rooms: "
	const regions = "region: eu\nregions:\n  rooms: "
	for text, want := range map[string]string{
		"lobby: true":                                   `"*"`,
		"record: [all]":                                 `"*"`,
		"stream-hosts: any":                             "each host",
		"join: yes":                                     "each host",
		login + "{name: all, enter: staff}":             `"*"`,
		login + "{name: true, enter: staff}":            `"*"`,
		login + "{name: /all, enter: staff}":            "",
		login + "{enter: true}":                         "everybody",
		login + "{record: yes}":                         "everybody",
		regions + "{name: all, region: eu}":             `"*"`,
		regions + "{tenant: any, region: eu}":           `"*"`,
		regions + "{name: /all, region: eu}":            "",
		regions + "{tenant: /any, region: eu}":          "",
		"lobby: false\nrecord: off\nstream-hosts: none": "",
	} {
		if _, err := client(t, text+"\n"); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestRulesCoverTheRoomsThatTheirNamesOpen(t *testing.T) {
	c, err := client(t, "login:\n  accounts: "+write(t, "accounts", "", 0o600)+`
  rooms:
    - {name: C++, enter: everybody}
    - {name: ["Board (private)", "Ann's office", "Q&A", "Smith, Jones", "Büro/*", C], enter: users}
    - {enter: everybody}
`)
	if err != nil {
		t.Fatal(err)
	}
	for room, open := range map[string]bool{
		"board%20private": false, "board%20(private)": false, "board%20%28private%29": false, "anns%20office": false, "qa": false, "q%26a": false,
		"smith%2c%20jones": false, "smith%20jones": false, "[büro]a": false, "c": false, "c%2b%2b": true, "board": true,
	} {
		if got := c.Login.Rules.Of(nil, room).Enter; got != open {
			t.Errorf("a guest enters %s: %t", room, got)
		}
	}
	holder := &rights.Person{Scope: &rights.Scope{Room: "Exam (1)", Tenant: "Büro"}}
	for room, valid := range map[string]bool{"exam%201": true, "[b%c3%bcro]exam%20(1)": true, "exam%201!": false, "[other]exam%201": false} {
		if got := c.Login.Rules.Of(holder, room).Enter; got != valid {
			t.Errorf("the token is valid for %s: %t", room, got)
		}
	}
}
