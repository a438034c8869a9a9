package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

const (
	// nullVersion is the ID of a version that was written while the bucket kept none.
	nullVersion = "null"
	// maxUnlistedVersions bounds one attempt to delete the versions of a file one after the other.
	maxUnlistedVersions = 32
	uploadsPerPage      = 1000
)

// versions returns the selected files. One has no versions if the service does not list them for this key.
func (b *bucket) versions(ctx context.Context, s selection) (map[string][]minio.ObjectInfo, error) {
	files := make(map[string][]minio.ObjectInfo)
	if err := b.list(ctx, s.folder+"/", true, func(v minio.ObjectInfo) { files[v.Key] = append(files[v.Key], v) }); passing(err) {
		return nil, err
	}
	err := b.list(ctx, s.folder+"/", false, func(object minio.ObjectInfo) {
		if _, listed := files[object.Key]; !listed {
			files[object.Key] = nil
		}
	})
	maps.DeleteFunc(files, func(key string, _ []minio.ObjectInfo) bool { return !s.matches(key) })
	return files, err
}

func (b *bucket) erase(ctx context.Context, s selection) (found bool, err error) {
	files, err := b.versions(ctx, s)
	if err != nil {
		return false, err
	}
	keys := slices.Sorted(maps.Keys(files))
	found, abortErr := b.abortUploads(ctx, s.matches, uploadPrefixes(s, keys)...)
	if passing(abortErr) { // the files stay, because they name the uploads for the next attempt
		return true, abortErr
	}
	err = s.each(keys, func(key string) error {
		if files[key] == nil {
			return b.eraseUnlisted(ctx, key, s.mayKeep)
		}
		return b.eraseVersions(ctx, key, files[key])
	})
	if err == nil && len(keys) > 0 { // a service that knows no versions may have confirmed the deletion of one, and kept the file
		var left []string
		err = b.list(ctx, s.folder+"/", false, func(object minio.ObjectInfo) { left = append(left, object.Key) })
		err = cmp.Or(err, s.each(s.of(left), func(key string) error { return b.eraseUnlisted(ctx, key, s.mayKeep) }))
	}
	if !s.mayKeep {
		err = cmp.Or(err, abortErr)
	}
	return found || len(keys) > 0, err
}

// uploadPrefixes returns where to look for unfinished uploads. MinIO lists them only for a whole key, or for the whole bucket.
func uploadPrefixes(s selection, keys []string) []string {
	tags := slices.Clone(s.tags)
	for _, k := range keys {
		if _, tag, _, ok := parseKey(k); ok {
			tags = append(tags, tag)
		}
	}
	prefixes := []string{s.folder + "/", wholeBucket}
	for _, tag := range slices.Compact(slices.Sorted(slices.Values(tags))) {
		for _, kind := range kinds {
			if kind != catalog.Description && kind != catalog.Chapters {
				prefixes = append(prefixes, key(s.folder, tag, kind))
			}
		}
	}
	return prefixes
}

func (b *bucket) remove(ctx context.Context, key, version string) error {
	err := b.core.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{VersionID: version})
	if code := minio.ToErrorResponse(err).Code; code == minio.NoSuchKey || code == minio.NoSuchVersion {
		return nil
	}
	return explain(err)
}

func (b *bucket) eraseVersions(ctx context.Context, key string, versions []minio.ObjectInfo) error {
	var refusal error
	hidden := slices.ContainsFunc(versions, func(v minio.ObjectInfo) bool { return v.IsDeleteMarker && v.IsLatest })
	for _, v := range versions {
		if !v.IsDeleteMarker {
			refusal = cmp.Or(refusal, b.remove(ctx, key, cmp.Or(v.VersionID, nullVersion)))
		}
	}
	switch {
	case passing(refusal):
		return refusal
	case refusal != nil && hidden:
		return fmt.Errorf("%w: %w", errKept, refusal)
	case refusal != nil:
		return b.hide(ctx, key, refusal)
	}
	for _, v := range versions {
		if !v.IsDeleteMarker {
			continue
		}
		if err := b.remove(ctx, key, cmp.Or(v.VersionID, nullVersion)); passing(err) { // a marker that has to stay holds nothing
			return err
		}
	}
	return nil
}

