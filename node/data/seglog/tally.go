package seglog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"time"
)

// tallyFile is named like a temporary file, so that a release which would not update it deletes it.
const tallyFile = ".0.tally"

// tally lets the next run know what is missing. Times are Unix microseconds.
type tally struct {
	Records      int64 // that the log has accepted and not deleted; after a crash it may be too low, but not too high
	LastDrop     int64
	EvictedUntil int64
}

func (t tally) encode() []byte {
	file, _ := binary.Append(nil, binary.LittleEndian, t) // cannot fail: all fields have a fixed size
	return binary.LittleEndian.AppendUint32(file, crc32.ChecksumIEEE(file))
}

// checkTally counts as dropped what the last run had, and this one has not found.
func (w *writer) checkTally() {
	file, _ := os.ReadFile(filepath.Join(w.cfg.Dir, tallyFile)) // without it, only damaged lines are noticed
	var t tally
	if _, err := binary.Decode(file, binary.LittleEndian, &t); err != nil || string(t.encode()) != string(file) {
		return
	}
	found := w.Stats()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stats.EvictedUntil = time.UnixMicro(t.EvictedUntil).UTC()
	if found.Dropped == 0 {
		w.stats.LastDrop = time.UnixMicro(t.LastDrop).UTC()
	}
	if missing := int(t.Records) - found.Records - found.Damaged; missing > 0 {
		w.noteDrops(missing, ErrMissing)
	}
}

// saveTally writes in place, which works on a full disk. leaving is the number of records that are about to be deleted.
// A failure holds up nothing: at worst the next run reports a deletion as a loss.
func (w *writer) saveTally(leaving int) {
	s := w.Stats()
	t := tally{int64(s.Records + s.Damaged + s.Waiting - leaving), s.LastDrop.UnixMicro(), s.EvictedUntil.UnixMicro()}
	if t == w.tally || w.loadErr != nil || w.limits.Retention <= 0 {
		return
	}
	file, err := os.OpenFile(filepath.Join(w.cfg.Dir, tallyFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return
	}
	_, err = file.Write(t.encode())
	if err == nil && leaving > 0 {
		err = w.cfg.sync(file)
	}
	if errors.Join(err, file.Close()) == nil {
		w.tally = t
	}
}
