// Package recordings keeps the owners of recordings in the cluster's table, applies their rules to every link, and serves them their recordings.
// ownership.go defines a record, and node/record/archive has the files.
//
// # Links and passes
//
// A link is for sharing. It may need a login, and an owner can revoke all links to a recording at once. A pass is a link token for the caller itself,
// because a video element cannot send a header and a session token must not be in a URL. It needs no login, and lasts for [PassLifetime] plus the
// length of the recording. It ends earlier with the recording's links, and with the host key by which it was fetched.
//
// A node whose table is incomplete opens no link. A recording without a record, such as one that a node of an earlier release has made, needs a login
// if the room that held its name at the time does. But a link made while there was a record opens only with it.
//
// # Missing recordings
//
// A recording that vanishes without a deletion loses its record after 90 days in which no node had it, if every store
// was in place when it was first missed.
//
// # Costs
//
// Records are indexed by room and user. A page of a list costs one search for each of the caller's rooms, and one lookup in the archive for each
// recording on it.
package recordings

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
)

// maxPending is far more than the recordings that one node can begin while its disk is busy.
const maxPending = 1 << 14

// The terms of the index. All but the last are prefixes.
const (
	termRoom = "r"
	termUser = "u"
	termAll  = "*"
)

func terms(r ownership) []string {
	if r.Deleted {
		return nil
	}
	all := []string{termAll}
	if r.Room != "" {
		all = append(all, termRoom+r.Room)
	}
	if r.User != "" {
		all = append(all, termUser+r.User)
	}
	return all
}

// Owners is a node's view of whom the recordings belong to. It is safe for concurrent use.
type Owners struct {
	rooms    *registry.Registry
	records  *table.Kind[ownership]
	absences *table.Kind[absence]
	labels   *table.Kind[label]
	index    *table.Index[ownership]
	log      *slog.Logger
	warnings rate.Sometimes

	writing sync.Mutex // makes reading and changing a record one step at this node
	writer  causal.Writer

	due     chan struct{}
	mu      sync.Mutex
	pending map[string]ownership // reported by meetings, and not saved yet
	failure error                // of the last attempt
	dropped int                  // reports beyond maxPending
}

var spec = table.Spec[ownership]{Name: "recording", Budget: 128 << 20, Merge: mergeOwnership, Final: true}

// Open returns the owners in a table, which must not have met a peer yet.
func Open(t *table.Table, rooms *registry.Registry, log *slog.Logger) *Owners {
	o := &Owners{
		rooms: rooms, records: table.Define(t, spec), log: log, warnings: rate.Sometimes{Interval: time.Minute},
		due: make(chan struct{}, 1), pending: make(map[string]ownership),
	}
	o.index = table.NewIndex(o.records, terms)
	o.absences = table.Define(t, table.Spec[absence]{Name: "recording-absence", Budget: 32 << 20})
	o.labels = table.Define(t, labelSpec)
	o.writer = causal.Writer(rand.Uint32())
	rooms.SetBequest(o.bequeath)
	return o
}

// Note gives a recording that has begun to a stored room, else to a host. The first host keeps it, unless the meeting becomes a room's. Note never
// blocks, and may be repeated at any node.
func (o *Owners) Note(id, roomID string, host *rights.Person) {
	r := ownership{Room: roomID}
	if room := o.roomOf(r); room != nil {
		r.Heir = heirOf(*room)
	} else {
		r.User = host.Key()
		if r.User == "" && roomID == "" {
			return
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	switch before, ok := o.pending[id]; {
	case !ok && len(o.pending) >= maxPending:
		o.dropped++
	case !ok, before.Room == "" && roomID != "":
		o.pending[id] = r
	}
	select {
	case o.due <- struct{}{}:
	default:
	}
}

// Run writes what meetings report, until ctx ends.
func (o *Owners) Run(ctx context.Context) {
	defer o.writePending()
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-o.due:
		case <-retry:
		}
		retry = o.writePending()
	}
}

// writePending returns when to try again, or nil.
func (o *Owners) writePending() (retry <-chan time.Time) {
	o.mu.Lock()
	pending := maps.Clone(o.pending)
	o.mu.Unlock()
	changes := maps.Clone(pending)
	for id, r := range pending {
		if before, known := o.records.Get(id); known && (before.Room != "" || r.Room == "") {
			changes[id] = before // which may be unsaved
		}
	}
	err := o.records.PutAll(changes)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.failure = err
	if err != nil {
		o.warnings.Do(func() { o.log.Warn("cannot give a recording to its owner; it is tried again", "error", err) })
		return time.After(registry.RetryInterval)
	}
	for id, r := range pending {
		if o.pending[id].Room == r.Room {
			delete(o.pending, id)
		}
	}
	return nil
}

