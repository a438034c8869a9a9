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

// usage holds what meetings have reported until it is written. It has at most one entry for each open meeting.
type usage struct {
	due chan struct{}

	mu      sync.Mutex
	pending map[string]stored.Generations // by ID
}

// NoteUse records that a meeting is using a room today, with keys of at least these generations. It never blocks.
func (g *Registry) NoteUse(id string, keys stored.Generations) {
	g.usage.mu.Lock()
	defer g.usage.mu.Unlock()
	if g.usage.pending == nil {
		g.usage.pending = make(map[string]stored.Generations)
	}
	g.usage.pending[id] = keys.Max(g.usage.pending[id])
	signal(g.usage.due)
}

// Run calls changed after rooms have changed, writes what meetings report, and deletes obsolete rooms, until ctx ends.
func (g *Registry) Run(ctx context.Context, changed func()) {
	defer g.writeUsage()
	sweep := time.NewTicker(sweepInterval)
	defer sweep.Stop()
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
			g.writeUsage()
		case now := <-sweep.C:
			g.sweep(now, g.cfg.Expiry.IsOlder)
		}
	}
}

func (g *Registry) writeUsage() {
	g.usage.mu.Lock()
	pending := g.usage.pending
	g.usage.pending = nil
	g.usage.mu.Unlock()
	now, changes := time.Now(), make(map[string]stored.Room)
	for id, keys := range pending {
		if r, ok := g.Get(id); ok {
			r.Generations = r.Max(keys)
			changes[id] = r.Use(now) // the merge keeps an edit that is made meanwhile
		}
	}
	if err := g.rooms.PutAll(changes); err != nil && len(changes) > 0 {
		g.cfg.Log.Warn("cannot record the use of stored rooms", "error", err)
	}
}

func (g *Registry) sweep(now time.Time, isOlder func(time.Time, time.Duration) bool) {
	if !g.cfg.Table.Synced() && !g.cfg.IsAlone() {
		return
	}
	g.writing.Lock()
	defer g.writing.Unlock()
	var rooms []stored.Room
	obsolete := make(map[string]stored.Room)
	for id, r := range g.rooms.All() {
		if r.IsObsolete(now, isOlder) {
			r.ID = id
			rooms, obsolete[id] = append(rooms, r), stored.Room{Deleted: true}
		}
	}
	if len(obsolete) == 0 {
		return
	}
	err := g.beforeDelete(rooms...)
	if err == nil {
		err = g.rooms.PutAll(obsolete)
	}
	if err != nil {
		g.cfg.Log.Warn("cannot delete obsolete stored rooms", "error", err)
		return
	}
	var entries []audit.Entry
	for _, r := range rooms {
		entries = append(entries, audit.Entry{Actor: audit.BySystem, Action: audit.ExpireRoom, Target: audit.Party{Kind: audit.StoredRoom, ID: r.ID}, Room: r.Name})
	}
	g.cfg.Audit.Record(entries...)
	g.cfg.Log.Info("deleted stored rooms that had expired or were unused for a year", "rooms", len(obsolete))
}
