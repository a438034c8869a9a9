// Package people keeps a [profile.Record] of the users of directories, providers and token issuers in the cluster's
// table, under a hash of their key, so that every node can judge a person who is not connected.
//
// One node at a time goes through all records (round.go). It has the directory's users checked, and forgets those who
// have been away for a year and hold nothing. Departures stay.
package people

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/login/people/profile"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const (
	maxPending   = 200_000
	maxNamesakes = 100
	savePause    = 100 * time.Millisecond
)

// Config connects [Records] to their node.
type Config struct {
	Table  *table.Table
	Expiry *expiry.Guard
	Node   string
	// IsCurrent reports whether the node knows enough of the cluster's changes to write unasked.
	IsCurrent func() bool
	// Holds reports whether a room or a recording may name the person with a key and these handles.
	Holds func(key string, handles []string) bool
	Log   *slog.Logger
}

// Records are a node's view of the people. They are safe for concurrent use.
type Records struct {
	cfg      Config
	records  *table.Kind[profile.Record]
	handles  *table.Index[profile.Record]
	leases   *table.Kind[lease]
	due      chan struct{} // there is something pending
	warnings rate.Sometimes

	mu      sync.Mutex
	pending map[string]profile.Record // in effect here, and not in the table yet
}

// Open returns the people in a table, which must not have met a peer yet.
func Open(cfg Config) *Records {
	records := table.Define(cfg.Table, table.Spec[profile.Record]{
		Name: "person", Budget: 64 << 20, Merge: profile.Merge, IsExpired: profile.Record.IsExpired,
	})
	return &Records{
		cfg: cfg, records: records, due: make(chan struct{}, 1), pending: map[string]profile.Record{},
		handles:  table.NewIndex(records, func(r profile.Record) []string { return r.Person.Handles() }),
		leases:   table.Define(cfg.Table, leaseSpec),
		warnings: rate.Sometimes{Interval: time.Minute},
	}
}

func idOf(key string) string {
	sum := sha256.Sum256([]byte(rights.Fold(key)))
	return hex.EncodeToString(sum[:16])
}

// Get returns the record of a key. It never blocks.
func (r *Records) Get(key string) profile.Record {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.get(idOf(key))
}

func (r *Records) get(id string) profile.Record {
	stored, _ := r.records.Get(id)
	pending, isPending := r.pending[id]
	if isPending {
		return profile.Merge(stored, pending)
	}
	return stored
}

// Find returns the keys of the people with a handle. It never blocks.
func (r *Records) Find(handle string) (keys []string) {
	for _, record := range r.handles.Find(handle, "") {
		keys = append(keys, record.Key)
		if len(keys) == maxNamesakes {
			break
		}
	}
	return keys
}

// Note changes a record at this node at once, and in the table soon. It never blocks.
func (r *Records) Note(key string, edit func(profile.Record) profile.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id := idOf(key)
	old := r.get(id)
	next := edit(old)
	if profile.Compare(old, next) == 0 || len(r.pending) >= maxPending {
		return
	}
	r.pending[id] = next
	select {
	case r.due <- struct{}{}:
	default:
	}
}

// Put merges a record into the table, and waits for the disk.
func (r *Records) Put(key string, record profile.Record) error {
	return r.write(map[string]profile.Record{idOf(key): record})
}

// write lets only newcomers fail for the budget, because every other change may withdraw a right.
func (r *Records) write(records map[string]profile.Record) error {
	groups := map[table.Priority]map[string]profile.Record{table.Ordinary: {}, table.Withdrawal: {}, table.Operator: {}}
	for id, record := range records {
		stored, exists := r.records.Get(id)
		switch {
		case record.Tenure > stored.Tenure:
			groups[table.Operator][id] = record
		case exists:
			groups[table.Withdrawal][id] = record
		default:
			groups[table.Ordinary][id] = record
		}
	}
	var err error
	for priority, group := range groups {
		err = errors.Join(err, r.records.With(priority).PutAll(group))
	}
	if err != nil {
		r.warnings.Do(func() { r.cfg.Log.Warn("cannot record what is known of a user", "error", err) })
		return fmt.Errorf("record a person: %w", err)
	}
	return nil
}

func (r *Records) save() {
	r.mu.Lock()
	batch := maps.Clone(r.pending)
	r.mu.Unlock()
	_ = r.write(batch) // logged; the next use or check of the person notes it again
	for id, saved := range batch {
		r.mu.Lock()
		if profile.Compare(r.pending[id], saved) == 0 {
			delete(r.pending, id)
		}
		r.mu.Unlock()
	}
}

// Watch calls changed, which must not block, when more than the last use of a record has changed at any node.
func (r *Records) Watch(changed func(key string)) {
	var mu sync.Mutex
	versions := map[string]int64{}
	for id, record := range r.records.All() {
		versions[id] = record.Version
	}
	r.records.WatchKeys(func(ids []string) {
		mu.Lock()
		defer mu.Unlock()
		for _, id := range ids {
			record, _ := r.records.Get(id)
			if record.Version != versions[id] {
				changed(record.Key)
			}
			versions[id] = record.Version
			if record.Key == "" {
				delete(versions, id)
			}
		}
	})
}

// Run saves what has been noted until ctx ends.
func (r *Records) Run(ctx context.Context) {
	defer r.save()
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.due:
			r.save()
			sleep(ctx, savePause)
		}
	}
}

// sleep returns false if ctx has ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
