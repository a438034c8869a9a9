package table

import (
	"io"
	"os"
	"path/filepath"

	"github.com/atoll-mesh/atoll/node/data"
)

// disk holds the table's file. Tests replace it to cut the power.
type disk interface {
	open() (file, error)
	// replace is atomic and durable.
	replace(contents []byte) error
	setAside() error
}

type file interface {
	io.ReadSeekCloser
	io.WriterAt
	Truncate(size int64) error
	Sync() error
}

type folderDisk struct{ *data.Folder }

func (d folderDisk) open() (file, error) { return d.OpenFile(File, os.O_RDWR) }

func (d folderDisk) replace(contents []byte) error {
	d.RemoveTemporary(File)
	return d.Write(File, contents)
}

func (d folderDisk) setAside() error {
	return os.Rename(filepath.Join(d.Path(), File), filepath.Join(d.Path(), brokenFile))
}
