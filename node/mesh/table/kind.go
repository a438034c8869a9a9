package table

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

// Kind is the records of one type, which are stored as JSON. Get and All skip a value that does not decode as T; Keys lists it.
type Kind[T any] struct {
	table *Table
	name  string
}

// NewKind returns a kind in which the last writer of a key wins.
func NewKind[T any](t *Table, name string) *Kind[T] { return &Kind[T]{t, name} }

// NewMergedKind returns a kind whose values are merged, both by Put and between nodes. It must be called before the table meets a peer. The
// function must be deterministic, return newer if older adds nothing, and not use the table. It may modify its arguments.
func NewMergedKind[T any](t *Table, name string, merge func(older, newer T) T) *Kind[T] {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.replica.SetMerge(name, func(older, newer []byte) []byte {
		var a, b T
		if json.Unmarshal(older, &a) != nil || json.Unmarshal(newer, &b) != nil {
			return newer
		}
		known, _ := json.Marshal(b) // newer without the fields of later releases, which an idle merge must not drop
		merged, err := json.Marshal(merge(a, b))
		if err != nil || slices.Equal(merged, known) {
			return newer
		}
		return merged
	})
	return NewKind[T](t, name)
}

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
func (k *Kind[T]) Delete(key string) error { return k.write(map[string][]byte{key: nil}) }

func (k *Kind[T]) write(values map[string][]byte) error {
	keys, now := slices.Sorted(maps.Keys(values)), time.Now()
	return k.table.commit(func() (changes []replica.Change, refused error) {
		for _, key := range keys {
			c, err := k.table.replica.Write(now, k.name, key, values[key])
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

// Watch has notify called after local and remote changes of the kind, and when the table becomes synced. It runs on the goroutine that made the
// change, so it must not block. It may read the table.
func (k *Kind[T]) Watch(notify func()) { k.WatchKeys(func([]string) { notify() }) }

// WatchKeys is Watch with the keys that have changed.
func (k *Kind[T]) WatchKeys(notify func(keys []string)) {
	k.table.mu.Lock()
	defer k.table.mu.Unlock()
	k.table.watchers = append(k.table.watchers, watcher{k.name, notify})
}
