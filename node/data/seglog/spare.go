package seglog

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/atoll-mesh/atoll/node/data"
)

// spareFiles are empty, but own disk blocks. On a full disk they become segments, of which each run needs a new one.
var spareFiles = []string{".1.spare", ".2.spare", ".3.spare", ".4.spare"}

func (w *writer) isUrgent(q queued) bool { return w.cfg.UrgentRank > 0 && q.rank >= w.cfg.UrgentRank }

// makeSpares adds the missing spare files, as far as the disk has room.
func (w *writer) makeSpares() {
	total, free := w.cfg.space(w.cfg.Dir)
	if w.cfg.UrgentRank == 0 || free < reserve(total) {
		return
	}
	for _, name := range spareFiles {
		file, err := os.OpenFile(filepath.Join(w.cfg.Dir, name), os.O_WRONLY|os.O_CREATE, 0o600)
		if err == nil && errors.Join(data.Reserve(file, 0, MaxRecord), file.Close()) != nil {
			_ = os.Remove(file.Name()) // the next sweep tries again
		}
	}
}

// createSegment takes a spare file if the disk may have no room for a new one.
func (w *writer) createSegment(path string) (*os.File, error) {
	if _, free := w.cfg.space(w.cfg.Dir); free < MaxRecord {
		for _, name := range spareFiles {
			if os.Rename(filepath.Join(w.cfg.Dir, name), path) == nil {
				return os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
			}
		}
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o600)
}
