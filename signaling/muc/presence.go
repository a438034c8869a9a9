package muc

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func (r *Room) handlePresence(now time.Time, from string, o *occupant, nick string, st *stanza.Element) []Effect {
	switch st.Attr("type") {
	case "":
	case "unavailable":
		if o == nil {
			return nil
		}
		if module.HadBreakoutRooms(r.state.values) {
			return r.beginTransit(now, o, departure{cause: ByItself, id: st.Attr("id"), reason: r.leaveStatus(st)})
		}
		return r.remove(now, o, departure{cause: ByItself, id: st.Attr("id"), reason: r.leaveStatus(st)})
	default: // a room ignores probes, subscriptions and errors
		return nil
	}
	x := st.Child(nsMUC, "x")
	switch {
	case nick == "":
		return refuse(from, st, "modify", "jid-malformed", "a room is joined with a nick")
	case o != nil && nick != o.nick:
		return refuse(from, st, "modify", "not-acceptable", "the nick is fixed")
	case o == nil && x == nil:
		return refuse(from, st, "cancel", "item-not-found", "not in the room")
	}
	if len(st.Attr("id")) > r.cfg.Limits.ID {
		return refuse(from, st, "modify", "policy-violation", "the id is too long")
	}
	kept := sanitize(st)
	payload := serialize(kept)
	if excess := len(payload) - r.cfg.Limits.Presence; excess > 0 {
		kept = dropLargest(kept, excess)
		payload = serialize(kept)
	}
	if o == nil {
		return r.join(now, from, nick, st, x, kept, payload)
	}
	if o.chatOnly && !bytes.Equal(nickname(payload), nickname(o.presence)) && r.isNameTaken(o, payload) {
		return refuse(from, st, "cancel", "conflict", "")
	}
	if o.isAway() {
		if refusal := r.Admission().RefuseStranger(st); refusal != nil {
			return answer(from, refusal)
		}
	}
	encrypted := Encrypts(o.presence)
	r.setPresence(o, append(payload, o.elements...))
	if o.isAway() {
		return r.endTransit(now, o, st, x, kept)
	}
	var effects []Effect
	if encrypted != Encrypts(o.presence) {
		effects = r.sendersChanged(effects)
	}
	if x != nil { // A rejoin gets the burst without history: some clients rejoin in every presence, and show a message as often as it arrives.
		effects = r.sendJoinBurst(effects, o, st.Attr("id"), nil, nil)
	} else {
		effects = r.announce(effects, o, st.Attr("id"))
	}
	return append(effects, Updated{Occupant: r.export(o), Presence: visiblePresence(st, kept), Rejoined: x != nil})
}

// setPresence replaces the presence of o, and follows a change of its name.
func (r *Room) setPresence(o *occupant, presence []byte) {
	renamed := !bytes.Equal(nickname(o.presence), nickname(presence))
	o.presence, o.check = presence, checkOf(presence)
	if renamed {
		r.attendance.rename(o)
		r.summaries.outdate()
	}
}

// dropLargest drops the largest elements until it has saved excess bytes. A client whose avatar is a data URL loses
// only the avatar. An error would cost it the conference, which Jitsi's client ends on any error in reply to presence.
func dropLargest(kept []*stanza.Element, excess int) []*stanza.Element {
	size := make(map[*stanza.Element]int, len(kept))
	for _, e := range kept {
		size[e] = len(e.Bytes())
	}
	largest := slices.Clone(kept)
	slices.SortStableFunc(largest, func(a, b *stanza.Element) int { return cmp.Compare(size[b], size[a]) })
	for _, e := range largest {
		if excess <= 0 {
			break
		}
		excess -= size[e]
		delete(size, e)
	}
	return slices.DeleteFunc(kept, func(e *stanza.Element) bool { return size[e] == 0 })
}

// announce sends the presence of o to the local occupants, apart from the exceptions, and to o last.
func (r *Room) announce(effects []Effect, o *occupant, id string, except ...*occupant) []Effect {
	effects = r.announceOthers(effects, o, id, except...)
	if !o.local || o.isAway() {
		return effects
	}
	return append(effects, r.selfPresence(o, id))
}

func (r *Room) announceOthers(effects []Effect, o *occupant, id string, except ...*occupant) []Effect {
	if o.isAway() {
		return effects
	}
	v := r.envelope("presence", o.nick)
	v.ID = id
	return r.broadcast(effects, v, append(r.mucUserElement(o).Bytes(), o.presence...), append(except, o)...)
}

func (r *Room) selfPresence(o *occupant, id string, codes ...string) Deliver {
	v := r.envelope("presence", o.nick)
	v.ID, v.To = id, o.jid
	return deliver(v, r.appendSelfPresence(append(r.mucUserElement(o, append(codes, "110")...).Bytes(), o.presence...), o))
}

// cachedPresence is an occupant's serialized presence as joiners receive it, without the recipient. When 200 clients
// join at once each receives the presence of all others, so it is built once and reused until an input changes.
type cachedPresence struct {
	jid        string
	privileges privileges
	presence   []byte
	serialized []byte
}

// presenceStanza returns the cached presence of o, and rebuilds it if it is outdated.
func (r *Room) presenceStanza(o *occupant) []byte {
	f := &o.cached
	if current := r.privileges(o); f.serialized == nil || f.jid != o.jid || f.privileges != current || !bytes.Equal(f.presence, o.presence) {
		*f = cachedPresence{o.jid, current, o.presence, r.envelope("presence", o.nick).Append(nil, append(r.mucUserElement(o).Bytes(), o.presence...))}
	}
	return f.serialized
}

// mucUserElement returns the muc#user element for the presence of o.
func (r *Room) mucUserElement(o *occupant, codes ...string) *stanza.Element {
	x := stanza.New(nsUser, "x").With(
		stanza.New(nsUser, "item", "affiliation", r.affiliation(o), "role", r.role(o), "jid", o.jid))
	return withStatus(x, codes...)
}

func withStatus(x *stanza.Element, codes ...string) *stanza.Element {
	for _, code := range codes {
		x.With(stanza.New(nsUser, "status", "code", code))
	}
	return x
}

// visiblePresence returns a presence as others see it, without the muc#user element.
func visiblePresence(st *stanza.Element, kept []*stanza.Element) *stanza.Element {
	return &stanza.Element{Space: st.Space, Local: st.Local, Attrs: st.Attrs, Children: kept}
}
