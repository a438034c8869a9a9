package muc

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// How long a room waits for an owner who has not left, before the sequencer appoints a stand-in.
const (
	failoverWait = 3 * time.Second  // between the first and the last resumption after a crash
	restartWait  = 30 * time.Second // until clients have rejoined after a restart
)

// noFounder is [room.FieldFounder] in a meeting whose owners come from logins or grants.
const noFounder = "none"

// ownership is what a node knows of the room's owners besides the room state.
type ownership struct {
	// presumed is the founder until the sequencer has written one, which a sequencer of an older release never does.
	presumed *occupant
	// moderator is the nick of the first connected owner or stand-in, and awaited that of the one whom a resumed session
	// has named.
	moderator, awaited string
	deadline           time.Time // until when no stand-in is appointed
	unwritten          bool      // the roles were last checked while this node could not write
	unannounced        bool
}

func (w *ownership) await(until time.Time) {
	if until.After(w.deadline) {
		w.deadline = until
	}
}

// isOwner reports whether o owns the room in its own right, unlike a stand-in and those whom that has promoted.
func (r *Room) isOwner(o *occupant) bool {
	return o.host || r.ownership.presumed == o || r.state.lastingAffiliationOf(o) == affOwner
}

// isInterim reports whether the authority of o ends when an owner returns.
func (r *Room) isInterim(o *occupant) bool {
	return !r.isOwner(o) && (r.affiliation(o) == affOwner || !r.state.isLastingModerator(o))
}

func (r *Room) isConnected(o *occupant) bool { return r.cfg.Lost == nil || !r.cfg.Lost(o.nick) }

func (r *Room) mayAssign() bool {
	return r.isSequencer && (r.cfg.MayAssign == nil || r.cfg.MayAssign())
}

// nextAssignment returns when the roles are due to be checked.
func (r *Room) nextAssignment() time.Time {
	if w := &r.ownership; w.unannounced || w.unwritten && r.mayAssign() {
		return module.Immediately
	}
	return r.ownership.deadline
}

// assignRoles writes the founder and the stand-in, if this node is the sequencer.
func (r *Room) assignRoles(now time.Time) {
	w := &r.ownership
	if !now.Before(w.deadline) {
		w.deadline = time.Time{}
	}
	before := w.presumed
	w.presumed = nil
	w.presumed = r.presumeFounder()
	w.unannounced = w.unannounced || w.presumed != before
	if w.unwritten = !r.mayAssign(); !w.unwritten {
		r.writeFounder()
	}
	owner := r.roster.first(func(o *occupant) bool { return r.isOwner(o) && r.isConnected(o) })
	if owner != nil {
		w.deadline = time.Time{}
	}
	switch {
	case w.unwritten, !w.deadline.IsZero():
	case owner != nil:
		r.endInterim()
	default:
		r.writeStandIn()
	}
	w.moderator = ""
	if o := r.roster.first(func(o *occupant) bool { return r.affiliation(o) == affOwner && r.isConnected(o) }); o != nil {
		w.moderator = o.nick
	}
}

// Moderator returns the nick of the first connected owner or stand-in, or of the one whom the room waits for. It returns
// "" if there is none.
func (r *Room) Moderator() string {
	if w := &r.ownership; w.moderator == "" && !w.deadline.IsZero() {
		return w.awaited
	}
	return r.ownership.moderator
}

// presumeFounder returns the founder of a meeting whose state names none, or nil. That is its first participant, unless
// a ticket or a resumed session tells of an earlier one.
func (r *Room) presumeFounder() *occupant {
	if room.FieldFounder.Get(r.state.values) != "" || r.roster.first(r.isOwner) != nil {
		return nil
	}
	restored := room.FieldRestored.Get(r.state.values)
	return r.roster.first(func(o *occupant) bool {
		switch {
		case o.follower:
			return false
		case r.ownership.awaited != "":
			return o.nick == r.ownership.awaited
		case restored.Meeting != "":
			return o.joined <= restored.Seniority
		}
		return r.ownership.deadline.IsZero()
	})
}

func (r *Room) writeFounder() {
	if first := r.roster.first(r.isParticipant); first != nil && room.FieldIdle.Get(r.state.values) {
		r.put(room.FieldIdle.Set(false))
		r.put(room.FieldBegan.Set(first.joined))
	}
	founder := room.FieldFounder.Get(r.state.values)
	switch o, seated := r.ownership.presumed, r.roster.bares[founder]; {
	case o != nil:
		r.ownership.presumed = nil
		r.put(room.FieldFounder.Set(o.bare))
		r.put(room.FieldAffiliation.Of(o.bare).Set(affOwner))
	case founder == "" && r.roster.first(r.isOwner) != nil:
		r.put(room.FieldFounder.Set(noFounder))
	case len(seated) > 0 && seated[0].follower: // a login rule has been added since
		r.put(room.FieldFounder.Set(noFounder))
		r.putAffiliation(founder, affMember)
		r.ownership.unannounced = true
	}
}

