// Package replica is one node's copy of the replicated table (node/mesh/table): records, their merge, and the digest
// tree by which two copies find their differences. Replicas that merge the same records in any order converge.
//
// # Versions
//
// A write gets the time in milliseconds as its version, or the previous version plus one if that is higher. So a write
// always supersedes what its node has seen, and clocks only order concurrent writes. Of equal versions a tombstone
// wins, and then the higher hash.
//
// A kind may have a [MergeFunc]. If it finds something in the losing record that the winner lacks, the result
// supersedes both. A node that does not know the kind passes the winner on, and the loser's author merges when the
// winner reaches it.
//
// # Deletion
//
// A tombstone is a hash of kind and key, and a version. It is dropped after [Horizon], so it suits only records whose
// return does no harm.
//
// A record of a final kind never returns. The replica that creates it gives it a dot: its own random origin, and the
// next serial number. A key that several replicas create at once has all their dots. Its deletion is a value that wins
// over every other:
//
//	{"@":"K3XW7QJ2AB5D.1z","n":"board"}
//	{"@":"K3XW7QJ2AB5D.1z","x":true}
//
// After the horizon, the dots of a deletion move into a range tombstone, which is a record like any other, and every
// replica drops the deletion. Ranges grow together, so there is about one for each origin and each surviving record.
// A replica that meets a record with such a dot, after any time, deletes it anew. Nothing is inferred from a clock or
// from the absence of a record, so a write that has stayed at one node for years is not lost either.
//
// The deletion of a record that was created without a dot stays.
package replica

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// ErrTooLarge is why a write is refused for the size of its key or value.
var ErrTooLarge = errors.New("the record is too large")

// MergeFunc combines two values of one key. It must be deterministic, and return newer if older adds nothing to it.
type MergeFunc func(older, newer []byte) []byte

// Rules are what a replica knows of a kind. All are optional.
type Rules struct {
	Budget int // stored bytes
	Merge  MergeFunc
	// Final says that values are JSON objects, and that {"x":true} deletes a key for good.
	Final bool
	// IsExpired reports whether a value has been of no use since a time.
	IsExpired func(value []byte, before time.Time) bool
}

// Replica is a set of records.
type Replica struct {
	tree  branch
	live  map[string]map[*Record]struct{} // by kind, without deletions
	rules map[string]Rules
	size  int
	used  map[string]int // by budget

	nextDot dot
	dropped map[string]ranges // the range tombstones, by key
	horizon time.Time
	isDirty bool // the horizon or a range tombstone has changed since the last pruning
}

// New returns an empty replica. No other replica, past or future, may have the same origin.
func New(origin string) *Replica {
	return &Replica{
		live:    map[string]map[*Record]struct{}{},
		rules:   map[string]Rules{rangesKind: {Merge: mergeRanges}, Deleted: {Budget: deletedBudget}},
		used:    map[string]int{},
		nextDot: dot{origin: origin},
		dropped: map[string]ranges{},
	}
}

// Define sets the rules of a kind.
func (r *Replica) Define(kind string, rules Rules) { r.rules[kind] = rules }

// Len returns the number of records, including deleted ones.
func (r *Replica) Len() int { return r.tree.count }

// Size returns the encoded size of all records.
func (r *Replica) Size() int { return r.size }

// Get returns a record or a tombstone, or nil.
func (r *Replica) Get(id ID) *Record { return r.tree.get(id) }

// All returns all records and tombstones.
func (r *Replica) All() []*Record { return r.tree.collect(make([]*Record, 0, r.Len())) }

// Kind returns the records of a kind that are not deleted, in no order.
func (r *Replica) Kind(kind string) []*Record { return slices.Collect(maps.Keys(r.live[kind])) }

// Count returns the number of records of a kind that are not deleted.
func (r *Replica) Count(kind string) int { return len(r.live[kind]) }

// Change is the effect of a write, a merge or a pruning. Both are nil if there was none, and New alone for a record
// that was dropped.
type Change struct{ Old, New *Record }

