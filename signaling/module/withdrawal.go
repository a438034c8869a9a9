package module

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const (
	// maxRemovals is how many removals are remembered besides the bans, which the limit on affiliations bounds.
	maxRemovals = 128
	// maxKeyHolders is how many names fieldKeyHolders lists. Beyond that, everybody counts as one.
	maxKeyHolders = 128
	anyHolder     = "*"
)

// fieldKeyHolders lists digests of those who have moderated since the keys were made, separated by spaces.
var fieldKeyHolders = room.Field[string]{
	Key: "keyholders", Codec: room.String,
	Combine: func(earlier, later string) string { return joinKeyHolders(strings.Fields(earlier + " " + later)) },
}

// removals has the state that makes a kick or a ban hold. signaling/muc calls [Withdraw] and [NoteKeyHolders].
var removals = Module{Meeting: true, UpdatesTickets: true, Fields: []room.Rule{fieldRemoval.Rule(), fieldKeyHolders.Rule()}}

// Withdraw returns the writes that go with the removal of o: new keys if o has been sent them, the revocation of its
// links, the end of its assignment as an interpreter, and a mark on its user. outcast is the banned JID, or "" for a kick.
func Withdraw(now time.Time, r Room, o Occupant, outcast string) []room.Write {
	writes := append(forgetOldRemovals(r.State), unassignInterpreter(r.State, o.ID)...)
	if o.User != "" {
		writes = append(writes, markRemoval(now, r, o.User, outcast))
	}
	if CurrentRecording(r.State, File).ID != "" {
		writes = append(writes, markRemoval(now, r, o.Person, ""))
	}
	writes = append(writes, dismissTypist(r.State, o.ID)...)
	if !hasKeys(r.State) || !holdsKeys(r.State, o) {
		return writes
	}
	if StreamKey(r.State) != "" {
		writes = append(writes, ensureKeys(now, r, "", fieldStreamKey.Key, fieldViewerKey.Key)...)
	}
	if CaptionKey(r.State) != "" {
		writes = append(writes, fieldCaptionKey.Set(newCaptionKey(now, r, "")))
	}
	return append(writes, fieldKeyHolders.Set(""))
}

func hasKeys(state room.Reader) bool {
	return StreamKey(state) != "" || CaptionKey(state) != ""
}

// markRemoval also revokes the links that were given to the name.
func markRemoval(now time.Time, r Room, name, outcast string) room.Write {
	next := removal{At: max(afterLastEnd(now, r.State), lastRemoval(r.State, name).At+1), Outcast: outcast}
	if CurrentRecording(r.State, File).ID != "" {
		next.Holder = linkHolder(r, name)
	}
	return fieldRemoval.Of(name).Set(next)
}

func forgetOldRemovals(state room.Values) (writes []room.Write) {
	at := make(map[string]int64)
	names := slices.DeleteFunc(fieldRemoval.Subjects(state), func(name string) bool {
		at[name] = lastRemoval(state, name).At
		return IsBanned(state, name)
	})
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(at[a], at[b]) })
	for _, name := range names[:max(0, len(names)-maxRemovals)] {
		writes = append(writes, fieldRemoval.Of(name).Set(removal{}))
	}
	return writes
}

// KeysVersion changes when the keys are made or withdrawn. It is "" until then.
func KeysVersion(state room.Values) string {
	return state[fieldStreamKey.Key] + state[fieldCaptionKey.Key]
}

// NoteKeyHolders returns the write that adds the present moderators to those who know the keys, if any is missing.
func NoteKeyHolders(r Room) []room.Write {
	before := fieldKeyHolders.Get(r.State)
	if before == anyHolder || !hasKeys(r.State) {
		return nil
	}
	all := strings.Fields(before)
	for _, o := range r.Occupants() {
		if knowsKeys(r.State, o) {
			all = append(all, digests(o)...)
		}
	}
	if after := joinKeyHolders(all); after != before {
		return []room.Write{fieldKeyHolders.Set(after)}
	}
	return nil
}

func joinKeyHolders(all []string) string {
	slices.Sort(all)
	if all = slices.Compact(all); len(all) > maxKeyHolders || slices.Contains(all, anyHolder) {
		return anyHolder
	}
	return strings.Join(all, " ")
}

func knowsKeys(state room.Reader, o Occupant) bool {
	return o.Moderator && keyFor(state, fieldStreamKey, o)+keyFor(state, fieldViewerKey, o)+keyFor(state, fieldCaptionKey, o) != ""
}

func holdsKeys(state room.Reader, o Occupant) bool {
	holders := fieldKeyHolders.Get(state)
	return knowsKeys(state, o) || holders == anyHolder || slices.ContainsFunc(digests(o), func(d string) bool { return strings.Contains(holders, d) })
}

// digests are short, because every ticket carries them. A collision costs a needless replacement of the keys.
func digests(o Occupant) (all []string) {
	for _, name := range [...]string{o.Person, o.User} {
		if name != "" {
			sum := sha256.Sum256([]byte(name))
			all = append(all, hex.EncodeToString(sum[:4]))
		}
	}
	return all
}
