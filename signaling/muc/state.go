package muc

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// maxKicks is how many kicks the room state keeps.
const maxKicks = 128

// state is this node's copy of the room state: the resolved value of every field, and decoded indexes of the
// families that are read for each occupant.
type state struct {
	values       room.Values
	affiliations map[string]string    // by bare JID: owner, member or outcast
	moderators   map[string]bool      // nicks with an explicit grant of the role
	kicks        map[string]room.Kick // by nick
	interim      map[string]string    // see [room.FieldInterim]
}

func newState() state {
	return state{
		values: make(room.Values), affiliations: make(map[string]string), moderators: make(map[string]bool), kicks: make(map[string]room.Kick),
		interim: make(map[string]string),
	}
}

func (h *state) set(w room.Write) {
	setOrDelete(h.values, w.Key, w.Value)
	if bare, ok := room.FieldAffiliation.Subject(w.Key); ok {
		affiliation := room.FieldAffiliation.Decode(w.Value)
		if affiliation != affOwner && affiliation != affMember && affiliation != affOutcast {
			affiliation = ""
		}
		setOrDelete(h.affiliations, bare, affiliation)
	}
	if nick, ok := room.FieldModerator.Subject(w.Key); ok {
		setOrDelete(h.moderators, nick, room.FieldModerator.Decode(w.Value))
	}
	if key, ok := room.FieldInterim.Subject(w.Key); ok {
		setOrDelete(h.interim, key, w.Value)
	}
	if nick, ok := room.FieldKick.Subject(w.Key); ok {
		setOrDelete(h.kicks, nick, room.FieldKick.Decode(w.Value))
	}
}

func setOrDelete[M ~map[string]V, V comparable](m M, key string, value V) {
	var zero V
	if value == zero {
		delete(m, key)
	} else {
		m[key] = value
	}
}

func (h *state) clone() room.Values { return maps.Clone(h.values) }

// changedKeys returns the keys whose values differ, in any order.
func changedKeys(before, after room.Values) []string {
	var keys []string
	for key, value := range before {
		if after[key] != value {
			keys = append(keys, key)
		}
	}
	for key := range after {
		if before[key] == "" {
			keys = append(keys, key)
		}
	}
	return keys
}

func (h *state) affiliation(bare string) string {
	if a, ok := h.affiliations[bare]; ok {
		return a
	}
	return affNone
}

// withAffiliation returns the sorted bare JIDs that have the affiliation.
func (h *state) withAffiliation(affiliation string) []string {
	var all []string
	for bare, a := range h.affiliations {
		if a == affiliation {
			all = append(all, bare)
		}
	}
	slices.Sort(all)
	return all
}

// size returns the approximate size of the fields in bytes.
func (h *state) size() int {
	n := 0
	for key, value := range h.values {
		n += len(key) + len(value) + fieldOverhead
	}
	return n
}

// fieldOverhead is the size of a field apart from its key and value.
const fieldOverhead = 64

// SetState replaces the room state with the values of all fields after a merge or a write; a missing field is not set.
// It notifies the local occupants of the differences, in this order: kicks and bans, remote occupants who become hidden
// or visible again, roles and affiliations, settings, subject. It returns nothing when nothing has changed.
func (r *Room) SetState(now time.Time, values room.Values) []Effect {
	return r.finish(r.announceState(now, nil, r.loadState(values)))
}

func (r *Room) loadState(values room.Values) (before room.Values) {
	before = r.state.values
	r.state = newState()
	for key, value := range values {
		r.state.set(room.Write{Key: key, Value: value})
	}
	r.replicated = true
	return before
}

