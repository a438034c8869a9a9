package lobby

import (
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxTextBytes bounds a guest's name and email address.
const maxTextBytes = 200

// guest is a client that waits at this node.
type guest struct {
	room.Guest
	invited, suspended bool
	// needsAdmission says that it was no member at some time while it waited. Whoever only returns as a member is not
	// told the password, which may have been set to keep it out.
	needsAdmission bool
}

// knock adds or updates a guest.
func (l *Lobby) knock(now time.Time, from string, nick room.EndpointID, st *stanza.Element) (effects []Effect) {
	g := l.guests[from]
	if g == nil || g.Nick != nick {
		all := l.listed()
		if _, taken := all[nick]; taken {
			return refuse(from, st, "cancel", "conflict", "")
		}
		if g == nil && max(len(all), len(l.guests)) >= MaxGuests {
			return refuse(from, st, "wait", "service-unavailable", "the lobby is full")
		}
		if g == nil {
			effects = append(effects, Knocked{from})
		}
		g = &guest{Guest: room.Guest{Nick: nick, JID: strings.Clone(from), Since: l.cfg.Stamp(now)}}
		l.guests = put(l.guests, g.JID, g)
	}
	g.Name = shortText(st.Child(nsNick, "nick"))
	g.Email = shortText(st.Child("*", "email"))
	g.LoggedIn = l.cfg.LoggedIn != nil && l.cfg.LoggedIn(from)
	l.guestsChanged()
	return append(effects, l.ownPresence(from, nick, "none", "participant"))
}

func shortText(e *stanza.Element) string {
	if e == nil {
		return ""
	}
	return strings.Clone(strings.ToValidUTF8(e.Text[:min(len(e.Text), maxTextBytes)], ""))
}

// SetSuspended says whether the socket of a local client is lost. Hosts do not see such a guest, whose client may have
// knocked again with a new session.
func (l *Lobby) SetSuspended(jid string, suspended bool) {
	if g := l.guests[jid]; g != nil && g.suspended != suspended {
		g.suspended = suspended
		l.guestsChanged()
	}
}

// serveGuest tells a guest what has become of its wish. Nobody is sent into an empty room, which it would own.
func (l *Lobby) serveGuest(effects []Effect, now time.Time, g *guest, status Status) []Effect {
	standing := l.cfg.Meeting.Standing(g.JID)
	switch {
	case standing.Occupant:
		return l.dismiss(effects, g, nil)
	case status.Ended >= g.Since, !status.Occupied && now.Sub(l.vacantSince) >= maxVacancy:
		return l.dismiss(effects, g, destroy("The meeting has ended", ""))
	case standing.Banned:
		return l.dismiss(effects, g, kicked())
	case !status.Occupied, l.isCaller(g.JID): // its node asks the room again by itself
	case !status.On:
		return l.dismiss(effects, g, destroy("The lobby is off", l.cfg.Venue))
	case standing.Member && !g.invited && g.needsAdmission:
		effects = append(effects, l.invitation(g.JID, status.Password))
	case standing.Member && !g.invited:
		effects = append(effects, l.invitation(g.JID, ""))
	}
	g.needsAdmission = g.needsAdmission || !standing.Member
	g.invited = standing.Member && (g.invited || status.Occupied)
	return effects
}

func (l *Lobby) dismiss(effects []Effect, g *guest, why *stanza.Element) []Effect {
	return l.dropGuest(append(effects, l.ownDeparture(g.JID, g.Nick, why)), g)
}

func (l *Lobby) dropGuest(effects []Effect, g *guest) []Effect {
	delete(l.guests, g.JID)
	l.guestsChanged()
	return append(effects, Left{g.JID})
}

// put allocates the map when it is first needed: most rooms never have a lobby.
func put[K comparable, V any](m map[K]V, key K, value V) map[K]V {
	if m == nil {
		m = make(map[K]V)
	}
	m[key] = value
	return m
}
