package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

var ample = Limits{Total: 1000, PerOwner: 1000}

func open(t *testing.T, isAlone bool) *Registry { return openIn(t, t.TempDir(), isAlone, nil) }

func openIn(t *testing.T, dir string, isAlone bool, cluster table.Cluster) *Registry {
	folder, err := data.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = folder.Close() })
	log := slog.New(slog.DiscardHandler)
	records, err := table.Open(table.Config{Folder: folder, Cluster: cluster, Log: log})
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

func edit(g *Registry, id string, s stored.Settings) error {
	s.Access = stored.Open
	_, err := g.Update(time.Now(), User, id, func(r stored.Room) (stored.Room, error) { return r.Edit(time.Now(), s), nil })
	return err
}

func allow(stored.Room) error { return nil }

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got the error %v, want %v", got, want)
	}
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
			err = g.Delete(User, r.ID, func(stored.Room) error { return nil })
		case i%10 == 2:
			s.Owner, s.CoHosts, s.Access = "account:cy", nil, stored.Open
			_, err = g.Update(now, User, r.ID, func(r stored.Room) (stored.Room, error) { return r.Edit(now, s), nil })
		case i%2 == 0 || i%3 == 0:
			want = slices.Insert(want, 0, r.ID)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, limit := range []int{1, 7, 50, 200} {
		var got []string
		for page := g.ListOf(ann, "", limit, anyRoom); len(page) > 0; page = g.ListOf(ann, got[len(got)-1], limit, anyRoom) {
			for _, r := range page {
				got = append(got, r.ID)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("pages of %d give %d rooms, want %d in order", limit, len(got), len(want))
		}
	}
	if _, found := g.Named(now, "room10"); found || g.Len() != 108 || len(g.ListOf(nil, "", 10, anyRoom)) != 0 {
		t.Errorf("%d rooms; a deleted one has its name: %t", g.Len(), found)
	}
}