func (r *Room) announceState(now time.Time, effects []Effect, before room.Values) []Effect {
	values := r.state.values
	if restored := room.FieldRestored.Get(values); restored != room.FieldRestored.Get(before) {
		r.ownership.await(earlier(restored.At.Clock(), now).Add(restartWait))
	}
	effects, left := r.removeExpelled(effects, now)
	effects = r.updateRoles(now, r.reveal(now, effects))
	effects = r.notifyChanges(effects, before)
	if subject := room.FieldSubject.Get(values); subject != room.FieldSubject.Get(before) {
		v := r.envelope("message", r.nickIfPresent(subject.By))
		v.Type = "groupchat"
		effects = r.broadcast(effects, v, subjectElement(subject.Text))
	}
	if left {
		effects = r.closeIfEmpty(effects)
	}
	return effects
}

// removeExpelled removes every occupant whom the room state excludes, and reports whether a local one was among them.
func (r *Room) removeExpelled(effects []Effect, now time.Time) (_ []Effect, left bool) {
	for _, o := range slices.Clone(r.roster.order) {
		if d, out := r.expulsion(o); out {
			left = left || o.local
			effects = r.drop(effects, now, o, d)
			if !o.local {
				r.hidden[o.nick] = o
			}
		}
	}
	return effects, left
}

// expulsion returns the departure of o if the room state bans or kicks it.
func (r *Room) expulsion(o *occupant) (departure, bool) {
	if r.state.isBanned(o) {
		return departure{cause: Banned}, true
	}
	for _, nick := range o.nicks() {
		if k, ok := r.state.kicks[nick]; ok && o.joined <= k.At {
			return departure{cause: Kicked, actor: string(k.Actor), reason: k.Reason}, true
		}
	}
	return departure{}, false
}

// put writes a field of the room state and queues the write for replication.
func (r *Room) put(w room.Write) {
	w = room.Write{Key: strings.Clone(w.Key), Value: strings.Clone(w.Value)}
	r.state.set(w)
	r.writes = slices.DeleteFunc(r.writes, func(other room.Write) bool { return other.Key == w.Key })
	r.writes = append(r.writes, w)
	if r.state.interim[w.Key] != "" {
		r.put(room.FieldInterim.Of(w.Key).Set(""))
	}
}

// putAffiliation gives a person an affiliation.
func (r *Room) putAffiliation(bare, affiliation string) {
	if r.state.affiliation(bare) == affiliation {
		return
	}
	if affiliation == affNone {
		affiliation = ""
	}
	r.put(room.FieldAffiliation.Of(bare).Set(affiliation))
}

// demote revokes a grant of the moderator role.
func (r *Room) demote(o *occupant) {
	for _, nick := range o.nicks() {
		r.appoint(nick, false)
	}
}

// appoint grants a nick the moderator role, or revokes it.
func (r *Room) appoint(nick string, moderator bool) {
	if r.state.moderators[nick] != moderator {
		r.put(room.FieldModerator.Of(nick).Set(moderator))
	}
}

// putKick ends an occupancy at every node. It deletes the oldest kicks when there are too many.
func (r *Room) putKick(now time.Time, o *occupant, actor, reason string) {
	kick := room.Kick{At: max(r.stamp(now), o.joined), Actor: room.EndpointID(actor), Reason: reason}
	if r.isEncoder(o.jid) {
		r.encoderKickedAt = now
	}
	for _, nick := range o.nicks() {
		r.put(room.FieldKick.Of(nick).Set(kick))
	}
	for _, bare := range []string{o.bare, bareJID(o.jid)} {
		if r.state.affiliation(bare) != affOutcast { // it must pass the lobby again
			r.putAffiliation(bare, affNone)
		}
	}
	for len(r.state.kicks) > maxKicks || len(r.state.kicks) > 1 && r.state.size() > r.cfg.Limits.State {
		oldest := ""
		for _, nick := range slices.Sorted(maps.Keys(r.state.kicks)) {
			if oldest == "" || r.state.kicks[nick].At < r.state.kicks[oldest].At {
				oldest = nick
			}
		}
		r.put(room.FieldKick.Of(oldest).Set(room.Kick{}))
	}
}
