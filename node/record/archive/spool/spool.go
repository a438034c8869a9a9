// Package spool holds the parts of recordings on the node's own disk, from their first byte until they are stored or no longer needed.
//
// # Format
//
// The folder and its files are readable only by their owner.
//
//	<id>.<tag>.json    {"version":2,"room":"<bare JID>","parts":["<tag>"],"ended":true}
//	<id>.<tag>.webm    the video, which only grows until it is finished
//	<id>.<tag>.tracks  the video that the WebM file cannot hold
//	<id>.<tag>.jsonl   its timeline
//	<id>.deleted       empty; the recording was deleted. It is kept for a year
//	<id>.deleting      what the archive needs to finish a deletion
//	<holder>.revoked   empty; the links of that holder were revoked. It is kept for a year
//	tmp/               emptied at every start
//
// "parts" are the tags of the parts that a joined copy was made of, or the part's own. "ended" says that the recording was over when the part was
// closed. A joined copy also has "heard" (package coverage). Everything else follows from the video and the timeline, so
// a part is finished again after every start, and finishing needs no space for a record.
//
// The record is written before the first byte of a part, but after the last byte of a joined copy, and it is removed first. Files without a record
// are therefore rubbish, and are deleted at the start. Those whose record this release cannot read are left alone.
package spool

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/checksum"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/coverage"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

const (
	// version keeps a release that reads only version 1 from taking a newer video for an empty one, which it would delete.
	version = 2

	tombstone         = ".deleted"
	revocation        = ".revoked"
	tombstoneLifetime = 365 * 24 * time.Hour
)

type record struct {
	Version int             `json:"version"`
	Room    string          `json:"room"`
	Parts   []string        `json:"parts"`
	Ended   bool            `json:"ended,omitempty"`
	Heard   *coverage.Notes `json:"heard,omitempty"`
}

// Spool is the folder of one node. It is safe for concurrent use.
type Spool struct {
	dir, node string
	space     func(dir string) (free, total uint64, err error)
	unusable  []string // paths

	mu       sync.Mutex // never held while the disk is used
	copies   map[string][]*reconcile.Copy
	scans    map[string]webm.Scan // by path; of the parts that were closed and wait for Finish
	deleted  map[string]bool
	revoked  map[string]bool
	busy     map[*time.Time]bool // when the writes in progress began
	spaceErr error
	writeErr error
	cutShort uint64
	lastCut  string
}

// Open creates the folder if necessary, and finds the parts that an earlier process has left. They need [Spool.Finish].
func Open(dir, node string, log *slog.Logger) (*Spool, error) {
	s := &Spool{
		dir: dir, node: node, space: diskSpace,
		copies: make(map[string][]*reconcile.Copy), deleted: make(map[string]bool), busy: make(map[*time.Time]bool),
		scans: make(map[string]webm.Scan), revoked: make(map[string]bool),
	}
	if err := errors.Join(os.MkdirAll(dir, 0o700), os.RemoveAll(s.TempDir())); err != nil {
		return nil, fmt.Errorf("open the spool: %w", err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("open the spool: %w", err)
	}
	for _, entry := range entries {
		if err := s.recover(entry); err != nil {
			log.Warn("cannot use a file in the spool", "file", filepath.Join(dir, entry.Name()), "error", err)
			s.unusable = append(s.unusable, filepath.Join(dir, entry.Name()))
		}
	}
	s.Probe()
	return s, nil
}

func (s *Spool) recover(entry fs.DirEntry) error {
	name, kind := filepath.Join(s.dir, entry.Name()), catalog.Kind(filepath.Ext(entry.Name()))
	id, tag, _ := strings.Cut(strings.TrimSuffix(entry.Name(), string(kind)), ".")
	switch {
	case catalog.ValidID(id) && kind == tombstone, catalog.ValidHolder(id) && kind == revocation:
		if kind == tombstone {
			s.deleted[id] = true
		} else {
			s.revoked[id] = true
		}
		return nil
	case !catalog.ValidID(id) || !catalog.ValidTag(tag):
		return nil
	case kind != catalog.Description:
		if _, err := os.Lstat(s.path(id, tag, catalog.Description)); errors.Is(err, fs.ErrNotExist) {
			return os.Remove(name)
		}
		return nil
	}
	content, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	var r record
	if err := checksum.Unmarshal(content, &r); err != nil {
		return err
	}
	if r.Version < 1 || r.Version > version || len(r.Parts) == 0 {
		return fmt.Errorf("a record of version %d with %d parts, want at most version %d", r.Version, len(r.Parts), version)
	}
	c := s.newCopy(id, r.Room, reconcile.Finishing)
	c.Tag = tag
	c.Parts = r.Parts
	c.Ended = r.Ended
	c.Heard = r.Heard
	s.add(c)
	return nil
}

func (s *Spool) path(id, tag string, kind catalog.Kind) string {
	return filepath.Join(s.dir, id+"."+tag+string(kind))
}

// TempDir returns the folder for files that need not survive a restart. It may not exist yet.
func (s *Spool) TempDir() string { return filepath.Join(s.dir, "tmp") }

// Temp returns an empty file in [Spool.TempDir].
func (s *Spool) Temp() (*os.File, error) {
	if err := os.MkdirAll(s.TempDir(), 0o700); err != nil {
		return nil, err
	}
	return os.CreateTemp(s.TempDir(), "")
}

func (s *Spool) newCopy(id, room string, state reconcile.State) *reconcile.Copy {
	var random [4]byte
	_, _ = rand.Read(random[:]) // never fails
	tag := hex.EncodeToString(random[:])
	return &reconcile.Copy{
		Record: catalog.Record{Version: catalog.Version, ID: id, Tag: tag, Room: room, Node: s.node, Started: time.Now().UTC(), Parts: []string{tag}},
		Holder: s.node, State: state,
	}
}

func (s *Spool) add(c *reconcile.Copy) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.copies[c.ID] = append(s.copies[c.ID], c)
}

