// Package registry keeps the stored rooms in the cluster's table. Package stored defines a room, package api serves the rooms over HTTP, and
// node/conference applies them to meetings.
//
// Every node holds all rooms and may change any. Rooms are indexed by name, owner and co-host, so no user's request costs more with more rooms.
//
// Every read returns rooms settled ([stored.Room.Settle]), so no departure waits for a write. The same result is written
// back for the sake of an earlier release: for the people and rooms that have changed, and for all at each sweep.
//
// A generated name that its room has given up is retired: it opens no meeting, and only that room or the operator can
// take it again. A name that adds invisible characters to a stored one opens none either. Chosen names become free.
//
// A node deletes the rooms that have expired or have not been used for a year. It does so only with the cluster's whole table, and judges by the
// clock of its previous sweep, so that a clock which jumps ahead for a while deletes nothing.
package registry

import (
	"cmp"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// The reasons why a change is refused, besides [InvalidError] and the errors of the table.
var (
	ErrNotFound    = errors.New("there is no such room")
	ErrNameTaken   = errors.New("another room has this name")
	ErrFull        = errors.New("the cluster stores no more rooms")
	ErrQuota       = errors.New("the owner may store no more rooms")
	ErrIncomplete  = errors.New("this node does not have all stored rooms yet")
	ErrUnsavedHeir = errors.New("the room is not deleted, because the owner of its recordings could not be saved")
)

// InvalidError says what is wrong with a room's settings.
type InvalidError struct{ error }

func (e InvalidError) Unwrap() error { return e.error }

// Config connects a registry to its node.
type Config struct {
	Table  *table.Table
	Expiry *expiry.Guard
	// IsAlone reports whether the node knows of no peer that could have records which it lacks.
	IsAlone func() bool
	// Rank, if set, returns how many living nodes sort before this one.
	Rank func() int
	// Audit gets the changes that this node makes unasked.
	Audit audit.Func
	Log   *slog.Logger
}

// Registry is a node's view of the stored rooms. It is safe for concurrent use.
type Registry struct {
	cfg   Config
	rooms *table.Kind[stored.Room]
	index *table.Index[stored.Room]

	former      *table.Kind[formerNames]
	formerIndex *table.Index[formerNames]

	writing sync.Mutex // makes a change and its checks one step at this node
	writer  causal.Writer
	changed chan struct{}
	usage   usage

	people People
	// Each backlog has a goroutine, so that a departure waits neither for other rooms nor for the directory.
	changedPeople, changedRooms, unpinned *backlog

	bequeath Bequest
}

// The terms of the index. All but the last are prefixes.
const (
	termName    = "n"
	termOwner   = "o"
	termFormer  = "f"
	termCoHost  = "h"
	termVisible = "v" // a name without its invisible characters, if it has any
	termAll     = "*"
)

func terms(r stored.Room) []string {
	if r.Deleted {
		return nil
	}
	all := []string{termAll, termName + r.Name}
	if visible := mapper.Visible(r.Name); visible != r.Name {
		all = append(all, termVisible+visible)
	}
	if r.Owner != "" {
		all = append(all, termOwner+rights.Fold(r.Owner))
	}
	if r.Former.Key != "" {
		all = append(all, termFormer+rights.Fold(r.Former.Key))
	}
	for _, b := range r.Bindings() {
		all = append(all, termCoHost+cmp.Or(b.Key, b.Sought()))
	}
	return all
}

// termsOf returns those of the rooms that may name a person.
func termsOf(key string, handles []string) []string {
	all := []string{termOwner + rights.Fold(key), termCoHost + key}
	for _, h := range handles {
		all = append(all, termCoHost+h)
	}
	return all
}

var spec = table.Spec[stored.Room]{Name: "room", Budget: 96 << 20, Merge: stored.Merge, Final: true}

// Open returns the registry in a table, which must not have met a peer yet.
func Open(cfg Config) *Registry {
	g := &Registry{cfg: cfg, rooms: table.Define(cfg.Table, spec), changed: make(chan struct{}, 1)}
	g.writer = causal.Writer(rand.Uint32())
	g.bequeath = func(table.Priority, ...stored.Room) error { return nil }
	g.index = table.NewIndex(g.rooms, terms)
	g.former = table.Define(cfg.Table, formerSpec)
	g.formerIndex = table.NewIndex(g.former, func(f formerNames) []string { return f.Names })
	g.usage.due = make(chan struct{}, 1)
	g.usage.pending = make(map[string]use)
	if cfg.Rank == nil {
		g.cfg.Rank = func() int { return 0 }
	}
	g.people = nobody{}
	g.changedPeople, g.changedRooms, g.unpinned = newBacklog(), newBacklog(), newBacklog()
	g.rooms.WatchKeys(g.changedRooms.add)
	g.rooms.Watch(func() { signal(g.changed) })
	return g
}

// Bequest passes the owners, login rules and host key generations of rooms on to their recordings.
type Bequest func(table.Priority, ...stored.Room) error

// SetBequest has f called when those change at this node, and before it renames or deletes rooms, which stay if f
// fails. It must be set before the registry is in use.
func (g *Registry) SetBequest(f Bequest) { g.bequeath = f }

// IsComplete is false while rooms may be missing or outdated. Then nobody may get a right by what the registry returns.
func (g *Registry) IsComplete() bool { return !g.cfg.Table.Partial() }

// MayExpire reports whether this node knows enough of the cluster's changes to delete records unasked.
func (g *Registry) MayExpire() bool {
	return g.IsComplete() && (g.cfg.Table.Synced() || g.cfg.IsAlone())
}

// Len returns the number of rooms.
func (g *Registry) Len() int { return g.rooms.Len() }

// Get returns a room by its ID, also if it has expired or lost its name.
func (g *Registry) Get(id string) (stored.Room, bool) {
	r, ok := g.rooms.Get(id)
	if !ok || r.Deleted {
		return stored.Room{}, false
	}
	return g.settled(id, r), true
}

// Knows reports whether this node has a room, or its deletion, which the table drops after its horizon.
func (g *Registry) Knows(id string) bool {
	_, ok := g.rooms.Get(id)
	return ok
}

// Named returns the room that holds a name, which is the local part of a JID.
func (g *Registry) Named(now time.Time, name string) (holder stored.Room, ok bool) {
	for id, r := range g.index.Find(termName+name, "") {
		r.ID = id
		if !r.IsExpired(now) && (!ok || r.Precedes(holder)) {
			holder, ok = r, true
		}
	}
	return g.settled(holder.ID, holder), ok
}

// AccessTo returns the access in force. For the holder of a name that is the strictest of all rooms which claim it,
// because only clocks have chosen the holder, and the others' guest links now lead to it.
func (g *Registry) AccessTo(now time.Time, room stored.Room) stored.Access {
	access := room.Access
	for id, r := range g.index.Find(termName+room.Name, "") {
		r.ID = id
		if room.Precedes(r) && !r.IsExpired(now) && !room.IsExpired(now) && r.Access.Compare(access) > 0 {
			access = r.Access
		}
	}
	return access
}

// List returns up to limit rooms, the newest first. It continues after the room with the ID after, unless that is "".
func (g *Registry) List(after string, limit int) []stored.Room {
	return g.find(after, limit, func(stored.Room) bool { return true }, termAll)
}

// Filter chooses rooms.
type Filter func(stored.Room) bool

// ListOf is List for the rooms that may name a user as owner or co-host. hasRole tells them from those of namesakes.
func (g *Registry) ListOf(user *rights.Person, after string, limit int, hasRole Filter) []stored.Room {
	return g.find(after, limit, hasRole, termsOf(user.LegacyKey(), user.Handles())...)
}

// ListOwnedBy is List for the rooms of one [stored.Settings].Owner.
func (g *Registry) ListOwnedBy(owner, after string, limit int) []stored.Room {
	return g.find(after, limit, func(r stored.Room) bool { return r.Owner == owner }, termOwner+rights.Fold(owner))
}

// ListTitled is List for the rooms with a title, in any case and spacing. It reads all rooms: only operators ask, and
// an index would cost every node memory.
func (g *Registry) ListTitled(title, after string, limit int) (all []stored.Room) {
	title = mapper.FoldTitle(title)
	for id, r := range g.index.Find(termAll, after) {
		if r.Title != "" && mapper.FoldTitle(r.Title) == title {
			all = append(all, g.settled(id, r))
		}
		if len(all) >= limit {
			break
		}
	}
	return all
}

// maxSkipped bounds the rooms of one term that a page passes over. The list ends there, as a cursor would name one.
const maxSkipped = 2000

func (g *Registry) find(after string, limit int, keep Filter, terms ...string) (all []stored.Room) {
	for _, term := range terms {
		end, skipped := len(all)+limit, 0
		for id, r := range g.index.Find(term, after) {
			r = g.settled(id, r)
			if keep(r) {
				all = append(all, r)
			} else {
				skipped++
			}
			if len(all) >= end || skipped == maxSkipped {
				break
			}
		}
	}
	slices.SortFunc(all, func(a, b stored.Room) int { return strings.Compare(b.ID, a.ID) })
	all = slices.CompactFunc(all, func(a, b stored.Room) bool { return a.ID == b.ID })
	return all[:min(len(all), limit)]
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
