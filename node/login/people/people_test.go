package people

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/login/people/profile"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const within = 5 * time.Minute

// withUsers returns the records of the directory's users 0, 1, and so on. User 0 holds something.
func withUsers(t *testing.T, n int) *Records {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	folder, err := data.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = folder.Close() })
	records, err := table.Open(table.Config{Folder: folder, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	r := Open(Config{
		Table: records, Node: "first", IsCurrent: func() bool { return true }, Log: log,
		Holds: func(key string, _ []string) bool { return key == "directory:0" },
	})
	for i := range n {
		p := &rights.Person{Method: "directory", ID: fmt.Sprint(i)}
		r.Note(p.Key(), func(old profile.Record) profile.Record { return old.Describe(time.Now(), p) })
	}
	r.save()
	return r
}

type checker func([]profile.Record) int

func (checker) RecheckWithin() time.Duration                            { return within }
func (c checker) Recheck(_ context.Context, users []profile.Record) int { return c(users) }

func TestOneNodeChecksEverybodyInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const users, failingBatch = 250, 8
		cfg := withUsers(t, users).cfg
		var mu sync.Mutex
		checked, batches, cutOff := map[string]bool{}, 0, -1
		for node := range 10 {
			cfg.Node = fmt.Sprint(node)
			go Open(cfg).RunRounds(t.Context(), checker(func(batch []profile.Record) int {
				mu.Lock()
				defer mu.Unlock()
				if batches == failingBatch && cutOff < 0 {
					cutOff = node
				}
				if node == cutOff {
					return 0
				}
				batches++
				for _, user := range batch {
					checked[user.Key] = true
				}
				return len(batch)
			}))
			time.Sleep(time.Millisecond)
		}
		for range 6 {
			time.Sleep(within)
			mu.Lock()
			if len(checked) != users || batches > 30 {
				t.Errorf("%d users are checked in time, after %d batches", len(checked), batches)
			}
			clear(checked)
			mu.Unlock()
		}
	})
}

func TestIdleUsersTakeTurnsAndAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := withUsers(t, 3)
		r.Note("directory:2", func(old profile.Record) profile.Record { return old.Dismiss(time.Now()) })
		r.save()
		time.Sleep(idleAfter)
		r.forget()
		turns := map[string]int{}
		for round := range idleRounds {
			for _, user := range r.remaining(lease{Round: round}) {
				turns[user.Key]++
			}
		}
		if fmt.Sprint(turns) != "map[directory:0:12 directory:1:1]" {
			t.Errorf("turns: %v", turns)
		}
		time.Sleep(forgetAfter)
		r.forget()
		for key, want := range map[string]bool{"directory:0": false, "directory:1": true, "directory:2": false} {
			if r.Get(key).IsExpired(time.Now().Add(time.Hour)) != want {
				t.Errorf("%s has %+v", key, r.Get(key))
			}
		}
	})
}

func TestAVisitWakesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := withUsers(t, 1)
		var changes atomic.Int32
		r.Watch(func(string) { changes.Add(1) })
		go r.Run(t.Context())
		for want, dormantAfter := range []time.Duration{0, time.Hour} {
			time.Sleep(idleAfter)
			r.Note("directory:0", func(p profile.Record) profile.Record { return p.Touch(time.Now(), dormantAfter) })
			synctest.Wait()
			if int(changes.Load()) != want || len(r.pending) > 0 {
				t.Errorf("dormant after %v: %d changes, %d pending", dormantAfter, changes.Load(), len(r.pending))
			}
		}
	})
}
