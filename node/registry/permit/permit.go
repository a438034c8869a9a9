// Package permit answers what a caller may do with a room or a recording, from the rules in force. It is an engine.
//
// A stored room grants nothing that the rules deny: its owner and co-hosts have their role while the rules let them
// enter and moderate it. A token that makes its holder a moderator of this very room hosts its meetings, without a
// role.
//
// The host link and the lasting stream and viewer keys count while the owner has that role. An owner whom no node has
// seen yet is taken to have it, and so is everybody while login is off. A room without an owner is the operator's, and
// its host link owns it. If somebody without a key has stored it, its keys are worth what such callers have now. In a
// meeting, the rules also apply to whoever holds the link.
package permit

import (
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/registry/stored"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Login has the rules and the people. It never blocks.
type Login interface {
	rights.People
	Active() bool
	// Realms returns the prefixes of the keys that the login methods in force give out.
	Realms() []string
	// RightsOf returns what the rules grant to a user, or to nil for a guest.
	RightsOf(user *rights.Person, room string) muc.Rights
}

// Caller is who asks. The zero value is a guest.
type Caller struct {
	Operator  bool
	User      *rights.Person // whose login is valid now
	HostKey   string
	Telephone bool
	// Maker is the absent maker of a link.
	Maker rights.Ref
	// Granted is what the rules give the caller's connection, if a meeting has asked them already.
	Granted *muc.Rights
}

// Subject is what the caller asks about.
type Subject struct {
	Name      string       // the local part of the room's JID; "" if that of a recording is unknown
	Room      *stored.Room // as the registry returns it, or nil
	Recording *Recording
}

// Stored returns a stored room as a subject.
func Stored(room stored.Room) Subject { return Subject{Name: room.Name, Room: &room} }

// Recording is what decides about a recording, besides its room.
type Recording struct {
	Owner rights.Ref // the zero value if it is its room's
	// IsUnbound says that an earlier release has stored the owner, possibly under a token's display name.
	IsUnbound bool
	Required  bool // by the operator
}

// Verdict is what a caller may do.
type Verdict struct {
	Rights muc.Rights  // in a meeting
	Role   stored.Role // in the recording if there is one, otherwise in the stored room
	// IsNamed says that the caller has a role in the stored room as a person, and not only by a key.
	IsNamed bool
	// InScope is false if the caller has a token that does not admit to the room.
	InScope bool
	// KeysCount says that the room's host link and lasting keys are valid.
	KeysCount bool
	// MayClaim says that the login rules let the caller store a room under the name.
	MayClaim  bool
	MayDelete bool // the recording
}

// Decide returns what a caller may do now.
func Decide(login Login, c Caller, s Subject) Verdict {
	p := personOf(login, c, s.Name)
	v := Verdict{
		Rights:   p.granted,
		InScope:  c.User == nil || c.User.Scope == nil || p.granted.Enter,
		MayClaim: c.Operator || p.granted.Open && mayHost(p.granted),
	}
	if s.Room != nil {
		v.KeysCount = keysCount(login, s.Room)
		v.Role = p.roleIn(s.Room)
		v.IsNamed = v.Role != stored.Guest
		if v.KeysCount {
			v.Role = max(v.Role, roleOfKey(s.Room, c.HostKey))
		}
	}
	if c.Operator {
		v.Role = stored.Owner
	}
	if s.Room != nil {
		v.Rights = p.rightsIn(s.Room, v.Role)
	}
	if s.Recording != nil {
		if s.Name == "" {
			p = personOf(anyRoom{login}, c, "")
			v.Rights = p.granted
		}
		if p.owns(s.Recording) && p.granted.Enter {
			v.Role = stored.Owner
		}
		v.MayDelete = c.Operator || v.Role == stored.Owner && !s.Recording.Required
	}
	return v
}

// person is a caller with what the rules grant.
type person struct {
	key string
	// legacyKey is set for a token with only a display name, unless somebody has shown that name as an ID.
	legacyKey string
	user      *rights.Person // nil for a guest, and if nothing but the key is known
	standing  rights.Standing
	granted   muc.Rights
}

var unrestricted = muc.Rights{Open: true, Enter: true}

func personOf(login Login, c Caller, room string) person {
	if c.Operator {
		return person{granted: unrestricted}
	}
	if c.Maker.Key != "" {
		return absent(login, c.Maker, room)
	}
	p := person{key: c.User.Key(), user: c.User}
	if p.key != "" {
		p.standing = login.Standing(p.key)
	} else if c.User != nil && !login.Standing(c.User.LegacyKey()).IsID {
		p.legacyKey = c.User.LegacyKey()
	}
	if c.Granted != nil {
		p.granted = *c.Granted
	} else {
		p.granted = login.RightsOf(c.User, room)
	}
	return p
}

func absent(login Login, who rights.Ref, room string) person {
	standing := login.Standing(who.Key)
	p := person{key: who.Key, user: standing.Person, standing: standing}
	switch {
	case who.HasLeft(standing), standing.Status == rights.Left:
	case !login.Active(), standing.Status == rights.Unseen:
		p.granted = unrestricted
	case standing.Status == rights.Active:
		p.granted = login.RightsOf(standing.Person, room)
	}
	return p
}

func (p person) is(who rights.Ref) bool {
	return who.Key != "" && who.Key == p.key && !who.HasLeft(p.standing)
}

func (p person) owns(r *Recording) bool {
	return p.is(r.Owner) || r.IsUnbound && r.Owner.Key != "" && r.Owner.Key == p.legacyKey
}

// anyRoom leaves the rules to a node that knows the name of a recording's room. No other serves its files.
type anyRoom struct{ Login }

func (anyRoom) RightsOf(*rights.Person, string) muc.Rights { return unrestricted }

func mayHost(granted muc.Rights) bool { return granted.Enter && !granted.Follower }

func (p person) roleIn(room *stored.Room) stored.Role {
	isCoHost := func(b stored.Binding) bool { return p.is(b.Ref) || b.Awaits(p.user, p.standing) }
	isOwnerByName := room.Owner != "" && room.OwnerTenure == nil && room.Owner == p.legacyKey
	switch {
	case !mayHost(p.granted):
		return stored.Guest
	case p.is(room.OwnerRef(p.standing)), isOwnerByName:
		return stored.Owner
	case slices.ContainsFunc(room.Bindings(), isCoHost), slices.ContainsFunc(room.Guesses, isCoHost):
		return stored.CoHost
	}
	return stored.Guest
}

func roleOfKey(room *stored.Room, hostKey string) stored.Role {
	switch {
	case !room.IsHostKey(hostKey):
		return stored.Guest
	case room.Owner == "":
		return stored.Owner
	}
	return stored.CoHost
}

func keysCount(login Login, room *stored.Room) bool {
	switch {
	case room.Owner != "":
		return mayHost(absent(login, room.OwnerRef(login.Standing(room.Owner)), room.Name).granted)
	case room.MadeBy == "", !login.Active():
		return true
	case room.MadeBy == stored.ByGuest:
		return mayHost(login.RightsOf(nil, room.Name))
	}
	isMakers := func(realm string) bool { return strings.HasPrefix(room.MadeBy, realm) }
	return slices.ContainsFunc(login.Realms(), isMakers) && mayHost(login.RightsOf(room.Maker, room.Name))
}

// rightsIn returns what a stored room leaves of the granted rights.
func (p person) rightsIn(room *stored.Room, role stored.Role) muc.Rights {
	left := p.granted
	if !left.Enter {
		return left
	}
	if role != stored.Guest || p.user.IsAppointed() {
		left.Host = !left.Follower && !left.ChatOnly
		left.ByToken = p.user.IsAppointed()
		return left
	}
	left.Open = false
	left.Host = false
	left.Follower = true
	for _, right := range []**bool{&left.Record, &left.Stream} {
		if *right != nil && **right { // left to the role
			*right = nil
		}
	}
	switch {
	case room.Access == stored.Open, room.Access == stored.Lobby, room.Access == stored.Login && p.user != nil:
	case room.Access == stored.Login:
		left.Enter = false
		left.Why = "log in to enter"
		left.Code = errcode.LoginRequired
	default:
		left.Enter = false
		left.Why = "only the room's hosts may enter"
		left.Code = errcode.NotInvited
	}
	return left
}
