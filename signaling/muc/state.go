package muc

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// maxKicks is how many kicks the room state keeps.
const maxKicks = 128

// state is this node's copy of the room state: the resolved value of every field, and decoded indexes of the
// families that are read for each occupant.
type state struct {
	values       room.Values
	affiliations map[string]string    // by bare JID: owner, member or outcast
	moderators   map[string]bool      // nicks with an explicit grant of the role, and the bare JIDs of admins
	visitors     map[string]bool      // nicks without voice
	kicks        map[string]room.Kick // by nick
	interim      map[string]string    // see [room.FieldInterim]

	writes []room.Write // of the current call
	// isSequencer: this node writes the room state. replicated: [Room.SetState] has been called at least once.
	isSequencer, replicated bool
}

// load replaces all fields, and returns the previous ones.
func (s *state) load(values room.Values) (before room.Values) {
	before = s.values
	s.values = make(room.Values)
	s.affiliations = map[string]string{}
	s.moderators = map[string]bool{}
	s.kicks = map[string]room.Kick{}
	s.interim = map[string]string{}
	s.visitors = map[string]bool{}
	for key, value := range values {
		s.set(room.Write{Key: key, Value: value})
	}
	return before
}

func (s *state) set(w room.Write) {
	setOrDelete(s.values, w.Key, w.Value)
	if bare, ok := room.FieldAffiliation.Subject(w.Key); ok {
		affiliation := room.FieldAffiliation.Decode(w.Value)
		if affiliation != affOwner && affiliation != affMember && affiliation != affOutcast {
			affiliation = ""
		}
		setOrDelete(s.affiliations, bare, affiliation)
	}
	if nick, ok := room.FieldModerator.Subject(w.Key); ok {
		setOrDelete(s.moderators, nick, room.FieldModerator.Decode(w.Value))
	}
	if nick, ok := room.FieldVisitor.Subject(w.Key); ok {
		setOrDelete(s.visitors, nick, room.FieldVisitor.Decode(w.Value))
	}
	if key, ok := room.FieldInterim.Subject(w.Key); ok {
		setOrDelete(s.interim, key, w.Value)
	}
	if nick, ok := room.FieldKick.Subject(w.Key); ok {
		setOrDelete(s.kicks, nick, room.FieldKick.Decode(w.Value))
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

func (s *state) clone() room.Values { return maps.Clone(s.values) }

// changedKeys returns the sorted keys whose values differ.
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
	slices.Sort(keys)
	return keys
}

// changes removes the writes that would change nothing.
func (s *state) changes(writes []room.Write) []room.Write {
	return slices.DeleteFunc(writes, func(w room.Write) bool { return s.values[w.Key] == w.Value })
}

func (s *state) affiliation(bare string) string {
	if a, ok := s.affiliations[bare]; ok {
		return a
	}
	return affNone
}

// withAffiliation returns the sorted bare JIDs that have the affiliation.
func (s *state) withAffiliation(affiliation string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.affiliations)), func(bare string) bool { return s.affiliations[bare] != affiliation })
}

// size returns the approximate size of the fields in bytes.
func (s *state) size() int {
	n := 0
	for key, value := range s.values {
		n += len(key) + len(value) + fieldOverhead
	}
	return n
}

// fieldOverhead is the size of a field apart from its key and value.
const fieldOverhead = 64

// hasSpaceFor reports whether the writes leave enough of the room state for kicks, roles and restrictions. Writes that
// add little always fit, so that a full room can still be ended or moderated.
func (s *state) hasSpaceFor(writes []room.Write, limit int) bool {
	const reservedBytes, reservedFields = 16 << 10, 256
	bytes, fields := 0, 0
	for _, w := range writes {
		before := s.values[w.Key]
		if len(w.Value) <= len(before) || !strings.Contains(w.Key, "/") {
			continue
		}
		bytes += len(w.Value) - len(before)
		if before == "" {
			bytes, fields = bytes+len(w.Key)+fieldOverhead, fields+1
		}
	}
	return bytes == 0 || s.size()+bytes+reservedBytes <= limit && len(s.values)+fields+reservedFields <= room.MaxFields
}

func (s *state) isBanned(o *occupant) bool {
	return s.affiliationOf(o) == affOutcast || module.IsBanned(s.values, o.user)
}

// expulsion returns the departure of o if the room state bans or kicks it.
func (s *state) expulsion(o *occupant) (departure, bool) {
	if s.isBanned(o) {
		return departure{cause: Banned}, true
	}
	for _, nick := range o.nicks() {
		if k, ok := s.kicks[nick]; ok && o.joined <= k.At {
			return departure{cause: Kicked, actor: string(k.Actor), reason: k.Reason}, true
		}
	}
	return departure{}, false
}

