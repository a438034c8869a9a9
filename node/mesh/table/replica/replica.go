// Package replica is one node's copy of the replicated table (node/mesh/table): records, their merge, and the digest tree by which two copies find
// their differences. Replicas that merge the same records in any order converge.
//
// # Versions
//
// A write gets the time in milliseconds as its version, or the previous version plus one if that is higher. So a write always supersedes what its
// node has seen, and clocks only order concurrent writes. Of equal versions a tombstone wins, and then the higher hash.
//
// A kind may have a [MergeFunc]. If it finds something in the losing record that the winner lacks, the result supersedes both. A node that does not
// know the kind passes the winner on, and the loser's author merges when the winner reaches it.
//
// # Tombstones
//
// A tombstone is a hash of kind and key, and a version. It is never dropped, so a node revives nothing however long it was away.
package replica

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Limits of local writes. Peers' records are accepted up to twice as much, so that full tables converge after a partition.
const (
	MaxRecords = 1_000_000 // including tombstones
	MaxBytes   = 256 << 20
)

// Errors of a change that was refused.
var (
	ErrFull     = fmt.Errorf("the cluster's table is full: it holds %d records, including deleted ones, and %d MiB", MaxRecords, MaxBytes>>20)
	ErrTooLarge = errors.New("the record is too large")
)

// MergeFunc combines two values of one key. It must be deterministic, and return newer if older adds nothing to it.
type MergeFunc func(older, newer []byte) []byte

// Replica is a set of records.
type Replica struct {
	tree   branch
	live   map[string]map[*Record]struct{} // by kind
	merges map[string]MergeFunc
	size   int
}

// New returns an empty replica.
func New() *Replica {
	return &Replica{live: map[string]map[*Record]struct{}{}, merges: map[string]MergeFunc{}}
}

// SetMerge makes a kind merge its values.
func (r *Replica) SetMerge(kind string, merge MergeFunc) { r.merges[kind] = merge }

// Len returns the number of records, including tombstones.
func (r *Replica) Len() int { return r.tree.count }

// Size returns the encoded size of all records.
func (r *Replica) Size() int { return r.size }

// Get returns a record or a tombstone, or nil.
func (r *Replica) Get(id ID) *Record { return r.tree.get(id) }

// All returns all records and tombstones.
func (r *Replica) All() []*Record { return r.tree.collect(make([]*Record, 0, r.Len())) }

// Kind returns the live records of a kind, in no order.
func (r *Replica) Kind(kind string) []*Record { return slices.Collect(maps.Keys(r.live[kind])) }

// Count returns the number of live records of a kind.
func (r *Replica) Count(kind string) int { return len(r.live[kind]) }

// Change is the effect of a write or a merge. New is nil if there was none.
type Change struct{ Old, New *Record }

// Write sets a key's value, or deletes the key if value is empty.
func (r *Replica) Write(now time.Time, kind, key string, value []byte) (Change, error) {
	old, version := r.Get(IDOf(kind, key)), uint64(min(max(now.UnixMilli(), 0), 1<<62))
	if old != nil {
		version = max(version, old.Version+1)
	}
	if merge := r.merges[kind]; merge != nil && old.Live() && len(value) > 0 {
		value = merge(old.Value(), value)
		if bytes.Equal(value, old.Value()) {
			return Change{}, nil
		}
	}
	if max(len(kind), len(key)) > MaxName || len(value) > MaxValue {
		return Change{}, fmt.Errorf("%w: its key has %d bytes and its value %d; want at most %d and %d", ErrTooLarge, len(key), len(value), MaxName, MaxValue)
	}
	return r.replace(old, newRecord(kind, key, version, value), 1)
}

// Merge merges a record of another replica. If the change's New is neither nil nor that record, no other replica has it yet.
func (r *Replica) Merge(remote *Record) (Change, error) {
	old := r.Get(remote.ID)
	winner, loser := remote, old
	if old != nil && !remote.supersedes(old) {
		winner, loser = old, remote
	}
	conflicts := winner.Live() && loser.Live() && winner.hash != loser.hash
	if merge := r.merges[winner.Kind()]; merge != nil && conflicts {
		if value := merge(loser.Value(), winner.Value()); !bytes.Equal(value, winner.Value()) && len(value) <= MaxValue {
			winner = newRecord(winner.Kind(), string(winner.Key()), winner.Version+1, value)
		}
	}
	if winner == old {
		return Change{}, nil
	}
	return r.replace(old, winner, 2)
}

func (r *Replica) replace(old, next *Record, limitFactor int) (Change, error) {
	growth := next.Size() - old.Size()
	tooMany := old == nil && r.Len() >= limitFactor*MaxRecords
	tooLarge := growth > 0 && r.size+growth > limitFactor*MaxBytes
	if tooMany || tooLarge {
		return Change{}, ErrFull
	}
	r.size += growth
	r.tree.replace(old, next, 0)
	if old.Live() {
		delete(r.live[old.Kind()], old)
	}
	switch kind := next.Kind(); {
	case next.Live() && r.live[kind] == nil:
		r.live[kind] = map[*Record]struct{}{next: {}}
	case next.Live():
		r.live[kind][next] = struct{}{}
	}
	return Change{old, next}, nil
}
