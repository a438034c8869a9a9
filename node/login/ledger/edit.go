package ledger

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"
)

const (
	markerPrefix  = "# removed "
	nameSeparator = " of "
)

// Marker returns the comment line which records that the account of a line was removed on purpose.
func Marker(text string) string { return markerPrefix + string(keyOf(text)) }

// IsMarker reports whether a line is such a comment.
func IsMarker(text string) bool {
	return strings.HasPrefix(text, markerPrefix) && len(text) == len(Marker("")) && strings.Trim(text[len(markerPrefix):], "0123456789abcdef") == ""
}

// NameMarker returns a comment to follow a [Marker], which tells whose the line was to a node that has never seen it.
func NameMarker(text string) string { return Marker(text) + nameSeparator + string(nameKey(text)) }

// IsNameMarker reports whether a line is such a comment.
func IsNameMarker(text string) bool {
	_, _, ok := cutNameMarker(text)
	return ok
}

func cutNameMarker(text string) (marker string, name Key, ok bool) {
	marker, rest, found := strings.Cut(text, nameSeparator)
	return marker, Key(rest), found && IsMarker(marker)
}

func nameKey(text string) Key { return keyOf(fieldsOf(text)[0]) }

// Line is an account in canonical form, or a comment, which has no name.
type Line struct{ Name, Text string }

// Keys returns the keys of a file's lines, for [Edit.Before].
func Keys(lines []Line) []Key {
	keys := make([]Key, len(lines))
	for i, line := range lines {
		keys[i] = keyOf(line.Text)
	}
	return keys
}

// Edit is a new version of a file. An account that is missing from it is removed if a [Marker] says so. Without a
// marker it is removed unless the edit looks like an accident:
//
//   - The file has no accounts left.
//   - It is truncated: it ends in the middle of a line, or lacks several accounts at its end.
//   - It is a different file: it lacks several accounts and has none of the earlier ones.
//   - It is a backup: it has a dead line, and is older or lacks accounts too. That line stays dead.
type Edit struct {
	Before []Key // the previous version
	Lines  []Line

	First        bool // there is no previous version: the file only adds unknown lines
	Unterminated bool // the last line has no newline
	Older        bool // the file's modification time went back
	Managed      bool // the node cannot write the file, so its writer is trusted about missing accounts
}

// AfterRestore turns the first file of a restored ledger into an edit of its accounts, if the file was modified after the
// ledger's last change and has no dead line. Unless the file is managed, only a [Marker] removes an account.
func (l Ledger) AfterRestore(e Edit, modified time.Time) Edit {
	for _, r := range l {
		if max(r.Created, r.Changed) >= modified.UnixMilli() {
			return e
		}
	}
	mentioned := map[string]bool{}
	for _, line := range e.Lines {
		if r, known := l[keyOf(line.Text)]; known && !r.live() {
			return e
		}
		mentioned[cmp.Or(line.Name, line.Text)] = true
	}
	for name, key := range l.current() {
		if e.Managed || mentioned[name] || mentioned[Marker(l[key].Text)] {
			e.Before = append(e.Before, key)
		}
	}
	e.First = false
	return e
}

// CatchUp prepares a ledger that was lost or not saved for an edit of a file that is ahead of it. known is the history
// of the accounts, by name. The ledger takes those that the edit repeats, removes, or would mistake for a new account.
func (l Ledger) CatchUp(e Edit, known iter.Seq2[string, Ledger]) Edit {
	lines, before, names := map[string]string{}, map[Key]bool{}, map[string]bool{}
	for _, line := range e.Lines {
		lines[cmp.Or(line.Name, line.Text)] = line.Text
	}
	for _, key := range e.Before {
		before[key] = true
		names[l[key].Name] = true
	}
	var removed []Key
	for name, history := range known {
		key, exists := history.current()[name]
		if !exists && e.First {
			delete(lines, name)
		}
		if !exists || before[key] {
			continue
		}
		text, marker := lines[name], Marker(history[key].Text)
		isRemoved := text == "" && lines[marker] != "" && !before[keyOf(marker)] && !e.Older
		isChanged := text != "" && !e.First && !names[name] && history[keyOf(text)].Count == 0
		if isRemoved {
			removed = append(removed, key)
		}
		if isRemoved || isChanged || text == history[key].Text {
			l.adopt(history)
		}
	}
	// A newcomer's file does not give out a name again that the cluster has removed.
	e.Lines = slices.DeleteFunc(slices.Clone(e.Lines), func(line Line) bool {
		return line.Name != "" && lines[line.Name] == ""
	})
	e.Before = append(removed, e.Before...)
	return e
}

// Outcome is the result of [Ledger.Apply].
type Outcome struct {
	Keys    []Key // Before of the next edit
	Removed int   // accounts
	Kept    int   // accounts that are missing from the file but stay
	Ignored int   // outdated lines
}

// Apply records an edit that was noticed at now.
func (l Ledger) Apply(e Edit, now time.Time) Outcome {
	d := l.diff(e)
	out := Outcome{Keys: Keys(d.Lines)}
	kept := d.accidents()
	for _, key := range d.replaced(d.vacated(now.UnixMilli())) {
		d.remove(key, now.UnixMilli())
		out.Removed++
	}
	departures := l.Departures()
	for _, line := range d.added {
		if !d.add(line, departures[line.Name], now.UnixMilli()) {
			out.Ignored++
		}
	}
	for _, key := range d.missing {
		_, exists := d.current[l[key].Name]
		switch {
		case !kept[key]:
			d.remove(key, now.UnixMilli())
			out.Removed++
		case exists:
			out.Keys = append(out.Keys, key) // a later, complete version may still remove it
			out.Kept++
		}
	}
	return out
}

