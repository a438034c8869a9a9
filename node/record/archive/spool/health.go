package spool

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

const (
	// The disk is nearly full with less than maxReserve free, or less than a twentieth if that is smaller.
	maxReserve = 256 << 20
	stallLimit = 5 * time.Second
	probeSize  = 64 << 10
)

var errStalled = errors.New("the disk of the spool does not answer")

// Ready reports whether a new part can begin. It does not touch the disk.
func (s *Spool) Ready() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for began := range s.busy {
		if time.Since(*began) > stallLimit {
			return errStalled
		}
	}
	return cmp.Or(s.spaceErr, s.writeErr)
}

// CutShort returns how many parts a failed write has ended, and describes the last.
func (s *Spool) CutShort() (parts uint64, last string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cutShort, s.lastCut
}

// Unusable returns the files that Open could not use, and that are still there.
func (s *Spool) Unusable() (paths []string) {
	for _, path := range s.unusable {
		if _, err := os.Lstat(path); err == nil {
			paths = append(paths, path)
		}
	}
	return paths
}

// watch runs a write, and lets [Spool.Ready] know if it hangs or fails.
func (s *Spool) watch(write func() error) error {
	began := time.Now()
	s.mu.Lock()
	s.busy[&began] = true
	s.mu.Unlock()
	err := write()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.busy, &began)
	if err != nil {
		s.writeErr = fmt.Errorf("the last write to the spool failed: %w", err)
	}
	return err
}

// Probe updates [Spool.Ready]: it measures the free space, and after a failed write tries another.
func (s *Spool) Probe() {
	spaceErr := s.Fits(0)
	s.mu.Lock()
	s.spaceErr = spaceErr
	failed := s.writeErr != nil
	s.mu.Unlock()
	if failed && spaceErr == nil && s.watch(s.writeProbe) == nil {
		s.mu.Lock()
		s.writeErr = nil
		s.mu.Unlock()
	}
}

func (s *Spool) writeProbe() error {
	file, err := s.Temp()
	if err != nil {
		return err
	}
	_, err = file.Write(make([]byte, probeSize))
	return errors.Join(err, file.Sync(), file.Close(), os.Remove(file.Name()))
}

// Fits reports whether the disk would not be nearly full with size bytes more.
func (s *Spool) Fits(size int64) error {
	free, total, err := s.space(s.dir)
	if err != nil {
		return fmt.Errorf("measure the disk of the spool %s: %w", s.dir, err)
	}
	if want := uint64(size) + min(maxReserve, total/20); free < want && total > 0 {
		return fmt.Errorf("the disk of the spool %s is nearly full: %d KiB are free, want %d", s.dir, free>>10, want>>10)
	}
	return nil
}

func diskSpace(dir string) (free, total uint64, err error) {
	var volume syscall.Statfs_t
	err = syscall.Statfs(dir, &volume)
	return uint64(volume.Bavail) * uint64(volume.Bsize), uint64(volume.Blocks) * uint64(volume.Bsize), err
}
