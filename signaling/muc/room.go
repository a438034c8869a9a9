package muc

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// Room is one room. It is not safe for concurrent use.
//
// Its methods find the occupant that a call concerns, call the parts in order, and return what those have put into the
// outbox. A part uses only the parts that are listed before it, and none knows the Room.
type Room struct {
	cfg        Config
	state      state      // the replicated fields
	roster     roster     // the occupants of all nodes
	attendance attendance // who was there, and who spoke
	out        outbox     // the effects of the current call

	roles     roles     // who owns and moderates
	acts      acts      // what an audit trail records
	logins    logins    // what a client's login allows
	modules   modules   // the room as modules see it, and what they tell occupants
	admission Admission // who may enter or stay

	history   history   // the last messages
	relay     relay     // IQs between occupants
	chat      chat      // messages and the subject
	announcer announcer // outgoing presence
	roomList  roomList  // the list of breakout rooms
	disco     disco     // service discovery

	occupancy occupancy // adding and removing occupants
	entrance  entrance  // the presence of local clients
	handover  handover  // moves between nodes
	sequencer sequencer // the requests, timers and writes of modules
	admin     admin     // the requests of moderators and owners
}

// New returns an empty room that is its own sequencer and counts as created here, which suits a single node.
func New(config Config) *Room {
	r := &Room{cfg: config.withDefaults()}
	cfg, state, roster, out, roles, modules := &r.cfg, &r.state, &r.roster, &r.out, &r.roles, &r.modules
	state.isSequencer = true
	r.out = outbox{roster: roster}
	roles.cfg = cfg
	roles.state = state
	roles.roster = roster
	r.acts = acts{cfg: cfg, state: state, out: out, roles: roles}
	r.logins = logins{cfg, state, roster}
	modules.cfg = cfg
	modules.state = state
	modules.roster = roster
	modules.out = out
	modules.roles = roles
	modules.base = module.Room{
		JID: cfg.JID, Names: mapper.Mapper{Domain: cfg.Domain}, NewSecret: cfg.NewSecret,
		Occupants: modules.occupants, KeyHolders: modules.keyHolders, Roles: modules.eachRole, SharesScreen: modules.sharesScreen,
		Attendees: r.attendance.list, Message: r.history.lookUp, Inputs: module.Inputs{},
	}
	recording.InputRecorder.Set(modules.base, cfg.Recorder)
	recording.InputRight.Set(modules.base, r.logins.recordRight)
	recording.InputLinkGiven.Set(modules.base, func(id, holder string, to module.Occupant, expires time.Time) {
		out.emit(LinkGiven{Holder: holder, JID: to.JID, Expires: expires})
		r.acts.emit(Act{Deed: GiveLink, Subject: id, Detail: holder}, nil, roster.nicks[to.Nick])
	})
	r.admission = Admission{cfg, state, roster, roles, &r.logins, modules}
	r.history = history{cfg: cfg, roster: roster, out: out}
	r.relay = relay{cfg: cfg, roster: roster, out: out, roles: roles}
	r.chat = chat{cfg, state, roster, out, roles, modules, &r.history, &r.relay, nil}
	r.announcer = announcer{cfg, state, roster, out, roles, modules, &r.acts}
	r.roomList = roomList{state: state, roster: roster, out: out, modules: modules}
	r.disco = disco{cfg, state, roster, modules}
	r.occupancy = occupancy{cfg, state, roster, out, roles, &r.attendance, &r.relay, &r.announcer, &r.acts, false}
	r.entrance = entrance{cfg, state, roster, out, roles, modules, &r.admission, &r.chat, &r.announcer, &r.occupancy, true}
	r.handover = handover{cfg, state, roster, out, roles, &r.logins, &r.relay, &r.occupancy}
	r.sequencer = sequencer{
		cfg: cfg, state: state, roster: roster, out: out, roles: roles, modules: modules, chat: &r.chat, announcer: &r.announcer,
		acts: &r.acts, occupancy: &r.occupancy, ticked: map[*module.Module]time.Time{},
	}
	r.admin = admin{cfg, state, roster, out, roles, modules, &r.acts, &r.occupancy, &r.sequencer, map[string]time.Time{}}
	r.reset()
	return r
}

