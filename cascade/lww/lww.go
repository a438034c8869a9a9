// Package lww holds the few small things that every node of a cluster has to know and that outlive any node, such as its certificate.
//
// A [Entry] has a name, a value in JSON and a [Version]. Of two notes with one name the one with the newer stamp counts, whoever has it: boards
// that exchange their notes in any order, any number of times, become equal. A stamp is the wall clock, and more than that of the note before
// it, so that a clock that is behind hinders nobody. Who writes a note replaces it whole: what several nodes write at once
// belongs into notes of different names.
//
// A board has at most [MaxEntries] notes of at most [MaxValueSize] bytes. Notes whose names a build does not know are kept and passed on: nodes of a
// newer one want them back.
package lww

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	MaxEntries   = 16       // notes of a board
	MaxValueSize = 12 << 10 // bytes of a value: with its frame it fits into one question of cascade/member
	longest      = 32       // bytes of a name
)

// Version says which of two notes is newer.
type Version struct {
	At int64         `json:"at"` // unix milliseconds
	By identity.Name `json:"by"` // who wrote it
}

// Compare returns 1 when s is newer than o, -1 when it is older.
func (s Version) Compare(o Version) int {
	return cmp.Or(cmp.Compare(s.At, o.At), cmp.Compare(s.By, o.By))
}

// Entry is one thing that everybody knows.
type Entry struct {
	Version
	Value json.RawMessage `json:"value"`
}

// Map is what one node has of them.
type Map map[string]Entry

// Write replaces a note.
func (b Map) Write(now time.Time, by identity.Name, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("note %s: %w", name, err)
	}
	note := Entry{Version: Version{At: max(now.UnixMilli(), b[name].At+1), By: by}, Value: text}
	if !b.fits(name, note) {
		return fmt.Errorf("note %s: %d bytes beside %d other notes, at most %d and %d", name, len(text), len(b), MaxValueSize, MaxEntries)
	}
	b[name] = note
	return nil
}

// Read fills in a value from a note, and reports whether there is one that can be read.
func (b Map) Read(name string, into any) bool {
	note, ok := b[name]
	return ok && json.Unmarshal(note.Value, into) == nil
}

// Merge takes what is newer, and returns the names of what it took.
func (b Map) Merge(from Map) []string {
	var taken []string
	for _, name := range slices.Sorted(maps.Keys(from)) {
		if note := from[name]; note.Compare(b[name].Version) > 0 && b.fits(name, note) {
			b[name] = note
			taken = append(taken, name)
		}
	}
	return taken
}

func (b Map) fits(name string, note Entry) bool {
	_, known := b[name]
	return len(name) > 0 && len(name) <= longest && len(note.Value) <= MaxValueSize && json.Valid(note.Value) && (known || len(b) < MaxEntries)
}

// Versions returns the stamps of all notes.
func (b Map) Versions() map[string]Version {
	seen := make(map[string]Version, len(b))
	for name, note := range b {
		seen[name] = note.Version
	}
	return seen
}

// NewerThan returns what somebody lacks who has seen so much, the oldest first, as long as the values have at most [MaxValueSize] bytes together.
func (b Map) NewerThan(seen map[string]Version) Map {
	names := slices.SortedFunc(maps.Keys(b), func(x, y string) int { return b[x].Compare(b[y].Version) })
	lacks, room := Map{}, MaxValueSize
	for _, name := range names {
		if note := b[name]; note.Compare(seen[name]) > 0 && len(note.Value) <= room {
			lacks[name] = note
			room -= len(note.Value)
		}
	}
	return lacks
}
