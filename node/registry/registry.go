// Package registry keeps the stored rooms in the cluster's table. Package stored defines a room, package api serves the rooms over HTTP, and
// node/conference applies them to meetings.
//
// Every node holds all rooms and may change any. Rooms are indexed by name, owner and co-host, so no request costs more with more rooms.
//
// A node deletes the rooms that have expired or have not been used for a year. It does so only with the cluster's whole table, and judges by the
// clock of its previous sweep, so that a clock which jumps ahead for a while deletes nothing.
package registry

import (
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

// MaxRecords bounds the rooms that were ever stored, because a deleted one keeps its record. The rest of the table is for settings, accounts and
// recordings.
const MaxRecords = 500_000

// The reasons why a change is refused, besides [InvalidError].
var (
	ErrNotFound   = errors.New("there is no such room")
	ErrNameTaken  = errors.New("another room has this name")
	ErrFull       = errors.New("the cluster stores no more rooms")
	ErrQuota      = errors.New("the owner may store no more rooms")
	ErrIncomplete = errors.New("this node does not have all stored rooms yet")
)

// InvalidError says what is wrong with a room's settings.
type InvalidError struct{ error }

func (e InvalidError) Unwrap() error { return e.error }

// Limits are how many rooms may be stored.
type Limits struct{ Total, PerOwner int }

// Config connects a registry to its node.
type Config struct {
	Table  *table.Table
	Expiry *expiry.Guard
	// IsAlone reports whether the node knows of no peer that could have records which it lacks.
	IsAlone func() bool
	// Audit gets the rooms that this node deletes as obsolete.
	Audit audit.Func
	Log   *slog.Logger
}

// Registry is a node's view of the stored rooms. It is safe for concurrent use.
type Registry struct {
	cfg   Config
	rooms *table.Kind[stored.Room]
	index *table.Index[stored.Room]

	writing sync.Mutex // makes a change and its checks one step at this node
	warning sync.Once
	changed chan struct{}
	usage   usage

	beforeDelete func(...stored.Room) error
}

// The terms of the index. All but the last are prefixes.
const (
	termName   = "n"
	termOwner  = "o"
	termCoHost = "h"
	termAll    = "*"
)

func terms(r stored.Room) []string {
	if r.Deleted {
		return nil
	}
	all := []string{termAll, termName + r.Name}
	if r.Owner != "" {
		all = append(all, termOwner+r.Owner)
	}
	for _, h := range r.CoHosts {
		all = append(all, termCoHost+h)
	}
	return all
}

var spec = table.Spec[stored.Room]{Name: "room", Budget: 96 << 20, Merge: stored.Merge, Final: true}

// Open returns the registry in a table, which must not have met a peer yet.
func Open(cfg Config) *Registry {
	g := &Registry{cfg: cfg, rooms: table.Define(cfg.Table, spec), changed: make(chan struct{}, 1)}
	g.beforeDelete = func(...stored.Room) error { return nil }
	g.index = table.NewIndex(g.rooms, terms)
	g.usage.due = make(chan struct{}, 1)
	g.rooms.Watch(func() { signal(g.changed) })
	return g
}

// BeforeDelete has f called before this node deletes rooms. If it fails, they stay. It must be set before the registry is in use.
func (g *Registry) BeforeDelete(f func(...stored.Room) error) { g.beforeDelete = f }

// IsComplete reports whether a room that the registry lacks is known not to exist.
func (g *Registry) IsComplete() bool {
	if !g.cfg.Table.Partial() || g.cfg.IsAlone() {
		return true
	}
	g.warning.Do(func() { g.cfg.Log.Warn("no meeting can begin at this node until it has the stored rooms of a peer") })
	return false
}

// Len returns the number of rooms.
func (g *Registry) Len() int { return g.index.Count(termAll, MaxRecords) }

// Get returns a room by its ID, also if it has expired or lost its name.
func (g *Registry) Get(id string) (stored.Room, bool) {
	r, ok := g.rooms.Get(id)
	if !ok || r.Deleted {
		return stored.Room{}, false
	}
	r.ID = id
	return r, true
}

// Knows reports whether this node has heard of a room, which may have been deleted since.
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
	return holder, ok
}

