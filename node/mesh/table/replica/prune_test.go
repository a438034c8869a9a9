package replica

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var today = time.Unix(1_800_000_000, 0)

const day = 24 * time.Hour

func withRooms(origin string) *Replica {
	r := New(origin)
	r.Define("room", Rules{Final: true})
	return r
}

func put(t rapid.TB, r *Replica, now time.Time, kind, key, value string) *Record {
	t.Helper()
	c, err := r.Write(now, Ordinary, kind, key, []byte(value))
	if err != nil {
		t.Fatal(err)
	}
	return c.New
}

func send(t rapid.TB, to *Replica, now time.Time, records ...*Record) {
	t.Helper()
	for _, record := range records {
		if _, err := to.Merge(now, record); err != nil {
			t.Fatal(err)
		}
	}
}

func prune(r *Replica, now time.Time) {
	r.SetTime(now)
	if plan, isDue := r.PlanPruning(); isDue {
		r.Prune(now, plan)
	}
}

func hasRoom(r *Replica, key string) bool {
	record := r.Get(IDOf("room", key))
	return record != nil && record.Budget() == "room"
}

// Replicas are copied as backups are, have any clock, and exchange any part of their records.
func TestPruningLosesAndRevivesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		replicas := []*Replica{withRooms("a"), withRooms("b"), withRooms("c")}
		pick := func() *Replica { return replicas[rapid.IntRange(0, len(replicas)-1).Draw(t, "replica")] }
		exists := map[string]bool{}
		for step := range 80 {
			r, now := pick(), today.AddDate(rapid.IntRange(-3, 3).Draw(t, "years"), 0, 0)
			key := fmt.Sprint(rapid.IntRange(0, len(exists)).Draw(t, "key"))
			_, isKnown := exists[key]
			switch action := rapid.IntRange(0, 6).Draw(t, "action"); {
			case !isKnown, action == 0 && hasRoom(r, key):
				put(t, r, now, "room", key, fmt.Sprintf(`{"n":%d}`, step))
				exists[key] = exists[key] || !isKnown
			case action == 1 && hasRoom(r, key):
				put(t, r, now, "room", key, deletion)
				exists[key] = false
			case action == 2:
				replicas = append(replicas, withRooms(fmt.Sprint(step)))
				for _, record := range r.All() {
					replicas[len(replicas)-1].Load(record)
				}
			case action <= 4:
				send(t, pick(), now, r.All()[rapid.IntRange(0, r.Len()).Draw(t, "skipped"):]...)
			default:
				prune(r, now)
			}
		}
		for round := range 6 {
			now := today.AddDate(10+round, 0, 0)
			for _, r := range replicas {
				send(t, replicas[0], now, r.All()...)
				send(t, r, now, replicas[0].All()...)
				prune(r, now)
			}
		}
		for i, r := range replicas {
			for key, want := range exists {
				if hasRoom(r, key) != want {
					t.Fatalf("replica %d: room %s exists: %v", i, key, !want)
				}
			}
			if r.used[Deleted] != 0 || r.tree.digest != replicas[0].tree.digest {
				t.Fatalf("replica %d differs, or has %d bytes of deletions", i, r.used[Deleted])
			}
		}
	})
}

