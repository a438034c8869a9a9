package table

import (
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table/replica"
)

func (t *Table) moveHorizon() {
	trusted := t.cfg.Now()
	t.writing.Lock()
	defer t.writing.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.state != whole || !t.peers.allPrune() {
		trusted = time.Time{}
	}
	t.replica.SetTime(trusted)
}

// prune drops the records that are past their horizon, and deletes those whose deletion this node has missed.
func (t *Table) prune() {
	t.writing.Lock()
	plan, isDue := t.replica.PlanPruning() // readers go on meanwhile
	if !isDue || t.closed {
		t.writing.Unlock()
		return
	}
	notify, _ := t.apply(request{}, func() ([]replica.Change, error) { // a failed save is logged and retried
		changes := t.replica.Prune(time.Now(), plan)
		for _, c := range changes {
			if c.New != nil {
				t.announce(c.New.ID)
			}
		}
		return changes, nil
	})
	if t.state == whole {
		_ = t.witness.forget(t.replica) // the next compaction tries again
	}
	t.writing.Unlock()
	notify()
}
