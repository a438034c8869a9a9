package archive

import (
	"context"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
)

// limitsInterval lets a recording outlive MaxAge by a tenth, and by ten minutes at most.
func (s Settings) limitsInterval() time.Duration {
	const longest = 10 * time.Minute
	if s.MaxAge == 0 {
		return longest
	}
	return min(max(s.MaxAge/10, time.Second), longest)
}

// applyLimits deletes the cluster's recordings in this node's store that are over a limit.
func (ds *deletions) applyLimits(ctx context.Context) {
	a := ds.archive
	current := a.state.Load()
	if current.Store == (Location{}) || current.MaxAge == 0 && current.MaxBytes == 0 || a.cfg.Expiry.IsHeld() {
		return
	}
	listing, cancel := context.WithTimeout(ctx, 10*listTimeout)
	defer cancel()
	held, err := useStore(listing, a, func() (reply, error) { return a.stored(listing, task{}) })
	if err != nil {
		if ctx.Err() == nil {
			a.cfg.Log.Warn("cannot apply the limits on recordings", "error", err)
		}
		return
	}
	var records []catalog.Record
	defer func() { a.noteStoreSize(records) }()
	for _, c := range held.Copies {
		if _, foreign := held.Foreign[c.ID]; !foreign {
			records = append(records, c.Record)
		}
	}
	for _, id := range (catalog.Limits{MaxAge: current.MaxAge, MaxBytes: current.MaxBytes}).Exceeded(a.cfg.Expiry, records) {
		if ds.has(id) {
			continue
		}
		s, err := a.find(ctx, id)
		if err != nil || a.state.Load() != current || a.cfg.Expiry.IsHeld() { // new settings may keep the recording
			return
		}
		// A fragment or a duplicate in this store is no reason to delete the whole recording from another.
		best, _, ok := reconcile.Best(s.copies)
		if ok && !slices.ContainsFunc(records, func(r catalog.Record) bool { return r.Tag == best.Tag }) {
			a.wake(id)
			continue
		}
		// It may still go on, or another node was quicker; what the store refuses is tried again.
		if _, err := ds.beginWith(ctx, id, s, false); err == nil && ok && time.Since(best.End()) < current.MaxAge {
			a.mu.Lock()
			a.totals.Evicted++
			a.mu.Unlock()
		}
	}
}

func (a *Archive) noteStoreSize(records []catalog.Record) {
	var size int64
	for _, r := range records {
		if len(a.spool.Deleted(r.ID)) == 0 {
			size += r.Bytes + r.TracksBytes + r.TimelineBytes
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.totals.StoreBytes = size
}