// save replaces the record of a copy in one step.
func (s *Spool) save(c reconcile.Copy) error {
	content, err := checksum.Marshal(record{Version: version, Room: c.Room, Parts: c.Parts, Ended: c.Ended, Heard: c.Heard})
	if err != nil {
		return err
	}
	return s.writeFile(s.path(c.ID, c.Tag, catalog.Description), content)
}

func (s *Spool) writeFile(name string, content []byte) error {
	file, err := s.Temp()
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		_ = os.Remove(file.Name()) // at the latest at the next start
		return err
	}
	return data.SyncDir(s.dir)
}

// Copies returns the copies of one recording, or of all for "".
func (s *Spool) Copies(id string) (all []reconcile.Copy) {
	s.mu.Lock()
	defer s.mu.Unlock()
	copies := s.copies[id]
	if id == "" {
		copies = slices.Concat(slices.Collect(maps.Values(s.copies))...)
	}
	for _, c := range copies {
		all = append(all, *c)
	}
	return all
}

// Open opens the video or the timeline of a copy for reading.
func (s *Spool) Open(r catalog.Record, kind catalog.Kind) (*os.File, error) {
	return os.Open(s.path(r.ID, r.Tag, kind))
}

// Remove deletes a copy that is not being written.
func (s *Spool) Remove(r catalog.Record) error {
	for _, kind := range []catalog.Kind{catalog.Description, catalog.Video, catalog.Tracks, catalog.Timeline} {
		if err := os.Remove(s.path(r.ID, r.Tag, kind)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("delete from the spool: %w", err)
		}
	}
	if err := data.SyncDir(s.dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("delete from the spool: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.scans, s.path(r.ID, r.Tag, catalog.Video))
	s.copies[r.ID] = slices.DeleteFunc(s.copies[r.ID], func(c *reconcile.Copy) bool { return c.Tag == r.Tag })
	if len(s.copies[r.ID]) == 0 {
		delete(s.copies, r.ID)
	}
	return nil
}

// MarkDeleted leaves a tombstone for a recording. If the disk fails, the tombstone lasts only as long as the process.
func (s *Spool) MarkDeleted(id string) error { return s.mark(s.deleted, id, tombstone) }

// MarkRevoked is MarkDeleted for the holder of links.
func (s *Spool) MarkRevoked(holder string) error { return s.mark(s.revoked, holder, revocation) }

// Revoked reports whether the links of a holder were revoked.
func (s *Spool) Revoked(holder string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.revoked[holder]
}

func (s *Spool) mark(set map[string]bool, name, extension string) error {
	s.mu.Lock()
	set[name] = true
	s.mu.Unlock()
	// An empty file needs no block of a full disk, unlike the folder for temporary files.
	path := filepath.Join(s.dir, name+extension)
	if err := errors.Join(os.WriteFile(path, nil, 0o600), data.SyncDir(s.dir)); err != nil {
		return fmt.Errorf("write to the spool: %w", err)
	}
	return nil
}

// ExpireMarks removes the tombstones and revocations that have had their lifetime, as far as it can.
func (s *Spool) ExpireMarks(isOlder func(stamp time.Time, limit time.Duration) bool) {
	for extension, set := range map[string]map[string]bool{tombstone: s.deleted, revocation: s.revoked} {
		s.mu.Lock()
		names := slices.Collect(maps.Keys(set))
		s.mu.Unlock()
		for _, name := range names {
			path := filepath.Join(s.dir, name+extension)
			info, err := os.Stat(path)
			if err == nil && isOlder(info.ModTime(), tombstoneLifetime) && os.Remove(path) == nil {
				s.mu.Lock()
				delete(set, name)
				s.mu.Unlock()
			}
		}
	}
}

// Deleted returns id if it has a tombstone, or for "" all IDs that have one.
func (s *Spool) Deleted(id string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case id == "":
		return slices.Collect(maps.Keys(s.deleted))
	case s.deleted[id]:
		return []string{id}
	}
	return nil
}
