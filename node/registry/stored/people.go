package stored

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/policy/naming"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
)

// ByGuest is the [Ownership].MadeBy of a room that was stored without a login.
const ByGuest = "guest"

const (
	accountRealm = "account:"
	noRealm      = "-"
)

// Ownership says whom [Settings].Owner stands for.
type Ownership struct {
	// OwnerTenure is nil for an owner without a binding.
	OwnerTenure *rights.Tenure `json:"ot,omitempty"`
	// Former is the last owner who has left.
	Former rights.Ref `json:"of,omitzero"`
	// Departure is the tenure that began when Former left.
	Departure rights.Tenure `json:"od,omitempty"`
	// MadeBy is set if a caller without a key has stored the room: [ByGuest], or the realm of a token.
	MadeBy string `json:"om,omitempty"`
	// Maker is as much of that token as the rules need.
	Maker *rights.Person `json:"op,omitempty"`
}

// Binding says whom a co-host's handle means.
type Binding struct {
	Handle string `json:"-"`
	rights.Ref
	// Realm is set while the binding waits for the first person of that realm who has the handle.
	Realm string `json:"r,omitempty"`
	// Named is when a handle that fitted no person was given, in Unix milliseconds.
	Named int64 `json:"n,omitempty"`
	// Missed is the [rights.Standing].Missed that the room's keys are newer than.
	Missed int64 `json:"w,omitempty"`
	// NamedIn is the realm of the owner who gave an open binding, once the room has another.
	NamedIn string `json:"o,omitempty"`
	// NoAccount says that no account had the handle when this release found it stored. A later one is a namesake.
	NoAccount bool `json:"a,omitempty"`
}

// Bind returns the binding of a name that an owner gives now. A key stays a key, because an earlier release matches a
// bare handle in every realm.
func Bind(now time.Time, people People, owner string, name naming.Name) Binding {
	m := naming.Resolve(people, owner, name)
	if m.Doubt == naming.Unknown && m.Key != "" && !name.IsKey() { // "Cy" awaits the ID cy too
		m.Key, m.Realm = "", naming.Realm(m.Key)
	}
	b := bindingOf(people, m.Handle, m)
	if name.IsKey() {
		b.Handle = string(name)
	}
	if b.Key == "" {
		b.Named = now.UnixMilli()
	}
	return b
}

func bindingOf(people People, handle string, m naming.Match) Binding {
	if m.Key == "" {
		return Binding{Handle: handle, Realm: m.Realm}
	}
	s := people.Standing(m.Key)
	return Binding{Handle: handle, Ref: rights.Ref{Key: m.Key, Tenure: s.Tenure}, Missed: s.Missed}
}

// IsOpen reports whether the binding names neither a person nor a realm.
func (b Binding) IsOpen() bool { return b.Key == "" && b.Realm == "" }

// IsMissing reports whether an earlier release has stored the co-host.
func (b Binding) IsMissing() bool { return b.IsOpen() && b.Named == 0 }

// Sought returns the handle without a realm, as in rights.Person.Handles.
func (b Binding) Sought() string {
	name := naming.Name(b.Handle)
	if name.IsKey() {
		return name.Handle()
	}
	return b.Handle
}

