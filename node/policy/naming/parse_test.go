package naming

import (
	"slices"
	"strings"
	"testing"
)

const bob, eve = "bob@example.org", "eve@example.org"

var spellingsOfBob = []string{
	bob, "Bob Ray <bob@example.org>", `"Ray, Bob" <bob@example.org>;`, "Ray, Bob <bob@example.org>",
	"Ray, Bob A. (IT, Oslo) <bob@example.org>", "van der Berg, Bob <bob@example.org>", "'Ray, Bob' <bob@example.org>",
	"O'Ray, D'Bob <bob@example.org>", `Bob "Bobby" Ray<bob@example.org>`, "To: Bob < bob@example.org >",
	"bob@example.org (Bob)", "Bob Ray (bob@example.org)", "bob@example.org (for eve@example.org)",
	`"eve@example.org" <bob@example.org>`, "eve@example.org <bob@example.org>", "Bob Ray bob@example.org",
	"bob@example.org<mailto:bob@example.org>", "Bob <bob@example.org<mailto:bob@example.org>>",
	"MAILTO:bob%40example.org?subject=Hi,all&cc=eve@example.org", "Bob Ray [mailto:bob@example.org]",
	"[Bob](mailto:bob@example.org)", "mailto: bob@example.org", "- bob@example.org", "• bob@example.org",
	`"bob@example.org"`, "'bob@example.org'", "“bob@example.org”.", "‘bob@example.org’", "« bob@example.org »",
	`"Bob Ray <bob@example.org>"`, "\ufeff\u202abo\u200bb@exam\u00adple.org\u202c\u00a0", "ｂｏｂ＠ｅｘａｍｐｌｅ．ｏｒｇ",
	"bob@example.org.", "bob@example.org),", "@bob@example.org", "=?utf-8?q?B=C3=B6b?= <bob@example.org>",
}

var lists = map[string][]Name{
	" ,;\n\u200b":                                            nil,
	"bob, eve;ann\r\ncy\tdi、ed":                              {"bob", "eve", "ann", "cy", "di", "ed"},
	"bob@example.org eve@example.org":                        {bob, eve},
	"mailto:bob@example.org,eve@example.org?subject=Hi":      {bob, eve},
	`"Ray, Bob" <bob@example.org>; Eve <eve@example.org>`:    {bob, eve},
	"Ray, Bob <bob@example.org>, Lin, Eve <eve@example.org>": {bob, eve},
	"Bob <bob@example.org> Eve <eve@example.org>":            {bob, eve},
	"ann, Bob Ray <bob@example.org>":                         {"ann", bob},
	"ann, Ray, Bob <bob@example.org>":                        {"ann", bob},
	"Ann, bob@example.org":                                   {"Ann", bob},
	"ray, bob <bray@example.org>":                            {"bray@example.org"},
	"@bob @eve":                                              {"bob", "eve"},
	"Account: bob":                                           {"account:bob"},
	"account:bob token:app:42":                               {"account:bob", "token:app:42"},
	"Jose\u0301":                                             {"José"},
	"o’ray@example.org":                                      {"o'ray@example.org"},
	`"a, b."; "CORP\bob"`:                                    {"a, b.", `CORP\bob`},
}

var plainNames = []Name{
	"Bob Ray", "auth0|123", "urn:uuid:1-2", "keycloak:f:1:Bob", "@bob:example.org", `CORP\bob`, "cn=Bob Ray,dc=example",
	"token:app:Bob Ray", "token:https%3A%2F%2Fapp:42", "openid:sso:auth0|123", "YWI+/w==", "https://example.org/u?id=1",
}

var unclear = []string{
	"Bob <bob@example.org", "Bob <>", `"bob`, "bob@", "@", "account:", "token:app:", "mailto:", "...", `""`, "a\x00b",
	"\xff", "ann bob@example.org", "bob@example.org ann", "Ann, Bob Ray <bob@example.org>", "mailto:a%0Ab",
	"Ray, Bob, Dr. <bob@example.org>", "ann, bob <bob@example.org>", "Bob <bob @example.org>",
}

func wantParsed(t *testing.T, text string, want ...Name) {
	t.Helper()
	got, err := Parse(text)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("Parse(%q) = %q, %v; want %q", text, got, err, want)
	}
}

func TestParse(t *testing.T) {
	for _, text := range spellingsOfBob {
		wantParsed(t, text, bob)
	}
	for text, want := range lists {
		wantParsed(t, text, want...)
	}
	for _, name := range plainNames {
		wantParsed(t, string(name), name)
	}
}

func TestParseDoesNotGuess(t *testing.T) {
	for _, text := range slices.Concat(unclear, []string{strings.Repeat("a", maxTextBytes+1)}) {
		got, err := Parse(text)
		if err == nil {
			t.Errorf("Parse(%.80q) = %.80q, want an error", text, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range slices.Concat(spellingsOfBob, unclear) {
		f.Add(text)
	}
	for text := range lists {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		names, _ := Parse(text)
		for _, name := range names {
			m := Resolve(mixed, "token:app:1", name)
			if name == "" || m.Key == "" && m.Warning() == "" || m.Key != "" && m.Realm != "" {
				t.Errorf("%q gives %+v", name, m)
			}
		}
		if text != "" && len(text) < 1000 { // every ID can be named
			key := Name("token:app:" + text)
			wantParsed(t, key.Text(), key)
		}
	})
}
