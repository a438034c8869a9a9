package table

import (
	"bytes"
	"hash/maphash"
	"iter"
	"slices"
	"sync"

	"github.com/google/btree"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

const (
	indexDegree = 32
	// indexBatch is how many entries a search takes under the lock at a time.
	indexBatch = 32
	// pivotSlot stands for [Index].pivot.
	pivotSlot = -1
)

// Index finds the records of a kind by terms that their values yield. It is in memory only, and changes together with the records.
type Index[T any] struct {
	kind  string
	terms func(T) []string
	seed  maphash.Seed

	mu      sync.Mutex // guards the fields below; taken after the table's locks
	entries *btree.BTreeG[indexEntry]
	slots   []*replica.Record
	free    []int32
	pivot   []byte // the key that is searched for
}

// indexEntry has a fixed size and no pointer, so that the garbage collector skips the tree.
type indexEntry struct {
	term uint64 // its hash
	slot int32
}

// NewIndex indexes the records of a kind. The function must be deterministic, and not use the table.
func NewIndex[T any](k *Kind[T], terms func(T) []string) *Index[T] {
	x := &Index[T]{kind: k.name, terms: terms, seed: maphash.MakeSeed()}
	x.entries = btree.NewG(indexDegree, func(a, b indexEntry) bool {
		return a.term < b.term || a.term == b.term && bytes.Compare(x.key(a), x.key(b)) < 0
	})
	k.table.mu.Lock()
	defer k.table.mu.Unlock()
	for _, r := range k.table.replica.Kind(k.name) {
		x.update(replica.Change{New: r})
	}
	k.table.indexes = append(k.table.indexes, x.update)
	return x
}

func (x *Index[T]) key(e indexEntry) []byte {
	if e.slot == pivotSlot {
		return x.pivot
	}
	return x.slots[e.slot].Key()
}

func (x *Index[T]) update(c replica.Change) {
	before, after := x.termsOf(c.Old), x.termsOf(c.New)
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(before) > 0 {
		x.remove(c.Old, before)
	}
	if len(after) > 0 {
		x.add(c.New, after)
	}
}

func (x *Index[T]) termsOf(r *replica.Record) []string {
	if !r.Live() || r.Kind() != x.kind {
		return nil
	}
	if value, ok := decode[T](r); ok {
		return x.terms(value)
	}
	return nil
}

func (x *Index[T]) remove(r *replica.Record, terms []string) {
	x.pivot = r.Key()
	var slot int32
	for _, term := range terms {
		if e, found := x.entries.Delete(indexEntry{maphash.String(x.seed, term), pivotSlot}); found { // a term may be repeated
			slot = e.slot
		}
	}
	x.slots[slot] = nil
	x.free = append(x.free, slot)
	x.pivot = nil
}

func (x *Index[T]) add(r *replica.Record, terms []string) {
	if len(x.free) == 0 {
		x.free = append(x.free, int32(len(x.slots)))
		x.slots = append(x.slots, nil)
	}
	slot := x.free[len(x.free)-1]
	x.slots[slot] = r
	x.free = x.free[:len(x.free)-1]
	for _, term := range terms {
		x.entries.ReplaceOrInsert(indexEntry{maphash.String(x.seed, term), slot})
	}
}

// Find yields the records that have a term, by descending key. It begins below the key before, unless that is "". The cost grows with the number
// of records that the loop takes, not with the size of the table. The loop may write to the table.
func (x *Index[T]) Find(term, before string) iter.Seq2[string, T] {
	return func(yield func(string, T) bool) {
		next := []byte(before)
		if before == "" {
			next = []byte{0xff} // above all UTF-8
		}
		for more := true; more; {
			records := x.batch(maphash.String(x.seed, term), next)
			for _, r := range records {
				next = r.Key()
				if value, ok := decode[T](r); ok && slices.Contains(x.terms(value), term) && !yield(string(next), value) {
					return
				}
			}
			more = len(records) == indexBatch
		}
	}
}

func (x *Index[T]) batch(term uint64, before []byte) (records []*replica.Record) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.pivot = before
	x.entries.DescendLessOrEqual(indexEntry{term, pivotSlot}, func(e indexEntry) bool {
		if e.term == term && !bytes.Equal(x.key(e), before) {
			records = append(records, x.slots[e.slot])
		}
		return e.term == term && len(records) < indexBatch
	})
	return records
}

// Count returns the number of records that have a term, up to limit. It decodes none of them.
func (x *Index[T]) Count(term string, limit int) (n int) {
	hash := maphash.String(x.seed, term)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.pivot = nil
	x.entries.AscendGreaterOrEqual(indexEntry{hash, pivotSlot}, func(e indexEntry) bool {
		if e.term == hash && n < limit {
			n++
		}
		return e.term == hash && n < limit
	})
	return n
}