// Awaits reports whether the binding is to be pinned to a user, who may be nil.
func (b Binding) Awaits(user *rights.Person, s rights.Standing) bool {
	fits := b.Realm != "" && strings.HasPrefix(user.Key(), b.Realm) && slices.Contains(user.Handles(), b.Sought())
	return fits && int64(s.Tenure) <= b.Named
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

// Binding returns that of a co-host.
func (s Settings) Binding(handle string) (b Binding, ok bool) {
	i := slices.Index(s.CoHosts, handle)
	if i >= 0 && len(s.Bound) == len(s.CoHosts) {
		b = s.Bound[i]
	}
	b.Handle = handle
	return b, i >= 0
}

// SetCoHosts replaces the co-hosts.
func (s *Settings) SetCoHosts(all []Binding) {
	s.CoHosts, s.Bound = nil, nil
	for _, b := range all {
		s.CoHosts = append(s.CoHosts, b.Handle)
		b.Handle = ""
		s.Bound = append(s.Bound, b)
	}
	if !slices.ContainsFunc(s.Bound, func(b Binding) bool { return b != Binding{} }) {
		s.Bound = nil
	}
}

// SetOwner gives the room to a person, or to the operator for the zero value.
func (s *Settings) SetOwner(owner rights.Ref) {
	all := s.Bindings()
	for i, b := range all {
		if b.IsOpen() {
			all[i].NamedIn = s.realmOf(b)
		}
	}
	s.SetCoHosts(all)
	s.Owner = owner.Key
	s.OwnerTenure = &owner.Tenure
	s.MadeBy, s.Maker = "", nil
	if owner.Key == "" {
		s.Former, s.Departure = rights.Ref{}, 0
	}
}

// realmOf returns the realm from which a co-host's handle is read.
func (s Settings) realmOf(b Binding) string {
	return cmp.Or(b.NamedIn, naming.Realm(cmp.Or(s.Owner, s.Former.Key)), noRealm)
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

// DropsCoHost reports whether somebody who may have hosted before is no longer named.
func (s Settings) DropsCoHost(before Settings) bool {
	return slices.ContainsFunc(before.Bindings(), func(b Binding) bool {
		isSame := func(other Binding) bool { return other.Ref == b.Ref }
		isGone := b.Key != "" && b.Key != s.Owner && !slices.ContainsFunc(s.Bound, isSame)
		return !s.hasCoHost(b.Handle) && (isGone || b.IsMissing())
	})
}

// keysKnownTo returns the keys that the API tells to a role.
func keysKnownTo(role Role) []KeyKind {
	if role == Owner {
		return []KeyKind{HostKey, ViewerKey, StreamKey}
	}
	return []KeyKind{ViewerKey, StreamKey}
}

// Expel returns the room without the keys that somebody knew who has lost a role. A kept meeting becomes an ordinary
// one, because that person might go on moderating it.
func (r Room) Expel(now time.Time, role Role) Room {
	for _, kind := range keysKnownTo(role) {
		r = r.Revoke(now, kind)
	}
	r.Kept = ""
	return r
}

// mergePeople gives the merged room the bindings of the copies, of which an earlier release may have stripped one.
func (r *Room) mergePeople(a, b Room) {
	for _, from := range []Room{a, b} {
		switch {
		case r.Former == from.Former && r.Former.Key != "": // a node that has lagged may have seen only a later one
			r.Departure = min(r.Departure, from.Departure)
		case r.Ownership != Ownership{}:
		case r.Owner == from.Owner:
			r.Ownership = from.Ownership
		case r.Owner == from.Former.Key && r.Owner != "": // by an edit that did not know of the departure
			r.Ownership = Ownership{OwnerTenure: &from.Former.Tenure, Former: from.Former, Departure: from.Departure}
		}
	}
	var all []Binding
	for _, handle := range r.CoHosts {
		all = append(all, mergeBinding(a, b, handle))
	}
	r.SetCoHosts(all)
	if a.Claimed == b.Claimed { // only [Room.Expel] changes it without a claim
		r.Kept = min(a.Kept, b.Kept)
	}
}

// mergeBinding takes that of the later addition. Pinning has no version: a person beats a realm, and the earlier
// tenure the later one.
func mergeBinding(a, b Room, handle string) Binding {
	x, _ := a.Binding(handle)
	y, _ := b.Binding(handle)
	if x.IsOpen() && y.IsOpen() && x.Named == y.Named {
		x.NamedIn = max(x.NamedIn, y.NamedIn)
		x.NoAccount = x.NoAccount || y.NoAccount
		return x
	}
	key := coHostKey(handle)
	order := cmp.Or(
		causal.Compare(a.Versions[key], b.Versions[key]),
		cmp.Compare(x.Key, y.Key), cmp.Compare(y.Tenure, x.Tenure), cmp.Compare(x.Missed, y.Missed),
		cmp.Compare(x.Realm, y.Realm), cmp.Compare(y.Named, x.Named),
	)
	if y.IsMissing() || order > 0 && !x.IsMissing() {
		return x
	}
	return y
}
