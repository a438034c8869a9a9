package muc

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/xml"
	"iter"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Room is one room. It is not safe for concurrent use.
type Room struct {
	cfg     Config
	state   state
	created time.Time
	roster  roster
	pending pendingRequests

	// isSequencer: this node writes the room state. createdHere: the room was created here. replicated: [Room.SetState]
	// has been called at least once.
	isSequencer, createdHere, replicated bool

	// hidden holds the remote occupants that local clients must not see: those kicked or banned but not yet gone, and
	// those with the nick or JID of a local occupant.
	hidden map[string]*occupant
	movers []*occupant // see pendingMoves

	ownership       ownership
	encoderKickedAt time.Time // zero unless the stream key is due to be replaced
	lastStamp       room.Time // used when [Config].Stamp is nil
	writes          []room.Write
	claim           *Claim      // of the client whose stanza is being applied
	history         []room.Past // oldest first
	attendance      attendance
	summaries       summaries
	removals        removals
	viewers         int
	invited         map[string]time.Time // when this sequencer admitted the guests that may still be on their way in
	mainLobby       bool                 // in a breakout room: the main room's lobby is on

	ticked        []time.Time              // when the timer of each module last ran
	listOccupants func() []module.Occupant // moduleOccupants, bound once
	keyHolders    iter.Seq[module.KeyHolder]
	listAttendees func(time.Time) []room.Attendee
	recordRight   func(string, module.RecordingMode) *bool
}

// New returns an empty room that is its own sequencer and counts as created here, which suits a single node.
func New(cfg Config) *Room {
	cfg.Limits = cfg.Limits.withDefaults()
	cfg.Modules = cmp.Or(cfg.Modules, module.All)
	if cfg.NewSecret == nil {
		cfg.NewSecret = rand.Text
	}
	r := &Room{cfg: cfg, isSequencer: true, createdHere: true, ticked: make([]time.Time, len(cfg.Modules.Modules))}
	r.listOccupants, r.listAttendees = r.moduleOccupants, r.Attendees
	r.recordRight, r.keyHolders = r.loginRecordRight, r.eachKeyHolder
	r.reset()
	return r
}

func (r *Room) reset() {
	r.state, r.created = newState(), r.cfg.Created
	r.roster = newRoster()
	r.pending = newPendingRequests(r.cfg.Limits)
	r.removals = removals{}
	r.hidden = make(map[string]*occupant)
	r.ownership, r.attendance, r.summaries = ownership{}, attendance{}, summaries{}
	r.movers, r.writes, r.history = nil, nil, nil
}

// SetSequencer sets whether this node writes the room state. If it does not, a stanza that would change the state
// becomes a [Command].
func (r *Room) SetSequencer(isSequencer bool) { r.isSequencer = isSequencer }

// SetCreatedHere sets whether a client that joins the empty room counts as its creator (status 201).
func (r *Room) SetCreatedHere(createdHere bool) { r.createdHere = createdHere }

// Handle applies a stanza that the full JID from sent to the room, to one of its occupants or to a module. It retains
// st only inside the returned effects. If from is a remote occupant, only a [Command] is applied, and the stanza
// delivered to it is the answer.
func (r *Room) Handle(now time.Time, from string, st *stanza.Element) []Effect {
	o := r.roster.jids[from]
	if m := r.cfg.Modules.At(st.Attr("to"), r.cfg.Domain); m != nil {
		return r.finish(r.handleModule(now, m, from, o, st))
	}
	nick := resource(st.Attr("to"))
	if nick == FocusNick && o != nil && !o.isAway() {
		if m := r.cfg.Modules.ForFocus(st); m != nil {
			return r.finish(r.handleModule(now, m, from, o, st))
		}
	}
	if o != nil && !o.local {
		return r.finish(r.handleRemoteCommand(now, o, nick, st))
	}
	if o != nil && o.isAway() && !isAboutMeeting(st) {
		return r.finish(r.handleAway(now, o, nick, st))
	}
	switch st.Local {
	case "presence":
		return r.finish(r.handlePresence(now, from, o, nick, st))
	case "message":
		return r.finish(r.handleMessage(now, from, o, nick, st))
	case "iq":
		return r.finish(r.handleIQ(now, from, o, nick, st))
	}
	return nil
}

// finish prepends the pending writes to the effects of a call.
func (r *Room) finish(effects []Effect) []Effect {
	r.noteKeyHolders()
	if len(r.writes) == 0 {
		return effects
	}
	w := Write{Fields: r.writes}
	r.writes = nil
	return slices.Insert(effects, 0, Effect(w))
}

