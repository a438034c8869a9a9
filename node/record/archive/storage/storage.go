// Package storage keeps finished recordings in the operator's folder or S3 bucket, which several nodes may share.
//
// # Format
//
// Below the folder, or the bucket's prefix:
//
//	<id>/<tag>.webm    the video
//	<id>/<tag>.jsonl   its timeline
//	<id>/<tag>.vtt     the speakers, as WebVTT chapters
//	<id>/<tag>.json    its catalog.Record, written last
//	.deleted/<id>      empty; the recording was deleted and must not be stored again
//	.revoked/<holder>  empty; the links of that holder were revoked
//
// A copy exists once both its record and its video do. Files are never changed: a better copy gets a new tag, and the old one is removed afterwards,
// so nodes need no locks. Anything with another name is neither listed nor deleted, and a copy whose record this release cannot read is not listed.
package storage

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

const (
	tombstones     = ".deleted/"
	revocations    = ".revoked/"
	maxRecordBytes = 1 << 20
	parallelReads  = 16
)

// backend holds files by keys of the form <folder>/<name>. A missing file is fs.ErrNotExist, except to remove.
type backend interface {
	put(ctx context.Context, key string, content io.Reader, size int64) error
	get(ctx context.Context, key string, offset int64) (io.ReadCloser, error)
	remove(ctx context.Context, key string) error
	// keys returns the keys of one recording, or of all for "". It may return others too.
	keys(ctx context.Context, id string) ([]string, error)
	close()
}

// Store is a folder or a bucket. It is safe for concurrent use.
type Store struct {
	backend backend
	name    string

	mu    sync.Mutex
	known map[string]catalog.Record // the records of the last listing, which cannot have changed
}

// String names the store for the operator.
func (s *Store) String() string { return s.name }

// Close closes idle connections.
func (s *Store) Close() { s.backend.close() }

func key(id, tag string, kind catalog.Kind) string { return id + "/" + tag + string(kind) }

// parseKey reports whether a key is that of a copy's file.
func parseKey(key string) (id, tag string, kind catalog.Kind, ok bool) {
	id, name, _ := strings.Cut(key, "/")
	kind = catalog.Kind(path.Ext(name))
	tag = strings.TrimSuffix(name, string(kind))
	known := slices.Contains([]catalog.Kind{catalog.Video, catalog.Timeline, catalog.Chapters, catalog.Description, partial}, kind)
	if kind == partial {
		tag = strings.TrimSuffix(tag, path.Ext(tag))
	}
	return id, tag, kind, known && catalog.ValidID(id) && catalog.ValidTag(tag)
}

// Put stores a copy. It may be repeated after a failure.
func (s *Store) Put(ctx context.Context, r catalog.Record, video, timeline *os.File, chapters []byte) error {
	description, err := json.Marshal(r)
	if err != nil {
		return err
	}
	for _, file := range []struct {
		kind    catalog.Kind
		content io.Reader
		size    int64
	}{
		{catalog.Video, video, r.Bytes},
		{catalog.Timeline, timeline, r.TimelineBytes},
		{catalog.Chapters, bytes.NewReader(chapters), int64(len(chapters))},
		{catalog.Description, bytes.NewReader(description), int64(len(description))},
	} {
		if err := s.backend.put(ctx, key(r.ID, r.Tag, file.kind), file.content, file.size); err != nil {
			return fmt.Errorf("write to %s: %w", s, err)
		}
	}
	return nil
}

// Open reads a file of a copy from an offset on. The reader of a folder is an *os.File.
func (s *Store) Open(ctx context.Context, id, tag string, kind catalog.Kind, offset int64) (io.ReadCloser, error) {
	r, err := s.backend.get(ctx, key(id, tag, kind), offset)
	if err != nil {
		return nil, fmt.Errorf("read from %s: %w", s, err)
	}
	return r, nil
}

// Index names the copies in a store.
type Index struct {
	keys  []string // of their records, sorted
	whole bool
}

// Len returns the number of copies.
func (x Index) Len() int { return len(x.keys) }

// Digest is equal for stores with the same copies.
func (x Index) Digest() string {
	sum := sha256.Sum256([]byte(strings.Join(x.keys, "\n")))
	return hex.EncodeToString(sum[:16])
}

// Index finds the copies of one recording, or of all for "".
func (s *Store) Index(ctx context.Context, id string) (Index, error) {
	keys, err := s.backend.keys(ctx, id)
	if err != nil {
		return Index{}, fmt.Errorf("list %s: %w", s, err)
	}
	slices.Sort(keys)
	index := Index{whole: id == ""}
	for _, k := range keys {
		if id, tag, kind, ok := parseKey(k); ok && kind == catalog.Description {
			if _, found := slices.BinarySearch(keys, key(id, tag, catalog.Video)); found {
				index.keys = append(index.keys, k)
			}
		}
	}
	return index, nil
}

