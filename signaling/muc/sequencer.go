package muc

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// moduleRetryInterval is the pause before a module's timer runs again although its time has not moved, for example
// because the write was refused.
const moduleRetryInterval = time.Second

// sequencer runs the hooks of modules that write, their requests and timers, and carries out what they return. At a
// node that is not the room's sequencer it only forwards requests.
type sequencer struct {
	cfg       *Config
	state     *state
	roster    *roster
	out       *outbox
	roles     *roles
	modules   *modules
	chat      *chat
	announcer *announcer
	occupancy *occupancy
	acts      *acts

	ticked          map[*module.Module]time.Time // when the timer of each module last ran
	encoderKickedAt time.Time                    // zero unless the stream key is due to be replaced
	noted           notedKeys
	due             time.Time // of the earliest timer, while the modules' view has dueVersion
	dueVersion      uint64
}

// notedKeys says for which stream key and which version of the roster the key holders were last written.
type notedKeys struct {
	key     string
	version uint64
}

// commit applies the writes of modules and tells this node's occupants what changed.
func (s *sequencer) commit(now time.Time, writes []room.Write) {
	writes = s.state.changes(writes)
	if len(writes) == 0 {
		return
	}
	before := s.state.clone()
	for _, w := range writes {
		if s.state.interim[w.Key] != "" { // modules see and write the lasting affiliation
			w = room.FieldInterim.Of(w.Key).Set(cmp.Or(w.Value, affNone))
		}
		s.state.put(w)
	}
	s.acts.committed(before, s.modules.base.Stored)
	s.announcer.updateRoles(now)
	s.modules.notifyChanges(before)
	s.chat.announceSubject(before)
}

// handleModule applies a stanza to a module.
func (s *sequencer) handleModule(m *module.Module, req request) *module.Refusal {
	o, isIQ := req.sender, req.Local == "iq"
	switch {
	case req.Local == "presence", req.kind == "error", isIQ && req.kind != "get" && req.kind != "set":
		return nil
	case m.Handle == nil && m.Check == nil:
		return unavailable()
	case o == nil, o.isAway() && !m.Meeting:
		return notInRoom()
	case m.Handle != nil && (len(req.Inner()) > s.cfg.Limits.Payload || len(req.Attr("id")) > s.cfg.Limits.ID):
		return tooLarge("request")
	}
	call := &module.Request{Now: req.now, From: s.modules.occupant(o), Stanza: req.Element}
	if m.Check != nil && o.local {
		if refusal := m.Check(s.modules.room(), call); refusal != nil {
			return refusal
		}
	}
	switch {
	case call.Result != nil:
		s.out.result(req, call.Result)
	case m.Handle == nil && isIQ:
		return unavailable()
	case m.Handle == nil:
	case s.state.isSequencer:
		return s.apply(m, req, call)
	case o.local:
		s.out.emit(Command{From: s.roles.snapshot(o), Stanza: req.Element})
	default:
		return servedElsewhere()
	}
	return nil
}

func (s *sequencer) apply(m *module.Module, req request, call *module.Request) *module.Refusal {
	writes, refusal := m.Handle(s.modules.room(), call)
	if slices.ContainsFunc(writes, func(w room.Write) bool { return w.Key == room.FieldDestroyed.Key }) {
		refusal = cmp.Or(refusal, s.roles.mayEnd(req.sender))
	}
	start := len(s.out.effects)
	switch {
	case refusal != nil:
		return refusal
	case !s.state.hasSpaceFor(writes, s.cfg.Limits.State):
		return module.OverLimit("the room holds too much already")
	case req.Local == "iq": // another node gets the writes before the answer
		s.out.confirm(m.IsConfirmed() && req.sender.local, func() { s.out.result(req, call.Result) })
	}
	if webcast.ReplacesLastingKey(s.modules.base.Stored, writes) {
		s.out.awaitSave(start, req)
	}
	defer s.acts.onBehalfOf(req.sender)()
	s.commit(req.now, writes)
	return nil
}

// amendPins writes what has happened to pinned messages.
func (s *sequencer) amendPins(now time.Time) {
	if !s.state.isSequencer {
		return
	}
	for _, a := range s.chat.pinned {
		writes := a.writes(s.state.values)
		if !s.state.hasSpaceFor(writes, s.cfg.Limits.State) { // better no pin than an outdated one
			writes = module.AmendPins(s.state.values, a.author, a.id, "")
		}
		s.commit(now, writes)
	}
	s.chat.pinned = nil
}

