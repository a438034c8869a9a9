package muc

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// moduleRetryInterval is the pause before a module's timer runs again although its time has not moved, for example
// because the write was refused.
const moduleRetryInterval = time.Second

// forModules returns the room as the hooks of modules see it.
func (r *Room) forModules() module.Room {
	return module.Room{
		JID: r.cfg.JID, Names: mapper.Mapper{Domain: r.cfg.Domain}, Lobby: r.mainLobby,
		State: r.state.values, Settings: r.cfg.Settings, Occupants: r.listOccupants, Attendees: r.listAttendees,
		Recorder: r.cfg.Recorder, RecordRight: r.recordRight, KeyHolders: r.keyHolders, OnlyChat: r.hasOnlyChat(), NewSecret: r.cfg.NewSecret, Viewers: r.viewers,
	}
}

func (r *Room) moduleOccupants() []module.Occupant {
	all := make([]module.Occupant, len(r.roster.order))
	for i, o := range r.roster.order {
		all[i] = r.moduleOccupant(o)
	}
	return all
}

func (r *Room) moduleOccupant(o *occupant) module.Occupant {
	return module.Occupant{
		Nick: o.nick, Person: o.bare, Affiliation: r.state.lastingAffiliationOf(o), Moderator: r.role(o) == roleModerator, Host: o.host, Follower: o.follower,
		ID: o.id(), JID: o.jid, Name: displayName(o.presence), Joined: o.joined, Place: o.place,
		Encrypts: o.check != "" || Encrypts(o.presence), Check: o.check, ChatOnly: o.chatOnly, User: o.user,
	}
}

// commit applies the writes of modules and tells this node's occupants what changed.
func (r *Room) commit(effects []Effect, now time.Time, writes []room.Write) []Effect {
	writes = slices.DeleteFunc(writes, func(w room.Write) bool { return r.state.values[w.Key] == w.Value })
	if len(writes) == 0 {
		return effects
	}
	before := r.state.clone()
	for _, w := range writes {
		if r.state.interim[w.Key] != "" { // modules see and write the lasting affiliation
			w = room.FieldInterim.Of(w.Key).Set(cmp.Or(w.Value, affNone))
		}
		r.put(w)
	}
	return r.notifyChanges(r.updateRoles(now, effects), before)
}

// Write changes the room state on behalf of the node, if this one is the sequencer.
func (r *Room) Write(now time.Time, writes ...room.Write) []Effect {
	if !r.isSequencer {
		return nil
	}
	return r.finish(r.commit(nil, now, writes))
}

// Reconfigure replaces the operator's settings and what the node offers to record.
func (r *Room) Reconfigure(now time.Time, settings module.Settings, recorder module.Recorder) (effects []Effect) {
	before, offered := r.cfg.Settings, r.cfg.Recorder
	r.cfg.Settings, r.cfg.Recorder = settings, recorder
	for _, m := range r.cfg.Modules.Modules {
		if m.SettingsChanged != nil && r.isSequencer {
			effects = r.commit(effects, now, m.SettingsChanged(r.forModules(), before))
		}
	}
	if slices.ContainsFunc(module.RecordingModes[:], func(mode module.RecordingMode) bool { return offered.Offers(mode) != recorder.Offers(mode) }) {
		for _, o := range r.roster.local {
			if !o.isAway() {
				effects = append(effects, r.selfPresence(o, "")) // it lists the permissions
			}
		}
	}
	return r.finish(r.sendersChanged(effects))
}

// sendersChanged appends [SendersChanged] if any module can veto sources.
func (r *Room) sendersChanged(effects []Effect) []Effect {
	if slices.ContainsFunc(r.cfg.Modules.Modules, func(m module.Module) bool { return m.MaySend != nil }) {
		return append(effects, SendersChanged{})
	}
	return effects
}

