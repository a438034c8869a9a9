package table

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

// state says whether a table may lack records. It lasts across restarts.
type state uint8

const (
	whole   state = iota
	filling       // the first sync has not finished
	damaged
)

var reasons = [...]error{
	filling: errors.New("the node waits for the stored data of its cluster"),
	damaged: errors.New("the node's stored data is damaged"),
}

// load reads the files, and keeps what is readable if they are damaged.
func (t *Table) load() error {
	if err := t.witness.load(); err != nil {
		return err
	}
	damage := t.journal.load(t.replica.Load)
	t.state = t.journal.state
	t.lost = t.witness.missing(t.replica, time.Time{})
	switch {
	case errors.Is(damage, errCorrupt):
	case errors.Is(damage, fs.ErrNotExist):
		if !t.witness.exists && !t.cfg.MustExist {
			return nil
		}
	case damage != nil:
		return damage
	case t.witness.last.isMissing(t.replica) || len(t.lost) > 0:
		damage = errors.New("the file lacks the node's last changes")
	}
	if damage != nil && t.state != damaged {
		damage = errors.Join(damage, t.journal.disk.keepCopy())
		t.state = damaged
	}
	if t.state == damaged {
		t.cfg.Log.Error("the table in the data folder is damaged; the node serves nobody until a peer, "+
			"a restore or atoll accept data-loss settles it", "file", File, "readable", t.replica.Len(), "error", damage)
	}
	t.cfg.OnPartial(reasons[t.state])
	t.flush()
	return nil
}

// Synced reports whether the table has had all records of a peer since the node started. A peer whose own table is
// partial counts only once the node has synced with all others too.
func (t *Table) Synced() bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.synced
}

// Partial reports whether any record may be missing or outdated, because the file was damaged or the first fill from
// peers has not finished. It stays true across restarts until the table is synced or its loss is accepted.
func (t *Table) Partial() bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.state != whole
}

func (t *Table) setSynced() (err error) {
	_ = t.commit(request{}, func() ([]replica.Change, error) { // a failed save is logged and retried
		if t.state == damaged {
			t.lost = t.witness.missing(t.replica, time.Now().Add(-replica.Horizon)) // the peer may have dropped older ones
		}
		if len(t.lost) > 0 {
			err = fmt.Errorf("it lacks %d confirmed changes that this node has lost", len(t.lost))
			return nil, nil
		}
		t.synced = true
		t.state = whole
		return nil, nil
	})
	return err
}

// AcceptLoss declares a partial table whole, and reports whether it was partial.
func (t *Table) AcceptLoss() (wasPartial bool, err error) {
	err = t.commit(request{}, func() ([]replica.Change, error) {
		wasPartial = t.state != whole
		t.state = whole
		t.lost = nil
		return nil, nil
	})
	return wasPartial, err
}

// Status is what an operator needs to know of a table.
type Status struct {
	Partial bool
	Damaged bool
	Lost    []string // the records that are known to lack a confirmed withdrawal
	Unsaved int      // changes that are only in memory
	DiskErr error    // why changes are refused or unsaved
	Usage   map[string]Usage
}

// Status does not wait for the disk.
func (t *Table) Status() Status {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return Status{
		Partial: t.state != whole, Damaged: t.state == damaged, Lost: t.lost,
		Unsaved: t.backlog, DiskErr: t.diskErr, Usage: t.replica.Usage(),
	}
}
