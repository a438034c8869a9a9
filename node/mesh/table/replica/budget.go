package replica

import (
	"errors"
	"fmt"
)

// ErrFull is why a write is refused that would exceed a budget.
var ErrFull = errors.New("the cluster's table is full")

// Priority says which reserves a write may use.
type Priority uint8

// The priorities. Only an ordinary write is bound by the budget of its kind.
const (
	Ordinary   Priority = iota
	Withdrawal          // a user withdraws a right
	Operator
)

// limits bound the whole table, by priority. Those for users keep it loadable by the oldest supported release. The
// records of peers count as the operator's, so that full tables converge after a partition.
var limits = [...]struct{ records, bytes int }{
	Ordinary:   {1_800_000, 448 << 20},
	Withdrawal: {1_900_000, 480 << 20},
	Operator:   {4_000_000, 1 << 30},
}

// The budgets that are no kind.
const (
	// Deleted has the tombstones and deletions that will be dropped. It refuses nothing: once half of it is used, the
	// oldest deletions go before their horizon.
	Deleted = "deleted"
	// Permanent has the range tombstones, and the deletions without a dot.
	Permanent = "permanent"

	deletedBudget = 32 << 20
)

// Budget returns the name of the budget that a record counts against.
func (r *Record) Budget() string {
	switch {
	case r.Kind() == rangesKind, string(r.Value()) == deletion:
		return Permanent
	case !r.Live(), isDeletion(r.Value()):
		return Deleted
	}
	return r.Kind()
}

// Usage is the state of one budget, in stored bytes.
type Usage struct {
	Bytes  int
	Budget int // 0 for none
}

// Usage returns the state of all budgets, by name.
func (r *Replica) Usage() map[string]Usage {
	all := map[string]Usage{}
	for name, bytes := range r.used {
		all[name] = Usage{Bytes: bytes}
	}
	for name, rules := range r.rules {
		if rules.Budget > 0 {
			all[name] = Usage{r.used[name], rules.Budget}
		}
	}
	return all
}

func (r *Replica) admit(priority Priority, old, next *Record) error {
	growth, limit := next.Size()-old.Size(), limits[priority]
	budget := r.rules[next.Kind()].Budget
	switch {
	case growth <= 0:
		return nil
	case old == nil && r.Len() >= limit.records, r.size+growth > limit.bytes:
		return fmt.Errorf("%w: it holds %d records and %d MiB", ErrFull, r.Len(), r.size>>20)
	case priority == Ordinary && budget > 0 && r.used[next.Kind()]+growth > budget:
		return fmt.Errorf("%w: this kind has used its %d MiB", ErrFull, budget>>20)
	}
	return nil
}