// handleModule applies a stanza to the address of a module.
func (r *Room) handleModule(now time.Time, m *module.Module, from string, o *occupant, st *stanza.Element) []Effect {
	kind := st.Attr("type")
	switch {
	case st.Local == "presence", kind == "error", st.Local == "iq" && kind != "get" && kind != "set":
		return nil
	case m.Handle == nil && m.Check == nil:
		return refuse(from, st, "cancel", "service-unavailable", "")
	case o == nil, o.isAway() && !m.Meeting:
		return refuse(from, st, "cancel", "not-acceptable", "not in the room")
	case m.Handle != nil && (len(st.Inner()) > r.cfg.Limits.Payload || len(st.Attr("id")) > r.cfg.Limits.ID):
		return refuse(from, st, "modify", "policy-violation", "request too large")
	}
	req := &module.Request{Now: now, From: r.moduleOccupant(o), Stanza: st}
	if m.Check != nil && o.local {
		if refusal := m.Check(r.forModules(), req); refusal != nil {
			return refuseWith(from, st, refusal)
		}
	}
	switch {
	case req.Result != nil:
		return answer(from, stanza.Result(st, req.Result))
	case m.Handle == nil && st.Local == "iq":
		return refuse(from, st, "cancel", "service-unavailable", "")
	case m.Handle == nil:
		return nil
	case !r.isSequencer && o.local:
		return []Effect{Command{From: r.export(o), Stanza: st}}
	case !r.isSequencer:
		return refuse(from, st, "cancel", "conflict", "in the room at another node")
	}
	writes, refusal := m.Handle(r.forModules(), req)
	if slices.ContainsFunc(writes, func(w room.Write) bool { return w.Key == room.FieldDestroyed.Key }) {
		refusal = r.mayEnd(o)
	}
	if refusal == nil && !r.hasSpaceFor(writes) {
		refusal = module.OverLimit("the room holds too much already")
	}
	if refusal != nil {
		return refuseWith(from, st, refusal)
	}
	var effects []Effect
	if st.Local == "iq" {
		effects = answer(from, stanza.Result(st, req.Result))
		if m.IsConfirmed() && o.local { // another node gets the writes before the answer
			effects = []Effect{AfterConfirmation{effects}}
		}
	}
	return r.commit(effects, now, writes)
}

// hasSpaceFor reports whether the writes leave enough of the room state for kicks, roles and restrictions. Writes that
// add little always fit, so that a full room can still be ended or moderated.
func (r *Room) hasSpaceFor(writes []room.Write) bool {
	const reservedBytes, reservedFields = 16 << 10, 256
	bytes, fields := 0, 0
	for _, w := range writes {
		before := r.state.values[w.Key]
		if len(w.Value) <= len(before) || !strings.Contains(w.Key, "/") {
			continue
		}
		bytes += len(w.Value) - len(before)
		if before == "" {
			bytes, fields = bytes+len(w.Key)+fieldOverhead, fields+1
		}
	}
	return bytes == 0 || r.state.size()+bytes+reservedBytes <= r.cfg.Limits.State && len(r.state.values)+fields+reservedFields <= room.MaxFields
}

func refuseWith(from string, st *stanza.Element, refusal *module.Refusal) []Effect {
	return refuse(from, st, refusal.Type, refusal.Condition, refusal.Text, refusal.Detail)
}

// vetoJoin asks all modules about a join.
func (r *Room) vetoJoin(o *occupant, join *stanza.Element, throttle Throttle) *module.Refusal {
	a := r.applicant(o)
	a.Throttle = throttle
	if x := join.Child(nsMUC, "x"); x != nil {
		a.Asks = func(namespace string) bool { return x.Child(namespace, "ask") != nil }
	}
	a.Ahead = r.countPlaces(r.roster.order)
	a.HasPlace = o.isReturning() && len(r.roster.bares[o.bare]) == 1
	return r.vetoAll(a)
}

