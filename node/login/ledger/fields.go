package ledger

import (
	"slices"
	"strings"
)

// numFields counts the name, the groups, two verifiers of the password, and the display name.
const numFields = 5

func fieldsOf(text string) (fields [numFields]string) {
	copy(fields[:], strings.SplitN(text, " ", numFields))
	return fields
}

// edits takes a line that does not say what has changed for a change of every field.
func (r Record) edits() [numFields]int64 {
	if r.Edits[0] == 0 {
		return [numFields]int64(slices.Repeat([]int64{r.Changed}, numFields))
	}
	return r.Edits
}

// editsSince returns the times of a line that replaces parent.
func (r Record) editsSince(parent Record) [numFields]int64 {
	edits, before := parent.edits(), fieldsOf(parent.Text)
	for i, field := range fieldsOf(r.Text) {
		if i == 0 || field != before[i] {
			edits[i] = r.Changed
		}
	}
	return edits
}

// mergeFields adds a line where concurrent changes of an account have touched different fields.
func (l Ledger) mergeFields() {
	rivals := map[Key][]Record{} // by origin
	for _, r := range l {
		if r.live() {
			rivals[r.Origin] = append(rivals[r.Origin], r)
		}
	}
	for _, key := range l.current() {
		merged := l[key]
		fields, edits := fieldsOf(merged.Text), merged.edits()
		slices.SortFunc(rivals[merged.Origin], func(a, b Record) int { return strings.Compare(a.Text, b.Text) })
		for _, r := range rivals[merged.Origin] {
			for i, edited := range r.edits() {
				if edited > edits[i] {
					fields[i] = fieldsOf(r.Text)[i]
					edits[i] = edited
				}
			}
		}
		if fields != fieldsOf(merged.Text) {
			merged.Text = strings.TrimSpace(strings.Join(fields[:], " "))
			merged.Changed++
			merged.Edits = edits
			l.put(merged)
		}
	}
}
