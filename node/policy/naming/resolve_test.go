package naming

import (
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

type site struct {
	realms string
	people []rights.Person
}

func (s site) Realms() []string { return strings.Fields(s.realms) }

func (s site) Known(handle string) (keys []string) {
	for _, p := range s.people {
		if slices.Contains(p.Handles(), handle) {
			keys = append(keys, p.Key())
		}
	}
	return keys
}

func (s site) with(realms string) site { return site{realms, s.people} }

var mixed = site{"account: directory: openid:sso: token:app: token:lms:", []rights.Person{
	{Method: "account", ID: "ann"},
	{Method: "account", ID: "bob"},
	{Method: "directory", ID: "Bob", Email: bob},
	{Method: "directory", ID: "cy"},
	{Method: "openid", ID: "sso:X1", Email: eve, EmailVerified: true},
	{Method: "openid", ID: "sso:x2", Email: bob},
	{Method: "token", Issuer: "app", ID: "42"},
	{Method: "token", Issuer: "app", ID: "aB"},
	{Method: "token", Issuer: "app", ID: "Ab"},
	{Method: "token", Issuer: "app", ID: `LAB\cy`},
	{Method: "token", Issuer: "app", ID: "account:ann"},
	{Method: "token", Issuer: "lms", ID: "a, \u200b<b>."},
	{Method: "token", Issuer: "lms", ID: "7", Email: "office@example.org"},
	{Method: "token", Issuer: "lms", ID: "8", Email: "office@example.org"},
}}

func TestResolve(t *testing.T) {
	for _, c := range []struct {
		site  site
		owner string
		name  Name
		want  string // a key or a realm
		doubt Doubt
	}{
		{mixed, "account:ann", "BOB", "account:bob", Namesake},
		{mixed, "directory:cy", "bob", "directory:Bob", Namesake},
		{mixed, "", "bob", "", Ambiguous},
		{mixed, "account:ann", "cy", "directory:cy", ""},
		{mixed, "token:app:42", "cy", "directory:cy", Namesake},
		{mixed, "token:app:42", bob, "directory:Bob", ""},
		{mixed, "account:ann", "Eve@Example.org", "openid:sso:X1", ""},
		{mixed, "account:ann", "sso:x1", "openid:sso:X1", ""},
		{mixed, "account:ann", "42", "", Ambiguous},
		{mixed, "token:lms:7", "42", "token:lms:", Unknown},
		{mixed, "token:lms:7", "office@example.org", "", Ambiguous},
		{mixed, "token:app:42", "aB", "token:app:aB", ""},
		{mixed, "token:app:42", "AB", "token:app:AB", Unknown},
		{mixed, "token:app:42", "ab", "", Ambiguous},
		{mixed, "openid:sso:X1", "new@example.org", "openid:sso:", Unknown},
		{mixed, "account:ann", `CORP\Bob`, "directory:Bob", ""},
		{mixed, "token:app:42", `LAB\cy`, `token:app:LAB\cy`, ""},
		{mixed, "", "directory:bob", "directory:Bob", ""},
		{mixed, "", "openid:sso:" + eve, "openid:sso:X1", ""},
		{mixed, "", "openid:sso:x1", "openid:sso:x1", Unknown},
		{mixed, "", "token:app:ab", "token:app:ab", Unknown},
		{mixed, "", "token:app:" + eve, "token:app:", Unknown},
		{mixed, "", "token:gone:42", "", Nobody},
		{mixed.with("token:app:"), "", "42", "token:app:42", ""},
		{mixed.with("token:"), "token:lms:7", "42", "token:lms:", Unknown},
		{mixed.with("account: token:app:"), "account:ann", bob, "token:app:", Unknown},
		{mixed.with("account:"), "account:ann", "new", "account:", Unknown},
		{mixed.with("account:"), "account:ann", `CORP\bob`, "account:bob", ""},
		{mixed.with("account:"), "account:ann", "Bob Ray", "", Nobody},
		{mixed.with("openid:sso:"), "openid:sso:X1", "eve", "", Nobody},
		{mixed.with(""), "", "bob", "", Nobody},
	} {
		m := Resolve(c.site, c.owner, c.name)
		if m.Key+m.Realm != c.want || m.Doubt != c.doubt {
			t.Errorf("%q by %q with %s: %+v, want %q, %q", c.name, c.owner, c.site.realms, m, c.want, c.doubt)
		}
		if (m.Doubt == Ambiguous || m.Doubt == Namesake) && len(m.Others) == 0 {
			t.Errorf("%q by %q: the doubt does not say what to write", c.name, c.owner)
		}
	}
}

func TestHandleMeansItsPersonToEverybody(t *testing.T) {
	for _, p := range mixed.people {
		handle := HandleOf(mixed, &p)
		names, err := Parse(handle)
		if err != nil || len(names) != 1 {
			t.Fatalf("Parse(%q) = %q, %v", handle, names, err)
		}
		for _, owner := range mixed.people {
			m := Resolve(mixed, owner.Key(), names[0])
			if m.Key != p.Key() {
				t.Errorf("%q, the handle of %s, is %+v to %s", handle, p.Key(), m, owner.Key())
			}
		}
	}
}

func TestHandleIsShortWhereThatIsClear(t *testing.T) {
	for want, p := range map[string]*rights.Person{
		"":                 nil,
		"ann":              {Method: "account", ID: "ann"},
		"new@example.org":  {Method: "token", Issuer: "app", ID: "9", Email: "New@example.org"},
		"token:app:ann":    {Method: "token", Issuer: "app", ID: "ann"},
		"token:app:urn:Xy": {Method: "token", Issuer: "app", ID: "urn:Xy"},
	} {
		got := HandleOf(mixed.with("account: token:app:"), p)
		if got != want {
			t.Errorf("handle %q, want %q", got, want)
		}
	}
}
