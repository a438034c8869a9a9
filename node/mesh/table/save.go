package table

import (
	"errors"
	"fmt"
	"slices"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

const minGarbage = 1 << 20 // bytes that are worth a compaction

// request describes a local write. The zero value stands for the table's own changes and those of peers.
type request struct {
	ids      []replica.ID
	size     int // in the file, about
	priority Priority
}

// save makes all changes durable, or else those of a request. The caller holds writing, here and in the next three.
func (t *Table) save(r request) error {
	err := t.saveAll()
	if err != nil {
		defer t.report(err)
		own := t.lookup(slices.DeleteFunc(slices.Clone(r.ids), func(id replica.ID) bool { return !t.unsaved.queued[id] }))
		if len(r.ids) == 0 || t.journal.append(own, max(t.state, t.journal.state), r.priority) != nil {
			return fmt.Errorf("%w: %w", ErrNotDurable, err)
		}
		t.unsaved.remove(r.ids)
	}
	if r.priority > Ordinary && t.state != damaged { // else the stamps of what is lost could be pushed out
		t.witness.add(t.lookup(r.ids), r.priority)
	}
	return nil
}

func (t *Table) saveAll() error {
	if len(t.unsaved.ids) == 0 && t.state == t.journal.state && !t.journal.isTorn {
		return nil
	}
	if t.state == whole && t.journal.state != whole {
		if err := t.witness.forget(t.replica); err != nil {
			return err
		}
	}
	records := t.lookup(t.unsaved.ids)
	err := t.journal.append(records, t.state, Withdrawal)
	if errors.Is(err, errNeedsRewrite) {
		err = t.rewrite()
	}
	if err == nil {
		t.unsaved = queue{}
		t.witness.add(records, Ordinary)
	}
	return err
}

func (t *Table) rewrite() error {
	if t.state == whole {
		if err := t.witness.forget(t.replica); err != nil {
			return err
		}
	}
	return t.journal.rewrite(t.replica.All(), t.state)
}

// flush retries a failed save, restores the reserve, and writes the file anew if something else has changed its size.
func (t *Table) flush() bool {
	err := t.saveAll()
	if err == nil && t.replica.Len() > 0 {
		err = t.journal.makeRoom(0)
	}
	if errors.Is(err, errNeedsRewrite) {
		err = t.rewrite()
	}
	t.report(err)
	return len(t.unsaved.ids) == 0
}

func (t *Table) report(err error) {
	if err != nil && t.diskErr == nil {
		t.cfg.Log.Warn("cannot save the table; changes are refused, or lost if all nodes restart at once",
			"file", File, "error", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.diskErr = err
	t.backlog = len(t.unsaved.ids)
}

// maintain saves the table. It compacts the file if most of it is superseded, or with scrub if any of it is.
func (t *Table) maintain(scrub bool) {
	t.writing.Lock()
	defer t.writing.Unlock()
	if t.closed || !t.flush() || t.journal.records == t.replica.Len() {
		return
	}
	needed := t.replica.Size() + frameHeader*t.replica.Len()
	if !scrub && t.journal.size < int64(2*needed+minGarbage) {
		return
	}
	if err := t.rewrite(); err != nil && scrub {
		t.cfg.Log.Warn("cannot compact the table; deleted records stay in its file", "file", File, "error", err)
	}
}
