package stored

import (
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// ByGuest is the [People].MadeBy of a room that was stored without a login.
const ByGuest = "guest"

// People says whom the owner and the co-hosts of [Settings] stand for. An earlier release drops it.
type People struct {
	// OwnerTenure is nil for an owner whom that release has stored.
	OwnerTenure *rights.Tenure `json:"ot,omitempty"`
	// Former is the last owner who has left.
	Former rights.Ref `json:"of,omitzero"`
	// MadeBy is set if a caller without a key has stored the room: [ByGuest], or the realm of a token.
	MadeBy string `json:"om,omitempty"`
	// Bound is empty, or has an entry for each co-host.
	Bound []Binding `json:"hb,omitempty"`
}

// Binding says whom a co-host's handle means.
type Binding struct {
	Handle string `json:"-"`
	rights.Ref
	// Realm is set while the binding waits for the first person of that realm who has the handle.
	Realm string `json:"r,omitempty"`
}

// Awaits reports whether the binding is to be pinned to a user, who may be nil.
func (b Binding) Awaits(user *rights.Person) bool {
	return b.Key == "" && strings.HasPrefix(user.Key(), b.Realm) && slices.Contains(user.Handles(), b.Handle)
}

// Bindings returns one for each co-host.
func (s Settings) Bindings() []Binding {
	all := make([]Binding, len(s.CoHosts))
	if len(s.Bound) == len(all) {
		copy(all, s.Bound)
	}
	for i, handle := range s.CoHosts {
		all[i].Handle = handle
	}
	return all
}

// OwnerRef returns the owner, given the standing of the owner's key. Without a binding that is whoever had the key at
// the last edit by an earlier release.
func (r Room) OwnerRef(s rights.Standing) rights.Ref {
	switch {
	case r.OwnerTenure != nil:
		return rights.Ref{Key: r.Owner, Tenure: *r.OwnerTenure}
	case s.ChangedHandsAfter(r.base()):
		return rights.Ref{Key: r.Owner}
	}
	return rights.Ref{Key: r.Owner, Tenure: s.Tenure}
}
