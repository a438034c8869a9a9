package muc

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// maxKicks is how many kicks a header remembers.
const maxKicks = 128

// state is what the room has once, whoever is in it. Its fields are those of package room.
type state struct {
	meeting      string
	restored     room.Restoration
	password     string
	membersOnly  bool
	openSubject  bool // participants may change the subject
	subject      subject
	affiliations map[string]string    // by bare JID: owner, member or outcast
	moderators   map[string]bool      // nicks with an explicit grant of the role
	kicks        map[string]room.Kick // by nick
}

type subject struct {
	by   string // nick
	at   room.Time
	text string
}

func newState() state {
	return state{affiliations: make(map[string]string), moderators: make(map[string]bool), kicks: make(map[string]room.Kick)}
}

// set gives a field its value. What cannot be read is as if it had never been written.
func (h *state) set(key, value string) {
	switch key {
	case room.FieldMeeting:
		h.meeting = value
	case room.FieldRestored:
		h.restored, _ = room.ParseRestoration(value)
	case room.FieldPassword:
		h.password = value
	case room.FieldMembersOnly:
		h.membersOnly = value == "1"
	case room.FieldOpenSubject:
		h.openSubject = value == "1"
	case room.FieldSubject:
		at, by, text, _ := stamped(value)
		h.subject = subject{by, at, text}
	}
	if bare, ok := strings.CutPrefix(key, room.FieldAffiliation); ok {
		switch value {
		case affOwner, affMember, affOutcast:
			h.affiliations[bare] = value
		default:
			delete(h.affiliations, bare)
		}
	}
	if nick, ok := strings.CutPrefix(key, room.FieldModerator); ok {
		if value == "1" {
			h.moderators[nick] = true
		} else {
			delete(h.moderators, nick)
		}
	}
	if nick, ok := strings.CutPrefix(key, room.FieldKick); ok {
		if k, err := room.ParseKick(value); err == nil {
			h.kicks[nick] = k
		} else {
			delete(h.kicks, nick)
		}
	}
}

// stamped reads the value of a subject: who, when, what.
func stamped(value string) (at room.Time, by, text string, ok bool) {
	by, rest, _ := strings.Cut(value, " ")
	number, text, found := strings.Cut(rest, " ")
	n, err := strconv.ParseUint(number, 10, 64)
	if err != nil || !found {
		return 0, "", "", false
	}
	return room.Time(n), by, text, true
}

func (s subject) value() string {
	return s.by + " " + strconv.FormatUint(uint64(s.at), 10) + " " + s.text
}

func flagValue(b bool) string {
	if b {
		return "1"
	}
	return ""
}

func (h *state) affiliation(bare string) string {
	if a, ok := h.affiliations[bare]; ok {
		return a
	}
	return affNone
}

// with returns who has the affiliation, sorted.
func (h *state) with(affiliation string) []string {
	var all []string
	for bare, a := range h.affiliations {
		if a == affiliation {
			all = append(all, bare)
		}
	}
	slices.Sort(all)
	return all
}

// size is about how many bytes the fields take.
func (h *state) size() int {
	n := len(h.meeting) + len(h.password) + len(h.subject.text)
	for bare := range h.affiliations {
		n += len(bare) + fieldOverhead
	}
	for nick := range h.moderators {
		n += len(nick) + fieldOverhead
	}
	for nick, k := range h.kicks {
		n += len(nick) + len(k.Reason) + fieldOverhead
	}
	return n
}

// fieldOverhead is what a field takes besides names and texts.
const fieldOverhead = 64

// settings are the fields whose change everybody is told of by status 104.
type settings struct {
	password                 string
	membersOnly, openSubject bool
}

func (h *state) settings() settings { return settings{h.password, h.membersOnly, h.openSubject} }

// SetState takes the values of the fields of the header, all of them, as they stand after a merge or a write: a field that
// is missing was never written. It tells everybody here what is new to them, in this order: who is kicked or banned, who
// is at another node and no longer is or is again, roles and affiliations, settings, subject. It returns nothing when
// nothing is new.
func (r *Room) SetState(now time.Time, values map[string]string) []Effect {
	before := r.state
	r.state = newState()
	for key, value := range values {
		r.state.set(key, value)
	}
	r.shared = true
	if r.state.restored != before.restored {
		r.hold(now)
	}
	effects, left := r.enforce(nil, now)
	effects = r.settle(now, r.reveal(now, effects))
	if r.state.settings() != before.settings() {
		effects = r.reconfigured(effects)
	}
	if r.state.subject != before.subject {
		v := r.envelope("message", r.speaker(r.state.subject.by))
		v.Type = "groupchat"
		effects = r.spread(effects, v, subjectElement(r.state.subject.text))
	}
	if left {
		effects = r.closeIfEmpty(effects)
	}
	return r.finish(effects)
}

// enforce removes everybody whom the header does not allow here. It returns whether one of this node was among them.
func (r *Room) enforce(effects []Effect, now time.Time) (_ []Effect, left bool) {
	for _, o := range slices.Clone(r.roster.order) {
		if d, out := r.outlawed(o); out {
			left = left || o.local
			effects = r.drop(effects, now, o, d)
			if !o.local {
				r.hidden[o.nick] = o
			}
		}
	}
	return effects, left
}

// outlawed returns how o leaves when the header says that it must.
func (r *Room) outlawed(o *occupant) (departure, bool) {
	if r.state.affiliationOf(o) == affOutcast {
		return departure{cause: Banned}, true
	}
	for _, nick := range o.nicks() {
		if k, ok := r.state.kicks[nick]; ok && o.joined <= k.At {
			return departure{cause: Kicked, actor: string(k.Actor), reason: k.Reason}, true
		}
	}
	return departure{}, false
}

// put writes a field of the header, for the other nodes too.
func (r *Room) put(key, value string) {
	key, value = strings.Clone(key), strings.Clone(value)
	r.state.set(key, value)
	r.writes = slices.DeleteFunc(r.writes, func(w room.Write) bool { return w.Key == key })
	r.writes = append(r.writes, room.Write{Key: key, Value: value})
}

// putAffiliation gives a person an affiliation.
func (r *Room) putAffiliation(bare, affiliation string) {
	if r.state.affiliation(bare) == affiliation {
		return
	}
	if affiliation == affNone {
		affiliation = ""
	}
	r.put(room.FieldAffiliation+bare, affiliation)
}

// grant gives o the role of a moderator, or takes it back.
func (r *Room) grant(o *occupant, moderator bool) {
	for _, nick := range o.nicks() {
		r.appoint(nick, moderator)
	}
}

// appoint does so for one nick.
func (r *Room) appoint(nick string, moderator bool) {
	if r.state.moderators[nick] != moderator {
		r.put(room.FieldModerator+nick, flagValue(moderator))
	}
}

// putKick ends an occupancy on every node. The oldest kicks are forgotten when there are too many.
func (r *Room) putKick(now time.Time, o *occupant, actor, reason string) {
	kick := room.Kick{At: max(r.stamp(now), o.joined), Actor: room.EndpointID(actor), Reason: reason}
	for _, nick := range o.nicks() {
		r.put(room.FieldKick+nick, kick.Value())
	}
	for len(r.state.kicks) > maxKicks || len(r.state.kicks) > 1 && r.state.size() > r.cfg.Limits.State {
		oldest := ""
		for _, nick := range slices.Sorted(maps.Keys(r.state.kicks)) {
			if oldest == "" || r.state.kicks[nick].At < r.state.kicks[oldest].At {
				oldest = nick
			}
		}
		r.put(room.FieldKick+oldest, "")
	}
}
