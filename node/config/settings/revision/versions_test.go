package revision

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

// after adds an edit by a node that has seen nothing later than parent.
func (l Log) after(parent Edit, by Author, changes portable.Values) Edit {
	e := logOf(parent).Edit(l.merge([]Edit{parent}), by, changes)
	l[e.ID] = e
	return e
}

func want[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestExpiryKeepsWhatTheLatest100VersionsBuildOn(t *testing.T) {
	edits := []Edit{Found(at(0, "a"), "aaaa", one("lobby", "old"))}
	log := logOf(edits...)
	for i := range 102 {
		edits = append(edits, log.after(edits[i], at(i, "a"), one("embed", strconv.Itoa(i))))
	}
	log.after(edits[102], at(200, "a"), one("lobby", "new"))
	before := log.Entries()
	want(t, "versions", len(before), 100)
	want(t, "expired", log.Expired(), []string{edits[2].ID, edits[1].ID})
	for _, id := range log.Expired() {
		delete(log, id)
	}
	want(t, "the oldest version", log.Entries()[99], before[99])
}

func TestAnotherLineageDoesNotExpireTheVersionInForce(t *testing.T) {
	e := Found(at(1, "b"), "bbbb", one("embed", "b"))
	log := logOf(Found(at(0, "a"), "aaaa", one("lobby", "a")), e)
	for i := range 100 {
		e = log.after(e, at(i, "b"), one("embed", strconv.Itoa(i)))
	}
	want(t, "expired", log.Expired(), nil)
}

func TestVersionIncludesOnlyItsAncestors(t *testing.T) {
	version := func(lineage, lobby, embed string) Version {
		return Version{Lineage: lineage, Writers: map[string]string{"lobby": lobby, "embed": embed}}
	}
	v := version("a", "2", "2")
	want(t, "itself", v.Includes(v), true)
	want(t, "an ancestor", v.Includes(version("a", "1", "2")), true)
	want(t, "a concurrent version", v.Includes(version("a", "1", "3")), false)
	want(t, "another lineage", v.Includes(version("b", "1", "1")), false)
	want(t, "shares its name with another lineage", v.Name() == version("b", "2", "2").Name(), false)
	want(t, "the name of no version", Version{}.Name(), "")
}

func TestIDsFollowTheClockAndExceedAllKnownOnes(t *testing.T) {
	const known, next = "0000000000001000-z", "0000000000001001-a"
	want(t, "by the clock", Log{}.Edit(Version{}, at(1, "a"), nil).ID, "00000000000003e8-a")
	want(t, "after the lineage", Log{}.Edit(Version{Lineage: known}, at(1, "a"), nil).ID, next)
	want(t, "after a value", Log{}.Edit(Version{Writers: map[string]string{"lobby": known}}, at(1, "a"), nil).ID, next)
	want(t, "after the log", Log{known: {}}.Edit(Version{}, at(1, "a"), nil).ID, next)
	want(t, "a founding of defaults before 1970", Found(at(-1, "a"), "nonce", one("lobby", "")),
		Edit{ID: "0000000000000000-nonca", Lineage: "0000000000000000-nonce", Number: 1, Changes: portable.Values{}, Author: at(-1, "a")})
}

func TestOldestBlankLineageCountsUntilAnotherHasArrivedWhole(t *testing.T) {
	oldest := Found(at(1, "a"), "aaaa", one("domain", "a"))
	log := logOf(oldest, Found(at(2, "b"), "bbbb", one("domain", "b")))
	missing := Found(at(3, "c"), "cccc", one("lobby", "c"))
	early := logOf(missing).after(missing, at(4, "c"), one("embed", "c"))
	log[early.ID] = early
	want(t, "lineage", log.Current().Lineage, oldest.Lineage)
	want(t, "entries of the incomplete lineage", logOf(early).Entries(), nil)
	want(t, "entries", len(log.Entries()), 1)
	log[missing.ID] = missing
	want(t, "values", log.Current().Values, one("lobby", "c").With(one("embed", "c")))
}

func TestEntriesBeginWithTheVersionInForce(t *testing.T) {
	founding := Found(at(1, "a"), "aaaa", one("domain", "a"))
	log := logOf(founding, Found(at(2, "blank"), "bbbb", one("domain", "b")), Found(at(3, "other"), "cccc", one("lobby", "c")))
	list := func() (lines []string) {
		for _, e := range log.Entries() {
			lines = append(lines, fmt.Sprintf("%d %s%s at %d %v", e.Number, e.Node, e.Cause, e.Time.Unix(), e.Keys))
		}
		return lines
	}
	log.after(founding, at(4, "left"), one("lobby", "l"))
	written := []string{"2 left at 4 [lobby]", "1 other at 3 [lobby]", "1 a at 1 [domain]"}
	want(t, "entries", list(), written)
	log.after(founding, at(5, "right"), one("embed", "r"))
	want(t, "after a concurrent edit", list(), slices.Concat([]string{"2 merge at 5 []", "2 right at 5 [embed]"}, written))
}

func TestRecoveredVersionIsWholeAndListedOnce(t *testing.T) {
	for _, values := range []portable.Values{{}, one("lobby", "a").With(one("embed", "b"))} {
		lost := logOf(Found(at(1, "a"), "aaaa", values)).Current()
		log := Recover(lost, at(2, "b"))
		for id := range Recover(lost, at(2, "c")) {
			want(t, "an ID that two nodes write", log[id].ID, "")
		}
		v := log.Current()
		want(t, "values, number and descent", []any{v.Values, v.Number, v.Includes(lost)}, []any{values, 1, true})
		e := log.Edit(v, at(3, "b"), one("lobby", "new"))
		log[e.ID] = e
		want(t, "versions after an edit", len(log.Entries()), 2)
	}
}