// difference is an edit compared with its previous version.
type difference struct {
	Edit
	ledger  Ledger
	current map[string]Key   // in effect before the edit
	live    map[string][]Key // by name
	base    map[string]Key   // the accounts of Before

	newMarkers map[string]bool // those that Before lacks

	added         []Line // new or changed
	missing       []Key
	unmarked      []Key // the missing accounts without a marker
	tail          []Key // the unmarked ones after the last surviving line of Before
	strayMarkers  int   // new markers of lines that the ledger has never seen
	truncatedLine bool  // the last line was a prefix of an earlier line, and is dropped
	related       bool  // an account of Before is unchanged or marked
	outdated      bool  // an added line is dead
}

func (l Ledger) diff(e Edit) *difference {
	d := &difference{Edit: e, ledger: l, current: l.current(), live: map[string][]Key{}, base: map[string]Key{}}
	for key, r := range l {
		if r.live() {
			d.live[r.Name] = append(d.live[r.Name], key)
		}
	}
	d.newMarkers = map[string]bool{}
	before := map[Key]bool{}
	for _, key := range e.Before {
		before[key] = true
		if r, known := l[key]; known {
			d.base[r.Name] = key
		}
	}
	if last := len(e.Lines) - 1; last >= 0 && e.Unterminated {
		line := e.Lines[last]
		if whole := l[d.base[line.Name]].Text; whole != line.Text && strings.HasPrefix(whole, line.Text) {
			d.Lines = e.Lines[:last]
			d.truncatedLine = true
		}
	}
	names, present := map[string]bool{}, map[Key]bool{}
	for _, line := range d.Lines {
		key := keyOf(line.Text)
		present[key] = true
		if line.Name == "" {
			if IsMarker(line.Text) {
				marked := Key(line.Text[len(markerPrefix):])
				present[marked] = true
				d.newMarkers[line.Text] = !before[key]
				if l[marked].Count == 0 && !before[key] {
					d.strayMarkers++
				}
			}
			continue
		}
		names[line.Name] = true
		if d.base[line.Name] != key {
			d.added = append(d.added, line)
			d.outdated = d.outdated || l[key].Count > 0 && !l[key].live()
		}
	}
	for _, key := range e.Before {
		r, isAccount := l[key]
		d.related = d.related || isAccount && present[key]
		if isAccount && !names[r.Name] {
			d.missing = append(d.missing, key)
		}
		switch {
		case present[key] || names[r.Name]:
			d.tail = nil
		case isAccount:
			d.unmarked = append(d.unmarked, key)
			d.tail = append(d.tail, key)
		}
		delete(present, key) // a repeated comment says nothing about the lines in between
	}
	return d
}

func (d *difference) backup() bool {
	lacksAccounts := !d.Managed && len(d.unmarked) > 0
	return d.outdated && (d.Older || lacksAccounts)
}

// accidents returns the missing accounts that are not treated as removed.
func (d *difference) accidents() map[Key]bool {
	empty := !d.related && !slices.ContainsFunc(d.Lines, func(line Line) bool { return line.Name != "" })
	var keys []Key
	switch {
	case d.strayMarkers >= len(d.unmarked) && !d.Older && !d.outdated: // they were changed, and then removed
	case empty, d.backup():
		keys = d.unmarked
	case d.Managed && !d.truncatedLine:
	case !d.related && len(d.unmarked) > 1:
		keys = d.unmarked
	case d.truncatedLine, len(d.tail) > 1, d.Older && len(d.added) == 0:
		keys = d.tail
	}
	set := map[Key]bool{}
	for _, key := range keys {
		set[key] = true
	}
	return set
}

// add records a new or changed line, and returns false if the line stays dead.
func (d *difference) add(line Line, last Departure, now int64) bool {
	l, key := d.ledger, keyOf(line.Text)
	known, current := l[key], d.current[line.Name]
	replaced, parent := d.live[line.Name], l[current]
	switch {
	case key == current:
		return true
	case d.First, d.Older && d.backup():
		if known.Count == 0 {
			l.put(Record{Name: line.Name, Text: line.Text, Created: max(now, last.Tenure)})
		}
		return l[key].live()
	case known.Count > 0 && d.backup():
		return false
	}
	r := Record{Name: line.Name, Text: line.Text, Origin: parent.Origin, Created: parent.Created, Changed: max(now, parent.Changed+1)}
	if r.Origin == "" {
		r.Created = max(now, last.Tenure)
	} else {
		r.Edits = r.editsSince(parent)
	}
	for _, old := range replaced {
		l.retire(old, now)
	}
	l.renew(last, r.Changed)
	l.put(r)
	return true
}

func (d *difference) remove(key Key, now int64) {
	l, name := d.ledger, d.ledger[key].Name
	if l.isRemoved(l[key]) { // the file lags behind, and the name may be somebody else's by now
		return
	}
	delete(d.current, name)
	for _, other := range d.live[name] {
		l.remove(other, now)
	}
	l.remove(key, now)
}