// hide deletes a file without naming a version. That is all it takes in a bucket without versions, and in another it lets a lifecycle rule go on.
func (b *bucket) hide(ctx context.Context, key string, refusal error) error {
	if err := b.remove(ctx, key, ""); err != nil {
		return err
	}
	kept := false
	err := b.list(ctx, key, true, func(v minio.ObjectInfo) {
		if v.Key == key && !v.IsDeleteMarker {
			kept = true
		}
	})
	if err != nil || !kept {
		return err
	}
	return fmt.Errorf("%w: %w", errKept, refusal)
}

// eraseUnlisted learns each version from the file itself.
func (b *bucket) eraseUnlisted(ctx context.Context, key string, mayHide bool) error {
	for range maxUnlistedVersions {
		object, err := b.core.StatObject(ctx, b.name, b.prefix+key, minio.StatObjectOptions{})
		if err = explain(err); errors.Is(err, fs.ErrNotExist) {
			return nil
		} else if passing(err) {
			return err
		} else if err != nil {
			if found, err := b.listed(ctx, key); !found {
				return err
			}
		}
		if object.VersionID == "" {
			return b.remove(ctx, key, "")
		}
		switch err := b.remove(ctx, key, object.VersionID); {
		case err == nil:
		case passing(err):
			return err
		case object.VersionID == nullVersion:
			return b.remove(ctx, key, "")
		case !mayHide: // the next attempt would not find the file, and would take it for deleted
			return fmt.Errorf("%w: %w", errKept, err)
		default:
			return cmp.Or(b.remove(ctx, key, ""), fmt.Errorf("%w: %w", errKept, err))
		}
	}
	return fmt.Errorf("%s has more than %d versions", key, maxUnlistedVersions)
}

// wholeBucket stands for the empty prefix, outside the store's own.
const wholeBucket = "*"

// uploads returns the first page of the unfinished uploads under each prefix, with keys relative to the store. The error is that of the first
// prefix, or a passing one.
func (b *bucket) uploads(ctx context.Context, prefixes ...string) (all []minio.ObjectMultipartInfo, err error) {
	pages, errs := make([]minio.ListMultipartUploadsResult, len(prefixes)), make([]error, len(prefixes))
	inParallel(len(prefixes), func(i int) {
		prefix := b.prefix + prefixes[i]
		if prefixes[i] == wholeBucket {
			prefix = ""
		}
		pages[i], errs[i] = b.core.ListMultipartUploads(ctx, b.name, prefix, "", "", "", uploadsPerPage)
	})
	for _, page := range pages {
		for _, upload := range page.Uploads {
			var inside bool
			upload.Key, inside = strings.CutPrefix(upload.Key, b.prefix)
			if inside {
				all = append(all, upload)
			}
		}
	}
	return all, explain(errs[max(0, slices.IndexFunc(errs, passing))])
}

// abortUploads does nothing for a key that may not list uploads. The doctor warns of that.
func (b *bucket) abortUploads(ctx context.Context, matches func(key string) bool, prefixes ...string) (found bool, failure error) {
	uploads, err := b.uploads(ctx, prefixes...)
	if passing(err) {
		return false, err
	}
	aborted := make(map[[2]string]bool) // several prefixes may list one
	for _, upload := range uploads {
		if name := [2]string{upload.Key, upload.UploadID}; matches(upload.Key) && !aborted[name] {
			aborted[name], failure = true, cmp.Or(failure, b.abort(ctx, upload.Key, upload.UploadID))
		}
	}
	return len(aborted) > 0, failure
}

func (b *bucket) abort(ctx context.Context, key, upload string) error {
	err := b.core.AbortMultipartUpload(ctx, b.name, b.prefix+key, upload)
	if err == nil || minio.ToErrorResponse(err).Code == minio.NoSuchUpload {
		return nil
	}
	return fmt.Errorf("abort an unfinished upload: %w", explain(err))
}
