package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

const (
	// partial ends the name of a file that is still being copied into a folder.
	partial   catalog.Kind = ".partial"
	copyChunk              = 8 << 20
)

// OpenFolder returns the store in a folder, which it creates if necessary. Files that it adds are readable only by their owner.
func OpenFolder(dir string) (*Store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the folder for recordings: %w", err)
	}
	return &Store{backend: folder(dir), name: dir}, nil
}

type folder string

func (f folder) path(key string) string { return filepath.Join(string(f), filepath.FromSlash(key)) }

// put links a file that is on the same file system. Unlike a rename, that leaves it in the spool until the whole copy is stored.
func (f folder) put(ctx context.Context, key string, content io.Reader, size int64) error {
	name := f.path(key)
	dir := filepath.Dir(name)
	// Not MkdirAll: if the store has been unmounted, recordings must not end up below its mount point.
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if size == 0 { // several nodes may write one tombstone at once
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			return err
		}
	} else if file, ok := content.(*os.File); !ok || !link(file, name) {
		if err := copyTo(ctx, name, content, size); err != nil {
			_ = os.Remove(name + string(partial)) // it may not exist
			_ = os.Remove(dir)                    // only if it is empty
			return err
		}
	}
	return errors.Join(data.SyncDir(dir), data.SyncDir(string(f)))
}

func link(file *os.File, name string) bool {
	_ = os.Link(file.Name(), name) // an earlier attempt may have done it
	source, sourceErr := file.Stat()
	target, targetErr := os.Stat(name)
	return sourceErr == nil && targetErr == nil && os.SameFile(source, target)
}

func copyTo(ctx context.Context, name string, content io.Reader, size int64) error {
	file, err := os.OpenFile(name+string(partial), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	for left := size; left > 0 && err == nil; left -= copyChunk {
		if err = ctx.Err(); err == nil {
			_, err = io.CopyN(file, content, min(left, copyChunk))
		}
	}
	if err == nil {
		err = file.Sync()
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), name)
}

func (f folder) get(_ context.Context, key string, offset int64) (io.ReadCloser, error) {
	file, err := os.Open(f.path(key))
	if err != nil {
		return nil, err
	}
	if _, err := file.Seek(offset, io.SeekStart); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func (f folder) has(_ context.Context, key string) (bool, error) {
	_, err := os.Lstat(f.path(key))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func (f folder) erase(ctx context.Context, s selection) (found bool, err error) {
	keys, _, err := f.keys(ctx, s.folder)
	keys = s.of(keys)
	if err != nil || len(keys) == 0 {
		return false, err
	}
	defer func() { _ = syscall.Rmdir(f.path(s.folder)) }() // only if it is empty
	err = s.each(keys, func(key string) error {
		if err := os.Remove(f.path(key)); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	})
	if syncErr := data.SyncDir(f.path(s.folder)); !errors.Is(syncErr, fs.ErrNotExist) { // another node may be deleting too
		err = errors.Join(err, syncErr)
	}
	return true, err
}

func (f folder) keys(ctx context.Context, id string) (keys []string, unreadable []Unreadable, err error) {
	entries, err := os.ReadDir(f.path(id))
	if id != "" && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)) {
		if info, err := os.Stat(string(f)); err != nil || info.IsDir() {
			return nil, nil, err
		}
	}
	if err != nil {
		return nil, nil, err
	}
	for _, entry := range entries {
		switch name := entry.Name(); {
		case ctx.Err() != nil:
			return nil, nil, ctx.Err()
		case id != "":
			keys = append(keys, id+"/"+name)
		case entry.Type()&(fs.ModeDir|fs.ModeSymlink) != 0 && catalog.ValidID(name):
			inside, _, err := f.keys(ctx, name)
			if err != nil {
				unreadable = append(unreadable, Unreadable{Key: name + "/", Err: err})
			}
			keys = append(keys, inside...)
		}
	}
	return keys, unreadable, ctx.Err()
}

func (folder) inspect(context.Context, string, *Conditions) {}

func (folder) close() {}
