package table

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestIndexAgreesWithAScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		table, err := openOn(Config{Log: quiet}, newMemoryDisk(nil))
		must(t, err)
		words, others := Define(table, Spec[string]{Name: "word"}), Define(table, Spec[string]{Name: "other"})
		key := rapid.Map(rapid.IntRange(0, 3*indexBatch), func(n int) string { return fmt.Sprint(n) })
		model := make(map[string]string)
		write := func() {
			batch := rapid.MapOf(key, rapid.SampledFrom([]string{"", "a", "a", "a b", "b b", "a c"})).Draw(t, "batch")
			must(t, words.PutAll(batch))
			must(t, others.PutAll(batch))
			maps.Copy(model, batch)
			deleted := key.Draw(t, "deleted")
			must(t, words.Delete(deleted))
			delete(model, deleted)
		}
		write()
		index := NewIndex(words, strings.Fields)
		for range rapid.IntRange(0, 12).Draw(t, "rounds") {
			write()
		}
		for _, term := range []string{"a", "b", "c", "d"} {
			want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(k string) bool { return !strings.Contains(model[k], term) })
			if got := index.Count(term, 40); got != min(len(want), 40) {
				t.Fatalf("%s is counted %d times, want %d up to 40", term, got, len(want))
			}
			before := rapid.OneOf(rapid.Just(""), key).Draw(t, "before")
			want = slices.DeleteFunc(want, func(k string) bool { return before != "" && k >= before })
			var got []string
			for k := range index.Find(term, before) {
				got = slices.Insert(got, 0, k)
			}
			if !slices.Equal(got, want) {
				t.Fatalf("%s before %q: got %v, want %v", term, before, got, want)
			}
		}
	})
}
