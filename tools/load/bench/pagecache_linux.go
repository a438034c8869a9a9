package bench

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// evict drops a program from the page cache. The linker leaves its output cached in large folios, of which a process maps
// 7 MB more than of a program that was installed or read from disk.
func evict(path string) error {
	f, err := os.Open(path)
	if err == nil {
		err = errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close()) // dirty pages would stay
	}
	if err != nil {
		return fmt.Errorf("evict %s from the page cache: %w", path, err)
	}
	return nil
}
