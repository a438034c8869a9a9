package muc

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/breakout"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// modules shows the room to the hooks of [Config].Modules, and delivers what they tell the local occupants. The hooks
// that write are run by the sequencer.
type modules struct {
	cfg    *Config
	state  *state
	roster *roster
	out    *outbox
	roles  *roles
	base   module.Room // the part of the modules' view that is not derived for each call

	// version changes whenever that view may have changed.
	version uint64
}

// change returns base for writing.
func (ms *modules) change() *module.Room {
	ms.version++
	return &ms.base
}

// room returns the room as hooks see it.
func (ms *modules) room() module.Room {
	r := ms.base
	r.State = ms.state.values
	r.Settings = ms.cfg.Settings
	r.OnlyChat = len(ms.roster.order) > 0 && !ms.roster.hasMedia()
	return r
}

func (ms *modules) occupant(o *occupant) module.Occupant {
	return module.Occupant{
		Nick: o.nick, Person: o.bare, Affiliation: ms.state.lastingAffiliationOf(o), Moderator: ms.roles.isModerator(o), Host: o.host, Follower: o.follower,
		ID: o.id(), JID: o.jid, Name: displayName(o.presence), Joined: o.joined, Place: o.place,
		Encrypts: o.check != "" || Encrypts(o.presence), Check: o.check, ChatOnly: o.chatOnly, User: o.user, StandIn: ms.roles.standsIn(o),
		RaisedHand: hasRaisedHand(o.presence), Caller: ms.cfg.isCaller(o.jid),
	}
}

func (ms *modules) occupants() []module.Occupant {
	all := make([]module.Occupant, len(ms.roster.order))
	for i, o := range ms.roster.order {
		all[i] = ms.occupant(o)
	}
	return all
}

func (ms *modules) keyHolders(yield func(module.KeyHolder) bool) {
	for _, o := range ms.roster.order {
		if !ms.cfg.isCaller(o.jid) && !yield(module.KeyHolder{Nick: o.nick, Joined: o.joined, Check: o.check, Away: o.isAway()}) {
			return
		}
	}
}

func (ms *modules) eachRole(yield func(module.Role) bool) {
	for _, o := range ms.roster.order {
		role := module.Role{
			Nick: o.nick, ID: o.id(), Person: o.bare, Moderator: ms.roles.isModerator(o), StandIn: ms.roles.standsIn(o),
			Host: o.host, Follower: o.follower, ByToken: o.byToken, Tag: o.tag, Place: o.place,
		}
		if !yield(role) {
			return
		}
	}
}

// allowedBy returns those sources of o that m does not veto. It does not change the list.
func (ms *modules) allowedBy(m *module.Module, o *occupant, sources []room.Source) []room.Source {
	vetoed := func(s room.Source) bool { return !m.MaySend(ms.room(), ms.occupant(o), s) }
	if m.MaySend == nil || !slices.ContainsFunc(sources, vetoed) {
		return sources
	}
	return slices.DeleteFunc(slices.Clone(sources), vetoed)
}

// sendersChanged emits [SendersChanged] if any module can veto sources.
func (ms *modules) sendersChanged() {
	if slices.ContainsFunc(ms.cfg.Modules.Modules, func(m module.Module) bool { return m.MaySend != nil }) {
		ms.out.emit(SendersChanged{})
	}
}

// notifyChanges sends what the modules have to say of their changed fields, and status 104 if a field of the
// configuration form is among them.
func (ms *modules) notifyChanges(before room.Values) {
	changed := changedKeys(before, ms.state.values)
	for _, key := range changed {
		if holder := module.RevokedHolder(ms.state.values, key); holder != "" {
			ms.out.emit(LinksRevoked{holder})
		}
	}
	if slices.ContainsFunc(changed, breakout.ChangesRoomList) {
		ms.roster.version++
	}
	reconfigured := false
	for m := range ms.cfg.Modules.Each {
		if !slices.ContainsFunc(changed, m.Watches) {
			continue
		}
		reconfigured = reconfigured || m.Form != nil
		if m.Changed != nil && len(ms.roster.local) > 0 {
			ms.out.confirm(m.IsConfirmed(), func() { ms.notify(m, m.Changed(ms.room(), before, changed)...) })
		}
	}
	if reconfigured {
		ms.announceConfigChange()
	}
	if len(changed) > 0 {
		ms.sendersChanged()
	}
}

func (ms *modules) sendFinalAttendance(now time.Time) {
	if m, last := module.FinalAttendance(now, ms.room()); ms.cfg.Modules.At(m.JID(ms.cfg.Domain), ms.cfg.Domain) != nil {
		ms.notify(m, last)
	}
}

