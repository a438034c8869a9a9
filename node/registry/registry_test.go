package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

var ample = Limits{Total: 1000, PerOwner: 1000}

func open(t *testing.T, isAlone bool) *Registry {
	folder, err := data.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = folder.Close() })
	log := slog.New(slog.DiscardHandler)
	records, err := table.Open(table.Config{Folder: folder, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	return Open(Config{Table: records, IsAlone: func() bool { return isAlone }, Log: log})
}

func create(t *testing.T, g *Registry, now time.Time, s stored.Settings) stored.Room {
	t.Helper()
	s.Access = stored.Open
	r, err := g.Create(now, s, "", ample)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestPagesFollowChanges(t *testing.T) {
	g, now, ann := open(t, true), time.Now(), &rights.Person{Method: "account", ID: "ann"}
	var want []string
	for i := range 120 {
		s := stored.Settings{Name: fmt.Sprint("room", i), Owner: []string{ann.Key(), "account:bob", "account:bob"}[i%3]}
		if i%2 == 0 {
			s.CoHosts = []string{"ann"}
		}
		r := create(t, g, now.Add(time.Duration(i)*time.Second), s)
		var err error
		switch {
		case i%10 == 0:
			err = g.Delete(now, r.ID, func(stored.Room) error { return nil })
		case i%10 == 2:
			s.Owner, s.CoHosts, s.Access = "account:cy", nil, stored.Open
			_, err = g.Update(now, r.ID, func(r stored.Room) (stored.Room, error) { return r.Edit(now, s), nil })
		case i%2 == 0 || i%3 == 0:
			want = slices.Insert(want, 0, r.ID)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, limit := range []int{1, 7, 50, 200} {
		var got []string
		for page := g.ListOf(ann, "", limit); len(page) > 0; page = g.ListOf(ann, got[len(got)-1], limit) {
			for _, r := range page {
				got = append(got, r.ID)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("pages of %d give %d rooms, want %d in order", limit, len(got), len(want))
		}
	}
	if _, found := g.Named(now, "room10"); found || g.Len() != 108 || len(g.ListOf(nil, "", 10)) != 0 {
		t.Errorf("%d rooms; a deleted one has its name: %t", g.Len(), found)
	}
}

func TestRefusals(t *testing.T) {
	g, now := open(t, true), time.Now()
	expiring := create(t, g, now, stored.Settings{Name: "reef", Owner: "ann", Expires: now.Add(time.Hour).Unix()})
	for want, c := range map[error]struct {
		name   string
		limits Limits
	}{ErrNameTaken: {"reef", ample}, ErrFull: {"other", Limits{1, 9}}, ErrQuota: {"other", Limits{9, 1}}} {
		if _, err := g.Create(now, stored.Settings{Name: c.name, Owner: "ann", Access: stored.Open}, "", c.limits); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}

	later := now.Add(2 * time.Hour)
	create(t, g, later, stored.Settings{Name: "reef"})
	_, err := g.Update(later, expiring.ID, func(r stored.Room) (stored.Room, error) {
		return r.Edit(later, stored.Settings{Name: "reef", Access: stored.Open}), nil
	})
	if !errors.Is(err, ErrNameTaken) {
		t.Errorf("an expired room takes its name back: %v", err)
	}
}

func TestUnusedRoomsGo(t *testing.T) {
	for _, isAlone := range []bool{true, false} { // a node that is not alone has never met its peers here
		synctest.Test(t, func(t *testing.T) {
			g, month := open(t, isAlone), 30*24*time.Hour
			ctx, cancel := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { g.Run(ctx, func() {}) })
			defer running.Wait()
			defer cancel()
			create(t, g, time.Now(), stored.Settings{Name: "unused"})
			create(t, g, time.Now(), stored.Settings{Name: "expiring", Expires: time.Now().Add(month).Unix()})
			used := create(t, g, time.Now(), stored.Settings{Name: "used"})
			for i, want := range []int{2, 2, 1, 0} {
				time.Sleep([]time.Duration{2 * month, 10 * month, month, 2 * month}[i])
				if i == 0 {
					g.NoteUse(used.ID, stored.Generations{})
				}
				if !isAlone {
					want = 3
				}
				if synctest.Wait(); g.Len() != want {
					t.Errorf("alone: %t; step %d leaves %d rooms, want %d", isAlone, i, g.Len(), want)
				}
			}
		})
	}
}