// put writes a field of the room state and queues the write for replication.
func (s *state) put(w room.Write) {
	w = room.Write{Key: strings.Clone(w.Key), Value: strings.Clone(w.Value)}
	if bare, ok := room.FieldAffiliation.Subject(w.Key); ok && !(passesLobby(s.values[w.Key]) && passesLobby(w.Value)) {
		s.appoint(bare, false) // whoever becomes a member again is no admin
	}
	s.set(w)
	s.writes = slices.DeleteFunc(s.writes, func(other room.Write) bool { return other.Key == w.Key })
	s.writes = append(s.writes, w)
	if s.interim[w.Key] != "" {
		s.put(room.FieldInterim.Of(w.Key).Set(""))
	}
}

func passesLobby(affiliation string) bool { return affiliation == affMember || affiliation == affOwner }

// putAffiliation gives a person an affiliation.
func (s *state) putAffiliation(bare, affiliation string) {
	if s.affiliation(bare) == affiliation {
		return
	}
	if affiliation == affNone {
		affiliation = ""
	}
	s.put(room.FieldAffiliation.Of(bare).Set(affiliation))
}

// demote revokes a grant of the moderator role.
func (s *state) demote(o *occupant) {
	for _, nick := range o.nicks() {
		s.appoint(nick, false)
	}
}

// appoint grants a nick the moderator role, or revokes it.
func (s *state) appoint(nick string, moderator bool) {
	if s.moderators[nick] != moderator {
		s.put(room.FieldModerator.Of(nick).Set(moderator))
	}
}

// putKick ends an occupancy at every node. It deletes the oldest kicks when there are too many.
func (s *state) putKick(o *occupant, kick room.Kick, limit int) {
	for _, nick := range o.nicks() {
		s.put(room.FieldKick.Of(nick).Set(kick))
	}
	for _, bare := range []string{o.bare, bareJID(o.jid)} {
		if s.affiliation(bare) != affOutcast { // it must pass the lobby again
			s.putAffiliation(bare, affNone)
		}
	}
	for len(s.kicks) > maxKicks || len(s.kicks) > 1 && s.size() > limit {
		oldest := slices.MinFunc(slices.Sorted(maps.Keys(s.kicks)), func(a, b string) int { return cmp.Compare(s.kicks[a].At, s.kicks[b].At) })
		s.put(room.FieldKick.Of(oldest).Set(room.Kick{}))
	}
}

// putGrant writes an owner's affiliation or a grant of the moderator role. An interim
// one is marked with the value that it replaces.
func (s *state) putGrant(w room.Write, interim bool) {
	before := s.values[w.Key]
	if before == w.Value && (interim || s.interim[w.Key] == "") {
		return
	}
	s.put(w)
	if before == affOutcast { // the grant has lifted the ban
		before = ""
	}
	if interim {
		s.put(room.FieldInterim.Of(w.Key).Set(cmp.Or(before, affNone)))
	}
}

// lasting returns the value that an affiliation or grant has without the interim ones.
func (s *state) lasting(key string) string {
	switch before, value := s.interim[key], s.values[key]; {
	case before == "", value == affOutcast: // banned on the other side of a partition
		return value
	case before == affNone:
		return ""
	default:
		return before
	}
}

func (s *state) lastingAffiliationOf(o *occupant) string {
	if a := s.affiliationOf(o); a != affOwner || len(s.interim) == 0 {
		return a
	}
	own := s.lasting(room.FieldAffiliation.Of(bareJID(o.jid)).Key)
	if own == affOwner { // a release without seats writes only this one
		return own
	}
	return cmp.Or(s.lasting(room.FieldAffiliation.Of(o.bare).Key), own, affNone)
}

func (s *state) isLastingModerator(o *occupant) bool {
	lasts := func(name string) bool { return s.lasting(room.FieldModerator.Of(name).Key) != "" }
	return s.appointed(o) && (slices.ContainsFunc(o.nicks(), lasts) || s.isAdmin(o) && lasts(o.bare))
}

// isAdmin reports whether o is a member whose JID has a grant of the moderator role.
func (s *state) isAdmin(o *occupant) bool {
	return s.moderators[o.bare] && s.lastingAffiliationOf(o) == affMember
}

// shownAffiliation is the affiliation of a bare JID as clients know it.
func (s *state) shownAffiliation(bare string) string {
	if a := s.affiliation(bare); a != affMember || !s.moderators[bare] {
		return a
	}
	return affAdmin
}

func (s *state) isVisitor(o *occupant) bool { return len(s.visitors) > 0 && s.visitors[o.id()] }

// setVisitor revokes the voice of a nick, or grants it.
func (s *state) setVisitor(nick string, visitor bool) {
	if s.visitors[nick] != visitor {
		s.put(room.FieldVisitor.Of(nick).Set(visitor))
	}
}