func (ms *modules) announceConfigChange() {
	ms.out.broadcast(ms.cfg.envelope("message", "groupchat", ""), withStatus(stanza.New(nsUser, "x"), "104").Bytes())
}

func (ms *modules) notify(m *module.Module, notices ...module.Notice) {
	for _, n := range notices {
		if n.Presence != nil {
			ms.out.broadcast(presenceOf(ms.cfg, *n.Presence))
			continue
		}
		v, inner := ms.envelope(m), serialize(n.Children)
		unaddressed := v.Append(nil, inner)
		for _, o := range ms.roster.local {
			switch {
			case o.isAway() && !m.Meeting, n.To != nil && !n.To(ms.occupant(o)):
			case n.Personal != nil:
				ms.out.send(o, v, n.Personal(ms.occupant(o)).Bytes())
			case n.As == "":
				ms.out.sendCopy(o, "message", unaddressed)
			default:
				ms.out.send(o, stanza.Envelope{Name: "message", Type: "groupchat", From: ms.roomOf(o) + "/" + n.As}, inner)
			}
		}
	}
}

// envelope returns the envelope of a module's messages.
func (ms *modules) envelope(m *module.Module) stanza.Envelope {
	return stanza.Envelope{Name: "message", From: cmp.Or(m.JID(ms.cfg.Domain), ms.cfg.JID)}
}

// roomOf returns the room that o is in, as nodes know it.
func (ms *modules) roomOf(o *occupant) string {
	if !o.isAway() || o.place == module.InTransit {
		return ms.cfg.JID
	}
	return ms.base.Names.Breakout(ms.cfg.JID, o.place)
}

func (ms *modules) greetWithPresences(o *occupant, g module.Greeting) {
	for m := range ms.cfg.Modules.Each {
		if m.Presences == nil || o.isAway() {
			continue
		}
		for _, p := range m.Presences(ms.room(), g) {
			v, inner := presenceOf(ms.cfg, p)
			ms.out.send(o, v, inner)
		}
	}
}

// greet sends the greetings of the modules that pick selects. Nil selects all.
func (ms *modules) greet(o *occupant, g module.Greeting, pick func(*module.Module) bool) {
	for m := range ms.cfg.Modules.Each {
		if m.Greet == nil || o.isAway() && !m.Meeting || pick != nil && !pick(m) {
			continue
		}
		ms.out.confirm(m.IsConfirmed(), func() {
			for _, child := range m.Greet(ms.room(), ms.occupant(o), g) {
				ms.out.send(o, ms.envelope(m), child.Bytes())
			}
		})
	}
}

// AllowedSources returns those of an occupant's sources that no module vetoes. It does not change the list. The answer
// can change with [SendersChanged].
func (r *Room) AllowedSources(nick string, sources []room.Source) []room.Source {
	if o := r.roster.nicks[nick]; o != nil {
		for m := range r.cfg.Modules.Each {
			sources = r.modules.allowedBy(m, o, sources)
		}
	}
	return sources
}

// IsEncrypted reports whether the meeting is one of the web client's encrypted meetings.
func (r *Room) IsEncrypted() bool { return r.modules.room().IsEncrypted() }

// View returns the room as modules see it, until the next call that changes it.
func (r *Room) View() module.Room { return r.modules.room() }

// SetStored says which stored room the meeting is a use of, nil for none.
func (r *Room) SetStored(stored *module.StoredRoom) { r.modules.change().Stored = stored }

// Update gives a module what this node has found out for it, and delivers what it tells the local occupants.
func (r *Room) Update(update module.Update) []Effect {
	for _, a := range update(r.modules.room()) {
		r.modules.notify(a.From, a.Notices...)
	}
	return r.out.take()
}

// MayBeRecorded reports whether this node offers recordings or live streams, or the room has had one.
func (r *Room) MayBeRecorded() bool {
	return slices.ContainsFunc(recording.Modes[:], func(mode recording.Mode) bool {
		return r.cfg.Recorder.Offers(mode) || r.state.values[recording.Field.Of(string(mode)).Key] != ""
	})
}

// MustRecord reports whether the operator requires a recording of the meeting.
func (r *Room) MustRecord() bool { return r.modules.room().MustRecord() }

// SetMainLobby tells a breakout room whether the main room's lobby is on.
func (r *Room) SetMainLobby(on bool) []Effect {
	if on != r.modules.base.Lobby {
		r.modules.change().Lobby = on
		r.modules.announceConfigChange()
	}
	return r.out.take()
}
