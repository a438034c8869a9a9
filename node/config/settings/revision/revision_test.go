package revision

import (
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

func at(second int, node string) Author { return Author{Time: time.Unix(int64(second), 0), Node: node} }

func one(key, text string) portable.Values { return portable.Values{key: {Text: text}} }

func logOf(edits ...Edit) Log {
	log := Log{}
	for _, e := range edits {
		log[e.ID] = e
	}
	return log
}

// Nodes with wrong clocks edit, and receive single edits in any order.
func TestEditsMergeInAnyOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		founding := Found(at(50, "0"), "nonce", one("a", "first"))
		logs, all := []Log{logOf(founding), logOf(founding), logOf(founding)}, logOf(founding)
		acknowledged, superseded := map[string]portable.Values{}, map[string]bool{}
		for step := range rapid.IntRange(1, 40).Draw(t, "steps") {
			node := rapid.IntRange(0, 2).Draw(t, "node")
			log, before := logs[node], logs[node].Current()
			if rapid.Bool().Draw(t, "receives") {
				id := rapid.SampledFrom(slices.Sorted(maps.Keys(all))).Draw(t, "edit")
				log[id] = all[id]
				for key, id := range before.Writers {
					if log.Current().Writers[key] < id {
						t.Fatalf("%s has gone back to an earlier value", key)
					}
				}
				continue
			}
			key := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "key")
			e := log.Edit(before, at(rapid.IntRange(0, 100).Draw(t, "clock"), strconv.Itoa(node)), one(key, strconv.Itoa(step)))
			log[e.ID], all[e.ID], superseded[before.Values[key].Text] = e, e, true
			if now := log.Current(); now.Values[key].Text != strconv.Itoa(step) {
				t.Fatalf("the edit of %s is not in force at its node: %v", key, now.Values)
			}
			acknowledged[all.merge([]Edit{e}).Name()] = before.Values.With(e.Changes)
		}
		for key, v := range all.Current().Values {
			if superseded[v.Text] {
				t.Fatalf("%s has the value %s, which an edit has replaced", key, v.Text)
			}
		}
		entries := all.Entries()
		for name, values := range acknowledged {
			if !slices.ContainsFunc(entries, func(e Entry) bool { return e.Name() == name && len(e.Values.Replacing(values)) == 0 }) {
				t.Fatalf("the history lacks %s", name)
			}
		}
	})
}

func TestWhichLineageCounts(t *testing.T) {
	blank, older, younger := Found(at(1, "a"), "aaaa", one("domain", "x")), Found(at(2, "b"), "bbbb", one("lobby", "b")), Found(at(3, "c"), "cccc", one("embed", "c"))
	log := logOf(blank, older, younger)
	if got := log.Current(); got.Lineage != older.Lineage || len(got.Values) != 1 {
		t.Errorf("in force: %v", got.Values)
	}
	emptied := log.Edit(log.Current(), at(4, "b"), one("lobby", ""))
	if log[emptied.ID] = emptied; log.Current().Lineage != older.Lineage {
		t.Error("removing the last setting has brought another lineage into force")
	}
}

func TestExpiryKeepsTheLatestVersionsWhole(t *testing.T) {
	log := logOf(Found(at(0, "a"), "aaaa", one("lobby", "kept")))
	for i := range MaxVersions + 20 {
		e := log.Edit(log.Current(), at(i, "a"), one("embed", strconv.Itoa(i)))
		log[e.ID] = e
		for _, id := range log.Expired() {
			delete(log, id)
		}
	}
	entries := log.Entries()
	if last := entries[len(entries)-1]; len(log) > MaxVersions+2 || len(entries) != MaxVersions || last.Values["lobby"].Text != "kept" {
		t.Errorf("%d edits, %d versions, the last with %v", len(log), len(entries), last.Values)
	}
}

func TestRecoveryOverridesNoLaterEdit(t *testing.T) {
	log := logOf(Found(at(0, "a"), "aaaa", portable.Values{"lobby": {Text: "old"}, "embed": {Text: "kept"}}))
	recovered, later := Recover(log.Current(), at(9, "z")), log.Edit(log.Current(), at(0, "a"), one("lobby", "new"))
	recovered[later.ID] = later
	if got := recovered.Current().Values; got["lobby"].Text != "new" || got["embed"].Text != "kept" {
		t.Errorf("in force: %v", got)
	}
}