func TestRefusals(t *testing.T) {
	g, now := open(t, true), time.Now()
	expiring := create(t, g, now, stored.Settings{Name: "reef", Owner: "ann", Expires: now.Add(time.Hour).Unix()})
	for want, c := range map[error]struct {
		name   string
		limits Limits
	}{ErrNameTaken: {"reef", ample}, ErrFull: {"other", Limits{1, 9, User}}, ErrQuota: {"other", Limits{9, 1, User}}} {
		if _, err := g.Create(now, stored.Settings{Name: c.name, Owner: "ann", Access: stored.Open}, "", c.limits); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}

	later := now.Add(2 * time.Hour)
	create(t, g, later, stored.Settings{Name: "reef"})
	_, err := g.Update(later, User, expiring.ID, func(r stored.Room) (stored.Room, error) {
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
					g.NoteUse(used.ID, stored.Generations{}, nil)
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

func TestLimitsCountLiveRoomsAndRealOwners(t *testing.T) {
	g := open(t, true)
	wantError(t, g.Delete(User, create(t, g, time.Now(), stored.Settings{Name: "gone", Owner: "ann"}).ID, allow), nil)
	for i, c := range []struct {
		owner string
		quota int
		want  error
	}{{"ann", 1, nil}, {"ann", 1, ErrQuota}, {"bob", 1, nil}, {"", 0, nil}, {"eve", 1, ErrFull}} {
		_, err := g.Create(time.Now(), stored.Settings{Name: fmt.Sprint(i), Owner: c.owner, Access: stored.Open}, "", Limits{Total: 3, PerOwner: c.quota})
		wantError(t, err, c.want)
	}
	equal(t, "rooms of all, ann and nobody", []int{len(g.List("", 9)), len(g.ListOwnedBy("ann", "", 9)), len(g.ListOf(nil, "", 9, anyRoom))}, []int{3, 1, 0})
}

func TestRefusedChangeLeavesTheRoom(t *testing.T) {
	g, now, refusal := open(t, true), time.Now(), errors.New("refused")
	room, err := g.Create(now, stored.Settings{Name: "a", Access: stored.Open}, "meeting", ample)
	wantError(t, err, nil)
	equal(t, "kept", room.Kept, "meeting")
	create(t, g, now, stored.Settings{Name: "b"})
	renamed := room.Edit(now, stored.Settings{Name: "b", Access: stored.Open})
	for given, want := range map[error]error{nil: ErrNameTaken, refusal: refusal} {
		_, err = g.Update(now, User, room.ID, func(stored.Room) (stored.Room, error) { return renamed, given })
		wantError(t, err, want)
	}
	equal(t, "an empty name is invalid", errors.As(edit(g, room.ID, stored.Settings{}), new(InvalidError)), true)
	wantError(t, g.Delete(User, room.ID, func(stored.Room) error { return refusal }), refusal)
	g.SetBequest(func(_ table.Priority, rooms ...stored.Room) error {
		equal(t, "rooms to delete", rooms, []stored.Room{room})
		return refusal
	})
	wantError(t, g.Delete(User, room.ID, allow), refusal)
	got, _ := g.Get(room.ID)
	equal(t, "room", got, room)
}

func TestDeletedRoomIsKnownButNotFound(t *testing.T) {
	g := open(t, true)
	id := create(t, g, time.Now(), stored.Settings{Name: "a"}).ID
	wantError(t, g.Delete(User, id, allow), nil)
	for id, isKnown := range map[string]bool{id: true, "unknown": false} {
		wantError(t, g.Delete(User, id, allow), ErrNotFound)
		equal(t, "knows "+id, g.Knows(id), isKnown)
	}
}

func TestEarliestClaimHoldsAName(t *testing.T) {
	g := open(t, true)
	for id, claimed := range map[string]int64{"1": 20, "2": 10, "3": 30} {
		wantError(t, g.rooms.Put(id, stored.Room{Settings: stored.Settings{Name: "a", Claimed: claimed}}), nil)
	}
	wantError(t, edit(g, "1", stored.Settings{Name: "a", Title: "displaced"}), nil)
	holder, _ := g.Named(time.Now(), "a")
	equal(t, "holder", holder.ID, "2")
}

func TestKeysOfALaterReleasesRoomCanBeRevoked(t *testing.T) {
	g := open(t, true)
	wantError(t, g.rooms.Put("1", stored.Room{Settings: stored.Settings{Name: "a", Access: "unknown"}}), nil)
	_, err := g.Update(time.Now(), User, "1", func(r stored.Room) (stored.Room, error) { return r.Revoke(time.Now(), stored.HostKey), nil })
	wantError(t, err, nil)
}

func TestIncompleteTableGivesAwayNoName(t *testing.T) {
	dir := t.TempDir()
	wantError(t, os.WriteFile(filepath.Join(dir, table.File), []byte("corrupt"), 0o600), nil)
	g := openIn(t, dir, true, nil)
	wantError(t, g.rooms.Put("1", stored.Room{Settings: stored.Settings{Name: "a"}}), nil)
	wantError(t, edit(g, "1", stored.Settings{Name: "a", Title: "T"}), nil)
	wantError(t, edit(g, "1", stored.Settings{Name: "b"}), ErrIncomplete)
	equal(t, "complete, or may expire", g.IsComplete() || g.MayExpire(), false)
}

func TestContestedNameHasTheStrictestAccess(t *testing.T) {
	g, now := open(t, true), time.Now()
	holder := create(t, g, now.AddDate(-1, 0, 0), stored.Settings{Name: "a"})
	wantError(t, g.rooms.Put("1", stored.New(now, stored.Settings{Name: "a", Access: stored.Login}, stored.Entropy{})), nil)
	equal(t, "access", g.AccessTo(now, holder), stored.Login)
	wantError(t, g.Delete(User, "1", allow), nil)
	equal(t, "access", g.AccessTo(now, holder), stored.Open)
}

// fill returns how many more rooms an author can store.
func fill(g *Registry, by Author, total int) (n int) {
	for ; ; n++ {
		s := stored.Settings{Name: fmt.Sprint(g.Len()), Access: stored.Open}
		if _, err := g.Create(time.Now(), s, "", Limits{Total: total, Author: by}); err != nil {
			return n
		}
	}
}

func TestGuestsLeaveSpaceAndOnlyWithdrawalsPassTheBudget(t *testing.T) {
	g, small := open(t, true), spec
	small.Budget = 5000
	table.Define(g.cfg.Table, small)
	id := create(t, g, time.Now(), stored.Settings{Name: "a", CoHosts: []string{"b", "c"}}).ID
	equal(t, "of ten rooms", []int{fill(g, Guest, 10), fill(g, User, 10)}, []int{8, 1})
	equal(t, "both get bytes", fill(g, Guest, 99) > 0 && fill(g, User, 99) > 10, true)
	small.Budget = 1
	table.Define(g.cfg.Table, small)
	for _, s := range []stored.Settings{
		{Name: "a", Title: "more"}, {Name: "a", CoHosts: []string{"more"}}, {Name: strings.Repeat("a", 99)},
	} {
		wantError(t, edit(g, id, s), table.ErrFull)
	}
	wantError(t, edit(g, id, stored.Settings{Name: "a", CoHosts: []string{"b"}}), nil)
	wantError(t, edit(g, id, stored.Settings{Name: "new-link", CoHosts: []string{"b"}}), nil)
	wantError(t, g.writeUse(id, use{}), nil)
	wantError(t, g.writeUse(id, use{keys: stored.Generations{Stream: 1}}), nil)
	wantError(t, g.Delete(Guest, id, allow), nil)
}

func TestOversizedRoomCanOnlyShrink(t *testing.T) {
	g, s := open(t, true), stored.Settings{Name: "a", Access: stored.Open}
	for i := range 20 {
		s.CoHosts = append(s.CoHosts, fmt.Sprint(i, strings.Repeat("<", 250)))
	}
	_, err := g.Create(time.Now(), s, "", ample)
	equal(t, "a new one is invalid", errors.As(err, new(InvalidError)), true)
	wantError(t, g.rooms.Put("1", stored.Room{Settings: s}), nil)
	s.RecordingsNeedLogin = true
	wantError(t, edit(g, "1", s), nil)
	s.Title = "T"
	equal(t, "growth is invalid", errors.As(edit(g, "1", s), new(InvalidError)), true)
	s.CoHosts = s.CoHosts[1:]
	wantError(t, edit(g, "1", s), nil)
}

func anyRoom(stored.Room) bool { return true }
