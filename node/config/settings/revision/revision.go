// Package revision merges the edits of the cluster's settings into one version. It is an engine: nodes that hold the same
// edits arrive at the same version, in whatever order they received them.
//
// An [Edit] is immutable. It has the values that it changes, and for every other key the ID of the edit that was in
// force. For each key the edit with the greatest ID wins. IDs follow the clock but exceed every ID that their writer
// knew, so clocks decide only between edits that did not see each other. Such edits to different keys both hold, in a
// version that nobody wrote. An edit has no effect until those that it builds on have arrived.
//
// A lineage is all edits that descend from one founding. A table has several when nodes were upgraded apart from each
// other, or when an earlier release has merged clusters. Only one counts: the oldest that has ever set more than the
// domain, or else the oldest.
package revision

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

const (
	// MaxVersions is how many versions can be rolled back to.
	MaxVersions = 100

	clockDigits = 16
)

// Author says where an edit comes from.
type Author struct {
	Time  time.Time `json:"time"`
	Node  string    `json:"node"`
	Cause string    `json:"cause"`
}

// Edit is one published change.
type Edit struct {
	ID      string            `json:"id"`
	Lineage string            `json:"lineage"`
	Number  int               `json:"number"`
	Changes portable.Values   `json:"changes"`
	Base    map[string]string `json:"base,omitempty"`
	Author
}

// writers returns for each key the edit that is in force after e.
func (e Edit) writers() map[string]string {
	writers := make(map[string]string, len(e.Base)+len(e.Changes))
	maps.Copy(writers, e.Base)
	for key := range e.Changes {
		writers[key] = e.ID
	}
	return writers
}

// Version is the settings at one time.
type Version struct {
	Lineage string            `json:"lineage"`
	Number  int               `json:"number"`
	Values  portable.Values   `json:"values"`
	Writers map[string]string `json:"writers"` // the ID of each value's edit
}

// Exists reports whether v belongs to a founded cluster.
func (v Version) Exists() bool { return v.Lineage != "" }

// Name identifies the version. Its number alone may occur on both sides of a partition.
func (v Version) Name() string {
	if !v.Exists() {
		return ""
	}
	sum := sha256.Sum256(fmt.Append(nil, v.Lineage, v.Writers)) // fmt sorts maps
	return fmt.Sprintf("%d-%x", v.Number, sum[:4])
}

// IsBlank reports whether nothing but the domain has ever been set.
func (v Version) IsBlank() bool {
	for key := range v.Writers {
		if key != portable.Domain {
			return false
		}
	}
	return true
}

// Includes reports whether v is o or descends from it.
func (v Version) Includes(o Version) bool {
	for key, id := range o.Writers {
		if v.Writers[key] < id {
			return false
		}
	}
	return v.Lineage == o.Lineage
}

// Edit returns the edit that changes v.
func (l Log) Edit(v Version, by Author, changes portable.Values) Edit {
	clock := max(by.Time.UnixMilli(), clockOf(v.Lineage)+1)
	for _, id := range slices.AppendSeq(slices.Collect(maps.Keys(l)), maps.Values(v.Writers)) {
		clock = max(clock, clockOf(id)+1)
	}
	return Edit{ID: newID(clock, by.Node), Lineage: v.Lineage, Number: v.Number + 1, Changes: changes, Base: v.Writers, Author: by}
}

// Found returns the first edit of a new lineage, which the nonce makes unguessable.
func Found(by Author, nonce string, values portable.Values) Edit {
	clock := max(0, by.Time.UnixMilli())
	return Edit{ID: newID(clock, nonce[:4]+by.Node), Lineage: newID(clock, nonce), Number: 1, Changes: values.Differing(nil), Author: by}
}

// Origin says how a lineage came about.
type Origin uint8

// The origins.
const (
	First    Origin = iota // at a node without seeds
	Elected                // among nodes that all have seeds
	Upgraded               // from the data folder of a release without cluster settings
)

// Suffix returns the end of the nonce that gives a lineage this origin.
func (o Origin) Suffix() string { return [...]string{"", "-elected", "-upgraded"}[o] }

// OriginOf returns the origin of a lineage.
func OriginOf(lineage string) Origin {
	for _, o := range []Origin{Elected, Upgraded} {
		if strings.HasSuffix(lineage, o.Suffix()) {
			return o
		}
	}
	return First
}

// Began returns when a lineage was founded, in Unix milliseconds.
func Began(lineage string) int64 { return clockOf(lineage) }

func newID(clock int64, suffix string) string {
	return fmt.Sprintf("%0*x-%s", clockDigits, clock, suffix)
}

