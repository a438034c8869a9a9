package muc

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
)

// maxDeparted is how many former occupants a node remembers, for a ban that comes after they have left.
const maxDeparted = 256

// removals is what a room needs besides its state to make a kick or a ban hold (module/removal.go).
type removals struct {
	departed []module.Occupant
	// The key holders were last noted at this version of the roster and its roles, and for this stream key.
	notedVersion uint64
	notedKey     string
}

func (rs *removals) noteDeparture(o *occupant) {
	if o.user != "" || o.host || o.isReturning() {
		rs.departed = append(rs.departed[max(0, len(rs.departed)-maxDeparted+1):], module.Occupant{JID: o.jid, Person: o.bare, User: o.user, Host: o.host})
	}
}

// noteKeyHolders writes down who has been sent the keys of the broadcast.
func (r *Room) noteKeyHolders() {
	rs, key := &r.removals, module.KeysVersion(r.state.values)
	if !r.isSequencer || key == "" || rs.notedKey == key && rs.notedVersion == r.summaries.version {
		return
	}
	rs.notedKey, rs.notedVersion = key, r.summaries.version
	for _, w := range module.NoteKeyHolders(r.forModules()) {
		r.put(w)
	}
}

// whoIs returns the present or former occupant whom an item names.
func (r *Room) whoIs(c adminItem) module.Occupant {
	if c.target != nil {
		return r.moduleOccupant(c.target)
	}
	for _, o := range slices.Backward(r.removals.departed) {
		if o.Person == c.bare || bareJID(o.JID) == c.bare {
			return o
		}
	}
	return module.Occupant{Person: c.bare}
}

// applyAdminItem applies one item, and withdraws what a person was given if the item removes that person. It also
// returns whether a local occupant has left.
func (r *Room) applyAdminItem(effects []Effect, now time.Time, actor string, c adminItem, left bool) ([]Effect, bool) {
	target, by := r.whoIs(c), r.roster.nicks[actor]
	isOwnDevice := by != nil && by.user != "" && by.user == target.User
	isBan := c.affiliation == affOutcast && r.state.affiliation(c.bare) != affOutcast
	isKick := c.role == roleNone && r.roster.jids[c.target.jid] == c.target
	effects, left = r.changePrivileges(effects, now, actor, c, left)
	if !isBan && !isKick || isOwnDevice {
		return effects, left
	}
	outcast := ""
	if isBan {
		outcast = c.bare
	}
	before := r.state.clone()
	for _, w := range module.Withdraw(now, r.forModules(), target, outcast) {
		r.put(w)
	}
	effects, alsoLeft := r.removeExpelled(effects, now) // the user's other devices go before the new keys are sent
	return r.notifyChanges(effects, before), left || alsoLeft
}
