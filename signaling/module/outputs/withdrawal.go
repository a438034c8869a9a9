package outputs

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/interpretation"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

const (
	// maxRemovals is how many removals are remembered besides the bans, which the limit on affiliations bounds.
	maxRemovals = 128
	// maxKeyHolders is how many names fieldKeyHolders lists. Beyond that, everybody counts as one.
	maxKeyHolders = 128
	anyHolder     = "*"
	// standInMark follows the digest of somebody who knows only some of the keys.
	standInMark = "-"
)

// fieldKeyHolders lists digests of those who have moderated since the keys were made, separated by spaces.
var fieldKeyHolders = room.Field[string]{
	Key: "keyholders", Codec: room.String,
	Combine: func(earlier, later string) string { return joinKeyHolders(strings.Fields(earlier + " " + later)) },
}

// Removals has the state that makes a kick or a ban hold. signaling/muc calls [Withdraw] and [NoteKeyHolders].
var Removals = module.Module{
	Meeting:        true,
	UpdatesTickets: true,
	Fields: []room.Rule{
		module.FieldRemoval.Rule(), fieldKeyHolders.Rule(), FieldMaker.Rule(), FieldGrantee.Rule(),
	},
}

// Withdraw returns the writes that go with the removal of o: new keys if o has been sent them, the revocation of its
// links, the end of its assignment as an interpreter, and a mark on its user. outcast is the banned JID, or "" for a kick.
func Withdraw(now time.Time, r module.Room, o module.Occupant, outcast string) []room.Write {
	writes := append(forgetOldRemovals(r.State), interpretation.Unassign(r.State, o.ID)...)
	if o.User != "" {
		writes = append(writes, markRemoval(now, r, o.User, outcast))
	}
	if recording.Current(r.State, recording.File).ID != "" {
		writes = append(writes, markRemoval(now, r, o.Person, ""))
	}
	writes = append(writes, captions.DismissTypist(r.State, o.ID)...)
	if !hasKeys(r.State) || !holdsKeys(r.State, o) {
		return writes
	}
	if webcast.StreamKey(r.State) != "" {
		both := []string{webcast.FieldStreamKey.Key, webcast.FieldViewerKey.Key}
		writes = append(writes, webcast.EnsureKeys(now, r, module.Occupant{}, both...)...)
	}
	if captions.Key(r.State) != "" {
		writes = append(writes, captions.FieldKey.Set(module.NewKey(now, r, module.Occupant{})))
	}
	return append(writes, fieldKeyHolders.Set(""))
}

func hasKeys(state room.Reader) bool {
	return webcast.StreamKey(state) != "" || captions.Key(state) != ""
}

// markRemoval also revokes the links that were given to the name.
func markRemoval(now time.Time, r module.Room, name, outcast string) room.Write {
	stamp := max(module.AfterLastEnd(now, r.State), module.LastRemoval(r.State, name).At+1)
	next := module.Removal{At: stamp, Outcast: outcast}
	if recording.Current(r.State, recording.File).ID != "" {
		next.Holder = recording.LinkHolder(r, name)
	}
	return module.FieldRemoval.Of(name).Set(next)
}

func forgetOldRemovals(state room.Values) (writes []room.Write) {
	at := make(map[string]int64)
	names := slices.DeleteFunc(module.FieldRemoval.Subjects(state), func(name string) bool {
		at[name] = module.LastRemoval(state, name).At
		return module.IsBanned(state, name)
	})
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(at[a], at[b]) })
	for _, name := range names[:max(0, len(names)-maxRemovals)] {
		writes = append(writes, module.FieldRemoval.Of(name).Set(module.Removal{}))
	}
	return writes
}

// KeysVersion changes when the keys are made or withdrawn. It is "" until then.
func KeysVersion(state room.Values) string {
	return state[webcast.FieldStreamKey.Key] + state[captions.FieldKey.Key]
}

// NoteKeyHolders returns the write that adds the present moderators to those who know the keys, if any is missing.
func NoteKeyHolders(r module.Room) []room.Write {
	before := fieldKeyHolders.Get(r.State)
	if before == anyHolder || !hasKeys(r.State) {
		return nil
	}
	all := strings.Fields(before)
	for _, o := range r.Occupants() {
		if !knowsKeys(r.State, o) {
			continue
		}
		for _, digest := range digests(o) {
			if o.StandIn {
				digest += standInMark
			}
			all = append(all, digest)
		}
	}
	if after := joinKeyHolders(all); after != before {
		return []room.Write{fieldKeyHolders.Set(after)}
	}
	return nil
}

func joinKeyHolders(all []string) string {
	slices.Sort(all)
	all = slices.Compact(all)
	if len(all) > maxKeyHolders || slices.Contains(all, anyHolder) {
		return anyHolder
	}
	return strings.Join(all, " ")
}

func knowsKeys(state room.Reader, o module.Occupant) bool {
	knows := func(field room.Field[module.Key]) bool { return module.KeyFor(state, field, o) != "" }
	return o.Moderator && slices.ContainsFunc(KeyFields[:], knows)
}

func holdsKeys(state room.Reader, o module.Occupant) bool {
	holders := fieldKeyHolders.Get(state)
	isListed := func(d string) bool { return strings.Contains(holders, d) }
	return knowsKeys(state, o) || holders == anyHolder || slices.ContainsFunc(digests(o), isListed)
}

// wasToldKeys reports whether a user has known all keys. Unlike holdsKeys, it is false in doubt.
func wasToldKeys(state room.Reader, user string) bool {
	holders := strings.Fields(fieldKeyHolders.Get(state))
	return user != "" && slices.Contains(holders, digests(module.Occupant{User: user})[0])
}

// digests are short, because every ticket carries them. A collision costs a needless replacement of the keys.
func digests(o module.Occupant) (all []string) {
	for _, name := range [...]string{o.Person, o.User} {
		if name != "" {
			sum := sha256.Sum256([]byte(name))
			all = append(all, hex.EncodeToString(sum[:4]))
		}
	}
	return all
}
