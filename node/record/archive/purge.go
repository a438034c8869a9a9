package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/archive/storage"
)

var errDeleted = errors.New("the recording was deleted")

// purged is what a purge has found in the store.
type purged struct {
	removed   bool
	tombstone error
}

// purge deletes what this node has of a recording, except a part that is being written. It fails if files may be left, and is then repeated. own
// says that the recording is known to be this cluster's.
func (ds *deletions) purge(ctx context.Context, id string, own bool) (reply, error) {
	a := ds.archive
	defer a.locator.forget(id)
	defer a.descriptions.forget(id)
	if a.store() == nil {
		return reply{}, nil
	}
	// The files go even if there is no room for a tombstone, because deleting is how an operator makes room.
	var tombstone error
	if len(a.spool.Deleted(id)) == 0 || ds.has(id) {
		tombstone = a.spool.MarkDeleted(id)
	}
	ds.interrupt(id)
	a.exports.remove(id)
	spooled := a.spool.Copies(id)
	ds.change(id, func(d *deletion) {
		d.Own = d.Own || own || len(spooled) > 0
		d.Here = true
		d.learn(survey{copies: spooled})
		for _, c := range spooled {
			if !slices.Contains(d.Tags, c.Tag) {
				d.Tags = append(d.Tags, c.Tag)
			}
		}
	})
	var errs []error
	for _, c := range spooled {
		if c.State != reconcile.Writing {
			errs = append(errs, a.spool.Remove(c.Record))
		}
	}
	p, err := useStore(ctx, a, func() (purged, error) { return ds.purgeStore(ctx, id, own || len(spooled) > 0) })
	err = errors.Join(append(errs, err)...)
	repeat := cmp.Or(err, p.tombstone, tombstone)
	var r reply
	ds.change(id, func(d *deletion) {
		d.Found = d.Found || p.removed
		d.Here = repeat != nil
		if d.Here {
			d.failure = repeat.Error()
		}
		d.gone = err == nil
		d.slow = errors.Is(err, context.DeadlineExceeded)
		r.Removed = d.Found
		r.Copies = slices.Clone(d.Copies)
	})
	ds.remember(id, r)
	return r, err
}

func (ds *deletions) purgeStore(ctx context.Context, id string, own bool) (p purged, err error) {
	a := ds.archive
	store, d := a.store(), ds.get(id)
	own = own || d.Own
	index, err := store.Remains(ctx, id)
	if err != nil {
		return p, err
	}
	records, unreadable, err := store.Records(ctx, index)
	if err != nil {
		return p, err
	}
	if origin, foreign := a.ownership.foreign(records)[id]; foreign && len(d.Tags) == 0 {
		if own {
			err = fmt.Errorf("%w: this node does not know its origin %s", ErrForeign, origin)
		}
		return p, err
	}
	marked, markErr := store.Deleted(ctx, id)
	if !own && !marked && len(records) == 0 { // any files may be another cluster's, which is still uploading them
		if i := slices.IndexFunc(unreadable, storage.Unreadable.Passing); i >= 0 {
			return p, fmt.Errorf("read from %s: %w", store, unreadable[i])
		}
		return p, markErr
	}
	var s survey
	for _, r := range records {
		s.removed = true
		if a.cfg.Cluster.Policy().Area(r.Room).Has(a.cfg.Self) {
			s.copies = append(s.copies, reconcile.Copy{Record: r, Holder: a.self, State: reconcile.Stored})
		}
	}
	if len(records) > 0 {
		ds.change(id, func(d *deletion) {
			d.Own = true
			d.learn(s)
		})
	}
	if !marked && (index.Len() > 0 || d.Found) {
		p.tombstone = store.MarkDeleted(ctx, id)
	}
	p.removed, err = store.Purge(ctx, id, d.Tags...)
	return p, err
}

// unlessDeleted runs a job's step that writes a copy. A purge ends the step and waits for it, so that no file appears after a deletion was reported.
func (ds *deletions) unlessDeleted(ctx context.Context, id string, turn semaphore, step func(context.Context) error) error {
	a := ds.archive
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended, end := context.WithCancel(context.Background())
	defer end()
	a.mu.Lock()
	a.jobs[id].interrupt = func() {
		cancel()
		sleep(ended, patientTimeout/2, nil) // if it hangs, the job deletes what it leaves
	}
	a.mu.Unlock()
	var err error
	if len(a.spool.Deleted(id)) == 0 {
		err = turn.do(ctx, func() error { return step(ctx) })
	}
	if len(a.spool.Deleted(id)) > 0 {
		return errDeleted
	}
	return err
}

func (ds *deletions) interrupt(id string) {
	a := ds.archive
	var interrupt func()
	a.mu.Lock()
	if j := a.jobs[id]; j != nil {
		interrupt = j.interrupt
	}
	a.mu.Unlock()
	if interrupt != nil {
		interrupt()
	}
}
