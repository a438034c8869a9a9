package lww

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Nodes with different clocks write and exchange entries in any order.
func TestMapsConverge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		replicas := make([]Map, rapid.IntRange(2, 5).Draw(t, "nodes"))
		for i := range replicas {
			replicas[i] = Map{}
		}
		node := rapid.IntRange(0, len(replicas)-1)
		for step := range rapid.IntRange(1, 40).Draw(t, "steps") {
			i := node.Draw(t, "node")
			if rapid.Bool().Draw(t, "write") {
				now := time.UnixMilli(rapid.Int64Range(0, 100).Draw(t, "clock"))
				name := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "name")
				before := replicas[i][name]
				if err := replicas[i].Write(now, identity.Name(fmt.Sprint("n", i)), name, step); err != nil {
					t.Fatal(err)
				}
				if replicas[i][name].Compare(before.Version) <= 0 {
					t.Fatal("the new version is not newer than the one it replaces")
				}
				continue
			}
			j := node.Draw(t, "other")
			replicas[i].Merge(replicas[j].NewerThan(replicas[i].Versions()))
		}
		for range replicas {
			for i := range replicas {
				for j := range replicas {
					replicas[i].Merge(replicas[j].NewerThan(replicas[i].Versions()))
				}
			}
		}
		for _, b := range replicas[1:] {
			if diff := cmp.Diff(replicas[0], b); diff != "" {
				t.Fatal(diff)
			}
		}
	})
}

func TestLimits(t *testing.T) {
	b := Map{}
	if err := b.Write(time.Now(), "n", "large", strings.Repeat("x", MaxValueSize)); err == nil {
		t.Error("an oversized entry was written")
	}
	for i := range MaxEntries {
		if err := b.Write(time.Now(), "n", fmt.Sprint(i), i); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.Write(time.Now(), "n", "more", 0); err == nil {
		t.Error("one entry too many was written")
	}
	if err := b.Write(time.Now(), "n", "7", 0); err != nil {
		t.Errorf("an entry of a full map cannot be replaced: %v", err)
	}
	for name, entry := range map[string]Entry{
		"":                      {Version{1, "n"}, json.RawMessage(`1`)},
		strings.Repeat("x", 33): {Version{1, "n"}, json.RawMessage(`1`)},
		"broken":                {Version{1, "n"}, json.RawMessage(`{`)},
		"none":                  {Version{1, "n"}, nil},
		"large":                 {Version{1, "n"}, json.RawMessage(`"` + strings.Repeat("x", MaxValueSize) + `"`)},
	} {
		if taken := (Map{}).Merge(Map{name: entry}); taken != nil {
			t.Errorf("%.10q was merged", name)
		}
	}
}

// The entries do not fit into one message.
func TestLargeExchangeTakesSeveralRounds(t *testing.T) {
	full, empty := Map{}, Map{}
	for i := range 5 {
		if err := full.Write(time.UnixMilli(int64(i)), "n", fmt.Sprint(i), strings.Repeat("x", MaxValueSize/2)); err != nil {
			t.Fatal(err)
		}
	}
	rounds := 0
	for ; len(empty) < len(full) && rounds < 9; rounds++ {
		some := full.NewerThan(empty.Versions())
		size := 0
		for entry := range maps.Values(some) {
			size += len(entry.Value)
		}
		if size > MaxValueSize {
			t.Fatalf("%d bytes at once", size)
		}
		empty.Merge(some)
	}
	if rounds != 5 {
		t.Errorf("%d rounds", rounds)
	}
}
