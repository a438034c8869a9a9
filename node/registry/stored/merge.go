package stored

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// field is a part of the settings that merges by itself.
type field struct {
	key string // in [Room].Versions
	// compare is 0 for equal values, and positive if that of a wins over a concurrent one of b.
	compare func(a, b *Room) int
	copy    func(to, from *Room)
}

var fields = append(controlFields(),
	field{"n", byLaterEdit(func(r *Room) string { return r.Name }), copyClaim},
	field{"t", byLaterEdit(func(r *Room) string { return r.Title }), func(to, from *Room) { to.Title = from.Title }},
	field{"o", compareOwners, func(to, from *Room) { to.Owner, to.Ownership = from.Owner, from.Ownership }},
	field{"a", compareAccess, func(to, from *Room) { to.Access = from.Access }},
	field{"l", compareLogin, func(to, from *Room) { to.RecordingsNeedLogin = from.RecordingsNeedLogin }},
	field{"z", compareExpiry, func(to, from *Room) { to.Expires = from.Expires }},
)

func controlFields() (all []field) {
	for bit := module.Controls(1); bit != 0; bit <<= 1 {
		all = append(all, field{
			key:     "m" + strconv.Itoa(len(all)),
			compare: func(a, b *Room) int { return cmp.Compare(a.Controls&bit, b.Controls&bit) },
			copy:    func(to, from *Room) { to.Controls = to.Controls&^bit | from.Controls&bit },
		})
	}
	return all
}

func byLaterEdit(text func(*Room) string) func(a, b *Room) int {
	return func(a, b *Room) int {
		if text(a) == text(b) {
			return 0
		}
		return cmp.Or(cmp.Compare(a.Edited, b.Edited), cmp.Compare(text(a), text(b)))
	}
}

func copyClaim(to, from *Room) {
	to.Name = from.Name
	to.Claimed = from.Claimed
	to.Kept = from.Kept
}

// compareOwners prefers any owner to none, which would leave the room to its host key.
func compareOwners(a, b *Room) int {
	ofA, ofB := Settings{Ownership: a.Ownership}, Settings{Ownership: b.Ownership}
	return cmp.Or(cmp.Compare(a.Owner, b.Owner), slices.Compare(ofA.encode(), ofB.encode()))
}

func compareAccess(a, b *Room) int { return a.Access.Compare(b.Access) }

func compareLogin(a, b *Room) int {
	switch {
	case a.RecordingsNeedLogin == b.RecordingsNeedLogin:
		return 0
	case a.RecordingsNeedLogin:
		return 1
	}
	return -1
}

func compareExpiry(a, b *Room) int {
	const never = 1 << 62
	return cmp.Compare(cmp.Or(b.Expires, never), cmp.Or(a.Expires, never))
}

// The list of co-hosts has a vector. Each co-host has those of its changes that have added or removed it.
const (
	coHostsKey   = "h"
	coHostPrefix = "h:"
	// maxRemoved bounds the former co-hosts that keep theirs. An earlier removal still holds, but not against a
	// concurrent addition of the same co-host.
	maxRemoved = 16
)

func coHostKey(handle string) string {
	sum := sha256.Sum256([]byte(handle))
	return coHostPrefix + base64.RawURLEncoding.EncodeToString(sum[:4])
}

// Succeed returns r as the version that w has made of before. Every change passes it before it is stored.
func (r Room) Succeed(before Room, w causal.Writer) Room {
	changes := causal.Versions{}
	note := func(key string, hasChanged bool) {
		if hasChanged {
			changes[key] = before.Versions[key].Next(w)
		}
	}
	for _, f := range fields {
		note(f.key, f.compare(&r, &before) != 0)
	}
	for kind, key := range generationKeys {
		note(key, *r.of(kind) != *before.of(kind))
	}
	note(coHostsKey, !slices.Equal(r.CoHosts, before.CoHosts))
	for _, h := range slices.Concat(r.CoHosts, before.CoHosts) {
		if r.hasCoHost(h) != before.hasCoHost(h) {
			changes[coHostKey(h)] = changes[coHostsKey]
		}
	}
	r.setVersions(before.Versions.Join(changes), before.base())
	return r
}

