package registry

import (
	"crypto/rand"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// Author is who asks for a change, which decides what it may use of the budget.
type Author uint8

// The authors. Guests leave half of the bytes and a tenth of the rooms to the others.
const (
	User Author = iota
	Guest
	Operator
)

// Withdrawal returns the priority with which the author withdraws a right.
func (a Author) Withdrawal() table.Priority {
	if a == Operator {
		return table.Operator
	}
	return table.Withdrawal
}

// IsInEffect reports whether a change that has returned err was made. Only nil says that it is on the disk too.
func IsInEffect(err error) bool { return err == nil || errors.Is(err, table.ErrNotDurable) }

// Limits are how many rooms may be stored, and by whom.
type Limits struct {
	Total, PerOwner int
	Author          Author
}

// Create stores a room. kept is [stored.Room].Kept. The limits are checked at this node only, so concurrent requests at
// several can exceed them.
func (g *Registry) Create(now time.Time, s stored.Settings, kept string, limits Limits) (stored.Room, error) {
	var random stored.Entropy
	_, _ = rand.Read(random[:]) // never fails
	r := stored.New(now, s, random)
	r.Kept = kept
	if limits.Author == Guest {
		limits.Total -= limits.Total / 10
	}
	g.writing.Lock()
	defer g.writing.Unlock()
	switch {
	case g.Len() >= limits.Total, !g.mayGrow(limits.Author):
		return stored.Room{}, ErrFull
	case s.Owner != "" && g.index.Count(termOwner+rights.Fold(s.Owner), limits.PerOwner) >= limits.PerOwner:
		return stored.Room{}, ErrQuota
	}
	if err := g.check(now, limits.Author, stored.Room{}, r); err != nil {
		return stored.Room{}, err
	}
	return g.settled(r.ID, r), g.rooms.Put(r.ID, r)
}

func (g *Registry) mayGrow(by Author) bool {
	usage := g.rooms.Usage()
	return by != Guest || usage.Bytes < usage.Budget/2
}

// getToChange first writes back, so that a departure is audited and bequeathed as such.
func (g *Registry) getToChange(id string) (stored.Room, bool) {
	_, _ = g.writeBack(nil, id) // otherwise the change carries it
	return g.Get(id)
}

// Change returns what a room is to become. It runs while no other does at this node.
type Change func(stored.Room) (stored.Room, error)

// Update changes a room, and returns the result. An error of change is returned as it is.
func (g *Registry) Update(now time.Time, by Author, id string, change Change) (stored.Room, error) {
	g.writing.Lock()
	defer g.writing.Unlock()
	before, ok := g.getToChange(id)
	if !ok {
		return stored.Room{}, ErrNotFound
	}
	after, err := change(before)
	if err == nil && after.Edited != before.Edited {
		err = g.check(now, by, before, after)
	}
	priority := table.Ordinary
	switch {
	case err != nil:
		return stored.Room{}, err
	case after.Withdraws(before), reflect.DeepEqual(after, before): // the latter may repeat an unsaved withdrawal
		priority = by.Withdrawal()
	case after.Size() > before.Size() && !g.mayGrow(by):
		return stored.Room{}, ErrFull
	}
	if after.Name != before.Name { // its recordings keep what the old name requires
		err = g.bequeath(priority, before)
		g.retire(by, before)
	}
	if !IsInEffect(err) {
		return stored.Room{}, err
	}
	after = after.Succeed(before, g.writer)
	err = g.rooms.With(priority).Put(id, after)
	hasNewHeir := after.Owner != before.Owner || after.RecordingsNeedLogin != before.RecordingsNeedLogin
	if (hasNewHeir || after.Host != before.Host) && IsInEffect(err) {
		_ = g.bequeath(priority, after) // only a concurrent deletion needs it; a later one bequeaths by itself
	}
	return g.settled(id, after), err
}

// Delete deletes a room, unless allow returns an error for it.
func (g *Registry) Delete(by Author, id string, allow func(stored.Room) error) error {
	g.writing.Lock()
	defer g.writing.Unlock()
	r, ok := g.Get(id)
	if !ok {
		return ErrNotFound
	}
	if err := allow(r); err != nil {
		return err
	}
	return g.delete(by, r)
}

func (g *Registry) delete(by Author, rooms ...stored.Room) error {
	switch err := g.bequeath(by.Withdrawal(), rooms...); {
	case errors.Is(err, table.ErrNotDurable): // a deletion that reached the disk alone would open the recordings
		return ErrUnsavedHeir
	case err != nil:
		return err
	}
	needsNoRecord := func(r stored.Room) bool { return !mapper.IsMeetingCode(r.Name) }
	g.retire(by, slices.DeleteFunc(slices.Clone(rooms), needsNoRecord)...)
	deletions := make(map[string]stored.Room)
	for _, r := range rooms {
		deletions[r.ID] = stored.Room{Deleted: true}
	}
	return g.rooms.With(by.Withdrawal()).PutAll(deletions)
}

// Confirm returns nil once what this node has of a room is on its disk. A request that finds a room or a key gone
// calls it, because its sender takes that for the success of an earlier attempt.
func (g *Registry) Confirm(by Author, id string) error {
	r, ok := g.rooms.Get(id)
	if !ok {
		return nil
	}
	return g.rooms.With(by.Withdrawal()).Put(id, r)
}

func (g *Registry) check(now time.Time, by Author, before, after stored.Room) error {
	if by == Guest { // the size of the bindings would tell who exists
		before.Settings, after.Settings = before.Unbound(), after.Unbound()
	}
	if err := after.Validate(); err != nil {
		return InvalidError{err}
	}
	if after.Size() > max(stored.MaxSize, before.Size()) && !after.Withdraws(before) {
		err := fmt.Errorf("co_hosts: the room would take %d bytes; want at most %d", after.Size(), stored.MaxSize)
		return InvalidError{errcode.CoHostInvalid.Wrap(err)}
	}
	if after.Name == before.Name && after.Claimed == before.Claimed {
		return nil
	}
	if holder, taken := g.Named(now, after.Name); taken && holder.ID != after.ID {
		return ErrNameTaken
	}
	if after.Name != before.Name && g.hasLookalike(now, after.ID, after.Name) {
		return ErrNameTaken
	}
	if !g.IsComplete() {
		return ErrIncomplete
	}
	return nil
}
