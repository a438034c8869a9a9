package mapper

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func covers(typed, local string) bool {
	return MatchesAny(append(Aliases(typed), Pattern(typed)), Path(Split(local)))
}

// The web client's tests read the same table.
func TestNamesAsInThePage(t *testing.T) {
	table := testfile.Read(t, "testdata/names.json")
	var names []struct{ Text, Encoded, Typed, Link, Browser string }
	if err := json.Unmarshal(table, &names); err != nil || len(names) == 0 {
		t.Fatalf("%d names: %v", len(names), err)
	}
	for _, c := range names {
		if got, want := [...]string{Name(c.Text), Typed(c.Text), InLink(c.Text)}, [...]string{c.Encoded, c.Typed, c.Link}; got != want {
			t.Errorf("%q opens %q, want %q", c.Text, got, want)
		}
		for _, room := range []string{c.Encoded, c.Typed, c.Link, c.Browser} {
			if Name(room) != room || !slices.Contains(Spellings(c.Text), room) {
				t.Errorf("%q: %s becomes %s, and the spellings are %q", c.Text, room, Name(room), Spellings(c.Text))
			}
			if !covers(c.Text, room) || !covers("*/"+c.Text, "[team]"+room) || !covers(c.Text+"/*", "["+Tenant(room)+"]a") {
				t.Errorf("a rule for %q misses %s", c.Text, room)
			}
			if !Matches(UnpunctuatedPattern(c.Text), Unpunctuated(room)) {
				t.Errorf("a region binding for %q misses %s", c.Text, room)
			}
		}
	}
}

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		typed, room string
		want        bool
	}{
		{"Büro", "büro", true},
		{"board", "%2562oard", true},
		{"Examen !", "examen%20", true}, // jitsi-meet does not trim
		{"* (private)", "board%20private", true},
		{"R&D-*", "rd-1", true},
		{"ΟΔΟΣ*", Name("ΟΔΟΣΑ"), true},
		{"Q1 / Q2", "q1-q2", true},
		{"Q1 / Q2", "[q1]q2", true},
		{"*", "[team]a", true},
		{"@*", "%40ann", true},
		{"a%2Ab", "a*b", true},
		{"a%2Ab", "axb", false},
		{"@*", "ann", false},
		{"team/!*", "[team]a", false},
		{"C++", "c%23", false},
		{"C%2B%2B*", "cats", false},
		{"*2026", "board%2026", false},
		{"*b*", "%c3%bc", false},
		{"board *", "boardroom", false},
		{"team/*", "team-a", false},
		{"team/*", "team%2fa", false},
		{"a", "[team]a", false},
	} {
		if got := covers(c.typed, c.room); got != c.want {
			t.Errorf("%q covers %s: %t", c.typed, c.room, got)
		}
	}
}
