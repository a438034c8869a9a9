package muc

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// remoteOccupantFactor is how many times Limits.Occupants may be at other nodes.
const remoteOccupantFactor = 4

// Remote is an occupant as another node announces it.
type Remote struct {
	Nick     string
	JID      string // real full JID
	Joined   room.Time
	Presence []byte // children that others see
}

// Appear adds or updates a remote occupant, and announces the join or change to the local occupants. An occupant who
// moved there from this node stays visible throughout. The occupant is hidden while the room state excludes it or
// another occupant has its nick or JID, and appears when that ends.
func (r *Room) Appear(now time.Time, x Remote) []Effect {
	if !r.occupancy.appear(now, x) {
		return nil
	}
	return r.finish()
}

// Change is [Room.Appear] for a known remote occupant. It ignores any other.
func (r *Room) Change(now time.Time, x Remote) []Effect {
	if r.roster.hidden[x.Nick] == nil && !r.roster.nicks[x.Nick].isRemote() {
		return nil
	}
	return r.Appear(now, x)
}

// Vanish removes a remote occupant and announces its departure once. With the cause [room.Moved] nothing is announced,
// and the occupant stays for as long as one that moved away from this node.
func (r *Room) Vanish(now time.Time, gone room.Removal) []Effect {
	if !r.occupancy.vanish(now, gone) {
		return nil
	}
	return r.finish()
}

// appear reports whether it accepted x.
func (oc *occupancy) appear(now time.Time, x Remote) bool {
	switch known := oc.roster.nicks[x.Nick]; {
	case !nickAllowed(x.JID, x.Nick) || !isFullJID(x.JID) || oc.cfg.isFocusJID(x.JID):
		return false
	case known.isRemote():
		oc.update(now, known, x)
		return true
	case oc.roster.hidden[x.Nick] == nil && len(oc.roster.order)+len(oc.roster.hidden) >= remoteOccupantFactor*oc.cfg.Limits.Occupants:
		return false
	}
	o := &occupant{nick: strings.Clone(x.Nick), jid: strings.Clone(x.JID), joined: x.Joined}
	o.presence, o.credentials = parseRemotePresence(oc.cfg, x)
	o.bare = o.person()
	o.check = checkOf(o.presence)
	oc.roster.hidden[o.nick] = o
	oc.reveal(now)
	oc.announcer.updateOwner(now)
	return true
}

// update applies the new state of a remote occupant.
func (oc *occupancy) update(now time.Time, o *occupant, x Remote) {
	if other := oc.roster.jids[x.JID]; other != nil && other != o {
		return
	}
	o.moveDeadline = time.Time{}
	presence, login := o.presence, o.credentials
	if !bytes.Equal(x.Presence, presence) {
		presence, login = parseRemotePresence(oc.cfg, x)
	}
	presenceChanged := x.JID != o.jid || !bytes.Equal(presence, o.presence)
	loginChanged := login.host != o.host || login.follower != o.follower
	if login.place != o.place {
		oc.roster.version++
		presenceChanged = true
		if login.place != "" {
			oc.announceDeparture(now, o, departure{cause: ByItself, reason: statusSwitchRoom})
		}
	}
	oc.setPresence(o, presence)
	hasLoggedIn := login.user != o.user
	o.credentials = login
	if hasLoggedIn {
		oc.attendance.enter(now, o)
	}
	if loginChanged {
		oc.announcer.updateRoles(now)
	}
	if x.JID != o.jid || x.Joined != o.joined || o.bare != o.person() {
		oc.roster.remove(o)
		o.jid = strings.Clone(x.JID)
		o.joined = x.Joined
		o.bare = o.person()
		oc.roster.add(o)
		oc.expelExcluded(now)
		oc.settle(now)
	}
	if presenceChanged && oc.roster.nicks[o.nick] == o {
		oc.announcer.announce(o, "")
	}
}

// reveal shows the hidden occupants who no longer need to be hidden.
func (oc *occupancy) reveal(now time.Time) {
	for _, o := range slices.SortedFunc(maps.Values(oc.roster.hidden), compareByJoin) {
		if _, out := oc.state.expulsion(o); out || oc.roster.nicks[o.nick] != nil || oc.roster.jids[o.jid] != nil {
			continue
		}
		delete(oc.roster.hidden, o.nick)
		oc.add(now, o)
		o.announced = oc.roles.privileges(o)
		oc.announcer.announceToOthers(o, "")
	}
}

// vanish reports whether the occupant was in the roster.
func (oc *occupancy) vanish(now time.Time, gone room.Removal) bool {
	if gone.Cause != room.Moved {
		delete(oc.roster.hidden, string(gone.Endpoint))
	}
	o := oc.roster.nicks[string(gone.Endpoint)]
	if !o.isRemote() {
		return false
	}
	if gone.Cause == room.Gone && oc.roles.isOwner(o) && oc.roles.isConnected(o) { // its node has stopped, and it is about to rejoin
		oc.roles.await(now.Add(failoverWait))
	}
	oc.remove(now, o, departureOf(gone))
	return true
}

// expireMoves drops the occupants who have not appeared at their new node in time.
func (oc *occupancy) expireMoves(now time.Time) {
	for _, o := range oc.roster.pendingMoves() {
		if !now.Before(o.moveDeadline) {
			oc.drop(now, o, departure{cause: Gone})
		}
	}
}
