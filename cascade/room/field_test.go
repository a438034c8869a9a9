package room

import (
	"slices"
	"testing"
	"time"
)

const (
	keyPassword    = "password"
	keyMembersOnly = "membersonly"
)

var (
	fieldNote = Field[string]{Key: "note/", Codec: String}
	fieldVote = Field[string]{
		Key: "vote/", Codec: String, Confirmed: true, Expendable: 1,
		Combine: func(earlier, later string) string { return earlier + "+" + later },
	}
)

// testSchema has two restrictions and two families beside the core fields.
var testSchema = NewSchema(
	Field[string]{Key: keyPassword, Codec: String, Restricts: true}.Rule(),
	Field[bool]{Key: keyMembersOnly, Codec: Bool, Rank: Prefer(false, true), Restricts: true}.Rule(),
	fieldNote.Rule(), fieldVote.Rule(),
)

func checkEncoding[T comparable](t *testing.T, f Field[T], value T, want Write, malformed ...string) {
	t.Helper()
	var zero T
	if got := f.Set(value); got != want {
		t.Errorf("%v is written as %q, want %q", value, got, want)
	}
	if got := f.Get(Values{want.Key: want.Value}); got != value {
		t.Errorf("%q is read as %v, want %v", want, got, value)
	}
	if got := f.Set(zero); got != (Write{Key: want.Key}) {
		t.Errorf("the zero value is written as %q", got)
	}
	for _, text := range malformed {
		if got := f.Decode(text); got != zero {
			t.Errorf("%s: %q is read as %v", f.Key, text, got)
		}
	}
}

// The encodings are those of the first release.
func TestFieldEncodings(t *testing.T) {
	checkEncoding(t, FieldMeeting, "m", Write{"meeting", "m"})
	checkEncoding(t, FieldOpenSubject, true, Write{"opensubject", "1"}, "0", "true")
	checkEncoding(t, FieldSubject, Subject{"0000000a", 7, "two words"}, Write{"subject", "0000000a 7 two words"}, "a", "a 7", "a x y")
	checkEncoding(t, FieldDestroyed, Destruction{7, "the end"}, Write{"destroyed", "7 the end"}, "x y")
	checkEncoding(t, FieldAffiliation.Of("a@b"), "owner", Write{"aff/a@b", "owner"})
	checkEncoding(t, FieldModerator.Of("0000000a"), true, Write{"mod/0000000a", "1"})
	checkEncoding(t, FieldKick.Of("0000000a"), Kick{7, "0000000b", "go away"}, Write{"kick/0000000a", "7 0000000b go away"}, "7", "7 x y")
	checkEncoding(t, Field[int]{Key: "n", Codec: Count}, 12, Write{"n", "12"}, "-1", "x", "99999999999999999999")
}

func TestSchemaRefusesWrongDeclarations(t *testing.T) {
	for name, f := range map[string]Field[bool]{
		"key of a core field": {Key: "subject"},
		"no key":              {},
		"slash inside":        {Key: "a/b"},
		"restricting family":  {Key: "a/", Restricts: true},
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("accepted")
				}
			}()
			NewSchema(f.Rule())
		})
	}
}

func TestOnlyDeclaredValuesRestrict(t *testing.T) {
	if got := testSchema.Restricting(); !slices.Equal(got, []string{keyMembersOnly, keyPassword}) {
		t.Errorf("restricting fields: %v", got)
	}
	for w, want := range map[Write]bool{
		{keyPassword, "a"}: true, {keyPassword, ""}: false, {keyMembersOnly, "1"}: true, {keyMembersOnly, "0"}: false,
		{"unknown", "1"}: false, {"aff/" + keyPassword, "1"}: false,
	} {
		if got := testSchema.restricts(w.Key, w.Value); got != want {
			t.Errorf("%q restricts: %v", w, got)
		}
	}
}

func TestCombineReplacesMergeAndRank(t *testing.T) {
	digits := Field[int]{Codec: Count, Merge: FirstWins, Rank: Prefer(1), Combine: func(earlier, later int) int { return 10*earlier + later }}
	if got := digits.Rule().resolve([]Register{{Value: "1"}, {Value: "malformed"}, {Value: "3"}}); got != "103" {
		t.Errorf("resolved to %q", got)
	}
}

func TestOnlyConcurrentWritesAreCombined(t *testing.T) {
	b, vote := newHarness(t, alpha, bravo), fieldVote.Of("x")
	want := func(value string) {
		t.Helper()
		for name, r := range b.rooms {
			if got := vote.Get(r.Save().Read(testSchema)); got != value {
				t.Errorf("%s has %q, want %q", name, got, value)
			}
		}
	}
	b.join(alpha, "0000000a")
	b.join(bravo, "0000000b")
	b.write(alpha, vote.Key, "before")
	b.settle()
	b.partition()
	b.runFor(time.Minute)
	b.write(bravo, vote.Key, "b")
	b.write(alpha, vote.Key, "a")
	b.heal()
	want("a+b")
	b.write(bravo, vote.Key, "after")
	b.settle()
	want("after")
}
