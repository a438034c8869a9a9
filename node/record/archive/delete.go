package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
)

// The errors of [Archive.Delete].
var (
	ErrNotFound  = errors.New("there is no such recording")
	ErrRecording = errors.New("the recording has not ended")
)

// Deletion is the outcome of [Archive.Delete].
type Deletion struct {
	Found  bool       // false if only an absent node can have had the recording
	Absent []Absentee // they delete their copies when they are back
}

// Delete deletes a recording at all nodes.
func (a *Archive) Delete(ctx context.Context, id string) (Deletion, error) {
	if !catalog.ValidID(id) {
		return Deletion{}, ErrNotFound
	}
	s, err := a.find(ctx, id)
	if err != nil {
		return Deletion{}, err
	}
	return a.delete(ctx, id, s)
}

func (a *Archive) delete(ctx context.Context, id string, s survey) (Deletion, error) {
	found := len(s.copies)+len(s.withheld) > 0
	switch {
	case s.writing:
		return Deletion{}, ErrRecording
	case !found && len(s.absent) == 0:
		return Deletion{}, ErrNotFound
	}
	// Once begun, it is not left half done because the operator has hung up.
	done := a.askAll(context.WithoutCancel(ctx), a.cfg.Cluster.Members(), task{Op: opDelete, ID: id}, nil)
	a.sweeps.repeat(done.silent(a.cfg.Self))
	if found && !s.deleted[id] {
		a.mu.Lock()
		a.totals.Deleted++
		a.mu.Unlock()
		a.cfg.Log.Info("deleted a recording", "recording", id)
		e := Entry{ID: id}
		if len(s.copies) > 0 {
			e = a.describe(s.copies)
		}
		if a.cfg.OnDeleted != nil {
			a.cfg.OnDeleted(e)
		}
	}
	return Deletion{Found: found, Absent: done.absent}, nil
}

// purge deletes what this node has of a recording, except a part that is being written.
func (a *Archive) purge(ctx context.Context, id string) error {
	defer a.locator.forget(id)
	defer a.descriptions.forget(id)
	if a.store() == nil {
		return nil
	}
	// The files go even if there is no room for a tombstone, because deleting is how an operator makes room. The job tries the tombstones again.
	errs := []error{a.spool.MarkDeleted(id)}
	a.exports.remove(id)
	copies := a.spool.Copies(id)
	for _, c := range copies {
		if c.State != reconcile.Writing {
			errs = append(errs, a.spool.Remove(c.Record))
		}
	}
	_, err := useStore(ctx, a, func() (none struct{}, err error) {
		index, err := a.store().Index(ctx, id)
		if err == nil && index.Len()+len(copies) > 0 {
			err = a.store().MarkDeleted(ctx, id)
		}
		return none, errors.Join(err, a.store().Remove(ctx, id, ""))
	})
	return errors.Join(append(errs, err)...)
}

// completeDeletion removes the copies of a deleted recording, here and at the peers that have missed the deletion.
func (a *Archive) completeDeletion(id string, s survey) error {
	holders := s.withheld[id]
	for _, c := range s.copies {
		if c.Holder != a.self {
			holders = append(holders, identity.Name(c.Holder))
		}
	}
	a.sweeps.repeat(a.askAll(a.alive, a.membersNamed(holders...), task{Op: opDelete, ID: id}, nil).silent(a.cfg.Self))
	ctx, cancel := context.WithTimeout(a.alive, patientTimeout)
	defer cancel()
	if err := a.purge(ctx, id); err != nil {
		return fmt.Errorf("delete a recording: %w", err)
	}
	return nil
}

// limitsInterval lets a recording outlive MaxAge by a tenth, and by ten minutes at most.
func (s Settings) limitsInterval() time.Duration {
	const longest = 10 * time.Minute
	if s.MaxAge == 0 {
		return longest
	}
	return min(max(s.MaxAge/10, time.Second), longest)
}

// applyLimits deletes the recordings in this node's store that are over a limit.
func (a *Archive) applyLimits(ctx context.Context) {
	current := a.state.Load()
	if current.Store == (Location{}) || current.MaxAge == 0 && current.MaxBytes == 0 {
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
	records := make([]catalog.Record, len(held.Copies))
	for i, c := range held.Copies {
		records[i] = c.Record
	}
	for _, id := range (catalog.Limits{MaxAge: current.MaxAge, MaxBytes: current.MaxBytes}).Exceeded(time.Now(), records) {
		s, err := a.find(ctx, id)
		if err != nil || a.state.Load() != current { // new settings may keep the recording
			return
		}
		// A fragment or a duplicate in this store is no reason to delete the whole recording from another.
		best, _, ok := reconcile.Best(s.copies)
		if ok && !slices.ContainsFunc(records, func(r catalog.Record) bool { return r.Tag == best.Tag }) {
			a.wake(id)
			continue
		}
		_, _ = a.delete(ctx, id, s) // fails if it still goes on, or if another node was quicker
	}
}
