package table

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/atoll-mesh/atoll/node/data"
)

// disk holds one file. Tests replace it to cut the power.
type disk interface {
	open() (file, error)
	// replace is atomic and durable.
	replace(write func(io.Writer) error) error
	// keepCopy makes the file [BrokenFile] too. That exists afterwards even if the file does not.
	keepCopy() error
}

type file interface {
	io.ReadSeekCloser
	io.ReaderAt
	io.WriterAt
	Truncate(size int64) error
	Sync() error
	// reserve allocates space without changing the size. Truncate releases it.
	reserve(offset, length int64) error
}

type folderDisk struct {
	*data.Folder
	name string
}

type folderFile struct{ *os.File }

func (f folderFile) reserve(offset, length int64) error { return data.Reserve(f.File, offset, length) }

func (d folderDisk) open() (file, error) {
	f, err := d.OpenFile(d.name, os.O_RDWR)
	return folderFile{f}, err
}

func (d folderDisk) replace(write func(io.Writer) error) error {
	d.RemoveTemporary(d.name)
	return data.WritePrivateFrom(filepath.Join(d.Path(), d.name), write)
}

// keepCopy prefers a hard link, which needs no space.
func (d folderDisk) keepCopy() error {
	f, err := d.open()
	if errors.Is(err, fs.ErrNotExist) {
		marker, err := d.OpenFile(BrokenFile, os.O_CREATE|os.O_WRONLY)
		if err != nil {
			return err
		}
		return marker.Close()
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	target := filepath.Join(d.Path(), BrokenFile)
	if os.Link(filepath.Join(d.Path(), d.name), target) == nil {
		return nil
	}
	return data.WritePrivateFrom(target, func(w io.Writer) error {
		_, err := io.Copy(w, f)
		return err
	})
}