// Records returns the records of the copies. Each is read from the store only once while its copy is listed.
func (s *Store) Records(ctx context.Context, index Index) ([]catalog.Record, error) {
	s.mu.Lock()
	known := s.known
	s.mu.Unlock()
	records := make([]catalog.Record, len(index.keys))
	var missing []int
	for i, name := range index.keys {
		var cached bool
		if records[i], cached = known[name]; !cached {
			missing = append(missing, i)
		}
	}
	var errs [parallelReads]error
	var readers sync.WaitGroup
	for worker := range min(parallelReads, len(missing)) {
		readers.Go(func() {
			for n := worker; n < len(missing) && errs[worker] == nil; n += parallelReads {
				records[missing[n]], errs[worker] = s.record(ctx, index.keys[missing[n]])
			}
		})
	}
	readers.Wait()
	records = slices.DeleteFunc(records, func(r catalog.Record) bool { return !r.Valid() })
	if index.whole { // also after a failure, so that the next listing has less to read
		known = make(map[string]catalog.Record, len(records))
		for _, r := range records {
			known[key(r.ID, r.Tag, catalog.Description)] = r
		}
		s.mu.Lock()
		s.known = known
		s.mu.Unlock()
	}
	for _, err := range errs {
		if err != nil {
			return nil, fmt.Errorf("read from %s: %w", s, err)
		}
	}
	return records, nil
}

// record returns the zero value if the file is gone, or is no record of this release.
func (s *Store) record(ctx context.Context, name string) (catalog.Record, error) {
	content, err := s.read(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		return catalog.Record{}, nil
	}
	var r catalog.Record
	if err != nil || json.Unmarshal(content, &r) != nil || !r.Valid() || key(r.ID, r.Tag, catalog.Description) != name {
		return catalog.Record{}, err
	}
	return r, nil
}

func (s *Store) read(ctx context.Context, key string) ([]byte, error) {
	r, err := s.backend.get(ctx, key, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }()
	return io.ReadAll(io.LimitReader(r, maxRecordBytes))
}

// Remove deletes the files of one copy, or of all copies of the recording for the tag "". That includes what an interrupted Put has left.
func (s *Store) Remove(ctx context.Context, id, tag string) error {
	keys, err := s.backend.keys(ctx, id)
	if err != nil {
		return fmt.Errorf("list %s: %w", s, err)
	}
	return s.remove(ctx, keys, id, tag)
}

// Abandon deletes what an interrupted Put has left. It keeps a copy that has its record, because other nodes may rely on that.
func (s *Store) Abandon(ctx context.Context, id, tag string) error {
	keys, err := s.backend.keys(ctx, id)
	if err != nil {
		return fmt.Errorf("list %s: %w", s, err)
	}
	if slices.Contains(keys, key(id, tag, catalog.Description)) {
		return nil
	}
	return s.remove(ctx, keys, id, tag)
}

func (s *Store) remove(ctx context.Context, keys []string, id, tag string) error {
	// The video goes before the record, so that an interruption leaves no large file that nothing lists.
	slices.Sort(keys)
	slices.Reverse(keys)
	for _, k := range keys {
		if keyID, keyTag, _, ok := parseKey(k); ok && keyID == id && (tag == "" || keyTag == tag) {
			if err := s.backend.remove(ctx, k); err != nil {
				return fmt.Errorf("delete from %s: %w", s, err)
			}
		}
	}
	return nil
}

// MarkDeleted leaves a tombstone for a recording.
func (s *Store) MarkDeleted(ctx context.Context, id string) error { return s.mark(ctx, tombstones+id) }

// MarkRevoked notes that the links of a holder were revoked.
func (s *Store) MarkRevoked(ctx context.Context, holder string) error {
	return s.mark(ctx, revocations+holder)
}

func (s *Store) mark(ctx context.Context, key string) error {
	if err := s.backend.put(ctx, key, bytes.NewReader(nil), 0); err != nil {
		return fmt.Errorf("write to %s: %w", s, err)
	}
	return nil
}

// Deleted reports whether a recording has a tombstone.
func (s *Store) Deleted(ctx context.Context, id string) (bool, error) {
	return s.has(ctx, tombstones+id)
}

// Revoked reports whether the links of a holder were revoked.
func (s *Store) Revoked(ctx context.Context, holder string) (bool, error) {
	return s.has(ctx, revocations+holder)
}

func (s *Store) has(ctx context.Context, key string) (bool, error) {
	switch _, err := s.read(ctx, key); {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("read from %s: %w", s, err)
	}
	return true, nil
}

// Check writes, reads and deletes a probe, and lists a recording that does not exist.
func (s *Store) Check(ctx context.Context) error {
	want := []byte(rand.Text())
	name := ".probe-" + string(want) + "/probe"
	if err := s.backend.put(ctx, name, bytes.NewReader(want), int64(len(want))); err != nil {
		return fmt.Errorf("write to %s: %w", s, err)
	}
	got, readErr := s.read(ctx, name)
	removeErr := s.backend.remove(ctx, name)
	switch {
	case readErr != nil:
		return fmt.Errorf("read from %s: %w", s, readErr)
	case !bytes.Equal(got, want):
		return fmt.Errorf("read from %s: the probe differs from what was written", s)
	case removeErr != nil:
		return fmt.Errorf("delete from %s: %w", s, removeErr)
	}
	_, err := s.Index(ctx, "00000000T000000Z-000000000000")
	return err
}
