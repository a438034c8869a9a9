package stored

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

var start = time.Date(2026, 12, 29, 18, 0, 0, 0, time.UTC)

func newRoom(owner string) Room {
	return New(start, Settings{Name: "reef", Owner: owner, CoHosts: []string{"cy@example.org"}, Access: Lobby}, Entropy{1, 2, 3, 4, 5, 6, 7, 8})
}

// The record and the keys are stored by users, so every later release must agree with these values.
func TestFormat(t *testing.T) {
	const record = `{"n":"reef","c":1798567200000,"o":"account:ann","h":["cy@example.org"],"a":"lobby","e":1798567200000,` +
		`"s":"CAAAAAAAAAAAAAAAAAAAAA==","gv":1798567200000,"u":20816}`
	r := newRoom("account:ann").Revoke(start, ViewerKey).Use(start)
	text, err := json.Marshal(r)
	if err != nil || string(text) != record || !r.Created().Equal(start) {
		t.Errorf("created at %v: %s, %v", r.Created(), text, err)
	}
	want := []string{"host-006b33f52001020304050607-O5T7TBIAMFTOMUTT4VJDNRTLPE", "HQY4HHGKZ2E2VQ6WEEF273FPSQ", "DATA7KZYHKCQKSO6SBS5FCABCA"}
	if diff := cmp.Diff(want, []string{r.Key(HostKey), r.Key(ViewerKey), r.Key(StreamKey)}); diff != "" || HostKeyRoom(r.Key(HostKey)) != r.ID {
		t.Error(diff)
	}
}

func TestRestrict(t *testing.T) {
	yes, no := true, false
	user := func(method, id, email string) *rights.Person {
		return &rights.Person{Method: method, ID: id, Email: email}
	}
	teacher, pupil := muc.Rights{Open: true, Enter: true, Host: true, Record: &yes, Stream: &no}, muc.Rights{Enter: true, Follower: true}
	guest := muc.Rights{Enter: true, Follower: true, Stream: &no}
	r := newRoom("account:ann")
	for name, c := range map[string]struct {
		granted muc.Rights
		user    *rights.Person
		key     string
		want    muc.Rights
	}{
		"owner":                  {teacher, user("account", "ann", ""), "", teacher},
		"co-host":                {teacher, user("directory", "17", "Cy@example.org"), "", teacher},
		"host key":               {muc.Rights{Open: true, Enter: true}, nil, r.Key(HostKey), muc.Rights{Open: true, Enter: true, Host: true}},
		"owner who may not host": {pupil, user("account", "ann", ""), r.Key(HostKey), pupil},
		"another teacher":        {teacher, user("account", "bob", ""), "", guest},
		"namesake":               {teacher, user("directory", "ann", ""), "", guest},
		"unverified address":     {teacher, user("openid", "p:1", "cy@example.org"), "", guest},
		"viewer key":             {teacher, nil, r.Key(ViewerKey), guest},
	} {
		if diff := cmp.Diff(c.want, r.Restrict(c.granted, c.user, c.key)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
	if r.Access = "of a later release"; r.Restrict(teacher, user("account", "bob", ""), "").Enter {
		t.Error("an unknown access admits guests")
	}
	if r.RoleOf(nil, r.Key(HostKey)) != CoHost || newRoom("").RoleOf(nil, r.Key(HostKey)) != Owner || newRoom("").RoleOf(nil, "") != Guest {
		t.Error("the host key owns the wrong room")
	}
}

func TestParseName(t *testing.T) {
	for typed, want := range map[string]string{
		" Maths 7b ": "maths%207b", "School / Büro!": "[school]b%c3%bcro", "[a]b": "%5ba%5db",
		"": "", "!": "", "..": "", "/a": "", "a/": "", "a/b/c": "", "a\nb": "", strings.Repeat("a", MaxName+1): "",
	} {
		if got, err := ParseName(typed); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v", typed, got, err)
		}
	}
}