// Unsaved returns why the owners of some recordings are not on the disk, or nil.
func (o *Owners) Unsaved() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case o.failure != nil:
		return fmt.Errorf("%d are waiting: %w", len(o.pending), o.failure)
	case o.dropped > 0:
		return fmt.Errorf("%d were lost since the start, because too many were waiting", o.dropped)
	}
	return nil
}

// bequeath is a [registry.Bequest]. It puts unchanged records too, which an earlier attempt may have left unsaved.
func (o *Owners) bequeath(priority table.Priority, rooms ...stored.Room) error {
	o.writing.Lock()
	defer o.writing.Unlock()
	changes := make(map[string]ownership)
	for _, room := range rooms {
		o.mu.Lock()
		for id, r := range o.pending {
			if r.Room == room.ID {
				changes[id] = r.Inherit(room)
			}
		}
		o.mu.Unlock()
		for id, r := range o.index.Find(termRoom+room.ID, "") {
			changes[id] = r.Inherit(room).Succeed(r, o.writer)
		}
	}
	return o.records.With(priority).PutAll(changes)
}

// update changes a recording, and returns the result.
func (o *Owners) update(priority table.Priority, id string, change func(ownership) ownership) (ownership, error) {
	o.writing.Lock()
	defer o.writing.Unlock()
	r, ok := o.get(id)
	if !ok {
		return r, errNotFound
	}
	r = change(r).Succeed(r, o.writer)
	return r, o.records.With(priority).Put(id, r)
}

// Forget drops the owner and the rules of a recording that has been deleted. What fails is left to
// [Owners.ForgetMissing].
func (o *Owners) Forget(id string) {
	if err := o.forget(registry.User, id); err != nil {
		o.log.Warn("cannot forget the owner of a deleted recording", "recording", id, "error", err)
	}
}

func (o *Owners) forget(by registry.Author, id string) error {
	if _, ok := o.records.Get(id); !ok {
		return nil
	}
	return o.records.With(by.Withdrawal()).Put(id, ownership{Deleted: true})
}

func (o *Owners) get(id string) (ownership, bool) {
	r, ok := o.records.Get(id)
	r.ID = id
	return r, ok && !r.Deleted
}

func (o *Owners) roomOf(r ownership) *stored.Room {
	if room, ok := o.rooms.Get(r.Room); ok {
		return &room
	}
	return nil
}

// find returns up to limit recordings that have any of the terms, the newest first. It continues after the ID after, unless that is "".
func (o *Owners) find(after string, limit int, terms ...string) (all []ownership) {
	for _, term := range terms {
		for id, r := range o.index.Find(term, after) {
			i, isListed := slices.BinarySearchFunc(all, id, func(r ownership, id string) int { return strings.Compare(id, r.ID) })
			if i >= limit {
				break
			}
			r.ID = id
			if !isListed {
				all = slices.Insert(all[:min(len(all), limit-1)], i, r)
			}
		}
	}
	return all
}

// Generation implements node/record/archive's Guard.
func (o *Owners) Generation(id string) int64 {
	if r, ok := o.records.Get(id); ok {
		return max(r.Generation, firstGeneration)
	}
	return 0
}

// Check implements node/record/archive's Guard.
func (o *Owners) Check(g sharelink.Grant, name string) error {
	if !o.rooms.IsComplete() {
		return registry.ErrIncomplete
	}
	r, known := o.get(g.ID)
	if !known && !r.Deleted && g.Generation >= firstGeneration {
		return errWithoutRecord(g.ID)
	}
	room := o.roomOf(r)
	if began := catalog.Began(g.ID); !known && name != "" {
		if holder, ok := o.rooms.Named(began, name); ok && holder.Claimed/1000 <= began.Unix() {
			room = &holder
		}
	}
	return r.Check(room, g)
}

// errWithoutRecord refuses a link whose record has not arrived yet, or has gone long after its deletion.
func errWithoutRecord(id string) error {
	if time.Since(catalog.Began(id)) > replica.Horizon {
		return sharelink.ErrDeleted
	}
	return registry.ErrIncomplete
}