func TestStaleCopyIsDeletedAnewAtBothEnds(t *testing.T) {
	a, b, later := withRooms("a"), withRooms("b"), today.Add(Horizon+2*day)
	put(t, a, today, "room", "k", `{}`)
	stale := put(t, b, today, "room", "k", `{"n":1}`)
	send(t, a, today, stale)
	send(t, a, today, newRecord("room", "k", 1, []byte(deletion))) // by a node that knows no dots
	prune(a, today.Add(Horizon-day))
	if got := string(a.Get(stale.ID).Value()); got != `{"@":"a.0 b.0","x":true}` {
		t.Fatalf("before the horizon: %s", got)
	}
	prune(a, later)
	prune(b, later)
	send(t, b, later, a.All()...)
	prune(b, later)
	send(t, a, later, stale)
	if hasRoom(a, "k") || hasRoom(b, "k") {
		t.Error("the room is back until the next pruning")
	}
	for want, r := range map[string]*Replica{`{"@":"a.1 b.0","x":true}`: a, `{"@":"b.0 b.1","x":true}`: b} {
		prune(r, later.Add(Horizon-day))
		if got := string(r.Get(stale.ID).Value()); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestWhatGoesAtTheHorizon(t *testing.T) {
	r := withRooms("a")
	r.Define("logout", Rules{IsExpired: func(value []byte, _ time.Time) bool { return string(value) == "1" }})
	undotted := newRecord("room", "old", 1, []byte(deletion))
	send(t, r, today, undotted)
	stays := map[*Record]bool{
		undotted:                               true,
		put(t, r, today, "room", "a", "{}"):    true,
		put(t, r, today, "room", "b", ""):      false,
		put(t, r, today, "word", "a", ""):      false,
		put(t, r, today, "logout", "ann", "1"): false,
		put(t, r, today, "logout", "bob", "2"): true,
	}
	prune(r, time.Time{})
	prune(r, today.Add(Horizon))
	if r.Len() != len(stays) {
		t.Fatalf("%d records before the horizon", r.Len())
	}
	prune(r, today.Add(Horizon+day))
	for record, want := range stays {
		send(t, r, today, record) // a peer that prunes later
		if got := r.Get(record.ID) != nil; got != want {
			t.Errorf("%s %s stays: %v", record.Kind(), record.Key(), got)
		}
	}
}

func TestDeletionsKeepToTheirBudgetAndLeaveOneRange(t *testing.T) {
	r := withRooms("a")
	r.Define(Deleted, Rules{Budget: 4000})
	r.nextDot.serial = blockSize - 500
	for i := range 1000 {
		now := today.Add(time.Duration(i) * time.Second)
		latest := put(t, r, now, "room", fmt.Sprint(i), deletion)
		prune(r, now)
		if r.used[Deleted] > 2000 || r.Get(latest.ID) == nil {
			t.Fatalf("deletion %d: %d bytes, or the latest is gone", i, r.used[Deleted])
		}
	}
	prune(r, today.AddDate(1, 0, 0))
	if got := fmt.Sprint(r.Len(), r.dropped); got != "2 map[a.0:[[65036 65535]] a.1:[[0 499]]]" {
		t.Errorf("left: %s", got)
	}
}

func TestBudgetsRefuseOnlyOrdinaryGrowth(t *testing.T) {
	large := `{"n":"` + strings.Repeat("x", 100) + `"}`
	for name, fill := range map[string]func(*Replica){
		"kind":    func(r *Replica) { r.Define("room", Rules{Final: true, Budget: r.Size() + 1}) },
		"bytes":   func(r *Replica) { r.size = limits[Ordinary].bytes },
		"records": func(r *Replica) { r.tree.count = limits[Ordinary].records },
	} {
		r := withRooms("a")
		put(t, r, today, "room", "a", large)
		fill(r)
		if _, err := r.Write(today, Ordinary, "room", "b", []byte("{}")); !errors.Is(err, ErrFull) {
			t.Errorf("%s: a new key: %v", name, err)
		}
		if c, err := r.Write(today, Withdrawal, "room", "b", []byte("{}")); err != nil || string(c.New.Value()) != `{"@":"a.1"}` {
			t.Errorf("%s: a withdrawal fails, or the refusal has used a dot: %v", name, err)
		}
		send(t, r, today, newRecord("room", "c", 1, []byte("{}")))
		put(t, r, today, "room", "a", strings.ToUpper(large))
		put(t, r, today, "room", "a", deletion)
		if name == "kind" {
			put(t, r, today, "room", "d", "{}")
			put(t, r, today, "word", "a", large)
		}
	}
}
