package accountsync

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// openForWriting reports whether a program is known to have the file open for writing, as during `slow-command > file`. A rename would lose
// the rest of its output. The kernel refuses a read lease on such a file (fcntl(2)); closing the file ends the lease.
func openForWriting(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	var volume unix.Statfs_t
	if unix.Fstatfs(int(file.Fd()), &volume) != nil {
		return false
	}
	switch uint32(volume.Type) {
	case unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC: // these also refuse a lease that their server has not granted
		return false
	}
	_, err = unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
	return errors.Is(err, unix.EAGAIN)
}
