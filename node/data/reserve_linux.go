package data

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// Reserve allocates the blocks for a part of a file without changing its size, so that a write there succeeds on a full
// disk. Truncating the file releases them. It does nothing on a file system that cannot do this.
func Reserve(f *os.File, offset, length int64) error {
	for {
		switch err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, offset, length); {
		case errors.Is(err, unix.EINTR):
		case Full(err):
			return &os.PathError{Op: "reserve space for", Path: f.Name(), Err: err}
		default: // the write reports any other fault
			return nil
		}
	}
}
