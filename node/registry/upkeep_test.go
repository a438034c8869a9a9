package registry

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestChangesAreNotifiedTenTimesASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := open(t, true), time.Now()
		var got []int64
		go g.Run(t.Context(), func() { got = append(got, time.Since(start).Milliseconds()) })
		for _, name := range []string{"a", "b", "c"} {
			create(t, g, time.Now(), stored.Settings{Name: name})
			advance(30 * time.Millisecond)
		}
		advance(time.Second)
		equal(t, "milliseconds", got, []int64{0, 100})
	})
}

func TestUseIsWrittenWithTheLatestKeysAlsoAtTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := open(t, true)
		room := create(t, g, time.Now(), stored.Settings{Name: "a"})
		want := room.Use(time.Now())
		want.Generations = stored.Generations{Host: 2, Viewer: 3}
		g.NoteUse(want.ID, stored.Generations{Host: 2}, nil)
		g.NoteUse(want.ID, stored.Generations{Host: 1, Viewer: 3}, nil)
		g.NoteUse("unknown", stored.Generations{}, nil)
		<-g.usage.due // so that Run sees its end first
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		for range 2 { // a use counts only once
			g.Run(ctx, func() {})
			equal(t, "rooms", g.List("", 9), []stored.Room{want.Succeed(room, g.writer)})
			time.Sleep(24 * time.Hour)
		}
	})
}

// mirror is a cluster whose only peer is the node itself.
type mirror struct{ http.ServeMux }

func (*mirror) Members() []member.Member {
	return []member.Member{{Name: "peer", Meta: member.Meta{RPC: true}}}
}

func (m *mirror) Do(_ member.Member, r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	m.ServeHTTP(w, r)
	return w.Result(), nil
}

func TestSyncedNodeDeletesAndRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := openIn(t, t.TempDir(), false, new(mirror))
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		g.cfg.Table.Run(ctx)

		start := time.Now()
		room := create(t, g, start, stored.Settings{Name: "a", Expires: start.Add(time.Hour).Unix()}) // obsolete a day later
		var trail []audit.Entry
		g.cfg.Audit = func(entries ...audit.Entry) { trail = append(trail, entries...) }
		var attempts []time.Duration
		g.SetBequest(func(_ table.Priority, rooms ...stored.Room) error {
			equal(t, "rooms to delete", rooms, []stored.Room{room})
			attempts = append(attempts, time.Since(start))
			if len(attempts) == 1 {
				return ErrFull
			}
			return nil
		})
		go g.Run(t.Context(), func() {})
		advance(60 * time.Hour)
		equal(t, "attempts", attempts, []time.Duration{30 * time.Hour, 36 * time.Hour})
		equal(t, "trail", trail, []audit.Entry{
			{Actor: audit.BySystem, Action: audit.ExpireRoom, Target: audit.Party{Kind: audit.StoredRoom, ID: room.ID}, Room: "a"},
		})
	})
}

func TestClockThatJumpsAheadAndBackDeletesNothing(t *testing.T) {
	g, now := open(t, true), time.Now()
	create(t, g, now, stored.Settings{Name: "a"})
	create(t, g, now, stored.Settings{Name: "b", Expires: now.Add(time.Hour).Unix()})
	g.sweep(now.AddDate(2, 0, 0), func(time.Time, time.Duration) bool { return false })
	g.sweep(now, func(time.Time, time.Duration) bool { return true })
	equal(t, "rooms", g.Len(), 2)
}

func TestNoEditComesBetweenASweepAndItsDeletion(t *testing.T) {
	g, later := open(t, true), time.Now().AddDate(2, 0, 0)
	create(t, g, time.Now(), stored.Settings{Name: "a"})
	g.SetBequest(func(table.Priority, ...stored.Room) error {
		equal(t, "an edit could begin", g.writing.TryLock(), false)
		return nil
	})
	g.sweep(later, func(time.Time, time.Duration) bool { return true })
	equal(t, "rooms", g.Len(), 0)
}
