package recordings

import (
	"cmp"
	"slices"

	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
)

// mergeOwnership combines two copies.
//
// A host's recording goes to no room but that host's.
// Of concurrent changes the stricter wins, and gets a time after both. Otherwise the later heir
// and the later rule win, which also holds for a release that drops the versions. A deleted recording is the record
// {"x":true}, which wins over every other and refuses every link.
func mergeOwnership(older, newer ownership) ownership {
	if older.Deleted || newer.Deleted {
		return ownership{ID: newer.ID, Deleted: true}
	}
	merged := mergeOwners(older, newer)
	merged.Login, merged.Ruled = mergeRules(older, newer)
	merged.Generation, merged.Raised = mergeGenerations(older, newer)
	merged.Host = max(older.Host, newer.Host)
	merged.Versions = newer.Versions.Join(older.Versions)
	return merged
}

// mergeOwners chooses Room as an earlier release does, and a later heir, or the two would undo each other's merges.
func mergeOwners(a, b ownership) ownership {
	// Two rooms had the meeting's name in a partition. The lower ID is the earlier room, which is the likelier holder.
	first := b
	if cmp.Or(a.Room, "~") < cmp.Or(b.Room, "~") {
		first = a
	}
	merged := ownership{ID: b.ID, Room: first.Room, Heir: first.Heir, Tie: max(a.Tie, b.Tie)}
	if b.isPersonal() && !a.isPersonal() {
		a, b = b, a
	}
	switch {
	case a.roomID() == b.roomID():
		merged.Heir = mergeHeirs(a, b)
	case !a.isPersonal():
	case a.joins(b), b.Tie == tieKept && cmp.Or(a.Room, b.Room) == b.Room:
		merged.Tie = tieKept
		merged.Heir = b.Heir
	default:
		merged.Tie = tieRefused
		merged.Heir = a.Heir
		if a.User != b.User || a.Edited < b.Edited {
			merged.Edited = max(a.Edited, b.Edited+1)
		}
	}
	return merged
}

func mergeGenerations(a, b ownership) (generation, raised int64) {
	generation = causal.MergeGenerations(a.Generation, b.Generation, a.Versions["g"], b.Versions["g"])
	switch {
	case a.Generation == b.Generation: // an earlier release may have dropped the field
		return generation, max(a.Raised, b.Raised)
	case generation > max(a.Generation, b.Generation):
		return generation, 0
	}
	return generation, generation - max(a.revoked(), b.revoked())
}

func mergeRules(a, b ownership) (rule loginRule, ruled int64) {
	if a.Ruled > b.Ruled {
		a, b = b, a
	}
	strictestFirst := []loginRule{loginAlways, loginAsRoom, loginNever}
	isStricter := slices.Index(strictestFirst, a.Login) < slices.Index(strictestFirst, b.Login)
	if isStricter && (a.Ruled == b.Ruled || a.hasNews("l", b)) {
		return a.Login, b.Ruled + 1
	}
	return b.Login, b.Ruled
}

// hasNews reports whether r has a change of a field that later is known to lack.
func (r ownership) hasNews(field string, later ownership) bool {
	return len(later.Versions) > 0 && !later.Versions[field].Covers(r.Versions[field])
}

func mergeHeirs(a, b ownership) Heir {
	if a.Edited > b.Edited {
		a, b = b, a
	}
	heir := b.Heir
	if a.hasNews("u", b) && (!b.hasNews("u", a) || a.User > b.User) { // as the owners of a room merge
		heir = heir.withOwnerOf(a.Heir)
	}
	if a.hasNews("d", b) && (!b.hasNews("d", a) || a.Heir.NeedsLogin) {
		heir.NeedsLogin = a.Heir.NeedsLogin
	}
	if !heir.equal(b.Heir) {
		heir.Edited++
	}
	if heir.Tenure == nil && heir.User == a.User { // an earlier release has dropped the binding
		heir = heir.withOwnerOf(a.Heir)
	}
	if a.Edited == b.Edited && a.Former == b.Former { // a node that has lagged may have seen only a later one
		heir.Departure = min(a.Departure, b.Departure)
	}
	return heir
}
