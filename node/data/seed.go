package data

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

const (
	// unfinishedFile marks a folder that a [Seed] has begun to fill.
	unfinishedFile = "restore-unfinished"
	asidePrefix    = "before-restore-"
)

// File is a file of a data folder.
type File struct {
	Name  string
	Write func(io.Writer) error
}

// Seed is what a restore puts into a data folder.
type Seed struct {
	Files []File // written in this order
	// Superseded names the other files that must not stay beside them.
	Superseded []string
	// Replace allows a folder that is not empty.
	Replace bool
	// Service owns what root creates, unless it is nil, or another user than root owns the folder or, if that is
	// missing, its nearest ancestor.
	Service *Owner
}

// Fill writes the files. It deletes nothing: what they replace or supersede moves to a new subfolder, which it returns.
//
// If it is interrupted, or the disk fails, [Open] refuses the folder until a Fill succeeds. The folder stays as it was
// if a file's Write refuses its contents, or if a used folder has no room for them.
func (s Seed) Fill(path string) (aside string, err error) {
	path, err = filepath.Abs(resolve(path))
	if err != nil {
		return "", err
	}
	mark := filepath.Join(path, unfinishedFile)
	created := slices.DeleteFunc([]string{mark, filepath.Join(path, lockFile)}, exists) // children first
	existing := path
	for ; !exists(existing); existing = filepath.Dir(existing) {
		created = append(created, existing)
	}
	folder, err := lockFolder(path)
	if errors.Is(err, ErrInUse) {
		return "", fmt.Errorf("a node is running with %s; stop it first", path)
	}
	if err != nil {
		return "", err
	}
	defer func() { _ = folder.Close() }()
	notEmpty := checkEmpty(path)
	if notEmpty != nil && !s.Replace && !exists(mark) {
		remove(created)
		return "", notEmpty
	}

	job := seeding{Seed: s, folder: folder}
	if os.Geteuid() == 0 {
		job.owner = cmp.Or(unprivilegedOwner(existing), unprivilegedOwner(folder.lock.Name()), s.Service)
	}
	defer func() { remove(job.staged) }()
	if err := job.stage(mark, created); err != nil {
		if !isFileError(err) || notEmpty != nil {
			remove(slices.Concat(job.staged, created))
		}
		return "", errors.Join(err, checkFinished(path))
	}
	err = job.commit(mark)
	return job.aside, errors.Join(err, checkFinished(path))
}

// seeding is one call of [Seed.Fill].
type seeding struct {
	Seed

	folder *Folder
	owner  *Owner
	staged []string // the temporary file of each of Files
	aside  string
}

// stage marks the folder, and writes the files under temporary names.
func (s *seeding) stage(mark string, created []string) error {
	if err := os.WriteFile(mark, nil, 0o600); err != nil { // an empty file fits on a full disk
		return err
	}
	for _, path := range created {
		if err := syncFolder(filepath.Dir(path)); err != nil {
			return err
		}
	}
	if err := chownAll(s.owner, append([]string{s.folder.path, s.folder.lock.Name()}, created...)); err != nil {
		return err
	}
	for _, f := range s.Files {
		s.folder.RemoveTemporary(f.Name)
		temporary, err := lay(filepath.Join(s.folder.path, f.Name), f.Write)
		if err != nil {
			return err
		}
		s.staged = append(s.staged, temporary)
	}
	return chownAll(s.owner, s.staged)
}

func (s *seeding) commit(mark string) error {
	for _, name := range s.Superseded {
		if err := s.setAside(name); err != nil {
			return err
		}
	}
	for i, f := range s.Files {
		if err := s.setAside(f.Name); err != nil {
			return err
		}
		if err := install(s.staged[i], filepath.Join(s.folder.path, f.Name)); err != nil {
			return err
		}
	}
	if err := os.Remove(mark); err != nil {
		return err
	}
	return syncFolder(s.folder.path)
}

func (s *seeding) setAside(name string) (err error) {
	path := filepath.Join(s.folder.path, name)
	if !exists(path) {
		return nil
	}
	if s.aside == "" {
		s.aside, err = os.MkdirTemp(s.folder.path, asidePrefix)
		if err != nil {
			return err
		}
	}
	if err := os.Rename(path, filepath.Join(s.aside, name)); err != nil {
		return err
	}
	return errors.Join(chownAll(s.owner, []string{s.aside}), syncFolder(s.aside))
}

func checkFinished(path string) error {
	if _, err := os.Lstat(filepath.Join(path, unfinishedFile)); err == nil {
		return fmt.Errorf("a restore into %s has not finished, so no node starts there; run atoll restore again", path)
	}
	return nil
}

func isFileError(err error) bool { return errors.As(err, new(*fs.PathError)) }

func remove(paths []string) {
	for _, path := range paths {
		_ = os.Remove(path) // an earlier error is the one to report
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func checkEmpty(path string) error {
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if e.Name() != lockFile && e.Name() != "lost+found" {
			return fmt.Errorf("%s is not empty: it has %q; name another with --data, or add --replace, "+
				"which sets its rules aside and keeps its recordings, audit trail and calls", path, e.Name())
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
