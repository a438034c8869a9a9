// Package lww is a small last-writer-wins map, a state-based CRDT. It holds the few values that every node of a cluster
// needs and that outlive any node, such as the cluster's certificate.
//
// An [Entry] has a name, a JSON value and a [Version]. Of two entries with the same name the one with the newer version
// wins, wherever it is, so maps that exchange entries in any order and any number of times converge. A version is the
// wall clock time, but always later than the version that it replaces, so a node whose clock is behind can still write.
// A write replaces the whole entry: values that several nodes write concurrently need entries of different names.
//
// A map has at most [MaxEntries] entries of at most [MaxValueSize] bytes. Entries whose names a release does not know
// are kept and passed on, because nodes of a newer release need them back.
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
	MaxEntries    = 16
	MaxValueSize  = 12 << 10 // bytes; with its envelope a value fits into one request of cascade/member
	maxNameLength = 32       // bytes
)

// Version orders the writes of an entry.
type Version struct {
	At int64         `json:"at"` // Unix milliseconds
	By identity.Name `json:"by"` // the writer
}

// Compare returns 1 if v is newer than o, -1 if it is older, and 0 if they are equal.
func (v Version) Compare(o Version) int {
	return cmp.Or(cmp.Compare(v.At, o.At), cmp.Compare(v.By, o.By))
}

// Entry is a versioned value.
type Entry struct {
	Version
	Value json.RawMessage `json:"value"`
}

// Map is one node's replica of the entries, by name.
type Map map[string]Entry

// Write replaces an entry.
func (m Map) Write(now time.Time, by identity.Name, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("encode entry %s: %w", name, err)
	}
	entry := Entry{Version: Version{At: max(now.UnixMilli(), m[name].At+1), By: by}, Value: text}
	if !m.fits(name, entry) {
		return fmt.Errorf("entry %s does not fit: %d bytes with %d other entries, the limits are %d and %d", name, len(text), len(m), MaxValueSize, MaxEntries)
	}
	m[name] = entry
	return nil
}

// Read decodes an entry's value into into, and reports whether the entry exists and could be decoded.
func (m Map) Read(name string, into any) bool {
	entry, ok := m[name]
	return ok && json.Unmarshal(entry.Value, into) == nil
}

// Merge adopts the entries of from that are newer, and returns their names.
func (m Map) Merge(from Map) []string {
	var merged []string
	for _, name := range slices.Sorted(maps.Keys(from)) {
		if entry := from[name]; entry.Compare(m[name].Version) > 0 && m.fits(name, entry) {
			m[name] = entry
			merged = append(merged, name)
		}
	}
	return merged
}

func (m Map) fits(name string, entry Entry) bool {
	_, known := m[name]
	return len(name) > 0 && len(name) <= maxNameLength && len(entry.Value) <= MaxValueSize && json.Valid(entry.Value) && (known || len(m) < MaxEntries)
}

// Versions returns the versions of all entries.
func (m Map) Versions() map[string]Version {
	versions := make(map[string]Version, len(m))
	for name, entry := range m {
		versions[name] = entry.Version
	}
	return versions
}

// NewerThan returns the entries that a replica with the given versions lacks, oldest first, up to a total of
// [MaxValueSize] bytes.
func (m Map) NewerThan(versions map[string]Version) Map {
	names := slices.SortedFunc(maps.Keys(m), func(x, y string) int { return m[x].Compare(m[y].Version) })
	newer, budget := Map{}, MaxValueSize
	for _, name := range names {
		if entry := m[name]; entry.Compare(versions[name]) > 0 && len(entry.Value) <= budget {
			newer[name] = entry
			budget -= len(entry.Value)
		}
	}
	return newer
}
