package plan

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestTurns(t *testing.T) {
	leavers := func(l ...Participant[string]) []Participant[string] { return l }
	a, b := Participant[string]{ID: "a", Room: "one", HasMedia: true}, Participant[string]{ID: "b", Room: "one", HasMedia: true}
	other, quiet := Participant[string]{ID: "other", Room: "two", HasMedia: true}, Participant[string]{ID: "quiet", Room: "one"}
	lost := Participant[string]{ID: "lost", Room: "three", HasMedia: true, Disconnected: true}
	turns := NewDrainScheduler[string]()
	now := start
	next := func(want ...string) {
		t.Helper()
		if got := turns.Next(now, leavers(a, b, other, quiet, lost)); !slices.Equal(got, want) {
			t.Errorf("after %v: %v, want %v", now.Sub(start), got, want)
		}
	}
	next("a", "other", "quiet")
	next()
	now = now.Add(100 * time.Millisecond)
	turns.Finish(now, "a", Stayed)
	turns.Finish(now, "other", Moved)
	next("b", "other") // other has come back
	now = now.Add(turnTime)
	next() // a has just failed
	now = now.Add(RetryDelay - turnTime)
	next("a") // although b has not finished
	now = start.Add(ReconnectGrace)
	next("lost")
}

// For any room sizes, everybody is moved, no room has more than a sixth plus one moving at once, and a move that never
// ends does not hold up the others.
func TestTurnsOfMany(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var here []Participant[string]
		sizes := map[string]int{}
		for r := range rapid.IntRange(1, 5).Draw(t, "rooms") {
			name := strconv.Itoa(r)
			sizes[name] = rapid.IntRange(1, 40).Draw(t, "size")
			for k := range sizes[name] {
				here = append(here, Participant[string]{ID: name + "/" + strconv.Itoa(k), Room: name, HasMedia: true})
			}
		}
		turns, now, under := NewDrainScheduler[string](), start, map[string]time.Time{}
		for range 1000 {
			for _, who := range turns.Next(now, here) {
				under[who] = now.Add(rapid.SampledFrom([]time.Duration{50, 200, 350}).Draw(t, "takes") * time.Millisecond)
			}
			if len(under) > mostAtOnce {
				t.Fatalf("%d under way", len(under))
			}
			atOnce := map[string]int{}
			for who, until := range under {
				name, _, _ := strings.Cut(who, "/")
				if atOnce[name]++; atOnce[name] > sizes[name]/rounds+1 {
					t.Fatalf("%d of %d at once", atOnce[name], sizes[name])
				}
				if !now.Before(until) {
					delete(under, who)
					turns.Finish(now, who, Moved)
					here = slices.DeleteFunc(here, func(l Participant[string]) bool { return l.ID == who })
				}
			}
			if len(here) == 0 {
				return
			}
			now = now.Add(10 * time.Millisecond)
		}
		t.Fatalf("%d are left", len(here))
	})
}
