// Package data manages a node's data folder, which holds its key, its certificates and what it has stored about its
// cluster.
//
// Only the owner may read the folder (mode 0700, files 0600). Only one running node may use it, because it holds the
// node's key, and two nodes with the same name would break the cluster that both join. The lock is advisory (flock on
// the file "lock") and is released when the process exits, so a crash leaves nothing to clean up.
//
// A file that other users can read is rejected. The exception is a group-writable folder, such as Kubernetes creates
// with fsGroup: there, group permissions are tolerated and are removed from each file when it is read.
//
// Writes are atomic: the contents go to a temporary file in the same folder, which is synced and then renamed. So a
// full disk corrupts nothing, and the folder can still be opened on a full disk.
package data

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

const (
	lockFile = "lock"
	// largest bounds what Read returns: nothing that a node keeps comes near it.
	largest = 16 << 20
)

// ErrInUse is returned by Open when another node runs with the folder.
var ErrInUse = errors.New("another node is using this data folder; give each node its own --data")

// Folder is an open data folder. Its methods may be called at once from several goroutines, for different files.
type Folder struct {
	path string
	lock *os.File
}

// Open makes the folder when there is none, checks that it can be written, and locks it until Close.
func Open(path string) (*Folder, error) {
	f, err := lockFolder(path)
	if err != nil {
		return nil, err
	}
	// Wrong permissions are better found now than at the first write that matters. A full disk stops only a node that
	// has to write to start.
	if err := cmp.Or(checkFinished(f.path), f.Probe()); err != nil && !Full(err) {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

func lockFolder(path string) (*Folder, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, fmt.Errorf("data folder: %w", err)
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("create data folder: %w", err)
	}
	lock, err := os.OpenFile(filepath.Join(path, lockFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("write to data folder: %w", err)
	}
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		_ = lock.Close()
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, fmt.Errorf("data folder %s: %w", path, ErrInUse)
		}
		return nil, fmt.Errorf("lock data folder %s: %w", path, err)
	}
	return &Folder{path: path, lock: lock}, nil
}

// Path returns the absolute path of the folder.
func (f *Folder) Path() string { return f.path }

// Close unlocks the folder.
func (f *Folder) Close() error { return f.lock.Close() }

// OpenFile opens an existing file with the flags of [os.OpenFile]. A file that others than its owner may read or write is
// refused: what is kept here is secret.
func (f *Folder) OpenFile(name string, flag int) (*os.File, error) {
	path, err := f.file(name)
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, flag, 0o600)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err == nil {
		err = checkMode(path, info)
	}
	if err != nil {
		_ = file.Close()
		return nil, err
	}
	if info.Mode()&0o070 != 0 {
		_ = file.Chmod(0o600) // fails for a file of another user, which only the group's rights let the node read
	}
	return file, nil
}

// Read returns the contents of a file that [Folder.OpenFile] accepts. The error is fs.ErrNotExist when there is none.
func (f *Folder) Read(name string) ([]byte, error) {
	file, err := f.OpenFile(name, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, largest+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file.Name(), err)
	}
	if len(contents) > largest {
		return nil, fmt.Errorf("%s is larger than %d bytes", file.Name(), largest)
	}
	return contents, nil
}

// RemoveTemporary deletes, as far as it can, what a crash has left of an earlier Write of a file.
func (f *Folder) RemoveTemporary(name string) {
	leftovers, _ := fs.Glob(os.DirFS(f.path), "."+name+"-*")
	for _, leftover := range leftovers {
		_ = os.Remove(filepath.Join(f.path, leftover))
	}
}

// Check returns why a node would refuse files of the folder at path. It changes nothing, and skips what is missing or hidden from the caller.
func Check(path string, names ...string) error {
	problems := []error{checkFinished(path)}
	for _, name := range names {
		if info, err := os.Stat(filepath.Join(path, name)); err == nil {
			problems = append(problems, checkMode(filepath.Join(path, name), info))
		}
	}
	return errors.Join(problems...)
}

func checkMode(path string, info fs.FileInfo) error {
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a file", path)
	}
	forbidden := fs.FileMode(0o077)
	if folder, err := os.Stat(filepath.Dir(path)); err == nil && folder.Mode()&0o020 != 0 {
		forbidden = 0o007
	}
	if mode := info.Mode().Perm(); mode&forbidden != 0 {
		return fmt.Errorf("%s can be read by others (mode %04o); run chmod 600 on it, and replace it if it may have been read", path, mode)
	}
	return nil
}

// Probe reports whether something can be written: it writes a small file and deletes it.
func (f *Folder) Probe() error {
	temporary, err := lay(filepath.Join(f.path, "probe"), writerOf([]byte("probe\n")))
	if err == nil {
		err = os.Remove(temporary)
	}
	if err != nil {
		return fmt.Errorf("write to data folder: %w", err)
	}
	return nil
}

// Write puts a file in place, readable for its owner only.
func (f *Folder) Write(name string, contents []byte) error {
	path, err := f.file(name)
	if err != nil {
		return err
	}
	return WritePrivate(path, contents)
}

// WritePrivate replaces whatever is at path with a file that only this user can read, whole or not at all.
func WritePrivate(path string, contents []byte) error {
	return WritePrivateFrom(path, writerOf(contents))
}

// WritePrivateFrom is WritePrivate with the contents that write produces.
func WritePrivateFrom(path string, write func(io.Writer) error) error {
	temporary, err := lay(path, write)
	if err != nil {
		return err
	}
	return install(temporary, path)
}

func writerOf(contents []byte) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := w.Write(contents)
		return err
	}
}

// lay writes a temporary file beside path and returns its path. When that fails nothing is left of it.
func lay(path string, write func(io.Writer) error) (string, error) {
	file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+"-*") // mode 0600
	if err != nil {
		return "", err
	}
	err = write(file)
	if err == nil {
		err = file.Sync()
	}
	if closed := file.Close(); err == nil {
		err = closed
	}
	if err != nil {
		_ = os.Remove(file.Name())
		return "", fmt.Errorf("write %s: %w", path, err)
	}
	return file.Name(), nil
}

// install renames a temporary file to path, so that the rename outlives a power failure.
func install(temporary, path string) error {
	if err := os.Rename(temporary, path); err != nil {
		_ = os.Remove(temporary)
		return err
	}
	return syncFolder(filepath.Dir(path))
}

func syncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = folder.Close() }()
	if err := folder.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", folder.Name(), err)
	}
	return nil
}

func (f *Folder) file(name string) (string, error) {
	if !fs.ValidPath(name) || filepath.Base(name) != name || name == "." || name == lockFile {
		return "", fmt.Errorf("invalid file name %q in the data folder", name)
	}
	return filepath.Join(f.path, name), nil
}
