package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

// errKept says that a bucket hides a file, but does not delete it.
var errKept = errors.New("the bucket keeps a version, by object lock or because the key lacks s3:DeleteObjectVersion")

// selection is the files in one folder that are to be deleted.
type selection struct {
	folder  string
	matches func(key string) bool
	tags    []string // of copies that may have no file but an unfinished upload
	mayKeep bool     // errKept is no failure
}

// copies selects the files of one copy, or of all for the tag "".
func copies(id, tag string) selection {
	s := selection{folder: id, matches: func(key string) bool {
		keyID, keyTag, _, ok := parseKey(key)
		matchesTag := tag == "" || keyTag == tag
		return ok && keyID == id && matchesTag
	}}
	if tag != "" {
		s.tags = []string{tag}
		s.mayKeep = true
	}
	return s
}

func (s selection) of(keys []string) []string {
	return slices.DeleteFunc(keys, func(key string) bool { return !s.matches(key) })
}

// each deletes as much as it can, and returns the first failure. It deletes the records last, unless anything has failed.
func (s selection) each(keys []string, remove func(key string) error) (failure error) {
	for _, records := range []bool{false, true} {
		for _, key := range keys {
			if records != (catalog.Kind(path.Ext(key)) == catalog.Description) {
				continue
			}
			if err := remove(key); err != nil && (!s.mayKeep || !errors.Is(err, errKept)) {
				failure = cmp.Or(failure, err)
			}
		}
		if failure != nil {
			break
		}
	}
	return failure
}

// Purge deletes all files of a recording, and reports whether there were any. tags name copies whose upload may have begun.
func (s *Store) Purge(ctx context.Context, id string, tags ...string) (found bool, err error) {
	all := copies(id, "")
	all.tags = tags
	return s.erase(ctx, all)
}

// Remove deletes a copy that is no longer needed. Versions that a bucket refuses to delete are hidden, and are left to [Store.Purge].
func (s *Store) Remove(ctx context.Context, id, tag string) error {
	_, err := s.erase(ctx, copies(id, tag))
	return err
}

// Abandon deletes what an interrupted Put has left. It keeps a copy that has its record, because other nodes may rely on that.
func (s *Store) Abandon(ctx context.Context, id, tag string) error {
	if stored, err := s.has(ctx, key(id, tag, catalog.Description)); stored || err != nil {
		return err
	}
	return s.Remove(ctx, id, tag)
}

func (s *Store) erase(ctx context.Context, files selection) (found bool, err error) {
	if found, err = s.backend.erase(ctx, files); err != nil {
		err = fmt.Errorf("delete from %s: %w", s, err)
	}
	return found, err
}
