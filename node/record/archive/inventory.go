package archive

import (
	"context"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
)

// Inventory is what the stores and spools of all nodes hold.
type Inventory struct {
	Has map[string]bool // by ID, also withheld and unreadable recordings
	// Folders has the IDs in each store that is not known to be a bucket, the oldest first.
	Folders [][]string
}

// Inventory is complete if every member has answered in full, and at least one has a store.
func (l Library) Inventory(ctx context.Context) (inventory Inventory, isComplete bool) {
	a := l.archive
	own := a.perform(ctx, task{Op: opList, From: a.cfg.Self})
	isBucket := a.state.Load().Store.S3 != nil
	inventory.Has = make(map[string]bool)
	for _, m := range a.cfg.Cluster.Members() {
		r := own
		if !m.Self {
			if m.State != member.Alive {
				return Inventory{}, false
			}
			r = a.ask(ctx, m, task{Op: opList, From: a.cfg.Self, Digest: own.Digest})
		}
		if r.Failure != "" {
			return Inventory{}, false
		}
		stored := inventory.add(r)
		hasStore := r.Digest != ""
		isComplete = isComplete || hasStore
		if m.Self && isBucket || !m.Self && r.Digest == own.Digest {
			continue
		}
		if hasStore {
			inventory.Folders = append(inventory.Folders, stored)
		}
	}
	return inventory, isComplete
}

func (i Inventory) add(r reply) (stored []string) {
	stored = slices.AppendSeq(r.Withheld, maps.Keys(r.Unreadable))
	for _, id := range stored {
		i.Has[id] = true
	}
	for _, c := range r.Copies {
		i.Has[c.ID] = true
		if c.State == reconcile.Stored {
			stored = append(stored, c.ID)
		}
	}
	slices.Sort(stored)
	return stored
}