func clockOf(id string) int64 {
	clock, _ := strconv.ParseInt(id[:min(len(id), clockDigits)], 16, 63)
	return clock
}

// Log holds edits by their ID.
type Log map[string]Edit

func (l Log) newestFirst() []Edit {
	return slices.SortedFunc(maps.Values(l), func(a, b Edit) int { return cmp.Compare(b.ID, a.ID) })
}

// Current returns the version in force, which does not exist before a founding.
func (l Log) Current() Version {
	lineages := map[string][]Edit{}
	for _, e := range l.newestFirst() {
		lineages[e.Lineage] = append(lineages[e.Lineage], e)
	}
	var best Version
	for _, lineage := range slices.Sorted(maps.Keys(lineages)) {
		if v := l.merge(lineages[lineage]); v.Exists() && (!best.Exists() || best.IsBlank() && !v.IsBlank()) {
			best = v
		}
	}
	return best
}

// merge returns the version of the edits of one lineage, without those that build on a value that has not arrived.
func (l Log) merge(edits []Edit) Version {
	for len(edits) > 0 {
		v := Version{Lineage: edits[0].Lineage, Values: portable.Values{}, Writers: map[string]string{}}
		for _, e := range edits {
			v.Number = max(v.Number, e.Number)
			for key, id := range e.writers() {
				v.Writers[key] = max(v.Writers[key], id)
			}
		}
		for key, id := range v.Writers {
			if value, arrived := l[id].Changes[key]; arrived {
				v.Values[key] = value
			} else {
				edits = slices.DeleteFunc(edits, func(e Edit) bool { return e.writers()[key] == id })
			}
		}
		if len(v.Values) == len(v.Writers) {
			return v
		}
	}
	return Version{}
}

// Overruled returns the values that have lost to an edit in force which did not know them. Of several for one key, it
// returns the latest.
func (l Log) Overruled(v Version) portable.Values {
	lost := portable.Values{}
	for _, e := range slices.Backward(l.newestFirst()) {
		for key, value := range e.Changes {
			winner := l[v.Writers[key]]
			isStandIn := e.Base[key] == e.ID
			if e.Lineage == v.Lineage && !isStandIn && winner.Base[key] < e.ID && e.ID < winner.ID {
				lost[key] = value
			}
		}
	}
	return lost.Differing(v.Values)
}

// Entry is a version with its origin.
type Entry struct {
	Version
	Author
	Keys []string // that it changed
}

// Entries returns the version in force and then the others, newest first.
func (l Log) Entries() []Entry {
	current := l.Current()
	if !current.Exists() {
		return nil
	}
	edits := l.newestFirst()
	entries := []Entry{{Version: current, Author: Author{Time: edits[0].Time, Cause: "merge"}}}
	for _, e := range edits {
		switch entry := (Entry{l.merge([]Edit{e}), e.Author, e.Changes.Keys()}); {
		case entry.Name() == current.Name():
			entries[0] = entry
		case slices.ContainsFunc(entries, func(o Entry) bool { return o.Number == entry.Number && o.Name() == entry.Name() }):
		case entry.Exists() && (entry.Lineage == current.Lineage || !entry.IsBlank()):
			entries = append(entries, entry)
		}
	}
	return entries[:min(len(entries), MaxVersions)]
}

// Expired returns the IDs of the edits that neither the version in force nor the latest ones need.
func (l Log) Expired() (ids []string) {
	needed := map[string]bool{}
	for _, id := range l.Current().Writers {
		needed[id] = true
	}
	for i, e := range l.newestFirst() {
		if i < MaxVersions {
			for _, id := range e.Base {
				needed[id] = true
			}
		} else if !needed[e.ID] {
			ids = append(ids, e.ID)
		}
	}
	return ids
}

// Recover returns edits that bring v back into a log that has lost it. Each ranks right after the edit that it stands in
// for, so none overrides a later one.
func Recover(v Version, by Author) Log {
	log, base := Log{}, map[string]string{}
	standIn := func(id string) Edit {
		id += "+" + by.Node
		if _, exists := log[id]; !exists {
			log[id] = Edit{ID: id, Lineage: v.Lineage, Number: v.Number, Changes: portable.Values{}, Base: base, Author: by}
		}
		return log[id]
	}
	standIn(newID(clockOf(v.Lineage), "")) // a version without values needs an edit too
	for key, id := range v.Writers {
		e := standIn(id)
		e.Changes[key], base[key] = v.Values[key], e.ID
	}
	return log
}
