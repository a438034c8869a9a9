package storage

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/data/checksum"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

// recordTimeout keeps a record that hangs from using up the time of a listing.
const recordTimeout = 6 * time.Second

// Unreadable is a file of a copy, or the folder of a recording, that cannot be read.
type Unreadable struct {
	Key string
	Err error
}

// ID returns that of the recording.
func (u Unreadable) ID() string {
	id, _, _ := strings.Cut(u.Key, "/")
	return id
}

// Passing reports whether the store has failed rather than the file.
func (u Unreadable) Passing() bool { return passing(u.Err) }

func (u Unreadable) Error() string { return u.Key + ": " + u.Err.Error() }

// Index names the copies in a store.
type Index struct {
	keys       []string // of their records, sorted
	unreadable []Unreadable
	whole      bool
}

// Len returns the number of copies.
func (x Index) Len() int { return len(x.keys) }

// Digest is equal for stores with the same copies.
func (x Index) Digest() string {
	names := slices.Clip(x.keys)
	for _, u := range x.unreadable {
		names = append(names, u.Key)
	}
	sum := sha256.Sum256([]byte(strings.Join(names, "\n")))
	return hex.EncodeToString(sum[:16])
}

// Index finds the copies of one recording, or of all for "".
func (s *Store) Index(ctx context.Context, id string) (Index, error) { return s.index(ctx, id, true) }

// Remains is Index with the records whose video is gone, as after a deletion that was cut short.
func (s *Store) Remains(ctx context.Context, id string) (Index, error) {
	return s.index(ctx, id, false)
}

func (s *Store) index(ctx context.Context, id string, needsVideo bool) (Index, error) {
	keys, unreadable, err := s.backend.keys(ctx, id)
	if err != nil {
		return Index{}, fmt.Errorf("list %s: %w", s, err)
	}
	slices.Sort(keys)
	index := Index{whole: id == "", unreadable: unreadable}
	for _, k := range keys {
		if id, tag, kind, ok := parseKey(k); ok && kind == catalog.Description {
			if _, found := slices.BinarySearch(keys, key(id, tag, catalog.Video)); found || !needsVideo {
				index.keys = append(index.keys, k)
			}
		}
	}
	return index, nil
}

// Records returns the records of the copies. Each is read from the store only once while its copy is listed. It fails only if ctx ends.
func (s *Store) Records(ctx context.Context, index Index) ([]catalog.Record, []Unreadable, error) {
	s.mu.Lock()
	known := s.known
	s.mu.Unlock()
	var records []catalog.Record
	var missing []string
	for _, name := range index.keys {
		if r, cached := known[name]; cached {
			records = append(records, r)
		} else {
			missing = append(missing, name)
		}
	}
	fresh, unreadable := s.readRecords(ctx, missing)
	records = append(records, fresh...)
	if index.whole { // also after a failure, so that the next listing has less to read
		known = make(map[string]catalog.Record, len(records))
		for _, r := range records {
			known[key(r.ID, r.Tag, catalog.Description)] = r
		}
		s.mu.Lock()
		s.known = known
		s.mu.Unlock()
	}
	if err := ctx.Err(); err != nil {
		return nil, nil, fmt.Errorf("read from %s: %w", s, err)
	}
	return records, append(unreadable, index.unreadable...), nil
}

// readRecords leaves out those that are gone, and those that ctx left no time for.
func (s *Store) readRecords(ctx context.Context, keys []string) (records []catalog.Record, unreadable []Unreadable) {
	read, errs := make([]catalog.Record, len(keys)), make([]error, len(keys))
	inParallel(len(keys), func(i int) {
		if ctx.Err() != nil {
			return
		}
		if r, err := s.record(ctx, keys[i]); ctx.Err() == nil {
			read[i], errs[i] = r, err
		}
	})
	for i, err := range errs {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			unreadable = append(unreadable, Unreadable{keys[i], err})
		}
	}
	return slices.DeleteFunc(read, func(r catalog.Record) bool { return !r.Valid() }), unreadable
}

func (s *Store) record(ctx context.Context, name string) (catalog.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	content, err := s.read(ctx, name)
	if err != nil {
		return catalog.Record{}, err
	}
	var r catalog.Record
	switch err := checksum.Unmarshal(content, &r); {
	case r.Version > catalog.Shielded:
		return catalog.Record{}, errors.New("it is the record of a later release")
	case err != nil, !r.Valid(), key(r.ID, r.Tag, catalog.Description) != name:
		return catalog.Record{}, errors.New("it is damaged, or is not the record of this copy")
	}
	return r, nil
}

// inParallel calls f for 0 to n-1. A call that hangs holds up no other.
func inParallel(n int, f func(i int)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(parallelReads, n) {
		workers.Go(func() {
			for i := next.Add(1); i <= int64(n); i = next.Add(1) {
				f(int(i) - 1)
			}
		})
	}
	workers.Wait()
}
