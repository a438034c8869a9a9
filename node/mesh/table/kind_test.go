package table

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

func TestKindSkipsWhatItCannotStoreOrDecode(t *testing.T) {
	scripted(t, "", func(t *testing.T, s *script) {
		err := Define(s.Table, Spec[any]{Name: "word"}).PutAll(map[string]any{strings.Repeat("a", replica.MaxName+1): "v", "b": 1, "c": "v", "d": "w"})
		want(t, "too large", errors.Is(err, ErrTooLarge), true)
		want(t, "keys and values", fmt.Sprint(s.words.Keys(), maps.Collect(s.words.All())), "[b c d] map[c:v d:w]")
		for key := range s.words.All() {
			want(t, "the first key", key, "c")
			break
		}
		must(t, s.words.PutAll(numbered(30)))
		want(t, "sorted", slices.IsSorted(s.words.Keys()), true)
	})
}

func TestWatchersHearOfTheirKindAndOfTheFirstSync(t *testing.T) {
	scripted(t, "a", func(t *testing.T, s *script) {
		var calls [][]string
		s.words.WatchKeys(func(keys []string) { calls = append(calls, keys) })
		must(t, errors.Join(s.words.Delete("unseen"), Define(s.Table, Spec[int]{Name: "other"}).Put("o", 1)))
		for range 2 {
			must(t, s.merge([]*replica.Record{record(t, "k", "1"), record(t, "unseen", "1")}))
			must(t, s.SyncWith(t.Context(), s.members[0]))
		}
		want(t, "calls", fmt.Sprint(calls), "[[k] []]")
	})
}

func TestMergeIsPushedOnlyIfItAddsSomething(t *testing.T) {
	type counter struct{ N int }
	for _, c := range []struct{ older, newer, merged string }{
		{`{"N":2}`, `{"N":1}`, `{"N":2}`},
		{`{"N":1}`, `{"N":2,"Later":1}`, `{"N":2,"Later":1}`},
		{`{"N":2}`, `"text"`, `"text"`},
		{`"text"`, `{"N":-1}`, `{"N":-1}`},
	} {
		scripted(t, "a", func(t *testing.T, s *script) {
			highest := func(older, newer counter) counter { return counter{max(older.N, newer.N)} }
			Define(s.Table, Spec[counter]{Name: "word", Merge: highest})
			raw := &Kind[json.RawMessage]{table: s.Table, name: "word"}
			must(t, raw.Put("k", []byte(c.newer)))
			s.runSynced()
			must(t, s.merge([]*replica.Record{record(t, "k", c.older), record(t, "other", "1")}))
			got, _ := raw.Get("k")
			want(t, "value", string(got), c.merged)
			if c.merged != c.newer {
				s.expect(0, "0s a push")
			}
			s.expect(0)
		})
	}
}

func TestIndexReadsBeyondABatchAndReusesItsSlots(t *testing.T) {
	scripted(t, "", func(t *testing.T, s *script) {
		index := NewIndex(s.words, func(string) []string { return []string{"all"} })
		must(t, errors.Join(s.words.PutAll(numbered(70)), s.words.PutAll(numbered(70)), Define(s.Table, Spec[int]{Name: "word"}).Put("no text", 1)))
		want(t, "slots", len(index.slots), 70)
		want(t, "found", len(maps.Collect(index.Find("all", ""))), 70)
		want(t, "counts", [3]int{index.Count("all", 0), index.Count("all", 5), index.Count("all", 99)}, [3]int{0, 5, 70})
		for key := range index.Find("all", "") {
			want(t, "the first key", key, "key000069")
			break
		}
	})
}
