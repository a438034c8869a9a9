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
// if the room that held its name at the time does.
//
// # Costs
//
// Records are indexed by room and user. A page of a list costs one search for each of the caller's rooms, and one lookup in the archive for each
// recording on it.
package recordings

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

const (
	// MaxRecords bounds the recordings that ever had an owner, because a deleted one keeps its record.
	MaxRecords = 350_000
	// maxPending is far more than the recordings that one node can begin while its disk is busy.
	maxPending = 1 << 14
)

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
	index    *table.Index[ownership]
	log      *slog.Logger
	warnings rate.Sometimes

	due     chan struct{}
	mu      sync.Mutex
	pending map[string]ownership // reported by meetings, and not written yet
}

var spec = table.Spec[ownership]{Name: "recording", Budget: 128 << 20, Merge: mergeOwnership, Final: true}

// Open returns the owners in a table, which must not have met a peer yet.
func Open(t *table.Table, rooms *registry.Registry, log *slog.Logger) *Owners {
	o := &Owners{
		rooms: rooms, records: table.Define(t, spec), log: log, warnings: rate.Sometimes{Interval: time.Minute},
		due: make(chan struct{}, 1), pending: make(map[string]ownership),
	}
	o.index = table.NewIndex(o.records, terms)
	rooms.BeforeDelete(o.bequeath)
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
	if before, ok := o.pending[id]; ok || len(o.pending) < maxPending {
		if !ok || before.Room == "" && roomID != "" {
			o.pending[id] = r
		}
	}
	select {
	case o.due <- struct{}{}:
	default:
	}
}

// Run writes what meetings report, until ctx ends.
func (o *Owners) Run(ctx context.Context) {
	defer o.writePending()
	for {
		select {
		case <-ctx.Done():
			return
		case <-o.due:
			o.writePending()
		}
	}
}

func (o *Owners) writePending() {
	o.mu.Lock()
	pending := o.pending
	o.pending = make(map[string]ownership)
	o.mu.Unlock()
	var err error
	for id, r := range pending {
		switch before, known := o.records.Get(id); {
		case known && (before.Room != "" || r.Room == ""):
			delete(pending, id)
		case !known && o.records.Len() >= MaxRecords:
			delete(pending, id)
			err = fmt.Errorf("the cluster has had %d recordings with an owner, which is the limit", MaxRecords)
		}
	}
	if err := errors.Join(err, o.put(pending)); err != nil {
		o.warnings.Do(func() {
			o.log.Warn("cannot give a recording to its owner; only its links and the operator reach it", "error", err)
		})
	}
}

// bequeath leaves the recordings of rooms that are about to be deleted to their owners.
func (o *Owners) bequeath(rooms ...stored.Room) error {
	changes := make(map[string]ownership)
	for _, room := range rooms {
		heir := heirOf(room)
		for id, r := range o.index.Find(termRoom+room.ID, "") {
			if r.User != heir.User || r.Heir.NeedsLogin != heir.NeedsLogin {
				r.Heir = heir
				changes[id] = r
			}
		}
	}
	return o.put(changes)
}

// Forget drops the owner and the rules of a recording that has been deleted.
func (o *Owners) Forget(id string) {
	if _, ok := o.get(id); !ok {
		return
	}
	if err := o.put(map[string]ownership{id: {Deleted: true}}); err != nil {
		o.log.Warn("cannot forget the owner of a deleted recording", "recording", id, "error", err)
	}
}

// put counts a change that is in effect as made. The table logs that it is not on this node's disk yet, and keeps trying.
func (o *Owners) put(changes map[string]ownership) error {
	if len(changes) == 0 {
		return nil
	}
	switch err := o.records.PutAll(changes); {
	case errors.Is(err, table.ErrFull):
		return fmt.Errorf("%w: %w", registry.ErrFull, err)
	case err != nil && !errors.Is(err, table.ErrNotDurable):
		return fmt.Errorf("store the owner of a recording: %w", err)
	}
	return nil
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
	r, _ := o.get(id)
	return r.Generation
}

// Check implements node/record/archive's Guard.
func (o *Owners) Check(g sharelink.Grant, name string) error {
	if !o.rooms.IsComplete() {
		return registry.ErrIncomplete
	}
	r, known := o.get(g.ID)
	room := o.roomOf(r)
	if began := catalog.Began(g.ID); !known && name != "" {
		if holder, ok := o.rooms.Named(began, name); ok && holder.Claimed/1000 <= began.Unix() {
			room = &holder
		}
	}
	return r.Check(room, g)
}
