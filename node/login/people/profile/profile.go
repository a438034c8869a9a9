// Package profile is what the cluster knows of the person with one key of a directory, a provider or a token issuer.
// It is an engine.
//
// Records are ordered by tenure, version and last use, and a merge takes the greater. So a departure wins over all that
// a node which has not heard of it writes about the person, whatever the clocks say.
//
// A name passes to a successor when its provider has another issuer, or when a directory server reports another entry
// than it did before. Replicas may differ, so they are compared with each other only if the person had gone.
// That is final, so it must not follow from a mistake in the settings: see [Record.IsDoubtful].
package profile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const (
	maxSources = 16
	maxIssuers = 16

	// issuedPrecision is how far Issued may lag behind tokens without news, which saves writes.
	issuedPrecision = time.Hour
)

// Record describes one key. Times are Unix milliseconds. The zero value is a key of which nothing is known.
type Record struct {
	Tenure  rights.Tenure `json:"t,omitempty"`
	Reused  int64         `json:"r,omitempty"` // see [rights.Standing]
	Skipped rights.Tenure `json:"j,omitempty"` // likewise
	Blocked bool          `json:"b,omitempty"`
	Version int64         `json:"v,omitempty"` // rises when the standing may have changed
	Seen    int64         `json:"s,omitempty"`

	Key     string         `json:"k,omitempty"` // "" if the person has left or is forgotten
	Person  *rights.Person `json:"p,omitempty"` // nil until a login or a search
	Missing bool           `json:"m,omitempty"` // the directory lacks or disables the person
	Missed  int64          `json:"w,omitempty"` // see [rights.Standing]
	DN      string         `json:"d,omitempty"` // see [rights.Entry]

	Issued  int64 `json:"a,omitempty"` // of the latest token for all rooms
	Partial bool  `json:"x,omitempty"` // the person holds something that the tokens so far may not cover

	Issuers []string          `json:"u,omitempty"` // all that the provider is known to have had
	Base    string            `json:"o,omitempty"` // see [rights.Entry]
	Entries map[string]string `json:"e,omitempty"` // IDs by source
	Former  []string          `json:"f,omitempty"` // the predecessor's IDs
}

// Merge returns the greater record.
func Merge(a, b Record) Record {
	if Compare(a, b) > 0 {
		return a
	}
	return b
}

// Compare is the total order of records.
func Compare(a, b Record) int {
	order := cmp.Or(
		cmp.Compare(a.Tenure, b.Tenure), cmp.Compare(a.Version, b.Version),
		cmp.Compare(a.Seen, b.Seen), cmp.Compare(a.Issued, b.Issued),
	)
	if order != 0 {
		return order
	}
	x, _ := json.Marshal(a) // every record can be encoded
	y, _ := json.Marshal(b)
	return bytes.Compare(x, y)
}

// Exists reports whether anything is known.
func (r Record) Exists() bool { return r.Version > 0 || r.Seen > 0 }

// revise returns next, which supersedes r if they differ.
func (r Record) revise(now time.Time, next Record) Record {
	if Compare(r, next) != 0 {
		next.Version = max(now.UnixMilli(), r.Version+1)
	}
	return next
}

// Track starts the dormancy clock of an unknown key. Everything that another node knows wins over the result.
func (r Record) Track(now time.Time, key string, issuers []string) Record {
	if r.Exists() {
		return r
	}
	return Record{Key: key, Issuers: issuers, Seen: now.UnixMilli()}
}

// precision is how far Seen may lag, which saves writes.
func precision(dormantAfter time.Duration) time.Duration {
	const day = 24 * time.Hour
	return min(cmp.Or(dormantAfter/10, day), day)
}

// IsDormant reports whether the person has been away for longer than a limit. 0 is no limit.
func (r Record) IsDormant(now time.Time, after time.Duration) bool {
	return after > 0 && now.Sub(time.UnixMilli(r.Seen)) > after+precision(after)
}

// Touch notes that the person is here.
func (r Record) Touch(now time.Time, dormantAfter time.Duration) Record {
	away := now.Sub(time.UnixMilli(r.Seen))
	if r.Key == "" || away.Abs() < precision(dormantAfter) {
		return r
	}
	if away < 0 || r.IsDormant(now, dormantAfter) {
		r.Version++
	}
	r.Seen = now.UnixMilli()
	return r
}

// IsFrom reports whether the person is from one of a provider's issuers, as far as is known.
func (r Record) IsFrom(issuers []string) bool {
	isListed := func(issuer string) bool { return slices.Contains(issuers, issuer) }
	return len(r.Issuers) == 0 || slices.ContainsFunc(r.Issuers, isListed)
}

// IsPredecessor reports whether an entry had the name before the present one.
func (r Record) IsPredecessor(e rights.Entry) bool { return slices.Contains(r.Former, e.ID) }

// IsSuccessor reports whether a user with an entry, or of a provider with these issuers, is a new person.
func (r Record) IsSuccessor(e rights.Entry, issuers []string) bool {
	switch {
	case e.ID == "", len(r.Entries) == 0, r.IsPredecessor(e):
		return !r.IsFrom(issuers)
	case r.Entries[e.Source] != "":
		return r.Entries[e.Source] != e.ID
	}
	return r.Missing && !slices.Contains(slices.Collect(maps.Values(r.Entries)), e.ID)
}

