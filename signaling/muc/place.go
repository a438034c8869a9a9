package muc

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// statusSwitchRoom tells Jitsi's clients that an occupant has left for another room of the meeting.
	statusSwitchRoom = "switch_room"
	// maxAwayBytes is how much the place adds to a presence.
	maxAwayBytes = 128
)

// isAway reports whether o is in a breakout room or in transit. The occupants of this room do not see it then.
func (o *occupant) isAway() bool { return o.place != "" }

// visible returns the occupant with the nick, or nil if there is none or it is away.
func (r *Room) visible(nick string) *occupant {
	if o := r.roster.nicks[nick]; o != nil && !o.isAway() {
		return o
	}
	return nil
}

// roomOf returns the room that o is in, as nodes know it.
func (r *Room) roomOf(o *occupant) string {
	if !o.isAway() || o.place == module.InTransit {
		return r.cfg.JID
	}
	return mapper.Mapper{Domain: r.cfg.Domain}.Breakout(r.cfg.JID, o.place)
}

// awayPresence reduces a presence to the name and adds the place. The element is in the namespace of the focus, which
// nodes of every release remove from what clients send.
func awayPresence(place string, presence []byte) []byte {
	b := stanza.New(nsFocus, "away", "place", place).Bytes()
	if name := nickname(presence); name != nil {
		b = slices.Concat(b, []byte(nickStartTag), name, []byte(nickEndTag))
	}
	return b
}

// placeOf returns the place in a presence that another node relayed.
func placeOf(st *stanza.Element) string {
	e := st.Child(nsFocus, "away")
	if e == nil {
		return ""
	}
	if _, err := room.ParseEndpointID(e.Attr("place")); err != nil {
		return module.InTransit
	}
	return strings.Clone(e.Attr("place"))
}

// isAboutMeeting reports whether an occupant may send st from any place.
func isAboutMeeting(st *stanza.Element) bool { return IsAdministration(st) || isInvitation(st) }

// handleAway handles a stanza of a local occupant who is away. Only a join concerns this room, and the answer to what
// the focus asked before the occupant left.
func (r *Room) handleAway(now time.Time, o *occupant, nick string, st *stanza.Element) []Effect {
	switch kind := st.Attr("type"); {
	case st.Local == "iq" && nick == FocusNick && (kind == "result" || kind == "error"):
		return r.handleIQResponse(now, o, nick, st.Attr("id"), st)
	case st.Local != "presence":
		return refuse(o.jid, st, "cancel", "not-acceptable", "not in the room")
	case kind == "" && st.Child(nsMUC, "x") != nil:
		return r.handlePresence(now, o.jid, o, nick, st)
	}
	return nil
}

// beginTransit lets o leave the room but not the meeting, since it may be on its way to a breakout room.
func (r *Room) beginTransit(now time.Time, o *occupant, d departure) []Effect {
	told := r.announceDeparture([]Effect{r.ownDeparture(o, d)}, now, o, d)
	r.setPlace(now, o, module.InTransit, o.presence)
	return slices.Insert(told, 0, Effect(Relocated{Occupant: r.export(o)}))
}

// endTransit lets an occupant who was away enter this room again. It was admitted before.
func (r *Room) endTransit(now time.Time, o *occupant, st, x *stanza.Element, kept []*stanza.Element) []Effect {
	since := o.missedSince(now)
	o.place = ""
	r.summaries.outdate()
	return append(r.welcome(now, since, o, st, x), Relocated{Occupant: r.export(o), Presence: visiblePresence(st, kept)})
}

// missedSince returns since when o has been in no room.
func (o *occupant) missedSince(now time.Time) time.Time {
	if o.place == module.InTransit {
		return o.transitSince
	}
	return now
}

func (r *Room) setPlace(now time.Time, o *occupant, place string, presence []byte) {
	if place != o.place {
		o.place, o.transitSince = place, now
		r.summaries.outdate()
	}
	r.setPresence(o, append(awayPresence(place, presence), o.elements...))
}

// Relocate records that a local occupant who is away is in the breakout room with an id, or in transit. presence is the
// one that it has there, or nil.
func (r *Room) Relocate(now time.Time, jid, place string, presence []byte) []Effect {
	o := r.roster.jids[jid]
	if o == nil || !o.local || !o.isAway() || place == "" {
		return nil
	}
	if presence == nil {
		presence = o.presence
	}
	since := o.missedSince(now)
	r.setPlace(now, o, place, presence)
	effects := []Effect{Relocated{Occupant: r.export(o)}}
	if place == module.InTransit {
		return effects
	}
	return r.greet(effects, o, module.Greeting{Occasion: module.Entered, Now: now, Since: since}, nil)
}

// SetMainLobby tells a breakout room whether the main room's lobby is on.
func (r *Room) SetMainLobby(on bool) []Effect {
	if on == r.mainLobby {
		return nil
	}
	r.mainLobby = on
	return r.announceConfigChange(nil)
}
