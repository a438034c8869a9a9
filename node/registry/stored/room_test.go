package stored

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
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
