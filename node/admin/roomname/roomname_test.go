package roomname

import (
	"strings"
	"testing"
)

func TestRoomNames(t *testing.T) {
	for text, want := range map[string]string{
		" Demo ":                                        "demo",
		"/Team/Stand Up/":                               "[team]stand%20up",
		"a.b/c":                                         "[a_b]c",
		"[team]standup":                                 "[team]standup",
		"Bücher":                                        "b%c3%bccher",
		"b%c3%bccher@conference.example.org":            "b%c3%bccher",
		"bücher@conference.example.org":                 "bücher b%c3%bccher",
		"stand up@conference.example.org":               "stand%20up",
		"[team]standup@conference.example.org":          "[team]standup",
		"standup@conference.team.example.org":           "[team]standup",
		"standup@MUC.example.org":                       "standup",
		"https://example.org/Demo?jwt=x#config.a=b":     "demo",
		"https://eu.example.org:8443/Team/B%C3%BCcher/": "[team]b%c3%bccher",
		"example.org/team/standup":                      "[team]standup",
		"http://example.org/demo#config.a=100%":         "demo",
		"Example.ORG/demo":                              "demo",
		"ftp://example.org/demo":                        "",
		"https://example.org:port/demo":                 "",
		"R&D/demo":                                      "[r%26d]demo [rd]demo",
		"https://example.org/":                          "",
		"":                                              "",
		"Q&A (1)":                                       "q%26a%20(1) q%26a%201 qa%201",
		"?":                                             "",
		"demo@0123abcd.breakout.example.org":            "",
		"0123abcd.demo@breakout.example.org":            "",
		"a/b/c":                                         "",
		"demo@example.com":                              "",
		"demo@conference.example.org/0123abcd":          "",
		"@conference.example.org":                       "",
		strings.Repeat("x", 2000):                       "",
	} {
		jids, err := Resolve("example.org", text)
		if got := strings.ReplaceAll(strings.Join(jids, " "), "@conference.example.org", ""); got != want || (err == nil) != (want != "") {
			t.Errorf("%.50q: got %.50q, %v; want %q", text, got, err, want)
		}
	}
}

func TestShortNamesResolveToTheirRooms(t *testing.T) {
	for local, want := range map[string]string{"demo": "demo", "[team]b%c3%bccher": "team/bücher", "stand%20up": "stand up"} {
		jid := local + "@conference.example.org"
		if jids, _ := Resolve("example.org", want); Short(jid) != want || len(jids) == 0 || jids[0] != jid {
			t.Errorf("%s: got %q, which means %q; want %q", jid, Short(jid), jids, want)
		}
	}
}

func TestDomainWithoutADotMayBeATenant(t *testing.T) {
	const want = "[meet]demo@conference.meet"
	if jids, err := Resolve("meet", "meet/demo"); strings.Join(jids, " ") != want {
		t.Errorf("got %q, %v; want %q", jids, err, want)
	}
}

func TestShortKeepsANameThatIsNotEncoded(t *testing.T) {
	if got, want := Short("100%@conference.example.org"), "100%"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
