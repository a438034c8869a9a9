package recordings

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/sharelink"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
)

// ownership is what the cluster knows of a recording besides its files. The zero value belongs to nobody, and opens to every link.
//
// It is one record of the cluster's table, as JSON, under the recording's ID. It has no name or title of a room,
// because every node holds it, also outside the room's regions. Later releases may add fields.
//
//	{"r":"006b33fda09fd4c1e8a07b52","u":"account:ann","d":true,"e":1798569376000,"l":"never","t":1798569400000,"g":1798569500000}
//
// While its room exists, the roles in that room apply to a recording. Otherwise it belongs to [Heir].User: the host who
// made it outside any room, or the last owner of the deleted room.
type ownership struct {
	ID   string `json:"-"`
	Room string `json:"r,omitempty"` // ID
	Heir
	Login loginRule `json:"l,omitempty"`
	// Ruled is when Login last changed, in Unix milliseconds.
	Ruled int64 `json:"t,omitempty"`
	// Generation is when the links were last revoked, in Unix milliseconds. A link of a lower one is refused.
	Generation int64 `json:"g,omitempty"`
	Deleted    bool  `json:"x,omitempty"`
	// Versions are by the names of the fields in JSON.
	Versions causal.Versions `json:"v,omitempty"`
}

// Heir stands in for the room where there is none.
type Heir struct {
	User       string `json:"u,omitempty"` // rights.Person.Key
	NeedsLogin bool   `json:"d,omitempty"`
	// Edited rises with each change, and is at least that of the room from which the fields are taken.
	Edited int64 `json:"e,omitempty"`
}

// heirOf returns what remains of a room for its recordings.
func heirOf(room stored.Room) Heir {
	return Heir{User: room.Owner, NeedsLogin: room.RecordingsNeedLogin, Edited: room.Edited}
}

// loginRule says whether a recording needs a login. One that this release does not know counts as [loginAlways].
type loginRule string

// The rules.
const (
	loginAsRoom loginRule = ""
	loginAlways loginRule = "always"
	loginNever  loginRule = "never"
)

// NeedsLogin reports whether a link opens only for users. Here and below, room is the recording's, or nil if there is none.
func (r ownership) NeedsLogin(room *stored.Room) bool {
	if r.Login != loginAsRoom {
		return r.Login != loginNever
	}
	if room != nil {
		return room.RecordingsNeedLogin
	}
	return r.Heir.NeedsLogin
}

// RequireLogin returns the recording with or without the need for a login. It is exempt only from a need that its room has now, so that a later
// one covers it.
func (r ownership) RequireLogin(now time.Time, room *stored.Room, needed bool) ownership {
	before := r.Login
	r.Login = loginAsRoom
	if needed {
		r.Login = loginAlways
	} else if r.NeedsLogin(room) {
		r.Login = loginNever
	}
	if r.Login != before {
		r.Ruled = max(now.UnixMilli(), r.Ruled+1)
	}
	return r
}

// Inherit returns the recording with its room's heir. A room that may be outdated lifts no need for a login.
func (r ownership) Inherit(room stored.Room) ownership {
	heir := heirOf(room)
	if heir.Edited < r.Edited && r.Heir.NeedsLogin {
		heir.NeedsLogin = true
	}
	if !heir.equal(r.Heir) {
		heir.Edited = max(heir.Edited, r.Edited+1)
		r.Heir = heir
	}
	return r
}

func (h Heir) equal(other Heir) bool { return h.User == other.User && h.NeedsLogin == other.NeedsLogin }

// firstGeneration is in the links to a recording that has a record, until they are revoked.
const firstGeneration = 1

// RevokeLinks returns the recording with a new generation.
func (r ownership) RevokeLinks(now time.Time) ownership {
	r.Generation = causal.NextGeneration(now, max(r.Generation, firstGeneration))
	return r
}

// hostKeyOf returns the [sharelink.Grant].HostKey of a pass that ends with the room's current host key.
func hostKeyOf(room stored.Room) int64 { return room.Host + 1 }

// Check returns why a link does not open the recording, or nil.
func (r ownership) Check(room *stored.Room, g sharelink.Grant) error {
	switch {
	case r.Deleted:
		return sharelink.ErrDeleted
	case g.Generation < r.Generation, g.HostKey != 0 && (room == nil || g.HostKey < hostKeyOf(*room)):
		return sharelink.ErrRevoked
	case !g.IsPass && r.NeedsLogin(room):
		return sharelink.ErrNeedsLogin
	}
	return nil
}

// Succeed returns r as the version that w has made of before.
func (r ownership) Succeed(before ownership, w causal.Writer) ownership {
	for field, hasChanged := range map[string]bool{
		"u": r.User != before.User, "d": r.Heir.NeedsLogin != before.Heir.NeedsLogin,
		"l": r.Login != before.Login, "g": r.Generation != before.Generation,
	} {
		if hasChanged {
			r.Versions = r.Versions.Advance(field, w)
		}
	}
	return r
}

// mergeOwnership combines two copies.
//
// A room wins over none. Of concurrent changes the stricter wins, and gets a time after both. Otherwise the later heir
// and the later rule win, which also holds for a release that drops the versions. A deleted recording is the record
// {"x":true}, which wins over every other and refuses every link.
func mergeOwnership(older, newer ownership) ownership {
	if older.Deleted || newer.Deleted {
		return ownership{ID: newer.ID, Deleted: true}
	}
	// Rooms differ only if two had the meeting's name in a partition. The lower ID is the earlier room, which is the likelier holder.
	switch {
	case older.Room != newer.Room && cmp.Or(older.Room, "~") < cmp.Or(newer.Room, "~"):
		newer.Room = older.Room
		newer.Heir = older.Heir
	case older.Room == newer.Room:
		newer.Heir = mergeHeirs(older, newer)
	}
	newer.Login, newer.Ruled = mergeRules(older, newer)
	newer.Generation = causal.MergeGenerations(older.Generation, newer.Generation,
		older.Versions["g"], newer.Versions["g"])
	newer.Versions = newer.Versions.Join(older.Versions)
	return newer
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
		heir.User = a.User
	}
	if a.hasNews("d", b) && (!b.hasNews("d", a) || a.Heir.NeedsLogin) {
		heir.NeedsLogin = a.Heir.NeedsLogin
	}
	if !heir.equal(b.Heir) {
		heir.Edited++
	}
	return heir
}
