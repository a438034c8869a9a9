package recordings

import (
	"cmp"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/table"
)

// label is a record of its own under the recording's ID, because an earlier release would drop its fields from an
// [ownership]. Every node holds it, also outside the room's regions.
type label struct {
	Title string `json:"t,omitempty"`
	// Renamed is when Title last changed, in Unix milliseconds.
	Renamed int64 `json:"e,omitempty"`
	// IsRequired says that record-required has applied to the recording. Nothing clears it.
	IsRequired bool `json:"q,omitempty"`
	Deleted    bool `json:"x,omitempty"`
}

var labelSpec = table.Spec[label]{Name: "recording-label", Budget: 32 << 20, Merge: mergeLabels, Final: true}

func mergeLabels(older, newer label) label {
	if older.Deleted || newer.Deleted {
		return label{Deleted: true}
	}
	if older.Renamed > newer.Renamed {
		older, newer = newer, older
	}
	newer.IsRequired = newer.IsRequired || older.IsRequired
	return newer
}

// Title returns the title of a recording, else that of its stored room, else "".
func (o *Owners) Title(id string) string {
	l, _ := o.labels.Get(id)
	r, _ := o.get(id)
	if room := o.roomOf(r); room != nil {
		return cmp.Or(l.Title, room.Title)
	}
	return l.Title
}

func (o *Owners) rename(now time.Time, id, title string) error {
	o.writing.Lock()
	defer o.writing.Unlock()
	before, _ := o.labels.Get(id)
	return o.labels.Put(id, label{Title: title, Renamed: max(now.UnixMilli(), before.Renamed+1)})
}

// NoteRequired says that a recording is made under record-required. It never blocks.
func (o *Owners) NoteRequired(id string) {
	o.pendingRequired.add(id, label{IsRequired: true}, mergeLabels)
	signal(o.due)
}

// saveRequired succeeds also when titles have used up the budget.
func (o *Owners) saveRequired(marks map[string]label) error {
	return o.labels.With(table.Withdrawal).PutAll(marks)
}

func (o *Owners) isMarkedRequired(id string) bool {
	_, isPending := o.pendingRequired.get(id)
	l, _ := o.labels.Get(id)
	return isPending || l.IsRequired
}

func (o *Owners) forgetLabels(priority table.Priority, ids ...string) error {
	gone := make(map[string]label)
	for _, id := range ids {
		if _, ok := o.labels.Get(id); ok {
			gone[id] = label{Deleted: true}
		}
	}
	return o.labels.With(priority).PutAll(gone)
}
