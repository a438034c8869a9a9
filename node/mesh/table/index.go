package table

import (
	"hash/maphash"
	"iter"
	"slices"

	"github.com/google/btree"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

const (
	indexDegree = 32
	// indexBatch is how many entries a search takes under the lock at a time.
	indexBatch = 32
)

// Index finds the records of a kind by terms that their values yield. It is in memory only, and changes together with the records.
type Index[T any] struct {
	kind    *Kind[T]
	terms   func(T) []string
	seed    maphash.Seed
	entries *btree.BTreeG[indexEntry] // guarded by the table's mu
}

// indexEntry holds a hash of the term, so that it takes 16 bytes whatever the term's length.
type indexEntry struct {
	term   uint64
	record *replica.Record
}

// NewIndex indexes the records of a kind. The function must be deterministic, and not use the table.
func NewIndex[T any](k *Kind[T], terms func(T) []string) *Index[T] {
	less := func(a, b indexEntry) bool { return a.term < b.term || a.term == b.term && a.record.Key < b.record.Key }
	x := &Index[T]{kind: k, terms: terms, seed: maphash.MakeSeed(), entries: btree.NewG(indexDegree, less)}
	k.table.mu.Lock()
	defer k.table.mu.Unlock()
	for _, r := range k.table.replica.Kind(k.name) {
		x.update(replica.Change{New: r})
	}
	k.table.indexes = append(k.table.indexes, x.update)
	return x
}

func (x *Index[T]) update(c replica.Change) {
	x.each(c.Old, x.entries.Delete)
	x.each(c.New, x.entries.ReplaceOrInsert)
}

func (x *Index[T]) each(r *replica.Record, apply func(indexEntry) (indexEntry, bool)) {
	if !r.Live() || r.Kind != x.kind.name {
		return
	}
	if value, ok := decode[T](r); ok {
		for _, term := range x.terms(value) {
			apply(indexEntry{maphash.String(x.seed, term), r})
		}
	}
}

// Find yields the records that have a term, by descending key. It begins below the key before, unless that is "". The cost grows with the number
// of records that the loop takes, not with the size of the table. The loop may write to the table.
func (x *Index[T]) Find(term, before string) iter.Seq2[string, T] {
	return func(yield func(string, T) bool) {
		for next, more := before, true; more; {
			records := x.batch(maphash.String(x.seed, term), next)
			for _, r := range records {
				if value, ok := decode[T](r); ok && slices.Contains(x.terms(value), term) && !yield(r.Key, value) {
					return
				}
				next = r.Key
			}
			more = len(records) == indexBatch && next != ""
		}
	}
}

func (x *Index[T]) batch(term uint64, before string) (records []*replica.Record) {
	pivot := &replica.Record{Key: before}
	if before == "" {
		pivot.Key = "\xff" // above all UTF-8
	}
	x.kind.table.mu.RLock()
	defer x.kind.table.mu.RUnlock()
	x.entries.DescendLessOrEqual(indexEntry{term, pivot}, func(e indexEntry) bool {
		if e.term == term && e.record.Key != pivot.Key {
			records = append(records, e.record)
		}
		return e.term == term && len(records) < indexBatch
	})
	return records
}

// Count returns the number of records that have a term, up to limit. It decodes none of them.
func (x *Index[T]) Count(term string, limit int) (n int) {
	hash := maphash.String(x.seed, term)
	x.kind.table.mu.RLock()
	defer x.kind.table.mu.RUnlock()
	x.entries.AscendGreaterOrEqual(indexEntry{hash, &replica.Record{}}, func(e indexEntry) bool {
		if e.term == hash && n < limit {
			n++
		}
		return e.term == hash && n < limit
	})
	return n
}
