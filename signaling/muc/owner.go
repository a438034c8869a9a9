package muc

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// fieldWhois is the only field of the configuration form that belongs to no module.
const fieldWhois = "muc#roomconfig_whois"

// configuration returns the form that owners fill in.
func (r *Room) configuration() *stanza.Element {
	var fields []module.FormField
	for _, m := range r.cfg.Modules.Modules {
		if m.Form != nil {
			fields = append(fields, m.Form(r.forModules())...)
		}
	}
	x := form("form", nsRoomConfig)
	for _, f := range fields {
		x.With(field(f.Name, f.Type, f.Value))
	}
	whois := field(fieldWhois, "list-single", "anyone").With(
		stanza.New(nsData, "option", "label", "Anyone").With(stanza.New(nsData, "value").WithText("anyone")))
	return stanza.New(nsOwner, "query").With(x.With(whois))
}

// configure applies a submitted form, or destroys the room.
func (r *Room) configure(now time.Time, o *occupant, st, q *stanza.Element) []Effect {
	if d := q.Child(nsOwner, "destroy"); d != nil {
		return r.destroy(now, o, st, d)
	}
	x := q.Child(nsData, "x")
	switch {
	case x == nil:
		return refuse(o.jid, st, "modify", "bad-request", "neither a form nor destroy")
	case x.Attr("type") == "cancel":
		return answer(o.jid, stanza.Result(st))
	case x.Attr("type") != "submit":
		return refuse(o.jid, st, "modify", "bad-request", "the form is not submitted")
	}
	writes, refusal := r.formWrites(parseForm(x))
	if refusal != nil {
		return refuseWith(o.jid, st, refusal)
	}
	return r.commit(answer(o.jid, stanza.Result(st)), now, writes)
}

// announceConfigChange broadcasts status 104: the room's configuration has changed.
func (r *Room) announceConfigChange(effects []Effect) []Effect {
	v := r.envelope("message", "")
	v.Type = "groupchat"
	return r.broadcast(effects, v, withStatus(stanza.New(nsUser, "x"), "104").Bytes())
}

// formWrites returns the writes that a submitted form asks for. Absent fields keep their values, unknown ones are
// ignored.
func (r *Room) formWrites(form module.Form) ([]room.Write, *module.Refusal) {
	if t, ok := form["FORM_TYPE"]; ok && t != nsRoomConfig {
		return nil, module.NotAcceptable("another form")
	}
	if w, ok := form[fieldWhois]; ok && w != "anyone" {
		return nil, module.NotAcceptable("rooms are not anonymous")
	}
	return r.cfg.Modules.Configure(r.forModules(), form)
}

// destroy ends the room on every node.
func (r *Room) destroy(now time.Time, o *occupant, st, d *stanza.Element) []Effect {
	reason := childText(d, nsOwner, "reason")
	if len(reason) > r.cfg.Limits.Reason {
		return refuse(o.jid, st, "modify", "policy-violation", "reason too long")
	}
	if refusal := r.mayEnd(o); refusal != nil {
		return refuseWith(o.jid, st, refusal)
	}
	return append(answer(o.jid, stanza.Result(st)), r.end(now, reason)...)
}

// Destroyed applies the destruction of the room by an owner at another node. It removes every local and remote occupant
// who joined up to the time.
func (r *Room) Destroyed(now time.Time, at room.Time, reason string) []Effect {
	return r.finish(r.applyDestroy(now, at, reason))
}

// applyDestroy removes every occupant who joined up to the time. Each of them receives only its own unavailable
// presence (XEP-0045 10.9); later joiners receive all of them.
func (r *Room) applyDestroy(now time.Time, at room.Time, reason string) []Effect {
	destroy := destroyElement(reason, "")
	ended := func(o *occupant) bool { return o.joined <= at }
	maps.DeleteFunc(r.hidden, func(_ string, o *occupant) bool { return ended(o) })
	localBefore := len(r.roster.local)
	var effects []Effect
	var gone []*occupant
	for _, other := range slices.Clone(r.roster.order) {
		if !ended(other) {
			continue
		}
		if other.local {
			effects = append(effects, Left{Occupant: r.export(other), Cause: Destroyed, Reason: reason},
				r.ownDeparture(other, departure{extension: destroy}))
		}
		r.removeOccupant(now, other)
		gone = append(gone, other)
	}
	for _, o := range gone {
		effects = r.announceDeparture(effects, now, o, departure{cause: Destroyed})
	}
	effects = r.updateRoles(now, r.reveal(now, effects))
	if len(r.roster.local) < localBefore {
		effects = r.closeIfEmpty(effects)
	}
	return effects
}
