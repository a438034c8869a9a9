// Package storage keeps finished recordings in the operator's folder or S3 bucket, which several nodes may share.
//
// # Format
//
// Below the folder, or the bucket's prefix:
//
//	<id>/<tag>.webm    the video
//	<id>/<tag>.tracks  the video that the WebM file cannot hold, if there is any
//	<id>/<tag>.jsonl   its timeline
//	<id>/<tag>.vtt     the speakers, as WebVTT chapters
//	<id>/<tag>.json    its catalog.Record with a checksum, written last
//	.deleted/<id>      empty; the recording was deleted and must not be stored again
//	.revoked/<holder>  empty; the links of that holder were revoked
//
// A copy exists once both its record and its video do. Files are never changed: a better copy gets a new tag, and the old one is removed afterwards,
// so nodes need no locks. Anything with another name is neither listed nor deleted, and a copy whose record this release cannot read is counted as
// [Unreadable], and hides no other.
//
// # Deleting
//
// Deleting a file deletes its versions, delete markers and unfinished uploads too. A record goes last, and only if everything else has, because it says
// whose the files are. A key that may only list, read, write and delete objects is enough for a bucket without versions.
package storage

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/atoll-mesh/atoll/node/data/checksum"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

const (
	tombstones     = ".deleted/"
	revocations    = ".revoked/"
	maxRecordBytes = 1 << 20
	parallelReads  = 16
)

// kinds are the files that a copy may have.
var kinds = []catalog.Kind{catalog.Video, catalog.Tracks, catalog.Timeline, catalog.Chapters, catalog.Description}

// backend holds files by keys of the form <folder>/<name>. A missing file is fs.ErrNotExist.
type backend interface {
	put(ctx context.Context, key string, content io.Reader, size int64) error
	get(ctx context.Context, key string, offset int64) (io.ReadCloser, error)
	has(ctx context.Context, key string) (bool, error)
	// erase reports whether there was anything to delete.
	erase(ctx context.Context, s selection) (bool, error)
	// keys returns the keys of one recording, or of all for "", and what the listing itself shows to be unreadable. It may return other keys too.
	keys(ctx context.Context, id string) ([]string, []Unreadable, error)
	// inspect adds what is peculiar to the backend. probe is the key of an existing file.
	inspect(ctx context.Context, probe string, c *Conditions)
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
	known := slices.Contains(kinds, kind) || kind == partial
	if kind == partial {
		tag = strings.TrimSuffix(tag, path.Ext(tag))
	}
	return id, tag, kind, known && catalog.ValidID(id) && catalog.ValidTag(tag)
}

// Put stores a copy. It may be repeated after a failure. tracks is nil if the copy has none.
func (s *Store) Put(ctx context.Context, r catalog.Record, video, tracks, timeline *os.File, chapters []byte) error {
	description, err := checksum.Marshal(r)
	if err != nil {
		return err
	}
	for _, file := range []struct {
		kind    catalog.Kind
		content io.Reader
		size    int64
	}{
		{catalog.Chapters, bytes.NewReader(chapters), int64(len(chapters))}, // first, so that a listing has the tag of an unfinished upload
		{catalog.Video, video, r.Bytes},
		{catalog.Tracks, tracks, r.TracksBytes},
		{catalog.Timeline, timeline, r.TimelineBytes},
		{catalog.Description, bytes.NewReader(description), int64(len(description))},
	} {
		if file.kind == catalog.Tracks && tracks == nil {
			continue
		}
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

func (s *Store) read(ctx context.Context, key string) ([]byte, error) {
	r, err := s.backend.get(ctx, key, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }()
	return io.ReadAll(io.LimitReader(r, maxRecordBytes))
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
	found, err := s.backend.has(ctx, key)
	if err != nil {
		return false, fmt.Errorf("read from %s: %w", s, err)
	}
	return found, nil
}