// Load adds a record from the replica's own log, in which a later one replaces an earlier one.
func (r *Replica) Load(record *Record) { r.replace(r.Get(record.ID), record) }

// Write sets a key's value, or a tombstone if value is empty.
func (r *Replica) Write(now time.Time, priority Priority, kind, key string, value []byte) (Change, error) {
	old, rules := r.Get(IDOf(kind, key)), r.rules[kind]
	if rules.Final && len(value) == 0 {
		value = []byte(deletion)
	}
	isCreation := rules.Final && !old.Live()
	switch {
	case isCreation:
		value = withDots(value, []string{r.nextDot.String()})
	case rules.merges() && old.Live() && len(value) > 0:
		value = rules.merge(old.Value(), value)
		if bytes.Equal(value, old.Value()) {
			return Change{}, nil
		}
	}
	if max(len(kind), len(key)) > MaxName || len(value) > MaxValue {
		return Change{}, fmt.Errorf("%w: its key has %d bytes and its value %d; want at most %d and %d",
			ErrTooLarge, len(key), len(value), MaxName, MaxValue)
	}
	next := newRecord(kind, key, versionAfter(now, old), value)
	if err := r.admit(priority, old, next); err != nil {
		return Change{}, err
	}
	if isCreation {
		r.nextDot.serial++
	}
	return r.replace(old, next), nil
}

func versionAfter(now time.Time, old *Record) uint64 {
	version := uint64(min(max(now.UnixMilli(), 0), 1<<62))
	if old != nil {
		return max(version, old.Version+1)
	}
	return version
}

// Merge merges a record of another replica. If the change's New is neither nil nor that record, no other replica has it
// yet.
func (r *Replica) Merge(now time.Time, remote *Record) (Change, error) {
	old := r.Get(remote.ID)
	if old == nil && r.isObsolete(remote) {
		return Change{}, nil
	}
	winner, loser := remote, old
	if old != nil && !remote.supersedes(old) {
		winner, loser = old, remote
	}
	conflicts := winner.Live() && loser.Live() && winner.hash != loser.hash
	if rules := r.rules[winner.Kind()]; rules.merges() && conflicts {
		value := rules.merge(loser.Value(), winner.Value())
		if !bytes.Equal(value, winner.Value()) && len(value) <= MaxValue {
			winner = newRecord(winner.Kind(), string(winner.Key()), winner.Version+1, value)
		}
	}
	if winner == old {
		return Change{}, nil
	}
	if err := r.admit(Operator, old, winner); err != nil {
		return Change{}, err
	}
	if r.isRevived(winner) {
		winner = r.deleteAnew(now, winner)
	}
	return r.replace(old, winner), nil
}

func (k Rules) merges() bool { return k.Merge != nil || k.Final }

func (k Rules) merge(older, newer []byte) []byte {
	if !k.Final {
		return k.Merge(older, newer)
	}
	dots := slices.Concat(dotsOf(older), dotsOf(newer))
	switch {
	case isDeletion(older), isDeletion(newer):
		return withDots([]byte(deletion), dots)
	case k.Merge == nil:
		return withDots(newer, dots)
	}
	return withDots(k.Merge(older, newer), dots)
}

// replace adds a record if old is nil, and drops one if next is.
func (r *Replica) replace(old, next *Record) Change {
	r.size += next.Size() - old.Size()
	r.tree.replace(old, next, 0)
	if old != nil {
		r.used[old.Budget()] -= old.Size()
		delete(r.live[old.Kind()], old)
	}
	if next == nil {
		return Change{Old: old}
	}
	r.used[next.Budget()] += next.Size()
	switch kind := next.Kind(); {
	case kind == rangesKind:
		r.noteRanges(next)
	case !next.Live(), isDeletion(next.Value()):
	case r.live[kind] == nil:
		r.live[kind] = map[*Record]struct{}{next: {}}
	default:
		r.live[kind][next] = struct{}{}
	}
	return Change{old, next}
}
