package reconcile

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/coverage"
)

// part returns a copy at the node named by the first letter of its tag. seconds are the bounds of its intervals.
func part(tag string, state State, seconds ...int) Copy {
	c := Copy{Record: catalog.Record{Tag: tag, Parts: []string{tag}, Heard: new(coverage.Notes)}, Holder: tag[:1], State: state}
	for bounds := range slices.Chunk(seconds, 2) {
		c.Coverage = append(c.Coverage, catalog.Interval{From: time.Unix(int64(bounds[0]), 0), To: time.Unix(int64(bounds[1]), 0)})
		c.Milliseconds += 1000 * int64(bounds[1]-bounds[0])
	}
	return c
}

func stored(tag string, generation int, seconds ...int) Copy {
	c := part(tag, Stored, seconds...)
	c.Generation = generation
	return c
}

func failing(c Copy) Copy {
	c.Failures++
	return c
}

func describe(steps []Step) string {
	var words []string
	for _, s := range steps {
		words = append(words, map[Action]string{
			Drop:  "drop " + s.Copy.Tag,
			Store: fmt.Sprintf("store %s as %d", s.Copy.Tag, s.Generation),
			Join:  fmt.Sprintf("join %d at %s", len(s.Inputs), s.Copy.Holder),
		}[s.Action])
	}
	return strings.Join(words, ", ")
}

func TestPlan(t *testing.T) {
	shared := stored("b", 1, 0, 60)
	shared.Holder = "a"
	for name, test := range map[string]struct {
		copies []Copy
		want   string
	}{
		"the longer of two whole parts":  {[]Copy{part("a", Spooled, 2, 61), part("b", Spooled, 0, 60)}, "store b as 1"},
		"the node that has failed less":  {[]Copy{part("a", Spooled, 2, 61), failing(part("b", Spooled, 0, 60))}, "store a as 1"},
		"a whole part despite failures":  {[]Copy{part("a", Spooled, 0, 30), failing(part("b", Spooled, 0, 60))}, "store b as 1"},
		"the spare":                      {[]Copy{part("a", Spooled, 0, 63), stored("b", 1, 3, 60)}, "drop a"},
		"an earlier start":               {[]Copy{part("a", Spooled, 0, 60), stored("b", 1, 4, 60)}, "store a as 2"},
		"a later end":                    {[]Copy{part("a", Spooled, 10, 64), stored("b", 1, 0, 60)}, "join 2 at a"},
		"a short part after the end":     {[]Copy{part("a", Spooled, 61, 62), stored("b", 1, 0, 60)}, "join 2 at a"},
		"a part that fills a gap":        {[]Copy{part("a", Spooled, 10, 50), stored("b", 1, 0, 20, 30, 60)}, "join 2 at a"},
		"a gap within the tolerance":     {[]Copy{part("a", Spooled, 10, 50), stored("b", 1, 0, 20, 21, 60)}, "drop a"},
		"the recording goes on":          {[]Copy{part("a", Spooled, 0, 30), part("b", Writing)}, ""},
		"a part is being finished":       {[]Copy{part("a", Spooled, 0, 30), part("b", Finishing)}, ""},
		"a part cannot be finished":      {[]Copy{part("a", Spooled, 0, 30), failing(part("b", Finishing))}, "store a as 1"},
		"stored, and still in the spool": {[]Copy{part("a", Spooled, 0, 60), stored("a", 0, 0, 60)}, "drop a"},
		"one file in a shared store":     {[]Copy{stored("b", 1, 0, 60), shared}, ""},
		"two files after a partition":    {[]Copy{stored("a", 1, 0, 60), stored("b", 1, 0, 60)}, "drop a"},
		"safe keeping replaces nothing":  {[]Copy{part("a", Spooled, 0, 59), stored("b", 0, 0, 60)}, "store a as 1"},
		"the join of two stored files":   {[]Copy{part("c", Spooled, 0, 60), stored("a", 1, 0, 60), stored("b", 2, 0, 30)}, "store c as 3"},
		"only safe keeping":              {[]Copy{stored("b", 0, 0, 60)}, "join 1 at b"},
	} {
		for range 2 {
			if got := describe(Plan(test.copies)); got != test.want {
				t.Errorf("%s: %q, want %q", name, got, test.want)
			}
			slices.Reverse(test.copies)
		}
	}
}

