package recordings

import (
	"cmp"
	"reflect"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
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
	Tie  tie    `json:"k,omitempty"`
	Heir
	Login loginRule `json:"l,omitempty"`
	// Ruled is when Login last changed, in Unix milliseconds.
	Ruled int64 `json:"t,omitempty"`
	// Generation is when the links were last revoked, in Unix milliseconds. A link of a lower one is refused.
	Generation int64 `json:"g,omitempty"`
	// Raised is what changes of the owner have added to Generation since. That part spares links with a known maker.
	Raised  int64 `json:"gr,omitempty"`
	Deleted bool  `json:"x,omitempty"`
	// Host is the last known generation of the room's host key, for when the room is gone.
	Host int64 `json:"gh,omitempty"`
	// Versions are by the names of the fields in JSON.
	Versions causal.Versions `json:"v,omitempty"`
}

// tie says what became of a host's recording when its meeting was kept as Room. The values are stored.
type tie uint8

const (
	tieRefused tie = iota + 1 // somebody else kept it, so Room does not count
	tieKept                   // the host kept it
)

func (r ownership) roomID() string {
	if r.Tie == tieRefused {
		return ""
	}
	return r.Room
}

func (r ownership) isPersonal() bool { return r.roomID() == "" && cmp.Or(r.User, r.Former) != "" }

// Heir stands in for the room where there is none.
type Heir struct {
	User string `json:"u,omitempty"` // rights.Person.Key
	// Tenure is nil for an unbound heir, whom an earlier release has stored.
	Tenure *rights.Tenure `json:"ut,omitempty"`
	// Former is the key of the last heir who has left, and Departure the tenure that began then.
	Former     string        `json:"uf,omitempty"`
	Departure  rights.Tenure `json:"ud,omitempty"`
	NeedsLogin bool          `json:"d,omitempty"`
	// Edited rises with each change, and is at least that of the room from which the fields are taken.
	Edited int64 `json:"e,omitempty"`
}

// heirOf returns what remains of a room for its recordings.
func heirOf(room stored.Room) Heir {
	h := Heir{User: room.Owner, Tenure: room.OwnerTenure, NeedsLogin: room.RecordingsNeedLogin, Edited: room.Edited}
	if room.Owner == "" {
		h.Tenure = new(rights.Tenure)
		h.Former = room.Former.Key
		h.Departure = room.Departure
	}
	return h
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

func (h Heir) equal(other Heir) bool {
	h.Edited = other.Edited
	return reflect.DeepEqual(h, other)
}

func (h Heir) withOwnerOf(other Heir) Heir {
	other.NeedsLogin = h.NeedsLogin
	other.Edited = h.Edited
	return other
}

// firstGeneration is in the links to a recording that has a record, until they are revoked.
const firstGeneration = 1

// RevokeLinks returns the recording with a new generation.
func (r ownership) RevokeLinks(now time.Time) ownership {
	r.Generation = causal.NextGeneration(now, max(r.Generation, firstGeneration))
	r.Raised = 0
	return r
}

// revoked returns the generation of the last revocation.
func (r ownership) revoked() int64 { return r.Generation - r.Raised }

// endLinksOf ends the links without a maker, if the recording no longer has the owner that it had before.
func (r ownership) endLinksOf(before Heir) ownership {
	if before.User != "" && before.User != r.User {
		revoked := r.revoked()
		r.Generation = max(r.Generation, firstGeneration) + 1
		r.Raised = r.Generation - revoked
	}
	return r
}

// ownerRef takes the standing of the heir's key. An unbound heir is who had that key when the record was written.
func (r ownership) ownerRef(s rights.Standing) rights.Ref {
	switch {
	case r.Tenure != nil:
		return rights.Ref{Key: r.User, Tenure: *r.Tenure}
	case s.ChangedHandsAfter(max(r.Edited, catalog.Began(r.ID).UnixMilli())):
		return rights.Ref{Key: r.User}
	}
	return rights.Ref{Key: r.User, Tenure: s.Tenure}
}

// Settle returns the recording without an heir who has left. Every node gets the same result.
func (r ownership) Settle(s rights.Standing, room *stored.Room) ownership {
	mayBeOutdated := r.Tenure == nil && room != nil && room.Owner != ""
	if mayBeOutdated || !r.ownerRef(s).HasLeft(s) {
		return r
	}
	r.Former = r.User
	r.Departure = s.Tenure
	return r.PassTo(rights.Ref{})
}

// PassTo returns the recording with another heir.
func (r ownership) PassTo(successor rights.Ref) ownership {
	before := r.Heir
	r.User = successor.Key
	r.Tenure = &successor.Tenure
	r.Edited++
	return r.endLinksOf(before)
}

// Claim returns the recording after a later report of its meeting.
func (r ownership) Claim(later ownership) ownership {
	if r.joins(later) {
		return mergeOwnership(r, later)
	}
	return r
}

// joins reports whether r is the recording of a host who has kept the room of the other copy.
func (r ownership) joins(other ownership) bool {
	return r.Room == "" && other.Room != "" && r.User != "" && r.User == other.User
}

// Check returns why a link does not open the recording, or nil.
func (r ownership) Check(room *stored.Room, g sharelink.Grant) error {
	switch {
	case r.Deleted:
		return sharelink.ErrDeleted
	case g.Generation < r.revoked(), g.HostKey != 0 && (room == nil || g.HostKey < hostKeyOf(*room)):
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
		"l": r.Login != before.Login, "g": r.revoked() != before.revoked(),
	} {
		if hasChanged {
			r.Versions = r.Versions.Advance(field, w)
		}
	}
	return r
}
