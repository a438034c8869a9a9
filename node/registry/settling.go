package registry

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

const (
	// batchSize is how many rooms are written with one fsync, while other changes wait.
	batchSize = 256
	// The first nodes of the cluster get a turn each to write what all have derived, so that one writes and audits it.
	turn     = 400 * time.Millisecond
	maxTurns = 3
)

// People is the node's login service. Only Search blocks.
type People interface {
	stored.People
	// Search asks the directory for a handle, so that Known has the result.
	Search(ctx context.Context, handle string) error
	// Remember says that a user holds something now.
	Remember(*rights.Person)
	// Track begins to follow a key that is [rights.Unseen].
	Track(key string)
}

type nobody struct{}

func (nobody) Standing(string) rights.Standing      { return rights.Standing{} }
func (nobody) Realms() []string                     { return nil }
func (nobody) Known(string) []string                { return nil }
func (nobody) Search(context.Context, string) error { return nil }
func (nobody) Remember(*rights.Person)              {}
func (nobody) Track(string)                         {}

// SetPeople must be called once the accounts are loaded, and before the registry is in use.
func (g *Registry) SetPeople(people People) { g.people = people }

// People returns those whom rooms name.
func (g *Registry) People() People { return g.people }

// NoteHost says that a user has acted as an owner or a co-host. It never blocks.
func (g *Registry) NoteHost(user *rights.Person) { g.people.Remember(user) }

// Review has the rooms written back that name people whose standing has changed. It never blocks.
func (g *Registry) Review(keys []string) { g.changedPeople.add(keys) }

func (g *Registry) settled(id string, r stored.Room) stored.Room {
	r.ID = id
	if !g.IsComplete() {
		return r
	}
	return r.Settle(g.people)
}

// backlog is a set of IDs or keys that wait for a goroutine.
type backlog struct {
	due chan struct{}

	mu    sync.Mutex
	items map[string]bool
}

func newBacklog() *backlog { return &backlog{due: make(chan struct{}, 1), items: map[string]bool{}} }

func (b *backlog) add(items []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, item := range items {
		b.items[item] = true
	}
	signal(b.due)
}

func (b *backlog) take() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	items := slices.Collect(maps.Keys(b.items))
	b.items = map[string]bool{}
	return items
}

// work hands a backlog to f at this node's turn and with a complete table, and again after an error, until ctx ends.
func (g *Registry) work(ctx context.Context, b *backlog, f func(context.Context, []string) error) {
	for await(ctx, b.due) {
		items := b.take()
		if len(items) == 0 || !await(ctx, time.After(time.Duration(min(g.cfg.Rank(), maxTurns))*turn)) {
			continue
		}
		for !g.IsComplete() {
			if !await(ctx, time.After(turn)) {
				return
			}
		}
		err := f(ctx, items)
		if err != nil && ctx.Err() == nil {
			g.cfg.Log.Warn("cannot write to stored rooms who has left; it is tried again", "error", err)
			b.add(items)
			await(ctx, time.After(RetryInterval))
		}
	}
}

func await[T any](ctx context.Context, c <-chan T) bool {
	select {
	case <-c:
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

func (g *Registry) settlePeople(ctx context.Context, keys []string) error {
	ids := map[string]bool{}
	for _, key := range keys {
		handles := append(g.people.Standing(key).Person.Handles(), naming.Name(key).Handle())
		for _, term := range termsOf(key, handles) {
			for id := range g.index.Find(term, "") {
				ids[id] = true
			}
		}
	}
	return g.settleRooms(ctx, slices.Collect(maps.Keys(ids)))
}

func (g *Registry) settleRooms(ctx context.Context, ids []string) error {
	for batch := range slices.Chunk(ids, batchSize) {
		g.writing.Lock()
		rooms, err := g.writeBack(nil, batch...)
		g.writing.Unlock()
		if err != nil || ctx.Err() != nil {
			return err
		}
		for _, r := range rooms {
			if r.Owner != "" && g.people.Standing(r.Owner).Status == rights.Unseen {
				g.people.Track(r.Owner)
			}
			if len(soughtIn(r)) > 0 {
				g.unpinned.add([]string{r.ID})
			}
		}
	}
	return nil
}

// soughtIn returns the handles to ask the directory for. It may have a namesake who has never logged in.
func soughtIn(r stored.Room) (handles []string) {
	for _, b := range r.Bindings() {
		isFound := func(guess stored.Binding) bool { return guess.Handle == b.Handle && guess.Key != "" }
		if b.IsMissing() || slices.ContainsFunc(r.Guesses, isFound) {
			handles = append(handles, b.Sought())
		}
	}
	return handles
}

// pinGuesses leaves the rest to the next sweep if the directory fails.
func (g *Registry) pinGuesses(ctx context.Context, ids []string) error {
	searched := map[string]bool{}
	for batch := range slices.Chunk(ids, batchSize) {
		if !g.search(ctx, batch, searched) {
			break
		}
		g.writing.Lock()
		_, err := g.writeBack(searched, batch...)
		g.writing.Unlock()
		if err != nil {
			return err
		}
	}
	return nil
}

func (g *Registry) search(ctx context.Context, ids []string, searched map[string]bool) bool {
	for _, id := range ids {
		r, _ := g.Get(id)
		for _, handle := range soughtIn(r) {
			if !searched[handle] && g.people.Search(ctx, handle) != nil {
				return false
			}
			searched[handle] = true
		}
	}
	return ctx.Err() == nil
}

// writeBack stores rooms as they are read, with the searched guesses pinned, and returns them. The caller holds
// g.writing.
func (g *Registry) writeBack(searched map[string]bool, ids ...string) (rooms []stored.Room, err error) {
	pinned, left := map[string]stored.Room{}, map[string]stored.Room{}
	var entries []audit.Entry
	var orphans []stored.Room
	for _, id := range ids {
		before, _ := g.rooms.Get(id)
		after := g.settled(id, before)
		for _, guess := range after.Guesses {
			if guess.Key != "" && searched[guess.Sought()] {
				after = after.Pin(guess)
			}
		}
		rooms = append(rooms, after)
		if after.Owner != before.Owner {
			orphans = append(orphans, after)
		}
		if after.Edited != before.Edited {
			left[id] = after
			entries = append(entries, departure(before, after))
		} else if !slices.Equal(after.Bound, before.Bound) {
			pinned[id] = after
		}
	}
	_ = g.rooms.PutAll(pinned) // a pin gets no reserve; reads derive it, and the next sweep tries again
	err = g.rooms.With(table.Withdrawal).PutAll(left)
	if len(left) > 0 && IsInEffect(err) {
		g.cfg.Audit.Record(entries...)
		_ = g.bequeath(table.Withdrawal, orphans...) // as in Update
	}
	return rooms, err
}

func departure(before, after stored.Room) audit.Entry {
	who := slices.DeleteFunc(slices.Clone(before.CoHosts), func(h string) bool {
		was, _ := before.Binding(h)
		is, stays := after.Binding(h)
		return stays && (was.Key == "" || was.Missed == is.Missed)
	})
	if after.Owner != before.Owner {
		who = append(who, before.Owner)
	}
	return audit.Entry{
		Actor: audit.BySystem, Action: audit.ChangeRoom, Target: audit.Party{Kind: audit.StoredRoom, ID: after.ID},
		Room: after.Name, Detail: "left [" + strings.Join(who, " ") + "]; keys", Withdraws: true,
	}
}
