package ledger

import "cmp"

// Departure describes the last removal of an account with some name. Times are Unix milliseconds.
type Departure struct {
	// Tenure is just after the removed account was created. Nodes agree on that, whenever each notices the removal.
	Tenure int64
	// Reused is when the present account was created, or 0 while the name has none.
	Reused int64

	tombstone Key
}

// Departures returns an entry for each name that has lost an account.
func (l Ledger) Departures() map[string]Departure {
	created := map[Key]int64{} // by origin; the tombstones of earlier releases do not say
	for _, r := range l {
		if r.Created > 0 && l.isRemoved(r) {
			created[r.Origin] = min(r.Created, cmp.Or(created[r.Origin], r.Created))
		}
	}
	all, current := map[string]Departure{}, l.current()
	for key, r := range l {
		tenure := cmp.Or(created[r.Origin], r.Changed) + 1
		if r.Tombstone && tenure > all[r.Name].Tenure {
			all[r.Name] = Departure{Tenure: tenure, Reused: l[current[r.Name]].Created, tombstone: key}
		}
	}
	return all
}

func (l Ledger) isRemoved(r Record) bool { return l[tombstoneKey(r.Origin)].Tombstone }

// renew makes the tombstone of a departure younger than the lines that have died by now, so that it outlasts them.
func (l Ledger) renew(d Departure, now int64) {
	r, exists := l[d.tombstone]
	if exists {
		r.Created = d.Tenure - 1
		r.Changed = max(now, r.Changed) + 1
		l[d.tombstone] = r
	}
}

// successors returns the lines of l that other takes for a change of an account that has been removed. That happens at
// a node that has missed the version of a file without the account.
func (l Ledger) successors(other Ledger) (lines []Record) {
	for key, r := range l {
		if r.live() && !l.isRemoved(r) && other[key].Count == r.Count && l.isRemoved(other[key]) {
			lines = append(lines, r)
		}
	}
	return lines
}

// replaced returns the lines that a new marker has removed, although the file has another account of that name.
func (d *difference) replaced() (keys []Key) {
	if d.First || d.backup() {
		return nil
	}
	before, marked, vacated := map[Key]bool{}, map[Key]bool{}, map[Key]bool{}
	for _, key := range d.Before {
		before[key] = true
	}
	for i, line := range d.Lines {
		if vacated[d.base[line.Name]] {
			marked[d.base[line.Name]] = true
		}
		if !IsMarker(line.Text) || before[keyOf(line.Text)] {
			continue
		}
		key := Key(line.Text[len(markerPrefix):])
		marked[key] = true
		if d.ledger[key].Count == 0 && i < len(d.Before) { // it was changed first, so only its place tells whose it was
			vacated[d.Before[i]] = true
		}
	}
	for _, line := range d.added {
		for _, key := range []Key{d.base[line.Name], d.current[line.Name]} {
			if marked[key] && key != keyOf(line.Text) {
				keys = append(keys, key)
				break
			}
		}
	}
	return keys
}
