package rights

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/signaling/errcode"

	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/tools/tier"
)

var yes, no = true, false

func TestRules(t *testing.T) {
	rules := Rules{
		{Rooms: []string{"lecture-*"}, Open: []string{"teachers"}, Moderate: []string{"teachers"}, Enter: []string{Everybody}},
		{Rooms: []string{"school/*"}, Open: []string{"teachers"}},
		{Rooms: []string{"plaza"}, Open: []string{Everybody}, Moderate: []string{Everybody}},
		{Rooms: []string{"staff"}, Enter: []string{"staff", "teachers"}},
		{Rooms: []string{"hall"}, Open: []string{Users}, Moderate: []string{"staff"}, Enter: []string{Everybody}},
	}
	teacher, pupil := &Person{Name: "T", Groups: []string{"teachers"}}, &Person{Name: "P"}
	var guest *Person
	for _, c := range []struct {
		who  *Person
		room string
		want Rights
	}{
		{teacher, "lecture-1", Rights{Open: true, Enter: true, Host: true}},
		{pupil, "lecture-1", Rights{Enter: true, Follower: true}},
		{guest, "lecture-1", Rights{Enter: true, Follower: true}},
		{pupil, "[school]lesson", Rights{Enter: true, Host: true}},
		{guest, "[school]lesson", Rights{Follower: true, Why: "log in to enter", Code: errcode.LoginRequired}},
		{guest, "[other]lecture-1", Rights{Follower: true, Why: "log in to enter", Code: errcode.LoginRequired}},
		{guest, "plaza", Rights{Open: true, Enter: true}},
		{teacher, "plaza", Rights{Open: true, Enter: true}},
		{pupil, "hall", Rights{Open: true, Enter: true, Follower: true}},
		{teacher, "staff", Rights{Open: true, Enter: true, Host: true}},
		{pupil, "staff", Rights{Follower: true, Why: "others may enter, not P", Code: errcode.NotInvited}},
		{guest, "staff", Rights{Follower: true, Why: "log in to enter", Code: errcode.LoginRequired}},
		{pupil, "any", Rights{Open: true, Enter: true, Host: true}},
		{guest, "any", Rights{Follower: true, Why: "log in to enter", Code: errcode.LoginRequired}},
		{&Person{Moderates: &no, Groups: []string{"teachers"}}, "lecture-1", Rights{Open: true, Enter: true, Follower: true}},
		{&Person{Moderates: &yes}, "hall", Rights{Open: true, Enter: true, Host: true}},
		{&Person{Moderates: &yes, Scope: &Scope{Room: "hall"}}, "any", Rights{Follower: true, Why: "the token is for another room", Code: errcode.TokenScope}},
	} {
		if d := cmp.Diff(c.want, rules.Of(c.who, c.room)); d != "" {
			t.Errorf("%+v in %s: %s", c.who, c.room, d)
		}
	}
	closed := Rules{{Open: []string{"staff"}, Enter: []string{"staff"}}}
	if got := closed.Of(pupil, "x"); got.Enter || got.Host || got.Why != "others may enter, not P" {
		t.Errorf("%+v", got)
	}
}

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		pattern, name string
		want          bool
	}{
		{"a", "a", true},
		{"a", "ab", false},
		{"*", "", true},
		{"*", "x/y", true},
		{"a*", "a", true},
		{"a*b", "ab", true},
		{"a*a", "a", false},
		{"a*b*c", "aXbYbZc", true},
		{"a*b*c", "acb", false},
		{"*b*", "abc", true},
		{"team/*", "team", false},
		{"ab*bc", "abc", false},
		{strings.Repeat("*a", 500) + "b", strings.Repeat("a", 10_000), false},
	} {
		began := time.Now()
		if got := mapper.Matches(c.pattern, c.name); got != c.want {
			t.Errorf("%.20q, %.20q: %v", c.pattern, c.name, got)
		}
		if took := time.Since(began); took > tier.Pick(10*time.Second, time.Second) {
			t.Errorf("%.20q took %v", c.pattern, took)
		}
	}
	if got := mapper.Pattern(" /Team A/Früh*/ "); got != "team%20a/fr%c3%bch*" {
		t.Errorf("pattern %q", got)
	}
	rules := Rules{{Rooms: []string{mapper.Pattern("school.example/v1.*")}, Enter: []string{"staff"}}}
	if rules.Of(&Person{}, "[school_example]v1.0").Enter {
		t.Error("a rule misses a tenant with a dot in its name")
	}
}