func TestSecure(t *testing.T) {
	copies := []Copy{part("a", Spooled, 0, 30), part("b", Spooled, 0, 60)}
	if a, b := describe(Secure("a", copies)), describe(Secure("b", copies)); a != "store a as 0" || b != "store b as 1" {
		t.Errorf("%q and %q", a, b)
	}
}

// world is the copies of all nodes.
type world struct {
	copies []Copy
	joins  int
}

func (w *world) take(s Step) {
	i := slices.IndexFunc(w.copies, func(c Copy) bool { return c.Tag == s.Copy.Tag && c.State == s.Copy.State })
	switch {
	case i < 0:
	case s.Action == Drop:
		w.copies = slices.Delete(w.copies, i, i+1)
	case s.Action == Store: // as if the node crashed before it cleared its spool
		c := s.Copy
		c.State, c.Generation = Stored, s.Generation
		if !slices.ContainsFunc(w.copies, func(other Copy) bool { return other.Tag == c.Tag && other.State == Stored }) {
			w.copies = append(w.copies, c)
		}
	default:
		w.joins++
		var bounds []int
		for _, second := range recorded(s.Inputs) {
			if n := len(bounds); n > 0 && bounds[n-1] == second {
				bounds[n-1]++
			} else {
				bounds = append(bounds, second, second+1)
			}
		}
		joined := part(fmt.Sprint(s.Copy.Holder, "+", w.joins), Spooled, bounds...)
		joined.Parts = nil
		for _, in := range s.Inputs {
			joined.Parts = append(joined.Parts, in.Parts...)
		}
		w.copies = append(w.copies, joined)
	}
}

// recorded returns the seconds that the copies hold.
func recorded(copies []Copy) (seconds []int) {
	for _, c := range copies {
		for _, i := range c.Coverage {
			for second := i.From.Unix(); second < i.To.Unix(); second++ {
				seconds = append(seconds, int(second))
			}
		}
	}
	slices.Sort(seconds)
	return slices.Compact(seconds)
}

// Nodes plan by partial views, and take their steps at any later time.
func TestNothingIsLost(t *testing.T) {
	nodes := []string{"a", "b", "c"}
	rapid.Check(t, func(t *rapid.T) {
		var w world
		for i := range rapid.IntRange(1, 5).Draw(t, "parts") {
			from := rapid.IntRange(0, 2).Draw(t, "from")
			to := rapid.IntRange(from+1, 3).Draw(t, "to")
			w.copies = append(w.copies, part(fmt.Sprint(rapid.SampledFrom(nodes).Draw(t, "node"), i), Spooled, 10*from, 10*to))
		}
		want := recorded(w.copies)
		var pending []Step
		for range 40 {
			self, hidden := rapid.SampledFrom(nodes).Draw(t, "self"), rapid.SampledFrom([]string{"", "a", "b", "c", "abc"}).Draw(t, "hidden")
			view := slices.DeleteFunc(slices.Clone(w.copies), func(c Copy) bool { return c.Holder != self && strings.Contains(hidden, c.Holder) })
			steps := Plan(view)
			if rapid.IntRange(0, 5).Draw(t, "stopping") == 5 {
				steps = Secure(self, view)
			}
			pending = append(pending, slices.DeleteFunc(steps, func(s Step) bool { return s.Copy.Holder != self })...)
			if i := rapid.IntRange(0, len(pending)).Draw(t, "step"); i < len(pending) {
				w.take(pending[i])
				pending = slices.Delete(pending, i, i+1)
			}
		}
		for _, s := range pending {
			w.take(s)
		}
		for round := 0; len(Plan(w.copies)) > 0; round++ {
			if round > 10 {
				t.Fatalf("still to %s", describe(Plan(w.copies)))
			}
			for _, s := range Plan(w.copies) {
				w.take(s)
			}
		}
		if len(w.copies) != 1 || !w.copies[0].final() || !slices.Equal(recorded(w.copies), want) {
			t.Fatalf("left with %+v, want one stored copy of the seconds %v", w.copies, want)
		}
	})
}