// IsDoubtful reports whether a user may look like a successor only because of the settings: they list former issuers
// but not the person's, or lead to another base, server or attribute than where the person was seen.
func (r Record) IsDoubtful(e rights.Entry, issuers []string) bool {
	switch {
	case r.Blocked, !r.IsSuccessor(e, issuers):
		return false
	case e.ID == "":
		return len(issuers) > 1
	}
	return r.Base != e.Base || r.Entries[e.Source] == ""
}

// Admit takes what the login method says about a user now.
func (r Record) Admit(now time.Time, p *rights.Person, issuers []string) Record {
	next := r
	switch {
	case r.IsSuccessor(p.Entry, issuers): // nodes that notice it at different times get the same tenure
		next = Record{Tenure: r.Tenure + 1, Reused: now.UnixMilli(), Former: slices.Sorted(maps.Values(r.Entries))}
	case r.Blocked, r.IsPredecessor(p.Entry):
		return r
	}
	next = next.Describe(now, p)
	next.Missing = false
	next.DN = p.Entry.DN
	next.Base = p.Entry.Base
	if len(next.Issuers) < maxIssuers {
		issuers = slices.Concat(next.Issuers, issuers)
	}
	next.Issuers = slices.Compact(slices.Sorted(slices.Values(issuers)))
	entries := map[string]string{}
	if p.Entry.ID != "" {
		if len(next.Entries) < maxSources {
			maps.Copy(entries, next.Entries)
		}
		entries[p.Entry.Source] = p.Entry.ID
	}
	next.Entries = entries
	return r.revise(now, next)
}

// Describe keeps as much of a user as rules and handles need.
func (r Record) Describe(now time.Time, p *rights.Person) Record {
	if r.Blocked {
		return r
	}
	next := r
	next.Key = p.Key()
	next.Seen = cmp.Or(r.Seen, now.UnixMilli())
	next.Person = &rights.Person{
		Method: p.Method, Issuer: p.Issuer, ID: p.ID, Groups: slices.Sorted(slices.Values(p.Groups)),
		Matched: p.Matched, Moderates: p.Moderates, Records: p.Records, Streams: p.Streams,
	}
	if p.HasTrustedEmail() {
		next.Person.Email = p.Email
		next.Person.EmailVerified = p.EmailVerified
	}
	return r.revise(now, next)
}

// TakeToken takes what an issuer's JWT says, unless a later one for all rooms is known. A token for all rooms replaces
// the description. Any other says nothing about the remaining rooms, and only adds to it.
func (r Record) TakeToken(now time.Time, p rights.Person, rules rights.Rules) Record {
	issued := time.Unix(p.Since, 0)
	lead := issued.Sub(time.UnixMilli(r.Issued))
	isMisdated := time.UnixMilli(r.Issued).Sub(now) > issuedPrecision // by a wrong clock
	if r.Blocked || lead < 0 && !isMisdated {
		return r
	}
	next := r
	if p.Scope.HasAllRooms() {
		next.Partial = false
	} else {
		isOnlyTracked := r.Key != "" && r.Person == nil
		next.Partial = r.Partial || isOnlyTracked
		widen(&p, cmp.Or(r.Person, &rights.Person{}))
	}
	rules.Truncate(&p)
	next = r.revise(now, next.Describe(now, &p))
	if p.Scope.HasAllRooms() && (next.Version > r.Version || lead >= issuedPrecision) {
		next.Issued = issued.UnixMilli()
	}
	return next
}

func widen(p, known *rights.Person) {
	p.Email = cmp.Or(p.Email, known.Email)
	p.Groups = slices.Concat(known.Groups, p.Groups)
	p.Moderates = wider(known.Moderates, p.Moderates)
	p.Records = wider(known.Records, p.Records)
	p.Streams = wider(known.Streams, p.Streams)
}

// wider returns the claim that grants more. No claim leaves the decision to the rules.
func wider(a, b *bool) *bool {
	if a != nil && *a || b != nil && !*b {
		return a
	}
	return b
}

// Miss notes that the directory lacks or disables the person.
func (r Record) Miss(now time.Time) Record {
	next := r
	next.Missing = true
	if !r.Missing {
		next.Missed = max(now.UnixMilli(), r.Missed+1)
	}
	return r.revise(now, next)
}

// Dismiss ends the tenure and blocks the key. Only the entries stay, by which a successor is recognized.
func (r Record) Dismiss(now time.Time) Record {
	if r.Blocked {
		return r
	}
	tenure := max(rights.Tenure(now.UnixMilli()), r.Tenure+1)
	skipped := tenure - r.Tenure - 1
	return r.revise(now, Record{Tenure: tenure, Skipped: skipped, Blocked: true, Entries: r.Entries, Former: r.Former})
}

// Readmit lifts a block, and the refusal of a predecessor.
func (r Record) Readmit(now time.Time) Record {
	next := r
	next.Former = nil
	if r.Blocked {
		next = Record{Tenure: r.Tenure, Reused: now.UnixMilli()}
	}
	return r.revise(now, next)
}

// Forget drops the personal data. A concurrent change wins over the result.
func (r Record) Forget(now time.Time) Record {
	return Record{Tenure: r.Tenure, Reused: r.Reused, Version: r.Version + 1, Seen: now.UnixMilli()}
}

// IsExpired reports whether the record was forgotten before a time, and holds no departure.
func (r Record) IsExpired(before time.Time) bool {
	return r.Key == "" && r.Tenure == 0 && r.Seen < before.UnixMilli()
}
