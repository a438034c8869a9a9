package muc

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// remoteOccupantFactor is how many times Limits.Occupants may be at other nodes.
const remoteOccupantFactor = 4

// relayedLimits bounds the XML that other nodes relay. It exceeds the limits for clients, because a node that
// serializes a stanza again adds namespace declarations.
var relayedLimits = stanza.Limits{Bytes: 1 << 20, Depth: 70, Attributes: 200, Elements: 1 << 13, Namespaces: 1 << 13}

// Remote is an occupant as another node announces it.
type Remote struct {
	Nick     string
	JID      string // real full JID
	Joined   room.Time
	Presence []byte // children that others see
}

// Appear adds or updates a remote occupant, and announces the join or change to the local occupants. An occupant who
// moved there from this node stays visible throughout. The occupant is hidden while the room state excludes it or
// another occupant has its nick or JID, and appears when that ends.
func (r *Room) Appear(now time.Time, x Remote) []Effect {
	if !nickAllowed(x.JID, x.Nick) || len(x.JID) > maxJID || resource(x.JID) == "" || r.cfg.Focus != "" && bareJID(x.JID) == bareJID(r.cfg.Focus) {
		return nil
	}
	known := r.roster.nicks[x.Nick]
	if known != nil && !known.local {
		return r.finish(r.updateRemote(now, known, x))
	}
	if r.hidden[x.Nick] == nil && len(r.roster.order)+len(r.hidden) >= remoteOccupantFactor*r.cfg.Limits.Occupants {
		return nil
	}
	o := &occupant{nick: strings.Clone(x.Nick), jid: strings.Clone(x.JID), joined: x.Joined}
	o.presence, o.credentials = r.parseRemotePresence(x)
	o.bare, o.check = o.person(), checkOf(o.presence)
	r.hidden[o.nick] = o
	return r.finish(r.updateOwner(now, r.reveal(now, nil)))
}

// Change is [Room.Appear] for a known remote occupant. It ignores any other.
func (r *Room) Change(now time.Time, x Remote) []Effect {
	if known := r.roster.nicks[x.Nick]; r.hidden[x.Nick] == nil && (known == nil || known.local) {
		return nil
	}
	return r.Appear(now, x)
}

// updateRemote applies the new state of a remote occupant.
func (r *Room) updateRemote(now time.Time, o *occupant, x Remote) []Effect {
	if other := r.roster.jids[x.JID]; other != nil && other != o {
		return nil
	}
	o.moveDeadline = time.Time{}
	presence, login := o.presence, o.credentials
	if !bytes.Equal(x.Presence, presence) {
		presence, login = r.parseRemotePresence(x)
	}
	presenceChanged := x.JID != o.jid || !bytes.Equal(presence, o.presence)
	loginChanged := login.host != o.host || login.follower != o.follower
	var effects []Effect
	if login.place != o.place {
		r.summaries.outdate()
		presenceChanged = true
		if login.place != "" {
			effects = r.announceDeparture(effects, now, o, departure{cause: ByItself, reason: statusSwitchRoom})
		}
	}
	r.setPresence(o, presence)
	o.credentials = login
	if loginChanged {
		effects = r.updateRoles(now, effects)
	}
	if x.JID != o.jid || x.Joined != o.joined || o.bare != o.person() {
		r.roster.remove(o)
		o.jid, o.joined = strings.Clone(x.JID), x.Joined
		o.bare = o.person()
		r.roster.add(o)
		effects, _ = r.removeExpelled(effects, now)
		effects = r.updateRoles(now, r.reveal(now, effects))
	}
	if presenceChanged && r.roster.nicks[o.nick] == o {
		effects = r.announce(effects, o, "")
	}
	return effects
}

// parseRemotePresence returns the sanitized presence of a remote occupant, and the credentials that its node added.
func (r *Room) parseRemotePresence(x Remote) ([]byte, credentials) {
	st := r.parsePresence(x.JID, x.Nick, x.Presence)
	b := r.parseCredentials(st)
	b.setChatOnly(st.Child(nsLogin, chatOnlyElement) != nil)
	b.seat, b.place = seatOf(st), placeOf(st)
	b.elements = appendSeat(b.elements, b.seat)
	b.follower = b.follower || r.isEncoder(x.JID)
	return append(serialize(sanitize(st)), b.elements...), b
}

// reveal shows the hidden remote occupants who no longer need to be hidden.
func (r *Room) reveal(now time.Time, effects []Effect) []Effect {
	if len(r.hidden) == 0 {
		return effects
	}
	var hidden []*occupant
	for _, o := range r.hidden {
		hidden = append(hidden, o)
	}
	slices.SortFunc(hidden, compareByJoin)
	for _, o := range hidden {
		if _, out := r.expulsion(o); out || r.roster.nicks[o.nick] != nil || r.roster.jids[o.jid] != nil {
			continue
		}
		delete(r.hidden, o.nick)
		r.addOccupant(now, o)
		r.assignRoles(now)
		o.announced = r.privileges(o)
		effects = r.announceOthers(effects, o, "")
	}
	return effects
}