func (r *Room) vetoAll(a module.Applicant) *module.Refusal {
	for i := range r.cfg.Modules.Modules {
		if refusal := r.veto(&r.cfg.Modules.Modules[i], a); refusal != nil {
			return refusal
		}
	}
	return nil
}

// vetoStay asks the module that owns a field about an occupant who is in the room already. Without hasPlace, the
// occupant is judged as it would have been at its join.
func (r *Room) vetoStay(o *occupant, key string, hasPlace bool) *module.Refusal {
	position, _ := slices.BinarySearchFunc(r.roster.order, o, compareByJoin)
	a := r.applicant(o)
	a.Ahead, a.HasPlace = r.countPlaces(r.roster.order[:position]), hasPlace
	return r.veto(r.cfg.Modules.Owner(key), a)
}

// countPlaces counts occupants, but not the second one on a seat: a client that returned with its ticket is shown twice
// until its previous session expires. Further ones count, so that a shared ticket does not lift the limit.
func (r *Room) countPlaces(occupants []*occupant) int {
	n := len(occupants)
	for _, o := range occupants {
		if sharing := r.roster.bares[o.bare]; o.seat != "" && len(sharing) > 1 && sharing[1] == o {
			n--
		}
	}
	return n
}

func (r *Room) applicant(o *occupant) module.Applicant {
	a := module.Applicant{Occupant: r.moduleOccupant(o), Knows: o.knowsPassword, Asks: func(string) bool { return false }}
	// No password that was set in its absence locks an owner out. A host shows by its ticket that it was in this meeting.
	if a.Affiliation == affOwner && (o.joined != 0 || o.isReturning()) || o.host && r.claim != nil && o.joined != 0 {
		a.Knows = func(string) bool { return true }
	}
	if r.isEncoder(o.jid) { // its stream key is a moderator's invitation
		a.Affiliation, a.Knows = affMember, func(string) bool { return true }
	}
	return a
}

func (r *Room) veto(m *module.Module, a module.Applicant) *module.Refusal {
	if m == nil || m.Admit == nil {
		return nil
	}
	return m.Admit(r.forModules(), a)
}

// vetoMessage applies the restrictions on chat. The recipient is nil for a message to all.
func (r *Room) vetoMessage(from, to *occupant, children []*stanza.Element) *module.Refusal {
	amendments := parseAmendments(children)
	has := func(kind amendmentKind) bool {
		return slices.ContainsFunc(amendments, func(a amendment) bool { return a.kind == kind })
	}
	if len(amendments) <= maxAmendments && !has(edit) && (!containsBody(serialize(children)) || has(retraction)) { // clients do not show the body of a retraction
		return nil
	}
	var recipient *module.Occupant
	if to != nil {
		o := r.moduleOccupant(to)
		recipient = &o
	}
	return r.forModules().MaySay(r.moduleOccupant(from), recipient)
}

// HasLobby reports whether guests must wait to be admitted.
func (a *Admission) HasLobby() bool { return module.HasLobby(a.r.forModules()) }

// kickReason is what an occupant is told who is removed because of a refusal.
func kickReason(refusal *module.Refusal) string { return cmp.Or(refusal.Text, "the room was locked") }

// AllowedSources returns those of an occupant's sources that no module vetoes. It does not change the list. The answer
// can change with [SendersChanged].
func (r *Room) AllowedSources(nick string, sources []room.Source) []room.Source {
	o := r.roster.nicks[nick]
	if o == nil {
		return sources
	}
	for _, m := range r.cfg.Modules.Modules {
		if m.MaySend == nil {
			continue
		}
		vetoed := func(s room.Source) bool { return !m.MaySend(r.forModules(), r.moduleOccupant(o), s) }
		if slices.ContainsFunc(sources, vetoed) {
			sources = slices.DeleteFunc(slices.Clone(sources), vetoed)
		}
	}
	return sources
}

// RequiredVersion returns the protocol version that the room's sequencer needs for the modules in use.
func (r *Room) RequiredVersion() int { return r.cfg.Modules.RequiredVersion(r.forModules()) }

