package muc

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxResumeGap is how far back a client whose session came from another node may have missed events.
const maxResumeGap = 10 * time.Second

// notifyChanges sends status 104 when a field of the configuration form changed, and what the modules have to say of
// their changed fields.
func (r *Room) notifyChanges(effects []Effect, before room.Values) []Effect {
	changed := changedKeys(before, r.state.values)
	slices.Sort(changed)
	for _, key := range changed {
		if holder := module.RevokedHolder(r.state.values, key); holder != "" {
			effects = append(effects, LinksRevoked{holder})
		}
	}
	if slices.ContainsFunc(changed, module.ChangesRoomList) {
		r.summaries.outdate()
	}
	reconfigured := false
	for i := range r.cfg.Modules.Modules {
		m := &r.cfg.Modules.Modules[i]
		if !slices.ContainsFunc(changed, m.Watches) {
			continue
		}
		reconfigured = reconfigured || m.Form != nil
		if m.Changed == nil || len(r.roster.local) == 0 {
			continue
		}
		var told []Effect
		for _, n := range m.Changed(r.forModules(), before, changed) {
			told = r.notify(told, m, n)
		}
		effects = appendFor(m, effects, told)
	}
	if reconfigured {
		effects = r.announceConfigChange(effects)
	}
	if len(changed) > 0 {
		effects = r.sendersChanged(effects)
	}
	return effects
}

// appendFor appends the stanzas of a module, which may have to wait for a confirmation.
func appendFor(m *module.Module, effects, told []Effect) []Effect {
	if m.IsConfirmed() && len(told) > 0 {
		return append(effects, AfterConfirmation{told})
	}
	return append(effects, told...)
}

func (r *Room) notify(effects []Effect, m *module.Module, n module.Notice) []Effect {
	if n.Presence != nil {
		v, inner := r.modulePresence(*n.Presence)
		return r.broadcast(effects, v, inner)
	}
	inner := serialize(n.Children)
	unaddressed := stanza.Envelope{Name: "message", From: r.sender(m)}.Append(nil, inner)
	for _, o := range r.roster.local {
		switch {
		case o.isAway() && !m.Meeting, n.To != nil && !n.To(r.moduleOccupant(o)):
		case n.Personal != nil:
			effects = append(effects, deliver(stanza.Envelope{Name: "message", From: r.sender(m), To: o.jid}, n.Personal(r.moduleOccupant(o)).Bytes()))
		case n.As == "":
			effects = append(effects, withRecipient(o, "message", unaddressed))
		default:
			effects = append(effects, deliver(stanza.Envelope{Name: "message", Type: "groupchat", From: r.roomOf(o) + "/" + n.As, To: o.jid}, inner))
		}
	}
	return effects
}

// sender returns the address that a module's messages come from.
func (r *Room) sender(m *module.Module) string { return cmp.Or(m.JID(r.cfg.Domain), r.cfg.JID) }

func (r *Room) modulePresence(p module.Presence) (stanza.Envelope, []byte) {
	children := serialize(p.Children)
	if p.Nick == "" {
		return r.envelope("presence", FocusNick), append(r.focusPayload(), children...)
	}
	v, role := r.envelope("presence", p.Nick), roleParticipant
	if p.Gone {
		v.Type, role = "unavailable", roleNone
	}
	x := stanza.New(nsUser, "x").With(stanza.New(nsUser, "item", "affiliation", affNone, "role", role, "jid", p.JID))
	return v, append(x.Bytes(), children...)
}

func (r *Room) greetWithPresences(effects []Effect, o *occupant, g module.Greeting) []Effect {
	for i := range r.cfg.Modules.Modules {
		m := &r.cfg.Modules.Modules[i]
		if m.Presences == nil || o.isAway() {
			continue
		}
		for _, p := range m.Presences(r.forModules(), g) {
			v, inner := r.modulePresence(p)
			v.To = o.jid
			effects = append(effects, deliver(v, inner))
		}
	}
	return effects
}

// greet appends the greetings of the modules that pick selects. Nil selects all.
func (r *Room) greet(effects []Effect, o *occupant, g module.Greeting, pick func(*module.Module) bool) []Effect {
	for i := range r.cfg.Modules.Modules {
		m := &r.cfg.Modules.Modules[i]
		if m.Greet == nil || o.isAway() && !m.Meeting || pick != nil && !pick(m) {
			continue
		}
		var told []Effect
		for _, child := range m.Greet(r.forModules(), r.moduleOccupant(o), g) {
			told = append(told, deliver(stanza.Envelope{Name: "message", From: r.sender(m), To: o.jid}, child.Bytes()))
		}
		effects = appendFor(m, effects, told)
	}
	return effects
}

// Greet sends a local occupant who moved in from another node what the modules may have told it in the meantime.
func (r *Room) Greet(now time.Time, nick string) []Effect {
	o := r.roster.nicks[nick]
	if o == nil || !o.local {
		return nil
	}
	g := module.Greeting{Occasion: module.Resumed, Now: now, Since: now.Add(-maxResumeGap)}
	return r.greet(r.greetWithPresences(nil, o, g), o, g, nil)
}

func (r *Room) appendSelfPresence(b []byte, o *occupant) []byte {
	if e := r.forModules().Permissions(r.moduleOccupant(o)); e != nil {
		return e.Append(b)
	}
	return b
}

// A summary grows with the room and so does the number of its recipients, so they take turns within a budget.
const (
	summaryRound         = 100 * time.Millisecond
	summaryBytesPerRound = 128 << 10
	minSummaryInterval   = 300 * time.Millisecond // per recipient
	moderatorHeadStart   = 5 * time.Second
)

// summaries schedules the [module.RoomList] messages.
type summaries struct {
	version, served uint64 // the current one, and the one that all local occupants have
	nextRound       time.Time
}

// summaryState is what one occupant was sent last.
type summaryState struct {
	version uint64
	sentAt  time.Time
}

func (s *summaries) outdate() { s.version++ }

func (r *Room) nextSummary() time.Time {
	if r.summaries.served != r.summaries.version && module.HadBreakoutRooms(r.state.values) {
		return cmp.Or(r.summaries.nextRound, module.Immediately)
	}
	return time.Time{}
}

func (r *Room) sendSummaries(effects []Effect, now time.Time) []Effect {
	s := &r.summaries
	if due := r.nextSummary(); due.IsZero() || now.Before(due) {
		return effects
	}
	s.nextRound = now.Add(summaryRound)
	// Whoever is in transit gets its summary in the next room.
	waiting := slices.DeleteFunc(slices.Clone(r.roster.local), func(o *occupant) bool { return o.summary.version == s.version || o.place == module.InTransit })
	if len(waiting) == 0 {
		s.served = s.version
	}
	waiting = slices.DeleteFunc(waiting, func(o *occupant) bool { return now.Sub(o.summary.sentAt) < minSummaryInterval })
	if len(waiting) == 0 {
		return effects
	}
	turn := func(o *occupant) time.Time {
		if o.announced.role == roleModerator {
			return o.summary.sentAt.Add(-moderatorHeadStart)
		}
		return o.summary.sentAt
	}
	slices.SortStableFunc(waiting, func(a, b *occupant) int { return turn(a).Compare(turn(b)) })
	from, rooms := module.RoomList(now, r.forModules())
	message := stanza.Envelope{Name: "message", From: from}.Append(nil, rooms.Bytes())
	for _, o := range waiting[:min(len(waiting), 1+summaryBytesPerRound/len(message))] {
		o.summary = summaryState{s.version, now}
		effects = append(effects, withRecipient(o, "message", message))
	}
	return effects
}