// TestScopes follows how Jitsi's Prosody treats the claims room and sub, with and without its option
// enable_domain_verification.
func TestScopes(t *testing.T) {
	for _, c := range []struct {
		scope        Scope
		tenant, room string
		fits         bool
	}{
		{Scope{Room: "*"}, "", "a", true},
		{Scope{Room: "*"}, "team", "a", true},
		{Scope{Room: "*", Tenant: "Team"}, "team", "a", true},
		{Scope{Room: "*", Tenant: "other"}, "team", "a", false},
		{Scope{Room: "*", Tenant: "meet.test"}, "team", "a", true},
		{Scope{Room: "*", Tenant: "localhost"}, "team", "a", true},
		{Scope{Room: "A"}, "", "a", true},
		{Scope{Room: "a"}, "", "b", false},
		{Scope{Room: "a", Tenant: "meet.test"}, "team", "a", false},
		{Scope{Room: "a", Tenant: "team"}, "team", "a", true},
		{Scope{Room: "Früh"}, "", "fr%c3%bch", true},
		{Scope{}, "", "a", true},
		{Scope{Room: "a_.*", Pattern: true}, "", "a_", true},
		{Scope{Room: "A_.*_b", Pattern: true}, "", "a_x_b", true},
		{Scope{Room: "a_.*", Pattern: true}, "", "xa_", false},
		{Scope{Room: "ab.*b", Pattern: true}, "", "ab", false},
		{Scope{Room: "a", Pattern: true}, "", "a", true},
		{Scope{Room: ".*.*", Pattern: true}, "", "a", false},
		{Scope{Room: "a.b", Pattern: true}, "", "a.b", false},
		{Scope{Room: "a-.*", Pattern: true}, "", "a-b", false},
		{Scope{Room: "*", Tenant: "meet.test", Domain: "meet.test"}, "", "a", true},
		{Scope{Room: "*", Tenant: "meet.test", Domain: "meet.test"}, "team", "a", false},
		{Scope{Room: "*", Tenant: "Team", Domain: "meet.test"}, "team", "a", true},
		{Scope{Room: "*", Tenant: "team", Domain: "meet.test"}, "other", "a", false},
		{Scope{Room: "*", Tenant: "team", Domain: "meet.test"}, "", "a", false},
		{Scope{Room: "*", Tenant: "*", Domain: "meet.test"}, "team", "a", true},
		{Scope{Room: "a", Domain: "meet.test"}, "", "a", false},
	} {
		if why := c.scope.denial(c.tenant, c.room); (why == "") != c.fits {
			t.Errorf("%+v, [%s]%s: %q", c.scope, c.tenant, c.room, why)
		}
	}
}

func TestPersonRoundTrip(t *testing.T) {
	want := &Person{Method: "token", ID: "1", Groups: []string{"a"}, Moderates: &yes, Scope: &Scope{Room: "r"}}
	got, err := Parse(want.String())
	if d := cmp.Diff(want, got); d != "" || err != nil {
		t.Error(err, d)
	}
	if guest, err := Parse((*Person)(nil).String()); guest != nil || err != nil {
		t.Errorf("a guest is %+v, %v", guest, err)
	}
	for _, text := range []string{"{", "[]", strings.Repeat(" ", maxPersonBytes+1)} {
		if _, err := Parse(text); err == nil {
			t.Errorf("%.10q is a person", text)
		}
	}
}
