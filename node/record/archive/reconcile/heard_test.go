package reconcile

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/coverage"
	"github.com/atoll-mesh/atoll/node/record/timeline"
)

const slot = 10 * time.Second

// heard gives a copy notes. Each word lists the speakers of 10 s, one letter each, from the time 0 on.
func heard(c Copy, words ...string) Copy {
	var events []timeline.Event
	for i, word := range append(words, "") {
		for _, who := range []string{"l", "q"} {
			e := timeline.Event{At: time.Duration(i) * slot, Kind: timeline.Idle, Participant: who}
			if slices.Contains([]rune(word), rune(who[0])) {
				e.Kind = timeline.Receiving
			}
			events = append(events, e)
		}
	}
	c.Heard, _ = coverage.Read(c.Tag, time.Unix(0, 0), time.Duration(len(words))*slot, events, nil)
	return c
}

func withoutNotes(c Copy) Copy {
	c.Heard = nil
	return c
}

func describeShields(steps []Step) string {
	if len(steps) == 1 && steps[0].Shield {
		return describe(steps) + ", shielded"
	}
	return describe(steps)
}

func TestPlanComparesWhatCopiesHeard(t *testing.T) {
	good, silent := heard(part("a", Spooled, 0, 30), "l", "l", "l"), part("a", Spooled, 0, 30)
	main := heard(stored("a", 1, 0, 30), "l", "l", "l")
	for name, test := range map[string]struct {
		copies []Copy
		want   string
	}{
		"a stored copy has no notes": {[]Copy{good, withoutNotes(stored("o", 1, 0, 31))}, "store a as 2"},
		"it has the only sound":      {[]Copy{silent, withoutNotes(stored("o", 1, 0, 30))}, "drop a"},
		"a spare has heard less":     {[]Copy{main, heard(part("b", Spooled, 0, 30), "l", "", "l")}, "drop b"},
		"a spare has heard more":     {[]Copy{main, heard(part("b", Spooled, 0, 30), "l", "q", "l")}, "store b as 0, shielded"},
	} {
		for range 2 {
			if got := describeShields(Plan(test.copies)); got != test.want {
				t.Errorf("%s: %q, want %q", name, got, test.want)
			}
			slices.Reverse(test.copies)
		}
	}
}

func TestEncodersVideoIsKept(t *testing.T) {
	encoded := part("a", Spooled, 0, 30)
	encoded.Tracks.Stage = []string{bitstream.H264.String()}
	if got := describeShields(Plan([]Copy{encoded, stored("b", 1, 0, 31)})); got != "store a as 2" {
		t.Errorf("beside a dark copy: %q", got)
	}
}

// said returns who a copy has heard in which slot.
func said(c Copy) (all []string) {
	for at := range 4 {
		for _, who := range []string{"l", "q"} {
			words := make([]string, 4)
			words[at] = who
			probe := heard(part("probe", Spooled, 10*at, 10*at+10), words...)
			if covers(c.Record, probe.Record) {
				all = append(all, fmt.Sprint(who, at))
			}
		}
	}
	return all
}

func saidIn(copies []Copy) (all []string) {
	for _, c := range copies {
		all = append(all, said(c)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// A join takes each slot from any input, because the plan must not rely on a good choice.
func TestNothingHeardIsLost(t *testing.T) {
	nodes := []string{"a", "b", "c"}
	rapid.Check(t, func(t *rapid.T) {
		var w world
		for i := range rapid.IntRange(1, 4).Draw(t, "parts") {
			from := rapid.IntRange(0, 2).Draw(t, "from")
			to := rapid.IntRange(from+1, 3).Draw(t, "to")
			words := rapid.SliceOfN(rapid.SampledFrom([]string{"", "l", "q", "lq"}), 3, 3).Draw(t, "words")
			w.copies = append(w.copies, heard(part(fmt.Sprint(rapid.SampledFrom(nodes).Draw(t, "node"), i), Spooled, 10*from, 10*to), words...))
		}
		want := saidIn(w.copies)
		take := func(s Step) {
			if s.Shield {
				s.Copy.Version = catalog.Shielded
			}
			before := w.joins
			if w.take(s); w.joins == before {
				return
			}
			var contents []coverage.Copy
			used := make([]coverage.Set, len(s.Inputs))
			for _, in := range s.Inputs {
				contents = append(contents, in.Contents())
			}
			for at := range int64(3) {
				i := rapid.IntRange(0, len(used)-1).Draw(t, "input")
				used[i] = append(used[i], coverage.Span{From: at * slot.Milliseconds(), To: (at + 1) * slot.Milliseconds()})
			}
			w.copies[len(w.copies)-1].Heard = coverage.Join(contents, used)
		}
		for range 10 {
			self, hidden := rapid.SampledFrom(nodes).Draw(t, "self"), rapid.SampledFrom([]string{"", "a", "b", "c"}).Draw(t, "hidden")
			view := slices.DeleteFunc(slices.Clone(w.copies), func(c Copy) bool { return c.Holder != self && c.Holder == hidden })
			steps := Plan(view)
			if rapid.IntRange(0, 5).Draw(t, "stopping") == 5 {
				steps = Secure(self, view)
			}
			for _, s := range steps {
				if s.Copy.Holder == self {
					take(s)
				}
			}
		}
		for round := 0; len(Plan(w.copies)) > 0; round++ {
			if round > 30 {
				t.Fatalf("still to %s", describe(Plan(w.copies)))
			}
			for _, s := range Plan(w.copies) {
				take(s)
			}
		}
		best, whole, _ := Best(w.copies)
		if !whole || slices.ContainsFunc(w.copies, func(c Copy) bool { return c.State != Stored }) {
			t.Fatalf("not settled: %+v", w.copies)
		}
		if got := saidIn(append(Beside(best, w.copies), best)); !slices.Equal(got, want) {
			t.Fatalf("the copies that are offered have %v, want %v", got, want)
		}
	})
}
