package recordings

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

const (
	inventoryInterval = 12 * time.Hour
	// maxMissing is how long a recording keeps its owner after it has vanished from the stores.
	maxMissing = 90 * 24 * time.Hour
	// witnessAge is well above inventoryInterval, so that a recording of this age was stored before the last inventory.
	witnessAge = 48 * time.Hour
)

// absence marks a recording that no node had.
type absence struct {
	Since int64 `json:"t"` // Unix seconds
	// IsCertain says that every store was in place at that time.
	IsCertain bool `json:"c,omitempty"`
}

// Stores lists what all nodes have: node/record/archive.
type Stores interface {
	Inventory(context.Context) (inventory archive.Inventory, isComplete bool)
}

// ForgetMissing drops the owners of recordings that have vanished without a deletion, until ctx ends.
func (o *Owners) ForgetMissing(ctx context.Context, stores Stores, guard *expiry.Guard) {
	for pause := time.Hour; ; pause = inventoryInterval { // a server may never run for a whole interval
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		if o.records.Len()+o.absences.Len() == 0 || !o.rooms.MayExpire() || guard.IsHeld() {
			continue
		}
		ids := o.records.Keys() // first, so that the inventory can have them all
		if inventory, ok := stores.Inventory(ctx); ok {
			err := errors.Join(o.markMissing(ids, inventory), o.settleMissing(inventory, guard))
			if err != nil {
				o.log.Warn("cannot forget the owners of missing recordings", "error", err)
			}
		}
	}
}

func (o *Owners) markMissing(ids []string, inventory archive.Inventory) error {
	now, marks := time.Now(), make(map[string]absence)
	mounted := o.mountedSince(now, inventory)
	for _, id := range ids {
		if !inventory.Has[id] && !o.isMissing(id) {
			isCertain := now.Sub(mounted) > witnessAge || mounted.Before(catalog.Began(id))
			marks[id] = absence{Since: now.Unix(), IsCertain: isCertain}
		}
	}
	return o.absences.PutAll(marks)
}

func (o *Owners) isMissing(id string) bool {
	_, ok := o.absences.Get(id)
	return ok
}

// mountedSince returns since when all folders are known to be in place. An unmounted one can be listed, but has
// only new recordings, and those of an earlier outage, which have been missing since.
func (o *Owners) mountedSince(now time.Time, inventory archive.Inventory) (since time.Time) {
	isWitness := func(id string) bool {
		_, isOwned := o.get(id)
		return isOwned && !o.isMissing(id)
	}
	for _, ids := range inventory.Folders {
		oldest := slices.IndexFunc(ids, isWitness)
		if oldest < 0 {
			return now
		}
		if began := catalog.Began(ids[oldest]); began.After(since) {
			since = began
		}
	}
	return since
}

func (o *Owners) settleMissing(inventory archive.Inventory, guard *expiry.Guard) error {
	gone := make(map[string]ownership)
	for id, a := range o.absences.All() {
		switch _, isOwned := o.get(id); {
		case !isOwned, inventory.Has[id]:
			if err := o.absences.Delete(id); err != nil {
				return err
			}
		case a.IsCertain && guard.IsOlder(time.Unix(a.Since, 0), maxMissing):
			gone[id] = ownership{Deleted: true}
		}
	}
	if err := o.records.PutAll(gone); err != nil {
		return err
	}
	return o.forgetLabels(table.Ordinary, slices.Collect(maps.Keys(gone))...)
}
