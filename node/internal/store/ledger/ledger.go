// Package ledger merges the accounts of several nodes. It is a state-based CRDT: ledgers that are merged in any order become equal.
//
// # Records
//
// A ledger has a [Record] for every line that an accounts file has ever had, by the line's hash. Its count is a causal length: odd while the line
// is live, even when it was replaced or removed. The higher count wins, so a stale copy cannot bring a line back, whatever the clocks say. A dead
// record keeps the name and no verifier.
//
// The lines of one account share its origin. A removal leaves a tombstone for the origin, which also beats a change that was made elsewhere
// at the same time. An account that is added again has a new origin.
//
// Clocks decide only between live lines of one name. Of accounts that were made independently the older one counts, so a new node does not
// override the cluster. Of concurrent changes to one account the later one counts.
//
// # Files
//
// [Ledger.Apply] turns the difference between two versions of a file into records. See [Edit] for when a missing account counts as removed.
package ledger

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
)

// maxDead bounds the records of replaced lines and the tombstones. The oldest are forgotten first.
const maxDead = 40_000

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
}

func (r Record) live() bool { return r.Count%2 == 1 }

// compare orders two states of one line. The greater one survives a merge.
func (r Record) compare(o Record) int {
	return cmp.Or(cmp.Compare(r.Count, o.Count), cmp.Compare(r.Changed, o.Changed), cmp.Compare(o.Created, r.Created), cmp.Compare(r.Origin, o.Origin))
}

// Ledger is what one node knows of all accounts.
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
		if !r.live() || l[tombstoneKey(r.Origin)].Tombstone {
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

// Split divides the ledger by name into n ledgers, each of which can be merged on its own.
func (l Ledger) Split(n int) []Ledger {
	parts := make([]Ledger, n)
	for i := range parts {
		parts[i] = Ledger{}
	}
	for key, r := range l {
		parts[crc32.ChecksumIEEE([]byte(r.Name))%uint32(n)][key] = r
	}
	return parts
}

// Merge adds what another ledger knows.
func (l Ledger) Merge(other Ledger) {
	before := l.Accounts()
	for key, r := range other {
		if own, known := l[key]; !known || r.compare(own) > 0 {
			l[key] = r
		}
	}
	// Two nodes may each have replaced the line that the other one ended with. Only a removal ends an account.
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
	l.prune()
}

// put makes a line live. A record without an origin begins an account.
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
		r.Count, r.Text, r.Changed = r.Count+1, "", max(now, r.Changed)
		l[key] = r
	}
}

func (l Ledger) remove(key Key, now int64) {
	r := l[key]
	l.retire(key, now)
	if stone := tombstoneKey(r.Origin); !l[stone].Tombstone {
		l[stone] = Record{Name: r.Name, Origin: r.Origin, Tombstone: true, Changed: now}
	}
}

func (l Ledger) prune() {
	if len(l) <= maxDead {
		return
	}
	dead := slices.DeleteFunc(slices.Collect(maps.Keys(l)), func(key Key) bool { return l[key].live() })
	slices.SortFunc(dead, func(a, b Key) int { return cmp.Or(cmp.Compare(l[b].Changed, l[a].Changed), cmp.Compare(a, b)) })
	for _, key := range dead[min(len(dead), maxDead):] {
		delete(l, key)
	}
}