// List returns up to limit rooms, the newest first. It continues after the room with the ID after, unless that is "".
func (g *Registry) List(after string, limit int) []stored.Room { return g.find(after, limit, termAll) }

// ListOf is List for the rooms that a user owns or co-hosts.
func (g *Registry) ListOf(user *rights.Person, after string, limit int) []stored.Room {
	terms := []string{termOwner + user.Key()}
	for _, h := range user.Handles() {
		terms = append(terms, termCoHost+h)
	}
	return g.find(after, limit, terms...)
}

// ListOwnedBy is List for the rooms of one [stored.Settings].Owner.
func (g *Registry) ListOwnedBy(owner, after string, limit int) []stored.Room {
	return g.find(after, limit, termOwner+owner)
}

func (g *Registry) find(after string, limit int, terms ...string) (all []stored.Room) {
	for _, term := range terms {
		end := len(all) + limit
		for id, r := range g.index.Find(term, after) {
			r.ID = id
			all = append(all, r)
			if len(all) >= end {
				break
			}
		}
	}
	slices.SortFunc(all, func(a, b stored.Room) int { return strings.Compare(b.ID, a.ID) })
	all = slices.CompactFunc(all, func(a, b stored.Room) bool { return a.ID == b.ID })
	return all[:min(len(all), limit)]
}

// Create stores a room. kept is [stored.Room].Kept. The limits are checked at this node only, so concurrent requests at several can exceed them.
func (g *Registry) Create(now time.Time, s stored.Settings, kept string, limits Limits) (stored.Room, error) {
	var random stored.Entropy
	_, _ = rand.Read(random[:]) // never fails
	r := stored.New(now, s, random)
	r.Kept = kept
	g.writing.Lock()
	defer g.writing.Unlock()
	switch records := g.rooms.Len(); {
	case records >= MaxRecords, records >= limits.Total && g.Len() >= limits.Total:
		return stored.Room{}, ErrFull
	case s.Owner != "" && g.index.Count(termOwner+s.Owner, limits.PerOwner) >= limits.PerOwner:
		return stored.Room{}, ErrQuota
	}
	if err := g.check(now, stored.Room{}, r); err != nil {
		return stored.Room{}, err
	}
	return r, g.put(r)
}

// Update replaces a room by what change returns, and returns that. change runs while no other change does at this node. Its error is returned as
// it is.
func (g *Registry) Update(now time.Time, id string, change func(stored.Room) (stored.Room, error)) (stored.Room, error) {
	g.writing.Lock()
	defer g.writing.Unlock()
	before, ok := g.Get(id)
	if !ok {
		return stored.Room{}, ErrNotFound
	}
	after, err := change(before)
	if err == nil && after.Edited != before.Edited && !after.Deleted {
		err = g.check(now, before, after)
	}
	if err != nil {
		return stored.Room{}, err
	}
	return after, g.put(after)
}

// Delete deletes a room, unless allow returns an error for it.
func (g *Registry) Delete(now time.Time, id string, allow func(stored.Room) error) error {
	_, err := g.Update(now, id, func(r stored.Room) (stored.Room, error) {
		if err := allow(r); err != nil {
			return r, err
		}
		return stored.Room{ID: id, Deleted: true}, g.beforeDelete(r)
	})
	return err
}

func (g *Registry) check(now time.Time, before, after stored.Room) error {
	if err := after.Validate(); err != nil {
		return InvalidError{err}
	}
	if after.Name == before.Name && after.Claimed == before.Claimed {
		return nil
	}
	if holder, taken := g.Named(now, after.Name); taken && holder.ID != after.ID {
		return ErrNameTaken
	}
	if !g.IsComplete() {
		return ErrIncomplete
	}
	return nil
}

// put counts a change that is in effect as made. The table logs that it is not on this node's disk yet, and keeps trying.
func (g *Registry) put(r stored.Room) error {
	switch err := g.rooms.Put(r.ID, r); {
	case errors.Is(err, table.ErrFull):
		return ErrFull
	case err != nil && !errors.Is(err, table.ErrNotDurable):
		return fmt.Errorf("store a room: %w", err)
	}
	return nil
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
