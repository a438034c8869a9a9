// Package ledger merges the accounts of several nodes. It is a state-based CRDT: ledgers that are merged in any order
// converge.
//
// # Records
//
// A ledger has a [Record] for every line that an accounts file has ever had, keyed by the line's hash. The record's
// count is a causal length: odd while the line is live, even once it was replaced or removed. The higher count wins, so
// a stale copy cannot bring a line back, whatever the clocks say. A dead record does not keep the line.
//
// All lines of one account share its origin. A removal leaves a tombstone for the origin, which also wins over a
// concurrent change at another node. An account that is added again gets a new origin: see [Departure].
//
// Clocks decide only between live lines of the same name. Of accounts that were created independently the older one
// wins, so a new node does not override the cluster. Of concurrent changes to one field the later one wins.
//
// # Files
//
// [Ledger.Apply] turns the difference between two versions of a file into records. [Edit] describes when a missing
// account is treated as removed.
package ledger

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"time"
)

// Key identifies a line.
type Key string

func keyOf(text string) Key {
	sum := sha256.Sum256([]byte(text))
	return Key(hex.EncodeToString(sum[:8]))
}

// Record is the state of one line, or a tombstone. Times are Unix milliseconds.
type Record struct {
	Name      string `json:"name"`
	Text      string `json:"text,omitempty"`
	Count     uint64 `json:"count"`
	Origin    Key    `json:"origin"`
	Tombstone bool   `json:"tombstone,omitempty"`
	Created   int64  `json:"created,omitempty"` // of the account
	Changed   int64  `json:"changed,omitempty"` // 0 for a line that was found in a file without history
	// Edits says when each field of a changed line last changed, after the time of the line itself.
	Edits [numFields]int64 `json:"edits,omitzero"`
}

func (r Record) live() bool { return r.Count%2 == 1 }

// compare orders two states of one line. The greater one wins a merge.
func (r Record) compare(o Record) int {
	return cmp.Or(cmp.Compare(r.Count, o.Count), cmp.Compare(r.Changed, o.Changed), cmp.Compare(o.Created, r.Created), cmp.Compare(r.Origin, o.Origin),
		slices.Compare(r.Edits[:], o.Edits[:]))
}

// Ledger is one node's replica of all accounts.
type Ledger map[Key]Record

// Accounts returns the line of every account, by name.
func (l Ledger) Accounts() map[string]string {
	lines := map[string]string{}
	for name, key := range l.current() {
		lines[name] = l[key].Text
	}
	return lines
}

// current returns the key of the line in effect for every name.
func (l Ledger) current() map[string]Key {
	latest := map[Key]Key{} // by origin
	for key, r := range l {
		if !r.live() || l.isRemoved(r) {
			continue
		}
		if rival, contested := latest[r.Origin]; !contested || cmp.Or(cmp.Compare(r.Changed, l[rival].Changed), cmp.Compare(key, rival)) > 0 {
			latest[r.Origin] = key
		}
	}
	keys := map[string]Key{}
	for _, key := range latest {
		r := l[key]
		if rival, contested := keys[r.Name]; !contested || cmp.Or(cmp.Compare(l[rival].Created, r.Created), cmp.Compare(key, rival)) > 0 {
			keys[r.Name] = key
		}
	}
	return keys
}

func tombstoneKey(origin Key) Key { return "-" + origin }

// ByName divides the ledger into one ledger per name.
func (l Ledger) ByName() map[string]Ledger {
	parts := map[string]Ledger{}
	for key, r := range l {
		if parts[r.Name] == nil {
			parts[r.Name] = Ledger{}
		}
		parts[r.Name][key] = r
	}
	return parts
}

// Renamed returns a copy with other names. It omits the records for which rename returns "".
func (l Ledger) Renamed(rename func(string) string) Ledger {
	renamed := make(Ledger, len(l))
	for key, r := range l {
		r.Name = rename(r.Name)
		if r.Name != "" {
			renamed[key] = r
		}
	}
	return renamed
}

// Merge merges another ledger into l.
func (l Ledger) Merge(other Ledger) {
	before := l.Accounts()
	successors := append(l.successors(other), other.successors(l)...)
	l.adopt(other)
	for _, r := range successors {
		l.put(r)
	}
	// Two nodes may each have replaced the other's final line. The account must survive that: only a removal ends it.
	after := l.current()
	for _, r := range l {
		if r.Tombstone {
			delete(before, r.Name)
		}
	}
	for name, text := range before {
		if _, survives := after[name]; !survives {
			r := l[keyOf(text)]
			r.Text = text
			l.put(r)
		}
	}
	for key, r := range l { // a change that lost to a removal must not keep its line
		if l.isRemoved(r) {
			l.retire(key, r.Changed)
		}
	}
	l.mergeFields()
}

func (l Ledger) adopt(other Ledger) {
	for key, r := range other {
		if own, known := l[key]; !known || r.compare(own) > 0 {
			l[key] = r
		}
	}
}

// put makes a line live. A record without an origin starts a new account.
func (l Ledger) put(r Record) {
	key := keyOf(r.Text)
	r.Count = (l[key].Count + 1) | 1
	if r.Origin == "" {
		r.Origin = keyOf(strconv.FormatUint(r.Count, 10) + " " + r.Text)
	}
	l[key] = r
}

func (l Ledger) retire(key Key, now int64) {
	if r := l[key]; r.live() {
		r.Count++
		r.Text = ""
		r.Changed = max(now, r.Changed)
		l[key] = r
	}
}

func (l Ledger) remove(key Key, now int64) {
	r := l[key]
	l.retire(key, now)
	if tombstone := tombstoneKey(r.Origin); !l[tombstone].Tombstone {
		l[tombstone] = Record{Name: r.Name, Origin: r.Origin, Tombstone: true, Created: r.Created, Changed: now}
	}
}

// Retain keeps a dead line from being pruned next. A read-only file still has it, and its edits are judged by it.
func (l Ledger) Retain(text string, now time.Time) {
	r, known := l[keyOf(text)]
	if known && !r.live() {
		r.Changed = max(now.UnixMilli(), r.Changed+1)
		l[keyOf(text)] = r
	}
}

// Prune drops the oldest dead records and tombstones beyond maxDead.
func (l Ledger) Prune(maxDead int) {
	if len(l) <= maxDead {
		return
	}
	dead := slices.DeleteFunc(slices.Collect(maps.Keys(l)), func(key Key) bool { return l[key].live() })
	slices.SortFunc(dead, func(a, b Key) int { return cmp.Or(cmp.Compare(l[b].Changed, l[a].Changed), cmp.Compare(a, b)) })
	for _, key := range dead[min(len(dead), maxDead):] {
		delete(l, key)
	}
}