// stamp returns the timestamp of an event that happens now.
func (r *Room) stamp(now time.Time) room.Time {
	if r.cfg.Stamp != nil {
		return r.cfg.Stamp(now)
	}
	r.lastStamp = max(room.At(now), r.lastStamp+1)
	return r.lastStamp
}

// Remove removes a local occupant. With the cause [Moved] no client is notified, and the occupant stays as a remote
// one; see [Room.Admit]. An unknown JID is ignored.
func (r *Room) Remove(now time.Time, jid string, cause Cause) []Effect {
	o := r.roster.jids[jid]
	if o == nil || !o.local {
		return nil
	}
	return r.finish(r.remove(now, o, departure{cause: cause}))
}

// Interrupt removes a local occupant and tells it that the service is restarting (status 332). The other occupants see
// the cause [Gone].
func (r *Room) Interrupt(now time.Time, jid string) []Effect {
	o := r.roster.jids[jid]
	if o == nil || !o.local {
		return nil
	}
	return r.finish(r.remove(now, o, departure{cause: Gone, shutdown: true}))
}

// Occupant returns the occupant with the nick. The focus does not count as one.
func (r *Room) Occupant(nick string) (Occupant, bool) {
	o := r.roster.nicks[nick]
	if o == nil {
		return Occupant{}, false
	}
	return r.export(o), true
}

// Occupants returns all occupants except the focus, in join order.
func (r *Room) Occupants() []Occupant {
	all := make([]Occupant, len(r.roster.order))
	for i, o := range r.roster.order {
		all[i] = r.export(o)
	}
	return all
}

func (r *Room) focusPayload() []byte {
	x := stanza.New(nsUser, "x").With(
		stanza.New(nsUser, "item", "affiliation", affOwner, "role", roleModerator, "jid", r.cfg.Focus))
	return stanza.New(nsFocus, "conference-properties").Append(x.Bytes())
}

func (r *Room) export(o *occupant) Occupant {
	return Occupant{
		Nick: o.nick, JID: o.jid, Role: r.role(o), Affiliation: r.affiliation(o),
		Joined: o.joined, Local: o.local, Place: o.place, ChatOnly: o.chatOnly, Presence: o.presence,
	}
}

// envelope returns the envelope of a stanza from an occupant, or from the room itself when nick is "".
func (r *Room) envelope(name, nick string) stanza.Envelope {
	from := r.cfg.JID
	if nick != "" {
		from += "/" + nick
	}
	return stanza.Envelope{Name: name, From: from}
}

// broadcast appends one copy of the stanza for every local occupant who is not away, apart from the exceptions. The envelope's To must
// be empty: the stanza is serialized once, and each recipient's address is spliced in after the element name.
func (r *Room) broadcast(effects []Effect, v stanza.Envelope, inner []byte, except ...*occupant) []Effect {
	unaddressed := v.Append(nil, inner)
	effects = slices.Grow(effects, len(r.roster.local))
	for _, o := range r.roster.local {
		if !o.isAway() && !slices.Contains(except, o) {
			effects = append(effects, withRecipient(o, v.Name, unaddressed))
		}
	}
	return effects
}

// withRecipient returns a copy of a serialized stanza that is addressed to o.
func withRecipient(o *occupant, name string, unaddressed []byte) Deliver {
	split := 1 + len(name)
	b := make([]byte, 0, len(unaddressed)+len(o.toAttr))
	b = append(b, unaddressed[:split]...)
	b = append(b, o.toAttr...)
	return Deliver{To: o.jid, Stanza: append(b, unaddressed[split:]...)}
}

func deliver(v stanza.Envelope, inner []byte) Deliver {
	return Deliver{To: v.To, Stanza: v.Append(nil, inner)}
}

// toAttribute returns the serialized "to" attribute for a JID.
func toAttribute(jid string) []byte {
	var b bytes.Buffer
	b.WriteString(` to="`)
	_ = xml.EscapeText(&b, []byte(jid)) // a bytes.Buffer cannot fail
	b.WriteByte('"')
	return b.Bytes()
}

// refuse answers a stanza with an error, unless it is one that must not be answered.
func refuse(from string, st *stanza.Element, kind, condition, text string, extra ...*stanza.Element) []Effect {
	if t := st.Attr("type"); t == "error" || st.Local == "iq" && t == "result" {
		return nil
	}
	return answer(from, stanza.ErrorReply(st, kind, condition, text, extra...))
}

func answer(to string, reply *stanza.Element) []Effect {
	reply.Set("to", to)
	return []Effect{Deliver{To: to, Stanza: reply.Bytes()}}
}

// serialize returns the concatenated XML of the elements.
func serialize(elements []*stanza.Element) []byte {
	var b []byte
	for _, e := range elements {
		b = e.Append(b)
	}
	return b
}
