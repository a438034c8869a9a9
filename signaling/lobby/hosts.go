package lobby

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// host is a local moderator who has joined the lobby.
type host struct {
	nick    room.EndpointID
	shown   map[room.EndpointID]room.Guest
	version uint64 // of the lobby, when shown was last brought up to date
}

// listed returns the guests that hosts see, by nick.
func (l *Lobby) listed() map[room.EndpointID]room.Guest {
	all := make(map[room.EndpointID]room.Guest)
	add := func(g room.Guest) {
		if other, taken := all[g.Nick]; !taken || g.Since < other.Since {
			all[g.Nick] = g
		}
	}
	for _, g := range l.guests {
		if !g.suspended {
			add(g.Guest)
		}
	}
	for _, list := range l.remote {
		for _, g := range list.guests {
			add(g)
		}
	}
	return all
}

// Find returns the guest with a bare JID, at whichever node it waits.
func (l *Lobby) Find(bare string) (room.Guest, bool) {
	for _, g := range l.listed() {
		if strings.HasPrefix(g.JID, bare+"/") {
			return g, true
		}
	}
	return room.Guest{}, false
}

func (l *Lobby) serveHosts(effects []Effect, status Status) []Effect {
	var listed map[room.EndpointID]room.Guest
	for jid, h := range l.hosts {
		switch standing := l.cfg.Meeting.Standing(jid); {
		case !standing.Occupant:
			delete(l.hosts, jid)
		case !standing.Moderator || !status.On && !l.HasCallers():
			delete(l.hosts, jid)
			effects = append(effects, l.ownDeparture(jid, h.nick, destroy("The lobby is off", l.cfg.Venue)))
		case h.version != l.version:
			if listed == nil {
				listed = l.listed()
			}
			effects = l.show(effects, jid, h, listed)
		}
	}
	return effects
}

// show sends a host the difference between what it was shown and the list.
func (l *Lobby) show(effects []Effect, jid string, h *host, listed map[room.EndpointID]room.Guest) []Effect {
	for nick := range h.shown {
		if _, waits := listed[nick]; !waits && nick != h.nick {
			effects = append(effects, l.guestDeparture(jid, nick))
		}
	}
	var added []room.Guest
	for nick, g := range listed {
		if h.shown[nick] != g && nick != h.nick {
			added = append(added, g)
		}
	}
	slices.SortFunc(added, func(a, b room.Guest) int { return cmp.Compare(a.Since, b.Since) })
	for _, g := range added {
		effects = append(effects, l.guestPresence(jid, g))
	}
	h.shown = listed
	h.version = l.version
	return effects
}

// deny turns a guest away.
func (l *Lobby) deny(from string, st, item *stanza.Element) []Effect {
	if !l.cfg.Meeting.Standing(from).Moderator {
		return refuse(from, st, "auth", "forbidden", "only moderators may")
	}
	g, waits := l.listed()[room.EndpointID(item.Attr("nick"))]
	if !waits {
		return refuse(from, st, "cancel", "item-not-found", "")
	}
	effects := answer(from, stanza.Result(st))
	if local := l.guests[g.JID]; local != nil {
		return append(l.dismiss(effects, local, kicked()), Denied{from, g})
	}
	if !slices.ContainsFunc(l.denied, sameKnock(g)) && len(l.denied) < MaxGuests {
		l.denied = append(l.denied, g)
		l.unpublished = true
		effects = append(effects, Denied{from, g})
	}
	return effects
}

func sameKnock(g room.Guest) func(room.Guest) bool {
	return func(other room.Guest) bool { return other.JID == g.JID && other.Since == g.Since }
}

// Version changes whenever the result of [Lobby.Export] may.
func (l *Lobby) Version() uint64 { return l.version }

// Export returns a host's nick followed by the nicks of the guests that it was shown, or nil if the client is no host.
func (l *Lobby) Export(jid string) []room.EndpointID {
	h := l.hosts[jid]
	if h == nil {
		return nil
	}
	return append([]room.EndpointID{h.nick}, slices.Sorted(maps.Keys(h.shown))...)
}

// Import continues with a host that another node exported.
func (l *Lobby) Import(jid string, nicks []room.EndpointID) {
	var h *host
	for _, nick := range nicks[:min(len(nicks), 2*MaxGuests)] {
		if _, err := room.ParseEndpointID(string(nick)); err != nil {
			return
		}
		if h == nil {
			h = &host{nick: nick}
		} else {
			h.shown = put(h.shown, nick, room.Guest{})
		}
	}
	if h != nil {
		l.hosts = put(l.hosts, jid, h)
	}
}
