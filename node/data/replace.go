package data

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Owner is a user and a group.
type Owner struct{ UID, GID int }

// Replace writes an operator's file, whole or not at all. A symbolic link stays one, and the file keeps its mode and, as far as the process
// may, its owner. A new file has mode 0600 and belongs to owner, or to the process if that is nil.
func Replace(path string, contents []byte, owner *Owner) error {
	path = resolve(path)
	temporary, err := lay(path, writerOf(contents))
	if err != nil {
		return err
	}
	if info, missing := os.Stat(path); missing == nil {
		err = os.Chmod(temporary, info.Mode().Perm())
		if stat, ok := info.Sys().(*syscall.Stat_t); ok {
			owner = &Owner{int(stat.Uid), int(stat.Gid)}
		}
	}
	if owner != nil && os.Geteuid() == 0 {
		err = errors.Join(err, os.Chown(temporary, owner.UID, owner.GID))
	} else if owner != nil {
		_ = os.Chown(temporary, -1, owner.GID) // allowed only for members of the group
	}
	if err != nil {
		_ = os.Remove(temporary)
		return fmt.Errorf("write %s: %w", path, err)
	}
	return install(temporary, path)
}

// resolve follows symbolic links, also one whose target is missing.
func resolve(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	target, err := os.Readlink(path)
	switch {
	case err != nil:
		return path
	case filepath.IsAbs(target):
		return target
	}
	return filepath.Join(filepath.Dir(path), target)
}

// ErrBusy is returned by TryLock while another process edits the file.
var ErrBusy = errors.New("another process is changing the file")

// TryLock keeps others who call it from changing a file until unlock is called. It locks the folder, since Replace exchanges the file.
// Where the file system has no such locks it locks nothing.
func TryLock(path string) (unlock func(), err error) {
	folder, err := os.Open(filepath.Dir(resolve(path)))
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(folder.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		_ = folder.Close()
		return nil, &fs.PathError{Op: "lock", Path: path, Err: ErrBusy}
	}
	return func() { _ = folder.Close() }, nil
}

// Replaceable reports whether the process may replace a file.
func Replaceable(path string) bool { return unix.Access(filepath.Dir(resolve(path)), unix.W_OK) == nil }

// Full reports whether an error says that the disk or the quota is full.
func Full(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

// SyncDir makes the names in a folder survive a power cut.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer func() { _ = d.Close() }()
	// Some network file systems cannot sync a folder.
	if err := d.Sync(); !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}