// writeStandIn lets the most senior connected occupant moderate, unless the stand-in has promoted somebody who can.
func (r *Room) writeStandIn() {
	current := r.settleStandIn()
	connected := func(matches func(*occupant) bool) *occupant {
		return r.roster.first(func(o *occupant) bool { return matches(o) && r.isConnected(o) })
	}
	next := cmp.Or(connected(r.state.isLastingModerator), connected(func(o *occupant) bool { return !o.follower }))
	switch {
	case next == nil && connected(func(o *occupant) bool { return o.bare == current }) != nil: // it may no longer stand in
		r.endInterim()
	case next == nil, next.bare == current && r.affiliation(next) == affOwner:
	case connected(func(o *occupant) bool { return o.bare != current && r.affiliation(o) == affOwner }) == nil:
		r.revert(room.FieldAffiliation.Of(current).Key)
		r.put(room.FieldStandIn.Set(next.bare))
		r.putGrant(room.FieldAffiliation.Of(next.bare).Set(affOwner), true)
		r.ownership.unannounced = true
	}
}

// settleStandIn returns the stand-in. Of several that were appointed concurrently, it leaves the most senior one.
func (r *Room) settleStandIn() string {
	value := room.FieldStandIn.Get(r.state.values)
	if !strings.Contains(value, " ") {
		return value
	}
	all, stays := strings.Fields(value), ""
	if o := r.roster.first(func(o *occupant) bool { return slices.Contains(all, o.bare) }); o != nil {
		stays = o.bare
	}
	for _, bare := range all {
		if bare != stays {
			r.revert(room.FieldAffiliation.Of(bare).Key)
		}
	}
	r.put(room.FieldStandIn.Set(stays))
	return stays
}

// putGrant writes an owner's affiliation or a grant of the moderator role, which nodes of every release read. An interim
// one is marked with the value that it replaces.
func (r *Room) putGrant(w room.Write, interim bool) {
	before := r.state.values[w.Key]
	if before == w.Value && (interim || r.state.interim[w.Key] == "") {
		return
	}
	r.put(w)
	if before == affOutcast { // the grant has lifted the ban
		before = ""
	}
	if interim {
		r.put(room.FieldInterim.Of(w.Key).Set(cmp.Or(before, affNone)))
	}
}

// endInterim revokes the stand-in's role and its grants.
func (r *Room) endInterim() {
	if room.FieldStandIn.Get(r.state.values) != "" {
		r.put(room.FieldStandIn.Set(""))
	}
	for _, key := range slices.Sorted(maps.Keys(r.state.interim)) {
		r.revert(key)
	}
}

// revert ends an interim grant.
func (r *Room) revert(key string) {
	if r.state.interim[key] != "" {
		r.put(room.Write{Key: key, Value: r.state.lasting(key)})
		r.ownership.unannounced = true
	}
}

// lasting returns the value that an affiliation or grant has without the interim ones.
func (h *state) lasting(key string) string {
	switch before, value := h.interim[key], h.values[key]; {
	case before == "", value == affOutcast: // banned on the other side of a partition
		return value
	case before == affNone:
		return ""
	default:
		return before
	}
}

func (h *state) lastingAffiliationOf(o *occupant) string {
	if a := h.affiliationOf(o); a != affOwner || len(h.interim) == 0 {
		return a
	}
	own := h.lasting(room.FieldAffiliation.Of(bareJID(o.jid)).Key)
	if own == affOwner { // a release without seats writes only this one
		return own
	}
	return cmp.Or(h.lasting(room.FieldAffiliation.Of(o.bare).Key), own, affNone)
}

func (h *state) isLastingModerator(o *occupant) bool {
	return h.appointed(o) && slices.ContainsFunc(o.nicks(), func(nick string) bool { return h.lasting(room.FieldModerator.Of(nick).Key) != "" })
}

// affectsOwner reports whether an item applies to a present or former owner. A ban extends to every device of a user, and
// a kick to the seat that begins with the nick.
func (r *Room) affectsOwner(c adminItem) bool {
	owns := func(bare string) bool { return r.state.lasting(room.FieldAffiliation.Of(bare).Key) == affOwner }
	target := r.whoIs(c)
	applies := func(person, user string) bool {
		return person == target.Person || c.affiliation == affOutcast && user != "" && user == target.User ||
			c.role == roleNone && strings.HasPrefix(person, target.Nick+"-")
	}
	return r.roster.first(func(o *occupant) bool { return applies(o.bare, o.user) && r.isOwner(o) }) != nil ||
		slices.ContainsFunc(r.state.withAffiliation(affOwner), func(bare string) bool { return applies(bare, "") && owns(bare) }) ||
		slices.ContainsFunc(r.removals.departed, func(o module.Occupant) bool { return applies(o.Person, o.User) && (o.Host || owns(o.Person)) })
}

// mayEnd returns why o may not end the meeting for all, which would remove its owners too.
func (r *Room) mayEnd(o *occupant) *module.Refusal {
	if r.isInterim(o) && (r.roster.first(r.isOwner) != nil || r.cfg.Incomplete != nil && r.cfg.Incomplete()) {
		return &module.Refusal{Type: "cancel", Condition: "not-allowed", Text: "the host may still be in the meeting"}
	}
	return nil
}