// Vanish removes a remote occupant and announces its departure once. With the cause [room.Moved] nothing is announced,
// and the occupant stays for as long as one that moved away from this node.
func (r *Room) Vanish(now time.Time, gone room.Removal) []Effect {
	nick := string(gone.Endpoint)
	if gone.Cause != room.Moved {
		delete(r.hidden, nick)
	}
	o := r.roster.nicks[nick]
	if o == nil || o.local {
		return nil
	}
	if gone.Cause == room.Gone && r.isOwner(o) && r.isConnected(o) { // its node has stopped, and it is about to rejoin
		r.ownership.await(now.Add(failoverWait))
	}
	effects := r.drop(nil, now, o, departureOf(gone))
	return r.finish(r.updateOwner(now, r.reveal(now, effects)))
}

// DeliverGroupchat delivers a remote occupant's groupchat message.
func (r *Room) DeliverGroupchat(now time.Time, u room.Utterance) []Effect {
	o := r.roster.nicks[string(u.From)]
	if o == nil || o.local || max(len(u.ID), len(u.Lang)) > r.cfg.Limits.ID {
		return nil
	}
	v := r.envelope("message", o.nick)
	v.Type, v.ID, v.Lang = "groupchat", u.ID, u.Lang
	kept := r.parseRemoteMessage(v, u.Inner)
	amendments := parseAmendments(kept)
	if len(kept) == 0 || r.checkGroupchat(o, kept, amendments) != nil { // an older node does not check
		return nil
	}
	return r.publishGroupchat(now, o, room.Utterance{From: u.From, ID: u.ID, Lang: u.Lang, Inner: serialize(kept)}, amendments)
}

// parseRemoteMessage returns the children of a remote occupant's message without those that clients may not send, or
// nil when it cannot be parsed. It keeps the stanza id that the other node added.
func (r *Room) parseRemoteMessage(v stanza.Envelope, inner []byte) []*stanza.Element {
	const maxStanzaIDBytes = 1024
	if len(inner) > r.cfg.Limits.Payload+maxStanzaIDBytes {
		return nil
	}
	st, err := stanza.Parse(v.Append(nil, inner), relayedLimits)
	if err != nil {
		return nil
	}
	var kept []*stanza.Element
	for _, c := range st.Children {
		ownStanzaID := c.Is(nsStanzaID, "stanza-id") && c.Attr("by") == r.cfg.JID && len(c.Children) == 0
		if ownStanzaID || !isServerOnly(c) && !containsReserved(c, "message") && !c.Is(nsClient, "subject") {
			kept = append(kept, c)
		}
	}
	return kept
}

// Directed is a stanza from a remote occupant to a local one. Name is "message" or "iq".
type Directed struct {
	From, To             room.EndpointID
	Name, Type, ID, Lang string
	Inner                []byte
}

// Directed delivers a remote occupant's stanza to a local one. An IQ request becomes pending; a response passes only if
// its request is pending.
func (r *Room) Directed(now time.Time, m Directed) []Effect {
	from, to := r.visible(string(m.From)), r.visible(string(m.To))
	if from == nil || from.local || to == nil || !to.local || max(len(m.ID), len(m.Lang)) > r.cfg.Limits.ID {
		return nil
	}
	v := r.envelope(m.Name, from.nick)
	v.Type, v.ID, v.Lang = m.Type, m.ID, m.Lang
	switch {
	case m.Name == "message" && m.Type != "groupchat" && m.Type != "error":
		if kept := r.parseRemoteMessage(v, m.Inner); len(kept) > 0 && r.vetoMessage(from, to, kept) == nil {
			return []Effect{r.relay(from, to, v, serialize(kept))}
		}
		return nil
	case m.Name != "iq" || m.ID == "" || len(m.Inner) > r.cfg.Limits.Payload:
		return nil
	}
	st, err := stanza.Parse(v.Append(nil, m.Inner), relayedLimits)
	if err != nil {
		return nil
	}
	switch m.Type {
	case "get", "set":
		if !r.pending.add(now, requestKey{from.nick, to.nick, strings.Clone(m.ID)}) {
			busy := stanza.ErrorReply(st, "wait", "resource-constraint", "too many requests without an answer")
			return []Effect{DirectedToRemote{From: r.export(to), To: r.export(from), Name: "iq", Type: "error", ID: m.ID, Inner: busy.Inner()}}
		}
	case "result", "error":
		if !r.pending.take(now, requestKey{to.nick, from.nick, m.ID}) {
			return nil
		}
	default:
		return nil
	}
	return []Effect{r.relay(from, to, v, st.Inner())}
}
