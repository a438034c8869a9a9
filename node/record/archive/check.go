package archive

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/archive/storage"
)

const checkTimeout = 10 * time.Second

// Findings are what an operator should know of a store.
type Findings struct {
	storage.Conditions // its Uploads are those that no node continues

	Foreign    map[string]int    // the number of other clusters' recordings, by origin
	Deleting   map[string]string // by ID, why a deletion is not finished
	Unexamined error             // why the contents of the store are not covered
	Unusable   []string          // files in the spool
	LastCut    string            // the last part that a failed write has ended
}

// Check probes the store, and checks the spool. Without a store there is nothing to fail.
func (a *Archive) Check(ctx context.Context) error {
	_, err := probe(ctx, a)
	return err
}

func probe(ctx context.Context, a *Archive) (storage.Conditions, error) {
	if a.store() == nil {
		return storage.Conditions{}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	c, err := useStore(ctx, a, func() (storage.Conditions, error) { return a.store().Check(ctx) })
	return c, cmp.Or(err, a.spool.Ready())
}

// Examine is Check, and also looks through the store.
func (a *Archive) Examine(ctx context.Context) (Findings, error) {
	probed, err := probe(ctx, a)
	f := Findings{Conditions: probed, Deleting: a.deletions.failures(), Foreign: make(map[string]int)}
	if a.store() == nil {
		return f, err
	}
	f.Unusable = a.spool.Unusable()
	_, f.LastCut = a.spool.CutShort()
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	c, examineErr := useStore(ctx, a, func() (storage.Conditions, error) {
		c := probed
		err := a.store().Examine(ctx, &c)
		return c, err
	})
	f.Unexamined = examineErr
	if examineErr != nil {
		return f, err
	}
	s := a.list(ctx, a.cfg.Cluster.Members())
	for _, origin := range s.foreign {
		f.Foreign[origin]++
	}
	c.Uploads = slices.DeleteFunc(c.Uploads, func(u storage.Upload) bool {
		return slices.ContainsFunc(s.copies, func(c reconcile.Copy) bool { return c.Tag == u.Tag && c.State == reconcile.Spooled })
	})
	c.Hidden = slices.DeleteFunc(c.Hidden, func(id string) bool { return f.Deleting[id] != "" })
	f.Conditions = c
	return f, err
}

// reasons returns the first failure of each recording, by ID.
func reasons(unreadable []storage.Unreadable) map[string]string {
	all := make(map[string]string)
	for _, u := range unreadable {
		all[u.ID()] = cmp.Or(all[u.ID()], u.Error())
	}
	return all
}

// noteUnreadable takes the result of a listing of the whole store.
func noteUnreadable(a *Archive, reasons map[string]string) {
	a.mu.Lock()
	more := len(reasons) > a.totals.Unreadable
	a.totals.Unreadable = len(reasons)
	a.mu.Unlock()
	if more {
		a.cfg.Log.Warn("some recordings in the store cannot be read", "recordings", len(reasons), "first", reasons[slices.Min(slices.Collect(maps.Keys(reasons)))])
	}
}