func (r *Room) setVersions(versions causal.Versions, base int64) {
	if len(versions) == 0 {
		return
	}
	removed := maps.Clone(versions)
	maps.DeleteFunc(removed, func(key string, _ causal.Vector) bool { return !strings.HasPrefix(key, coHostPrefix) })
	for _, h := range r.CoHosts {
		delete(removed, coHostKey(h))
	}
	latestFirst := slices.SortedFunc(maps.Keys(removed), func(a, b string) int {
		return cmp.Or(slices.Compare(removed[b], removed[a]), cmp.Compare(a, b))
	})
	for _, key := range latestFirst[min(len(latestFirst), maxRemoved):] {
		delete(versions, key)
	}
	r.Versions = versions
	r.Base = base
}

func (r Room) base() int64 {
	if len(r.Versions) == 0 {
		return r.Edited
	}
	return r.Base
}

// Merge combines two copies of a room.
func Merge(a, b Room) Room {
	if a.Deleted || b.Deleted {
		return Room{ID: b.ID, Deleted: true}
	}
	a.recoverVersions(b)
	b.recoverVersions(a)
	if cmp.Or(cmp.Compare(a.base(), b.base()), cmp.Compare(a.Edited, b.Edited)) > 0 {
		a, b = b, a
	}
	merged := b
	switch {
	case a.Edited <= b.base():
	case b.Edited == b.base() && b.Edited == a.Recovered: // b has the settings that a had, whatever its versions say
		merged = a
	default:
		merged = mergeSettings(a, b)
	}
	merged.mergePeople(a, b)
	for _, r := range []Room{a, b} {
		merged.Edited = max(merged.Edited, r.Edited)
		if !r.equal(merged.Settings) { // whoever goes by Edited alone must prefer the result
			merged.Edited = max(merged.Edited, r.Edited+1)
		}
	}
	for kind, key := range generationKeys {
		*merged.of(kind) = causal.MergeGenerations(*a.of(kind), *b.of(kind), a.Versions[key], b.Versions[key])
	}
	if a.Owner == "" && b.Owner == "" { // nobody could fetch a third key
		merged.Host = max(a.Host, b.Host)
	}
	merged.Seed = laterSeed(a, b)
	merged.Recovered = max(a.Recovered, b.Recovered)
	merged.Used = max(a.Used, b.Used)
	merged.setVersions(a.Versions.Join(b.Versions), b.base())
	return merged
}

// recoverVersions gives a copy the versions that were dropped from it without an edit.
func (r *Room) recoverVersions(from Room) {
	if len(r.Versions) == 0 && r.Edited == from.Edited && r.equal(from.Settings) {
		r.Versions = from.Versions
		r.Base = from.Base
		if r.Edited > r.base() {
			r.Recovered = r.Edited
		}
	}
}

// mergeSettings returns b, whose base is not the earlier one, with the settings in which a wins.
func mergeSettings(a, b Room) Room {
	merged := b
	for _, f := range fields {
		if cmp.Or(compareVersions(a, b, f.key), f.compare(&a, &b)) > 0 {
			f.copy(&merged, &a)
		}
	}
	for _, r := range []Room{a, b} {
		if r.Name == merged.Name && r.Claimed > merged.Claimed { // it was claimed anew
			copyClaim(&merged, &r)
		}
	}
	merged.CoHosts = mergeCoHosts(a, b)
	return merged
}

// compareVersions is positive if a field of a has replaced that of b, and 0 if neither has replaced the other.
func compareVersions(a, b Room, key string) int {
	if slices.Equal(a.Versions[key], b.Versions[key]) {
		return cmp.Compare(a.base(), b.base())
	}
	return causal.Compare(a.Versions[key], b.Versions[key])
}

func mergeCoHosts(a, b Room) (merged []string) {
	if cmp.Or(compareVersions(a, b, coHostsKey), slices.Compare(a.CoHosts, b.CoHosts)) < 0 {
		a, b = b, a // a gives the order
	}
	for _, h := range a.CoHosts {
		if b.hasCoHost(h) || a.hasAdded(h, b) {
			merged = append(merged, h)
		}
	}
	for _, h := range b.CoHosts {
		if !a.hasCoHost(h) && b.hasAdded(h, a) && len(merged) < MaxCoHosts {
			merged = append(merged, h)
		}
	}
	return merged
}

// hasAdded reports whether other lacks a co-host of r only because it has not heard of the addition.
func (r Room) hasAdded(handle string, other Room) bool {
	key := coHostKey(handle)
	knowsRemovals := r.Versions[coHostsKey].Covers(other.Versions[key])
	isNews := !other.Versions[coHostsKey].Covers(r.Versions[key]) || r.base() > other.base()
	return knowsRemovals && isNews
}
