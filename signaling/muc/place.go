package muc

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/breakout"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// statusSwitchRoom tells Jitsi's clients that an occupant has left for another room of the meeting.
	statusSwitchRoom = "switch_room"
	// maxAwayBytes is how much the place adds to a presence.
	maxAwayBytes = 128 + len(raisedHand)

	handStartTag = "<jitsi_participant_raisedHand"
	raisedHand   = handStartTag + ">1</jitsi_participant_raisedHand>"
)

// awayPresence reduces a presence to the name and a raised hand, and adds the place. The element is in the namespace of the focus, which
// nodes remove from what clients send.
func awayPresence(place string, presence []byte) []byte {
	b := stanza.New(nsFocus, "away", "place", place).Bytes()
	if name := nickname(presence); name != nil {
		b = slices.Concat(b, []byte(nickStartTag), name, []byte(nickEndTag))
	}
	if place != module.InTransit && hasRaisedHand(presence) {
		b = append(b, raisedHand...)
	}
	return b
}

// hasRaisedHand reads the element in which Jitsi's clients put the time of raising, and 0 or nothing after lowering.
func hasRaisedHand(presence []byte) bool {
	_, rest, _ := bytes.Cut(presence, []byte(handStartTag))
	attributes, text, _ := bytes.Cut(rest, []byte(">"))
	return len(text) > 0 && !bytes.HasSuffix(attributes, []byte("/")) && text[0] >= '1' && text[0] <= '9'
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

// missedSince returns since when o has been in no room.
func (o *occupant) missedSince(now time.Time) time.Time {
	if o.place == module.InTransit {
		return o.transitSince
	}
	return now
}

func (oc *occupancy) setPlace(now time.Time, o *occupant, place string, presence []byte) {
	if place != o.place {
		o.place = place
		o.transitSince = now
		oc.roster.version++
	}
	oc.setPresence(o, append(awayPresence(place, presence), o.elements...))
}

// Relocate records that a local occupant who is away is in the breakout room with an id, or in transit. presence is the
// one that it has there, or nil.
func (r *Room) Relocate(now time.Time, jid, place string, presence []byte) []Effect {
	o := r.roster.jids[jid]
	if !o.isLocal() || !o.isAway() || place == "" {
		return nil
	}
	if presence == nil {
		presence = o.presence
	}
	since := o.missedSince(now)
	r.occupancy.setPlace(now, o, place, presence)
	r.out.emit(Relocated{Occupant: r.roles.snapshot(o)})
	if place != module.InTransit {
		r.modules.greet(o, module.Greeting{Occasion: module.Entered, Now: now, Since: since}, nil)
	}
	r.modules.version++
	return r.out.take()
}

// HasPlace reports whether the meeting has a breakout room.
func (a *Admission) HasPlace(place string) bool { return breakout.HasRoom(a.state.values, place) }

// RefuseVisit returns the answer to a local occupant's join of a breakout room that it may not enter, or nil.
func (a *Admission) RefuseVisit(jid string, join *stanza.Element, place string) []Effect {
	o := a.roster.jids[jid]
	if !o.isLocal() {
		return nil
	}
	refusal, m, redirect := breakout.RefuseVisit(a.modules.room(), a.modules.occupant(o), place)
	if refusal == nil {
		return nil
	}
	a.modules.notify(m, redirect)
	return append(errorReply(jid, join, refusal), a.modules.out.take()...)
}

// RulesForGroups returns what the meeting's breakout rooms inherit from this room.
func (r *Room) RulesForGroups() room.Values {
	return breakout.Rules(r.cfg.Modules, r.state.values)
}

// Inherit tells a breakout room the rules of the main room, and applies their changes if this node is the sequencer.
func (r *Room) Inherit(now time.Time, rules room.Values) []Effect {
	r.modules.change().MainRules = rules
	return r.Write(now, breakout.Inherit(r.cfg.Modules, r.modules.room())...)
}
