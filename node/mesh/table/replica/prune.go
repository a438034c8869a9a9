package replica

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Horizon is how long a deleted or expired record is kept.
const Horizon = 90 * 24 * time.Hour

// SetTime moves the horizon, by whole days. With the zero time, only what range tombstones cover is dropped.
func (r *Replica) SetTime(trusted time.Time) {
	var horizon time.Time
	if !trusted.IsZero() {
		horizon = trusted.Add(-Horizon).Truncate(24 * time.Hour)
	}
	r.isDirty = r.isDirty || horizon.After(r.horizon)
	r.horizon = horizon
}

// Pruning is the work of one call of [Replica.Prune].
type Pruning struct {
	tombstones map[string]ranges // what they gain, by key
	records    []*Record
}

// PlanPruning looks at all records if any may be due, and changes nothing.
func (r *Replica) PlanPruning() (p Pruning, isDue bool) {
	excess := 0
	if budget := r.rules[Deleted].Budget; r.used[Deleted] > budget/2 && !r.horizon.IsZero() {
		excess = r.used[Deleted] - budget/4
	}
	if !r.isDirty && excess == 0 {
		return p, false
	}
	var deletions []*Record
	for _, record := range r.All() {
		switch {
		case r.isObsolete(record), r.isRevived(record):
			p.records = append(p.records, record)
		case excess == 0 && !r.isOld(record):
		case r.rules[record.Kind()].Final && record.Budget() == Deleted:
			deletions = append(deletions, record)
		}
	}
	slices.SortFunc(deletions, func(a, b *Record) int { return cmp.Compare(a.Version, b.Version) })
	p.tombstones = map[string]ranges{}
	for _, record := range deletions {
		if excess <= 0 && !r.isOld(record) {
			break
		}
		excess -= record.Size()
		p.records = append(p.records, record)
		for _, dot := range dotsOf(record.Value()) {
			key, position := locate(dot)
			p.tombstones[key] = append(p.tombstones[key], [2]int{position, position})
		}
	}
	return p, true
}

// Prune carries out a plan, since which the replica must not have changed. No other replica has the new records yet.
func (r *Replica) Prune(now time.Time, p Pruning) (changes []Change) {
	for _, key := range slices.Sorted(maps.Keys(p.tombstones)) {
		old := r.Get(IDOf(rangesKind, key))
		value := append(p.tombstones[key], r.dropped[key]...).encode()
		changes = append(changes, r.replace(old, newRecord(rangesKind, key, versionAfter(now, old), value)))
	}
	for _, record := range p.records {
		var next *Record
		if r.isRevived(record) {
			next = r.deleteAnew(now, record)
		}
		changes = append(changes, r.replace(record, next))
	}
	r.isDirty = false
	return changes
}

func (r *Replica) isOld(record *Record) bool { return int64(record.Version) < r.horizon.UnixMilli() }

// isObsolete reports whether a replica is no worse off without a record.
func (r *Replica) isObsolete(record *Record) bool {
	switch rules := r.rules[record.Kind()]; {
	case !record.Live():
		return r.isOld(record)
	case rules.Final && isDeletion(record.Value()):
		dots := dotsOf(record.Value())
		return len(dots) > 0 && len(slices.DeleteFunc(dots, r.isDropped)) == 0
	default:
		return rules.IsExpired != nil && r.isOld(record) && rules.IsExpired(record.Value(), r.horizon)
	}
}

// isRevived reports whether a record is a stale copy of one whose deletion has been dropped.
func (r *Replica) isRevived(record *Record) bool {
	value := record.Value()
	return r.rules[record.Kind()].Final && !isDeletion(value) && slices.ContainsFunc(dotsOf(value), r.isDropped)
}

// deleteAnew adds a dot, by which the deletion lasts for another horizon.
func (r *Replica) deleteAnew(now time.Time, revived *Record) *Record {
	value := withDots([]byte(deletion), append(dotsOf(revived.Value()), r.nextDot.String()))
	r.nextDot.serial++
	return newRecord(revived.Kind(), string(revived.Key()), versionAfter(now, revived), value)
}
