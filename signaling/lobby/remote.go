package lobby

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
)

// remoteList holds the guests of another node.
type remoteList struct {
	guests  []room.Guest
	expires time.Time
}

// Receive takes the lists that another node has published.
func (l *Lobby) Receive(now time.Time, node identity.Name, p Publish) (effects []Effect) {
	guests := p.Guests[:min(len(p.Guests), MaxGuests)]
	if !slices.Equal(guests, l.remote[node].guests) {
		l.version++
	}
	if len(guests) == 0 {
		delete(l.remote, node)
	} else {
		l.remote = put(l.remote, node, remoteList{guests, now.Add(listLifetime)})
	}
	for _, denied := range p.Denied {
		if g := l.guests[denied.JID]; g != nil && g.Since == denied.Since {
			effects = l.dismiss(effects, g, kicked())
		}
	}
	return effects
}

// Republish makes the next [Lobby.Tick] publish the guests, for a node that has just opened the room.
func (l *Lobby) Republish() { l.unpublished = l.unpublished || len(l.guests) > 0 }

// expireLists drops the lists of silent nodes, and the denials that have been carried out.
func (l *Lobby) expireLists(now time.Time) {
	for node, list := range l.remote {
		if !now.Before(list.expires) {
			delete(l.remote, node)
			l.version++
		}
	}
	l.denied = slices.DeleteFunc(l.denied, func(g room.Guest) bool {
		for _, list := range l.remote {
			if slices.ContainsFunc(list.guests, sameKnock(g)) {
				return false
			}
		}
		return true
	})
}

func (l *Lobby) publishDue() (time.Time, bool) {
	if l.unpublished {
		return l.publishedAt.Add(minPublishInterval), true
	}
	return l.publishedAt.Add(publishInterval), len(l.guests)+len(l.denied) > 0
}

func (l *Lobby) publish(effects []Effect, now time.Time) []Effect {
	if due, ok := l.publishDue(); !ok || now.Before(due) {
		return effects
	}
	l.unpublished = false
	l.publishedAt = now
	p := Publish{Denied: slices.Clone(l.denied)}
	for _, g := range l.guests {
		if !g.suspended {
			p.Guests = append(p.Guests, g.Guest)
		}
	}
	slices.SortFunc(p.Guests, func(a, b room.Guest) int { return cmp.Compare(a.Since, b.Since) })
	return append(effects, p)
}
