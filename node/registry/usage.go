package registry

import (
	"errors"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

const (
	// RetryInterval is the pause after a failed write of what meetings have reported.
	RetryInterval = 5 * time.Second
	// maxWaiting bounds the requests of one room that wait for a disk. Further ones get no answer.
	maxWaiting = 64
)

// usage holds what meetings have reported until it is on the disk. It has at most one entry for each room.
type usage struct {
	due chan struct{}

	mu      sync.Mutex
	pending map[string]use // by ID
	err     error          // of the last attempt
}

type use struct {
	keys    stored.Generations
	waiting []func(error)
}

func (u *usage) add(id string, keys stored.Generations, done func(error)) {
	u.mu.Lock()
	defer u.mu.Unlock()
	entry := u.pending[id]
	entry.keys = entry.keys.Max(keys)
	if done != nil && len(entry.waiting) < maxWaiting {
		entry.waiting = append(entry.waiting, done)
	}
	u.pending[id] = entry
}

func (u *usage) take() map[string]use {
	u.mu.Lock()
	defer u.mu.Unlock()
	pending := u.pending
	u.pending = make(map[string]use)
	return pending
}

// NoteUse records that a meeting is using a room today, with keys of at least these generations. It never blocks. done,
// if not nil, gets the result of the first attempt to save that.
func (g *Registry) NoteUse(id string, keys stored.Generations, done func(error)) {
	g.usage.add(id, keys, done)
	signal(g.usage.due)
}

// Unsaved returns why some of what meetings have reported is not on the disk, or nil.
func (g *Registry) Unsaved() error {
	g.usage.mu.Lock()
	defer g.usage.mu.Unlock()
	return g.usage.err
}

// writeUsage returns when to try again, or nil.
func (g *Registry) writeUsage() (retry <-chan time.Time) {
	var failure error
	for id, u := range g.usage.take() {
		err := g.writeUse(id, u)
		if err != nil {
			failure = err
			g.usage.add(id, u.keys, nil)
		}
		for _, done := range u.waiting {
			done(err)
		}
	}
	g.usage.mu.Lock()
	defer g.usage.mu.Unlock()
	if failure != nil && g.usage.err == nil {
		g.cfg.Log.Warn("cannot record the use of stored rooms; it is tried again", "error", failure)
	}
	g.usage.err = failure
	if failure == nil {
		return nil
	}
	return time.After(RetryInterval)
}

func (g *Registry) writeUse(id string, u use) error {
	g.writing.Lock()
	defer g.writing.Unlock()
	before, ok := g.getToChange(id)
	if !ok {
		return nil
	}
	after := before.Use(time.Now())
	after.Generations = before.Max(u.keys)
	after = after.Succeed(before, g.writer)
	if !after.Withdraws(before) && len(u.waiting) == 0 {
		// A first use adds ten bytes, and passes the budget because the room would be deleted without it.
		if err := g.rooms.Put(id, after); !errors.Is(err, table.ErrFull) {
			return err
		}
	}
	return g.rooms.With(table.Withdrawal).Put(id, after)
}