// Unchecked is an occupant of a node that is too old to enforce a restriction.
type Unchecked struct {
	Nick    string
	Key     string // of the restricting field
	Sources []room.Source
	// Predates: the occupant was in the room before the restriction, so only its sources are checked.
	Predates bool
}

// Enforce applies a restriction on behalf of an older node, if this one is the sequencer. It kicks an occupant whom the
// module refuses, since nodes of every release carry out a kick. A join is judged once, sources at every call.
func (r *Room) Enforce(now time.Time, u Unchecked) []Effect {
	o, m := r.roster.nicks[u.Nick], r.cfg.Modules.Owner(u.Key)
	if !r.isSequencer || o == nil || o.local || m == nil {
		return nil
	}
	var reason string
	if !u.Predates && !slices.Contains(o.passed, u.Key) {
		if refusal := r.vetoStay(o, u.Key, false); refusal != nil {
			reason = kickReason(refusal)
		}
		o.passed = append(o.passed, u.Key)
	}
	vetoed := func(s room.Source) bool { return !m.MaySend(r.forModules(), r.moduleOccupant(o), s) }
	if m.MaySend != nil && slices.ContainsFunc(u.Sources, vetoed) {
		reason = "sending is not allowed"
	}
	if reason == "" {
		return nil
	}
	return r.finish(r.expel(nil, now, module.Expulsion{Nick: o.nick, Reason: reason}))
}

// expel kicks occupants on behalf of a module. It leaves those for later whose kicks would displace each other.
func (r *Room) expel(effects []Effect, now time.Time, all ...module.Expulsion) []Effect {
	if len(all) == 0 {
		return effects
	}
	for _, e := range all[:min(len(all), maxKicks/2)] { // an occupant can have two nicks
		r.putKick(now, r.roster.nicks[e.Nick], "", e.Reason)
	}
	effects, left := r.removeExpelled(effects, now)
	effects = r.updateRoles(now, effects)
	if left {
		effects = r.closeIfEmpty(effects)
	}
	return effects
}

// reopen locks a room that an owner creates with a password just after a restart: the client was in a locked meeting.
func (r *Room) reopen(now time.Time, o *occupant, password string) {
	if r.cfg.Restarted == nil || !r.cfg.Restarted(now) || !r.createdHere || !r.isSequencer || o.isReturning() || r.affiliation(o) != affOwner {
		return
	}
	if module.FieldPassword.Get(r.state.values) != "" {
		return
	}
	writes, _ := r.cfg.Modules.Configure(r.forModules(), module.Form{module.FormSecret: password}) // a refusal leaves the room open
	for _, w := range writes {
		if r.state.values[w.Key] != w.Value {
			r.put(w)
		}
	}
}

// moduleDeadline returns when a module's timer is due at this node, the zero time for never.
func (r *Room) moduleDeadline(i int) time.Time {
	m := &r.cfg.Modules.Modules[i]
	if m.Next == nil || !r.isSequencer || len(r.roster.order) == 0 {
		return time.Time{}
	}
	due := m.Next(r.forModules())
	if last := r.ticked[i]; !due.IsZero() && !due.After(last) {
		return last.Add(moduleRetryInterval)
	}
	return due
}

func (r *Room) nextModuleDeadline() (next time.Time) {
	for i := range r.cfg.Modules.Modules {
		next = earlier(next, r.moduleDeadline(i))
	}
	return next
}

func (r *Room) tickModules(effects []Effect, now time.Time) []Effect {
	for i, m := range r.cfg.Modules.Modules {
		if due := r.moduleDeadline(i); !due.IsZero() && !now.Before(due) {
			r.ticked[i] = now
			writes, expelled := m.Tick(now, r.forModules())
			effects = r.expel(r.commit(effects, now, writes), now, expelled...)
		}
	}
	return effects
}