// kick writes the end of an occupancy.
func (s *sequencer) kick(now time.Time, o *occupant, actor, reason string) {
	if s.cfg.isEncoder(o.jid) {
		s.encoderKickedAt = now
	}
	s.state.putKick(o, room.Kick{At: max(s.cfg.Stamp(now), o.joined), Actor: room.EndpointID(actor), Reason: reason}, s.cfg.Limits.State)
}

// expel kicks occupants on behalf of a module. It leaves those for later whose kicks would displace each other.
func (s *sequencer) expel(now time.Time, all ...module.Expulsion) {
	if len(all) == 0 {
		return
	}
	hadLocal := s.roster.hasLocal()
	for _, e := range all[:min(len(all), maxKicks/2)] { // an occupant can have two nicks
		s.acts.emit(Act{Deed: Kick, Detail: e.Reason}, nil, s.roster.nicks[e.Nick])
		s.kick(now, s.roster.nicks[e.Nick], "", e.Reason)
	}
	s.occupancy.expelExcluded(now)
	s.announcer.updateRoles(now)
	s.occupancy.closeIfEmpty(hadLocal)
}

// replaceStreamKey follows the kick of an encoder, which would otherwise reconnect by itself.
func (s *sequencer) replaceStreamKey(now time.Time) {
	if !s.encoderKickedAt.IsZero() && s.state.isSequencer && len(s.roster.order) > 0 {
		s.commit(now, webcast.ReplaceStreamKey(now, s.modules.room()))
	}
	s.encoderKickedAt = time.Time{}
}

// noteKeyHolders writes down who has been sent the keys of the broadcast.
func (s *sequencer) noteKeyHolders() {
	current := notedKeys{outputs.KeysVersion(s.state.values), s.roster.version}
	if s.state.isSequencer && current.key != "" && current != s.noted {
		s.noted = current
		for _, w := range outputs.NoteKeyHolders(s.modules.room()) {
			s.state.put(w)
		}
	}
}

// deadline returns when a module's timer is due at this node, the zero time for never.
func (s *sequencer) deadline(m *module.Module) time.Time {
	if m.Next == nil || !s.state.isSequencer || len(s.roster.order) == 0 {
		return time.Time{}
	}
	due := m.Next(s.modules.room())
	if !due.IsZero() && !due.After(s.ticked[m]) {
		return s.ticked[m].Add(moduleRetryInterval)
	}
	return due
}

// next asks the modules only after a change: a room is ticked ten times a second, and some modules read the whole roster.
func (s *sequencer) next() time.Time {
	if !s.state.isSequencer {
		return s.encoderKickedAt
	}
	if s.dueVersion != s.modules.version {
		s.due = s.earliestDeadline()
		s.dueVersion = s.modules.version
	}
	return earlier(s.encoderKickedAt, s.due)
}

func (s *sequencer) earliestDeadline() (next time.Time) {
	for m := range s.cfg.Modules.Each {
		next = earlier(next, s.deadline(m))
	}
	return next
}

func (s *sequencer) tickModules(now time.Time) {
	for m := range s.cfg.Modules.Each {
		if due := s.deadline(m); !due.IsZero() && !now.Before(due) {
			s.ticked[m] = now
			writes, expelled := m.Tick(now, s.modules.room())
			s.commit(now, writes)
			s.expel(now, expelled...)
		}
	}
}

// reconfigure applies the operator's new settings.
func (s *sequencer) reconfigure(now time.Time, settings module.Settings, recorder recording.Recorder) {
	before, offered := s.cfg.Settings, s.cfg.Recorder
	s.cfg.Settings = settings
	s.cfg.Recorder = recorder
	recording.InputRecorder.Set(s.modules.base, recorder)
	for m := range s.cfg.Modules.Each {
		if m.SettingsChanged != nil && s.state.isSequencer {
			s.commit(now, m.SettingsChanged(s.modules.room(), before))
		}
	}
	differs := func(mode recording.Mode) bool { return offered.Offers(mode) != recorder.Offers(mode) }
	if slices.ContainsFunc(recording.Modes[:], differs) {
		for _, o := range s.roster.local {
			if !o.isAway() {
				s.announcer.sendOwn(o, "")
			}
		}
	}
	s.modules.sendersChanged()
}

// Reconfigure replaces the operator's settings and what the node offers to record.
func (r *Room) Reconfigure(now time.Time, settings module.Settings, recorder recording.Recorder) []Effect {
	r.sequencer.reconfigure(now, settings, recorder)
	return r.finish()
}

// Write changes the room state on behalf of the node, if this one is the sequencer.
func (r *Room) Write(now time.Time, writes ...room.Write) []Effect {
	if !r.state.isSequencer {
		return nil
	}
	r.sequencer.commit(now, writes)
	return r.finish()
}
