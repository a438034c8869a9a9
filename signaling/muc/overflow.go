package muc

import (
	"path"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// reserveDivisor makes each of the three reserves beyond [Limits].Occupants 20 places.
const reserveDivisor = 25

// isFullFor reports whether the room has no place for o. A crowd takes each place as soon as it is free, so there are
// reserves. They are nested because everybody may reload, and a login rule may make everybody a host.
func (a *Admission) isFullFor(o *occupant) bool {
	hasTicket := o.joined != 0 && len(a.roster.bares[o.bare]) <= 1
	isModerator := a.roles.isModerator(o)
	reserves := 0
	switch {
	case o.invited, a.cfg.isEncoder(o.jid), isModerator && hasTicket:
		reserves = 3
	case isModerator:
		reserves = 2
	case hasTicket:
		reserves = 1
	}
	limit := a.cfg.Limits.Occupants
	return len(a.roster.order) >= limit+reserves*(limit/reserveDivisor)
}

// overflow returns the refusal for an applicant who lacks nothing but a place.
func (a *Admission) overflow(o *occupant) *module.Refusal {
	refusal, r := module.RoomFull(), a.modules.room()
	mayHaveViewers := a.cfg.Modules.Owner(webcast.Field.Key) != nil && !r.IsEncrypted()
	if !mayHaveViewers || !a.roles.isParticipant(o) {
		return refusal
	}
	pass := webcast.Pass(r, o.user)
	refusal.Detail = stanza.New(webcast.Namespace, "overflow", "pass", pass)
	if pass != "" && a.cfg.SocketURL != nil {
		refusal.Text += "; watch at " + watchLink(a.cfg.SocketURL(o.jid), a.cfg.JID, pass)
	}
	return refusal
}

func isOverflow(refusal *module.Refusal) bool {
	return refusal.Detail != nil && refusal.Detail.Is(webcast.Namespace, "overflow")
}

func watchLink(socketURL, roomJID, pass string) string {
	local, _, _ := strings.Cut(roomJID, "@")
	tenant, name := mapper.Split(local)
	site := strings.Replace(socketURL, "ws", "http", 1)
	_, address, _ := strings.Cut(site, "://")
	parent, folder := path.Split(address)
	endsInTenant := parent != "" && mapper.Tenant(folder) == tenant
	if tenant != "" && !endsInTenant {
		site += "/" + tenant
	}
	return site + "/static/watch.html?room=" + name + "#viewer=" + pass
}

// vetoViewer asks the locks about a viewer, unless it has a valid pass.
func (a *Admission) vetoViewer(rights Rights, secret string, throttle Throttle) *module.Refusal {
	r := a.modules.room()
	if !webcast.LooksLikePass(secret) {
		return webcast.VetoViewer(a.cfg.Modules, r, secret, throttle)
	}
	user := a.UserOf(rights)
	names := []string{user}
	if !module.WasRemoved(r.State, user) { // the pass may be from the other side of a rotation of the cluster's secret
		names = append(names, rights.User)
		names = append(names, rights.Aliases...)
	}
	for _, name := range names {
		if module.MatchesSecret(webcast.Pass(r, name), secret) {
			return nil
		}
	}
	// An ended pass is no guess of the password, or an office's passes would throttle its address.
	return webcast.VetoViewer(a.cfg.Modules, r, "", nil)
}
