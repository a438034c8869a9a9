package registry

import (
	"context"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

const (
	sweepInterval = 6 * time.Hour
	// minNotifyInterval bounds what a stream of changes costs the open meetings.
	minNotifyInterval = 100 * time.Millisecond
)

// Run calls changed after rooms have changed, writes what meetings report, and deletes obsolete rooms, until ctx ends.
func (g *Registry) Run(ctx context.Context, changed func()) {
	defer g.writeUsage()
	var workers sync.WaitGroup
	defer workers.Wait()
	g.changedRooms.add(g.rooms.Keys())
	workers.Go(func() { g.work(ctx, g.changedPeople, g.settlePeople) })
	workers.Go(func() { g.work(ctx, g.changedRooms, g.settleRooms) })
	workers.Go(func() { g.work(ctx, g.unpinned, g.pinGuesses) })
	sweep := time.NewTicker(sweepInterval)
	defer sweep.Stop()
	var retry <-chan time.Time
	changes, pause := g.changed, (<-chan time.Time)(nil)
	for {
		select {
		case <-ctx.Done():
			return
		case <-changes:
			changed()
			changes, pause = nil, time.After(minNotifyInterval)
		case <-pause:
			changes = g.changed
		case <-g.usage.due:
			retry = g.writeUsage()
		case <-retry:
			retry = g.writeUsage()
		case now := <-sweep.C:
			g.sweep(now, g.cfg.Expiry.IsOlder)
			g.changedRooms.add(g.rooms.Keys())
		}
	}
}

func (g *Registry) sweep(now time.Time, isOlder func(time.Time, time.Duration) bool) {
	if !g.MayExpire() || g.Unsaved() != nil { // a room may only seem unused
		return
	}
	g.writing.Lock()
	defer g.writing.Unlock()
	var rooms []stored.Room
	for id, r := range g.rooms.All() {
		if r.IsObsolete(now, isOlder) {
			rooms = append(rooms, g.settled(id, r))
		}
	}
	if len(rooms) == 0 {
		return
	}
	if err := g.delete(User, rooms...); !IsInEffect(err) {
		g.cfg.Log.Warn("cannot delete obsolete stored rooms", "error", err)
		return
	}
	var entries []audit.Entry
	for _, r := range rooms {
		entries = append(entries, audit.Entry{Actor: audit.BySystem, Action: audit.ExpireRoom, Target: audit.Party{Kind: audit.StoredRoom, ID: r.ID}, Room: r.Name})
	}
	g.cfg.Audit.Record(entries...)
	g.cfg.Log.Info("deleted stored rooms that had expired or were unused for a year", "rooms", len(rooms))
}
