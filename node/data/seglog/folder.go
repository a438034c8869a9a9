package seglog

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	segmentSuffix = ".jsonl"
	indexSuffix   = ".index"
	blockSize     = 4 << 10
)

// segment is one file of records. Its fields are guarded by the log's mu.
type segment struct {
	index // with entries only while the segment is written to

	path    string
	touched time.Time // when this process found it or last wrote to it
	suspect bool      // a search has found that the segment and its index disagree

	// Only the writer uses these.
	scrubbed bool
	usage    usage
	measured header // when usage was computed
}

func indexPath(segment string) string {
	return strings.TrimSuffix(segment, segmentSuffix) + indexSuffix
}

func segmentName(firstSeq uint64) string { return fmt.Sprintf("%016d%s", firstSeq, segmentSuffix) }

func (h header) count() int { return int(h.Records + h.Damaged) }

func (h header) footprint() int64 {
	blocks := func(size int64) int64 { return (size + blockSize - 1) / blockSize }
	return (blocks(h.Size) + blocks(int64(headerSize)+h.EntriesSize)) * blockSize
}

// load finds the segments of earlier runs, and removes what a crash has left. It leaves alone files that are not the log's.
func (w *writer) load() error {
	files, err := os.ReadDir(w.cfg.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		if w.cfg.MustExist {
			w.drop(1, fmt.Errorf("the whole folder is gone: %w", err))
		}
		return nil
	} else if err != nil {
		return err
	}
	_ = os.Chmod(w.cfg.Dir, 0o700) // a copy or Kubernetes' fsGroup may have opened it to others
	var found []*segment
	for _, file := range files {
		path := filepath.Join(w.cfg.Dir, file.Name())
		number, suffix, _ := strings.Cut(strings.TrimPrefix(file.Name(), "."), ".")
		firstSeq, err := strconv.ParseUint(number, 10, 63)
		info, missing := file.Info()
		switch {
		case err != nil || missing != nil || !info.Mode().IsRegular():
		case file.Name() == tallyFile, slices.Contains(spareFiles, file.Name()) && info.Size() == 0:
		case strings.HasPrefix(file.Name(), "."):
			_ = os.Remove(path)
		case "."+suffix == indexSuffix:
			if _, err := os.Stat(filepath.Join(w.cfg.Dir, number+segmentSuffix)); errors.Is(err, fs.ErrNotExist) {
				_ = os.Remove(path)
			}
		case "."+suffix == segmentSuffix:
			s := &segment{path: path, touched: time.Now()}
			var ok bool
			if s.header, ok = readHeader(indexPath(path)); !ok || s.Size != info.Size() {
				s.header = w.reindex(path, s.header)
			}
			found = append(found, s)
			w.seq = max(w.seq, firstSeq, s.LastSeq)
		}
	}
	w.mu.Lock()
	w.segments = found
	w.mu.Unlock()
	w.checkTally()
	w.inherited = w.Stats().Bytes
	return nil
}

// reindex replaces a segment's index. The former header, if there is one, tells how many records are lost, and of which period. Without that, a
// segment in which nothing is readable expires by the time of its file.
func (w *writer) reindex(path string, former header) header {
	contents, err := os.ReadFile(path)
	x := buildIndex(contents)
	if info, missing := os.Stat(path); missing == nil && x.Records == 0 {
		x.Size = info.Size()
		x.MinEnd = info.ModTime().UnixMicro()
		x.MaxEnd = info.ModTime().UnixMicro()
	}
	if known := former.Records + former.Damaged; known > x.Records {
		x.Damaged = max(x.Damaged, known-x.Records)
		x.MinTime = former.MinTime
		x.MaxTime = max(x.MaxTime, former.MaxTime)
		x.MinEnd = former.MinEnd
		x.MaxEnd = max(x.MaxEnd, former.MaxEnd)
	}
	if err != nil {
		x.Damaged = max(x.Damaged, 1)
	} else {
		writeIndex(path, x)
	}
	if x.Damaged > 0 {
		w.cfg.Log.Warn("a file of kept records is damaged", "file", path, "lines", x.Damaged, "error", err)
	}
	return x.header
}

// writeIndex neither syncs nor reports a failure, because an index can be rebuilt.
func writeIndex(segment string, x index) { _ = os.WriteFile(indexPath(segment), x.encode(), 0o600) }

// isMissing reports whether somebody else has deleted the segment.
func (s *segment) isMissing() bool {
	_, err := os.Stat(s.path)
	return errors.Is(err, fs.ErrNotExist)
}

// remove deletes a segment.
func (w *writer) remove(s *segment) error {
	if s == w.active {
		w.finish()
	}
	w.saveTally(s.count())
	w.files.Lock()
	defer w.files.Unlock()
	for _, path := range []string{indexPath(s.path), s.path} {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.segments = slices.DeleteFunc(w.segments, func(other *segment) bool { return other == s })
	return nil
}

type syncer interface{ Sync() error }

func (w *writer) syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(w.cfg.sync(dir), dir.Close())
}

// volumeSpace measures the volume that dir is or will be on. One that tells no size counts as unlimited.
func volumeSpace(dir string) (total, free int64) {
	var stat unix.Statfs_t
	if unix.Statfs(dir, &stat) != nil && unix.Statfs(filepath.Dir(dir), &stat) != nil || stat.Blocks == 0 {
		return math.MaxInt64, math.MaxInt64
	}
	return int64(stat.Blocks) * int64(stat.Bsize), int64(stat.Bavail) * int64(stat.Bsize)
}
