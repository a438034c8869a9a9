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
//
// Under an earlier release, whose tombstones lack Created, pasting a line back undid its removal. The line then moved
// to a new origin, so none is left that died with the tombstone.
func (l Ledger) Departures() map[string]Departure {
	created, died := map[Key]int64{}, map[Key]int64{} // by origin
	hasRevivedLine := map[string]bool{}
	for _, r := range l {
		if r.Created > 0 && l.isRemoved(r) {
			created[r.Origin] = min(r.Created, cmp.Or(created[r.Origin], r.Created))
		}
		if !r.Tombstone && l.isRemoved(r) {
			died[r.Origin] = max(r.Changed, died[r.Origin])
		}
		if r.Count > 2 {
			hasRevivedLine[r.Name] = true
		}
	}
	all, undone, current := map[string]Departure{}, map[string]int64{}, l.current()
	for key, r := range l {
		tenure := cmp.Or(created[r.Origin], r.Changed) + 1
		switch {
		case !r.Tombstone:
		case r.Created == 0 && died[r.Origin] < r.Changed && hasRevivedLine[r.Name]:
			undone[r.Name] = max(r.Changed, undone[r.Name])
		case tenure > all[r.Name].Tenure:
			all[r.Name] = Departure{Tenure: tenure, Reused: l[current[r.Name]].Created, tombstone: key}
		}
	}
	for name, d := range all {
		if d.Reused > 0 && undone[name] >= d.Tenure { // the successor's line was pasted back, and has lost its date
			d.Reused = cmp.Or(died[l[d.tombstone].Origin], d.Reused)
			all[name] = d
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

// vacated returns the names whose account was changed, removed and added again without the ledger seeing a step. It
// leaves a dead record for each such [NameMarker], which would otherwise hit the successor when it is read again.
func (d *difference) vacated(now int64) map[string]bool {
	markers := map[Key][]string{} // by the key of the name
	for _, line := range d.Lines {
		marker, name, isNamed := cutNameMarker(line.Text)
		if isNamed && d.ledger[Key(marker[len(markerPrefix):])].Count == 0 {
			markers[name] = append(markers[name], marker)
		}
	}
	names := map[string]bool{}
	for _, line := range d.added {
		for _, marker := range markers[nameKey(line.Text)] {
			seen := "+" + keyOf(marker)
			if d.ledger[seen].Count == 0 && d.newMarkers[marker] {
				d.ledger[seen] = Record{Name: line.Name, Count: 2, Changed: now}
				names[line.Name] = true
			}
		}
	}
	return names
}

// replaced returns the lines that a new marker has removed, although the file has another account of that name.
func (d *difference) replaced(vacated map[string]bool) (keys []Key) {
	if d.First || d.backup() {
		return nil
	}
	for _, line := range d.added {
		for _, key := range []Key{d.base[line.Name], d.current[line.Name]} {
			isMarked := d.newMarkers[markerPrefix+string(key)] || vacated[line.Name] && key == d.base[line.Name]
			if isMarked && key != "" && key != keyOf(line.Text) {
				keys = append(keys, key)
				break
			}
		}
	}
	return keys
}
