package muc

import (
	"bytes"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// announcer sends the local occupants presence: of joins, changes, roles and departures.
type announcer struct {
	cfg     *Config
	state   *state
	roster  *roster
	out     *outbox
	roles   *roles
	modules *modules
	acts    *acts
}

// announce sends the presence of o to the local occupants, apart from the exceptions, and to o last.
func (a *announcer) announce(o *occupant, id string, except ...*occupant) {
	a.announceToOthers(o, id, except...)
	if o.local && !o.isAway() {
		a.sendOwn(o, id)
	}
}

func (a *announcer) announceToOthers(o *occupant, id string, except ...*occupant) {
	if !o.isAway() {
		v := a.cfg.envelope("presence", "", o.nick)
		v.ID = id
		a.out.broadcast(v, a.payload(o), append(except, o)...)
	}
}

// sendOwn sends o its own presence, which also lists its permissions.
func (a *announcer) sendOwn(o *occupant, id string, codes ...string) {
	v, inner := a.cfg.envelope("presence", "", o.nick), a.payload(o, append(codes, "110")...)
	v.ID = id
	view, who := a.modules.room(), a.modules.occupant(o)
	if e := view.Permissions(who, recording.Permissions(view, who)...); e != nil {
		inner = e.Append(inner)
	}
	a.out.send(o, v, inner)
}

// introduce announces o to the others, and sends o the presence of the focus, the other occupants and the modules.
func (a *announcer) introduce(now time.Time, o *occupant, id string) {
	a.announceToOthers(o, id)
	if a.cfg.Focus != "" {
		v, inner := presenceOf(a.cfg, module.Presence{})
		a.out.send(o, v, inner)
	}
	for _, other := range a.roster.order {
		if other != o && !other.isAway() {
			a.out.sendCopy(o, "presence", a.cachedPresence(other))
		}
	}
	a.modules.greetWithPresences(o, module.Greeting{Occasion: module.Entered, Now: now}) // they may name an occupant
}

// repeat sends one occupant the presence of those whom pick selects.
func (a *announcer) repeat(to *occupant, pick func(nick string) bool) {
	for _, o := range a.roster.order {
		switch {
		case o.isAway() || !pick(o.nick):
		case o == to:
			a.sendOwn(o, "")
		default:
			a.out.send(to, a.cfg.envelope("presence", "", o.nick), a.payload(o))
		}
	}
}

// repeatDepartures sends one occupant unavailable presence for each of the nicks that is not visible.
func (a *announcer) repeatDepartures(to *occupant, nicks []string) {
	for _, nick := range nicks {
		if a.roster.visible(nick) == nil {
			a.out.send(to, a.cfg.envelope("presence", "unavailable", nick), userElement(privileges{roleNone, affNone}, "").Bytes())
		}
	}
}

// cachedPresence is an occupant's serialized presence as joiners receive it, without the recipient. When 200 clients
// join at once each receives the presence of all others, so it is built once and reused until an input changes.
type cachedPresence struct {
	jid        string
	privileges privileges
	presence   []byte
	serialized []byte
}

func (a *announcer) cachedPresence(o *occupant) []byte {
	c := &o.cached
	if current := a.roles.privileges(o); c.serialized == nil || c.jid != o.jid || c.privileges != current || !bytes.Equal(c.presence, o.presence) {
		*c = cachedPresence{o.jid, current, o.presence, a.cfg.envelope("presence", "", o.nick).Append(nil, a.payload(o))}
	}
	return c.serialized
}

// payload returns the children of the available presence of o.
func (a *announcer) payload(o *occupant, codes ...string) []byte {
	return append(withStatus(userElement(a.roles.privileges(o), o.jid), codes...).Bytes(), o.presence...)
}

// updateOwner assigns the roles after a join or departure and announces a change. except lists the occupants who have
// just been told.
func (a *announcer) updateOwner(now time.Time, except ...*occupant) {
	a.roles.assign(now)
	if !a.roles.unannounced {
		return
	}
	a.roles.unannounced = false
	for _, o := range a.roster.order {
		current := a.roles.privileges(o)
		if current == o.announced {
			continue
		}
		promoted := current.role == roleModerator && o.announced.role != roleModerator
		a.acts.rankChanged(o, o.announced)
		o.announced = current
		a.roster.version++
		a.announce(o, "", except...)
		if promoted && o.local {
			a.modules.greet(o, module.Greeting{Occasion: module.Promoted, Now: now, Since: now}, nil)
		}
		a.out.emit(RoleChanged{Occupant: a.roles.snapshot(o)})
		a.modules.sendersChanged()
	}
}

// updateRoles is updateOwner after anybody's role or affiliation may have changed.
func (a *announcer) updateRoles(now time.Time) {
	a.roles.unannounced = true
	a.updateOwner(now)
}

// statusCodes are those of XEP-0045 that go with a departure.
var statusCodes = map[Cause][]string{Kicked: {"307"}, Banned: {"301"}, Gone: {"333"}, Failed: {"333"}}

// sendOwnDeparture sends a local occupant its own unavailable presence.
func (a *announcer) sendOwnDeparture(o *occupant, d departure) {
	v, codes := a.cfg.envelope("presence", "unavailable", o.nick), statusCodes[d.cause]
	v.ID = d.id
	if d.shutdown {
		codes = []string{"332"}
	}
	inner := a.departurePayload(o, d, d.extension, append(slices.Clone(codes), "110"))
	if code := d.errorCode(); code != nil {
		inner = code.Append(inner)
	}
	a.out.send(o, v, inner)
}

func (a *announcer) announceDeparture(o *occupant, d departure) {
	a.out.broadcast(a.cfg.envelope("presence", "unavailable", o.nick), a.departurePayload(o, d, nil, statusCodes[d.cause]), o)
}

// departurePayload returns the children of the unavailable presence of o. extension may be nil.
func (a *announcer) departurePayload(o *occupant, d departure, extension *stanza.Element, codes []string) []byte {
	item := stanza.New(nsUser, "item", "affiliation", a.state.affiliationOf(o), "role", roleNone, "jid", o.jid)
	if a.state.isAdmin(o) {
		item.Set("affiliation", affAdmin)
	}
	if d.cause == Kicked && d.reason == reasonNoMember {
		codes = append([]string{"321"}, codes...)
	}
	if d.actor != "" {
		item.With(stanza.New(nsUser, "actor", "nick", d.actor))
	}
	if d.reason != "" && d.cause != ByItself {
		item.With(stanza.New(nsUser, "reason").WithText(d.reason))
	}
	inner := withStatus(stanza.New(nsUser, "x").With(item, extension), codes...).Bytes()
	if d.reason != "" && d.cause == ByItself {
		inner = stanza.New(nsClient, "status").WithText(d.reason).Append(inner)
	}
	return inner
}

// presenceOf returns the presence of an occupant whom no client stands for, such as the focus.
func presenceOf(cfg *Config, p module.Presence) (stanza.Envelope, []byte) {
	children := serialize(p.Children)
	if p.Nick == "" {
		x := userElement(privileges{roleModerator, affOwner}, cfg.Focus).Bytes()
		return cfg.envelope("presence", "", FocusNick), append(stanza.New(nsFocus, "conference-properties").Append(x), children...)
	}
	kind, role := "", roleParticipant
	if p.Gone {
		kind, role = "unavailable", roleNone
	}
	return cfg.envelope("presence", kind, p.Nick), append(userElement(privileges{role, affNone}, p.JID).Bytes(), children...)
}

// userElement returns the muc#user element of a presence.
func userElement(p privileges, jid string) *stanza.Element {
	return stanza.New(nsUser, "x").With(stanza.New(nsUser, "item", "affiliation", p.affiliation, "role", p.role, "jid", jid))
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

// ConnectivityChanged updates the roles after the result of [Config].Lost has changed.
func (r *Room) ConnectivityChanged(now time.Time) []Effect {
	for _, o := range r.roster.order {
		o.doubts.setLost(now, !r.roles.isConnected(o))
	}
	r.announcer.updateOwner(now)
	return r.finish()
}
