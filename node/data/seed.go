package data

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// File is a file of a data folder.
type File struct {
	Name     string
	Contents []byte
}

// Seed writes files, in their order, into a data folder that is empty or missing. After an error nothing of it is left.
//
// What root creates belongs to the owner of the folder, or of its nearest ancestor if it is missing. If that is root too, it belongs to
// service, unless that is nil.
func Seed(path string, files []File, service *Owner) (err error) {
	if path, err = filepath.Abs(resolve(path)); err != nil {
		return err
	}
	var created []string // children first
	existing := path
	for ; isMissing(existing); existing = filepath.Dir(existing) {
		created = append(created, existing)
	}
	lock := filepath.Join(path, lockFile)
	if isMissing(lock) {
		created = slices.Insert(created, 0, lock)
	}
	folder, err := Open(path)
	if errors.Is(err, ErrInUse) {
		return fmt.Errorf("a node is running with %s; stop it, and move the folder away", path)
	}
	if err == nil {
		defer func() { _ = folder.Close() }()
		err = checkEmpty(path)
	}
	for i := 0; err == nil && i < len(files); i++ {
		created = slices.Insert(created, 0, filepath.Join(path, files[i].Name))
		err = folder.Write(files[i].Name, files[i].Contents)
	}
	if err == nil && os.Geteuid() == 0 {
		err = chownAll(cmp.Or(unprivilegedOwner(existing), service), append([]string{lock, path}, created...))
	}
	if err != nil {
		for _, name := range created {
			_ = os.Remove(name) // the first error is the one to report
		}
	}
	return err
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}

func checkEmpty(path string) error {
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if e.Name() != lockFile && e.Name() != "lost+found" {
			return fmt.Errorf("%s is not empty: it has %q; move the folder away, or name another with --data", path, e.Name())
		}
	}
	return err
}

func unprivilegedOwner(path string) *Owner {
	var stat syscall.Stat_t
	if syscall.Stat(path, &stat) != nil || stat.Uid == 0 {
		return nil
	}
	return &Owner{int(stat.Uid), int(stat.Gid)}
}

func chownAll(owner *Owner, paths []string) error {
	if owner == nil {
		return nil
	}
	for _, path := range paths {
		if err := os.Lchown(path, owner.UID, owner.GID); err != nil {
			return err
		}
	}
	return nil
}