// reset makes the room as new.
func (r *Room) reset() {
	r.state.load(nil)
	r.state.writes = nil
	r.occupancy.deserted = false
	r.roster = newRoster()
	r.relay.pending = newPendingRequests(r.cfg.Limits)
	r.roomList.served = 0
	r.roomList.nextRound = time.Time{}
	r.forgetMeeting()
}

// forgetMeeting drops what the room knows of a meeting besides its state and its visible occupants.
func (r *Room) forgetMeeting() {
	r.roster.created = r.cfg.Created
	r.roster.departed = nil
	r.roster.hidden = make(map[string]*occupant)
	r.chat.pinned = nil
	r.history.entries = nil
	r.attendance = attendance{}
	r.roles.ownership = ownership{}
	r.sequencer.noted = notedKeys{}
}

// finish ends a call that may have changed the roster or the room state, and returns its effects.
func (r *Room) finish() []Effect {
	if r.occupancy.deserted {
		r.reset()
	}
	r.sequencer.noteKeyHolders()
	r.modules.version++
	if len(r.state.writes) > 0 {
		r.out.prepend(Write{Fields: r.state.writes})
		r.state.writes = nil
	}
	return r.out.take()
}

// Tick runs the timers that are due.
func (r *Room) Tick(now time.Time) []Effect {
	if next := r.Next(); next.IsZero() || now.Before(next) {
		return nil
	}
	r.occupancy.expireMoves(now)
	r.sequencer.replaceStreamKey(now)
	r.occupancy.reveal(now)
	r.announcer.updateOwner(now)
	r.sequencer.amendPins(now)
	r.sequencer.tickModules(now)
	r.roomList.send(now)
	return r.finish()
}

// Next returns when [Room.Tick] is due, or the zero time for never.
func (r *Room) Next() time.Time {
	if r.state.isSequencer && len(r.chat.pinned) > 0 {
		return module.Immediately
	}
	return earlier(earlier(r.sequencer.next(), r.roster.nextMoveDeadline()), earlier(r.roles.next(), r.roomList.next()))
}

func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// SetSequencer sets whether this node writes the room state. If it does not, a stanza that would change the state
// becomes a [Command].
func (r *Room) SetSequencer(isSequencer bool) { r.state.isSequencer = isSequencer }

// SetCreatedHere sets whether a client that joins the empty room counts as its creator (status 201).
func (r *Room) SetCreatedHere(createdHere bool) { r.entrance.createdHere = createdHere }

// Admission returns the part that says who may enter.
func (r *Room) Admission() *Admission { return &r.admission }

// Occupant returns the occupant with the nick. The focus does not count as one.
func (r *Room) Occupant(nick string) (Occupant, bool) { return r.snapshotOf(r.roster.nicks[nick]) }

// OccupantByJID returns the occupant with the full JID.
func (r *Room) OccupantByJID(jid string) (Occupant, bool) { return r.snapshotOf(r.roster.jids[jid]) }

func (r *Room) snapshotOf(o *occupant) (Occupant, bool) {
	if o == nil {
		return Occupant{}, false
	}
	return r.roles.snapshot(o), true
}

// Occupants returns all occupants except the focus, in join order.
func (r *Room) Occupants() []Occupant {
	all := make([]Occupant, len(r.roster.order))
	for i, o := range r.roster.order {
		all[i] = r.roles.snapshot(o)
	}
	return all
}

// VisibleNicks returns the nicks that local occupants see, without the focus.
func (r *Room) VisibleNicks() []string { return r.roster.visibleNicks() }

// IsVacant reports whether the room has no occupants other than encoders, callers and those who only chat.
func (r *Room) IsVacant() bool { return r.roles.isVacant() }

// HasMedia reports whether the room has a participant or an encoder.
func (r *Room) HasMedia() bool { return r.roster.hasMedia() }
