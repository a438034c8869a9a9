package stored

import (
	"slices"

	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Role is what somebody is to a room. A higher one includes the lower ones.
type Role uint8

// The roles.
const (
	Guest  Role = iota
	CoHost      // hosts meetings, and sees the settings and recordings
	Owner       // also changes and deletes them
)

// RoleOf returns the role of a user, who may be nil, with a host key, which may be "".
func (r Room) RoleOf(user *rights.Person, hostKey string) Role {
	hasKey := r.IsHostKey(hostKey)
	switch {
	case r.Owner == "" && hasKey, r.Owner != "" && r.Owner == user.Key():
		return Owner
	case hasKey, slices.ContainsFunc(user.Handles(), r.hasCoHost):
		return CoHost
	}
	return Guest
}

// Restrict returns what is left, in a meeting of the room, of the rights that the operator's rules give a user. The room grants nothing that the
// rules deny: it chooses its hosts among those whom they let moderate. A token that makes its holder a moderator of this very room counts as such
// a rule.
func (r Room) Restrict(granted muc.Rights, user *rights.Person, hostKey string) muc.Rights {
	if !granted.Enter {
		return granted
	}
	if r.RoleOf(user, hostKey) != Guest || user.IsAppointed() {
		granted.Host = !granted.Follower && !granted.ChatOnly
		return granted
	}
	granted.Open = false
	granted.Host = false
	granted.Follower = true
	for _, right := range []**bool{&granted.Record, &granted.Stream} {
		if *right != nil && **right { // left to the role
			*right = nil
		}
	}
	switch {
	case r.Access == Open, r.Access == Lobby, r.Access == Login && user != nil:
	case r.Access == Login:
		granted.Enter = false
		granted.Why = "log in to enter"
		granted.Code = errcode.LoginRequired
	default:
		granted.Enter = false
		granted.Why = "only the room's hosts may enter"
		granted.Code = errcode.NotInvited
	}
	return granted
}
