package table

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

// Priority says which reserves a write may use, in the table and on the disk.
type Priority = replica.Priority

// The priorities. Only an ordinary write is refused for the budget of its kind, or for a full disk.
const (
	Ordinary   = replica.Ordinary
	Withdrawal = replica.Withdrawal // a user withdraws a right
	Operator   = replica.Operator
)

// Usage is the state of a budget.
type Usage = replica.Usage

const (
	defaultBudget = 8 << 20
	// recordOverhead is more than frame, header and dot add to a record.
	recordOverhead = 128
)

// Spec defines a kind. Only Name is required. The functions must be deterministic, and not use the table.
type Spec[T any] struct {
	Name     string
	Budget   int      // stored bytes
	Priority Priority // of writes, unless [Kind.With] gives another
	// Merge combines values, both in Put and between nodes. It must return newer if older adds nothing, and may modify
	// its arguments. Without it the last writer wins.
	Merge func(older, newer T) T
	// Final says that T is a struct, that keys are never reused, and that the value {"x":true} deletes a key for good.
	// Only Get returns that value, until [replica.Horizon] has passed.
	Final bool
	// IsExpired reports whether a value has been of no use since a time, so that its record can be dropped.
	IsExpired func(value T, before time.Time) bool
}

// Kind is the records of one type, which are stored as JSON. Get and All skip a value that does not decode as T; Keys lists it.
type Kind[T any] struct {
	table    *Table
	name     string
	priority Priority
}

// Define returns a kind. One that is merged or final must be defined before the table meets a peer.
func Define[T any](t *Table, spec Spec[T]) *Kind[T] {
	rules := replica.Rules{Budget: cmp.Or(spec.Budget, defaultBudget), Final: spec.Final}
	if spec.Merge != nil {
		rules.Merge = spec.merge
	}
	if spec.IsExpired != nil {
		rules.IsExpired = spec.isExpired
	}
	t.writing.Lock()
	defer t.writing.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.replica.Define(spec.Name, rules)
	return &Kind[T]{t, spec.Name, spec.Priority}
}

func (s Spec[T]) merge(older, newer []byte) []byte {
	var a, b T
	if json.Unmarshal(older, &a) != nil || json.Unmarshal(newer, &b) != nil {
		return newer
	}
	known, _ := json.Marshal(b) // newer without the fields of later releases, which an idle merge must not drop
	merged, err := json.Marshal(s.Merge(a, b))
	if err != nil || slices.Equal(merged, known) {
		return newer
	}
	return merged
}

func (s Spec[T]) isExpired(encoded []byte, before time.Time) bool {
	var value T
	return json.Unmarshal(encoded, &value) == nil && s.IsExpired(value, before)
}

// With returns the kind with another priority for its writes.
func (k *Kind[T]) With(priority Priority) *Kind[T] { return &Kind[T]{k.table, k.name, priority} }

// Usage returns the state of the kind's budget.
func (k *Kind[T]) Usage() Usage { return k.table.Status().Usage[k.name] }

// Get returns the value of a key.
func (k *Kind[T]) Get(key string) (T, bool) {
	k.table.mu.RLock()
	r := k.table.replica.Get(replica.IDOf(k.name, key))
	k.table.mu.RUnlock()
	return decode[T](r)
}

func decode[T any](r *replica.Record) (T, bool) {
	var value, zero T
	if !r.Live() || json.Unmarshal(r.Value(), &value) != nil {
		return zero, false
	}
	return value, true
}

// All yields a snapshot of the records in the order of their keys. The loop may write to the table.
func (k *Kind[T]) All() iter.Seq2[string, T] {
	return func(yield func(string, T) bool) {
		for _, r := range k.records() {
			if value, ok := decode[T](r); ok && !yield(string(r.Key()), value) {
				return
			}
		}
	}
}

// Len returns the number of records.
func (k *Kind[T]) Len() int {
	k.table.mu.RLock()
	defer k.table.mu.RUnlock()
	return k.table.replica.Count(k.name)
}

// Keys returns the keys in order.
func (k *Kind[T]) Keys() (keys []string) {
	for _, r := range k.records() {
		keys = append(keys, string(r.Key()))
	}
	return keys
}

func (k *Kind[T]) records() []*replica.Record {
	k.table.mu.RLock()
	records := k.table.replica.Kind(k.name)
	k.table.mu.RUnlock()
	slices.SortFunc(records, func(a, b *replica.Record) int { return bytes.Compare(a.Key(), b.Key()) })
	return records
}

// Put sets the value of a key, and returns when it is on this node's disk. After any error but [ErrNotDurable] nothing has changed.
func (k *Kind[T]) Put(key string, value T) error { return k.PutAll(map[string]T{key: value}) }

// PutAll is Put for many keys with one fsync. It is no transaction: a refused record does not stop the others.
func (k *Kind[T]) PutAll(values map[string]T) (err error) {
	encoded := make(map[string][]byte, len(values))
	for key, value := range values {
		if encoded[key], err = json.Marshal(value); err != nil {
			return fmt.Errorf("encode a record of kind %s: %w", k.name, err)
		}
	}
	return k.write(encoded)
}

// Delete replaces a key with a tombstone, also if this node has not seen the key. It returns as Put does.
// Unless the kind is final, a node that was away for longer than [replica.Horizon] brings the key back.
func (k *Kind[T]) Delete(key string) error { return k.write(map[string][]byte{key: nil}) }

func (k *Kind[T]) write(values map[string][]byte) error {
	keys, now := slices.Sorted(maps.Keys(values)), time.Now()
	if len(keys) == 0 {
		return nil
	}
	r := request{priority: k.priority}
	for _, key := range keys {
		r.ids = append(r.ids, replica.IDOf(k.name, key))
		r.size += recordOverhead + len(key) + len(values[key])
	}
	return k.table.commit(r, func() (changes []replica.Change, refused error) {
		for _, key := range keys {
			c, err := k.table.replica.Write(now, k.priority, k.name, key, values[key])
			if err != nil {
				refused = fmt.Errorf("write a record of kind %s: %w", k.name, err)
			}
			if c.New != nil {
				changes = append(changes, c)
				k.table.announce(c.New.ID)
			}
		}
		return changes, refused
	})
}

// Watch has notify called after local and remote changes of the kind, and when the table becomes synced, partial or whole. It runs on the goroutine that made the
// change, so it must not block. It may read the table.
func (k *Kind[T]) Watch(notify func()) { k.WatchKeys(func([]string) { notify() }) }

// WatchKeys is Watch with the keys that have changed.
func (k *Kind[T]) WatchKeys(notify func(keys []string)) {
	k.table.mu.Lock()
	defer k.table.mu.Unlock()
	k.table.watchers = append(k.table.watchers, watcher{k.name, notify})
}
