package plan

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestDrainOrder(t *testing.T) {
	participants := func(l ...Participant[string]) []Participant[string] { return l }
	a, b := Participant[string]{ID: "a", Room: "one", HasMedia: true}, Participant[string]{ID: "b", Room: "one", HasMedia: true}
	other, quiet := Participant[string]{ID: "other", Room: "two", HasMedia: true}, Participant[string]{ID: "quiet", Room: "one"}
	lost := Participant[string]{ID: "lost", Room: "three", HasMedia: true, Disconnected: true}
	scheduler := NewDrainScheduler[string]()
	now := start
	next := func(want ...string) {
		t.Helper()
		if got := scheduler.Next(now, participants(a, b, other, quiet, lost)); !slices.Equal(got, want) {
			t.Errorf("after %v: %v, want %v", now.Sub(start), got, want)
		}
	}
	next("a", "other", "quiet")
	next()
	now = now.Add(100 * time.Millisecond)
	scheduler.Finish(now, "a", Stayed)
	scheduler.Finish(now, "other", Moved)
	next("b", "other") // other has come back
	now = now.Add(maxMoveSpacing)
	next() // a has just failed
	now = now.Add(RetryDelay - maxMoveSpacing)
	next("a") // although b has not finished
	now = start.Add(ReconnectGrace)
	next("lost")
}

// For any room sizes, everybody is moved, no room has more than a sixth plus one moving at once, and a move that never
// ends does not hold up the others.
func TestDrainOfLargeRooms(t *testing.T) {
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
		scheduler, now, active := NewDrainScheduler[string](), start, map[string]time.Time{}
		for range 1000 {
			for _, id := range scheduler.Next(now, here) {
				active[id] = now.Add(rapid.SampledFrom([]time.Duration{50, 200, 350}).Draw(t, "takes") * time.Millisecond)
			}
			if len(active) > maxConcurrentMoves {
				t.Fatalf("%d moves in progress", len(active))
			}
			atOnce := map[string]int{}
			for id, until := range active {
				name, _, _ := strings.Cut(id, "/")
				atOnce[name]++
				if atOnce[name] > sizes[name]/roundsPerRoom+1 {
					t.Fatalf("%d of %d at once", atOnce[name], sizes[name])
				}
				if !now.Before(until) {
					delete(active, id)
					scheduler.Finish(now, id, Moved)
					here = slices.DeleteFunc(here, func(l Participant[string]) bool { return l.ID == id })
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
