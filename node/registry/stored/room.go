// Package stored defines a stored room: its record, its limits, its keys, and whom it names. It is an engine.
//
// # Format
//
// A [Room] is one record of the cluster's table, as JSON, under its ID. The names of the fields are short, because every node holds all records in
// memory. The ID is 24 hex digits, which sort by the second of creation. Later releases may add fields.
//
//	{"n":"[school]maths%207b","c":1798569376000,"t":"Maths 7b","o":"account:ann","h":["bob"],"a":"lobby","m":33,
//	 "e":1798569376000,"s":"9wfNoCbeQ2yVUXkKm3ZbFA==","gh":1798569400000,"u":20816}
//
// # Merging
//
// Each setting, control and co-host merges by itself, by its version (package causal). A change replaces those that its
// node knew. Of concurrent ones the stricter wins, and of names and titles that of the later edit. Concurrent
// revocations of a key give a third key, except the host key of a room without an owner. The later seed wins.
//
// A copy without versions has never changed, or was written by a release that drops them. If it is the later edit, it
// gives all [Settings], as it does in that release. Otherwise it gives those that have no version, if it is later than
// the other copy's [Room].Base.
//
// A deleted room is the record {"x":true}, which wins over every other: a tombstone of the table would lose to a later
// use at a node that has not heard of it.
//
// # People
//
// [Ownership] binds the owner, and a [Binding] each co-host, to one tenure of one key. They merge with the field that
// they belong to. An earlier release drops them, and a merge restores those of the names that it has not changed.
// Without a binding, a name means whom it meant at that release's last edit.
//
// # Names
//
// Two rooms can have one name after a partition. The earlier claim holds it ([Room.Precedes]). The other room keeps its ID, and so its recordings,
// and can be renamed.
package stored

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
)

const (
	// MaxUnused is how long a room is kept without a meeting or an edit.
	MaxUnused = 365 * day
	// expiryGrace keeps an expired room for the meeting that is running in it.
	expiryGrace = day

	day = 24 * time.Hour
)

// Room is a stored room.
type Room struct {
	ID string `json:"-"`
	Settings
	// Edited is when Settings last changed, in Unix milliseconds.
	Edited int64 `json:"e,omitempty"`
	// Seed makes the keys independent of the cluster's secret, so that they survive its rotation.
	Seed []byte `json:"s,omitempty"`
	Generations
	// Used is the day of the last meeting, counted from 1970.
	Used int32 `json:"u,omitempty"`
	// Kept is the ID of the meeting that was running when its moderator stored the room.
	Kept    string `json:"k,omitempty"`
	Deleted bool   `json:"x,omitempty"`
	// Versions count the changes since the edit at Base, which is the latest one that had none.
	Versions causal.Versions `json:"v,omitempty"`
	Base     int64           `json:"b,omitempty"`
	// Recovered is the latest edit that has come back without its versions. Other nodes may take it for a Base.
	Recovered int64 `json:"br,omitempty"`
	// Guesses are whom the open bindings mean at present. [Room.Settle] sets them.
	Guesses []Binding `json:"-"`
}

// Entropy is the random input of [New].
type Entropy [idRandomBytes + seedBytes]byte

const (
	idRandomBytes = 7
	seedBytes     = 16
)

// New returns a room that claims its name now.
func New(now time.Time, s Settings, random Entropy) Room {
	id := append(binary.BigEndian.AppendUint64(nil, uint64(now.Unix()))[3:], random[:idRandomBytes]...)
	s.Claimed = now.UnixMilli()
	return Room{ID: hex.EncodeToString(id), Settings: s, Edited: s.Claimed, Seed: firstSeed(random)}
}

// Created returns the time in the room's ID.
func (r Room) Created() time.Time {
	var seconds [8]byte
	_, _ = hex.Decode(seconds[3:], []byte(r.ID[:min(len(r.ID), 10)])) // a malformed ID gives an early time
	return time.Unix(int64(binary.BigEndian.Uint64(seconds[:])), 0).UTC()
}

// Edit returns the room with new settings.
func (r Room) Edit(now time.Time, s Settings) Room {
	s.Claimed = r.Claimed
	if s.equal(r.Settings) {
		return r
	}
	if s.Name != r.Name || r.IsExpired(now) {
		s.Claimed = now.UnixMilli()
	}
	r.Settings = s
	r.Edited = max(now.UnixMilli(), r.Edited+1)
	return r
}

// Use returns the room after a meeting has used it.
func (r Room) Use(now time.Time) Room {
	r.Used = max(r.Used, int32(now.Unix()/int64(day.Seconds())))
	return r
}

// LastUsed returns the start of the day of the last meeting, or the zero time.
func (r Room) LastUsed() time.Time {
	if r.Used == 0 {
		return time.Time{}
	}
	return time.Unix(int64(r.Used)*int64(day.Seconds()), 0).UTC()
}

// IsExpired reports whether the room has given up its name.
func (r Room) IsExpired(now time.Time) bool { return r.Expires != 0 && now.Unix() >= r.Expires }

// IsObsolete reports whether the room is due to be deleted. isOlder is that of node/data/expiry.
func (r Room) IsObsolete(now time.Time, isOlder func(stamp time.Time, limit time.Duration) bool) bool {
	if r.Deleted {
		return false
	}
	if r.IsExpired(now) && isOlder(time.Unix(r.Expires, 0), expiryGrace) {
		return true
	}
	isUnused := now.Sub(time.UnixMilli(r.Edited)) > MaxUnused && now.Sub(r.LastUsed()) > MaxUnused+day
	return isUnused && isOlder(time.UnixMilli(r.Edited), MaxUnused) && isOlder(r.LastUsed(), MaxUnused+day)
}

// Precedes reports whether r holds a name that both rooms claim.
func (r Room) Precedes(other Room) bool {
	return cmp.Or(cmp.Compare(r.Claimed, other.Claimed), cmp.Compare(r.ID, other.ID)) < 0
}

// Withdraws reports whether r takes away a right that before gave, and has no more of the text that users choose.
func (r Room) Withdraws(before Room) bool {
	const shortName = 64 // bytes, enough for a generated one
	addsCoHost := slices.ContainsFunc(r.CoHosts, func(h string) bool { return !before.hasCoHost(h) })
	addsTitle := Settings{Title: r.Title}.Size() > Settings{Title: before.Title}.Size()
	if addsCoHost || addsTitle || len(r.Name) > max(len(before.Name), shortName) {
		return false
	}
	endsLink := r.Generations != before.Generations || r.Name != before.Name || compareExpiry(&r, &before) > 0
	endsRole := r.Owner != before.Owner || len(r.CoHosts) < len(before.CoHosts)
	isStricter := compareAccess(&r, &before) > 0 || compareLogin(&r, &before) > 0 || r.Controls&^before.Controls != 0
	return endsLink || endsRole || isStricter
}
