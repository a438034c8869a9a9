package muc

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Rights are what a client may do in the room, by its log-in.
type Rights struct {
	Open  bool // enter while nobody is there
	Enter bool // enter while somebody is there
	Host  bool // it is an owner
	// Follower: it does not become the automatic owner.
	Follower bool
	// Why it may not enter, in words for people.
	Why string
	// Identity is what others see of who it is (as mod_presence_identity of Jitsi has it), nil for nothing.
	Identity *stanza.Element
}

// badge is what the log-in of an occupant gives it. It travels in its presence, by elements that only nodes may say.
type badge struct {
	host, follower bool
	seat           string // bare JID of its first occupancy, "" when it holds no ticket
	shows          []byte
}

const (
	// largestBadge is how many bytes an identity and what stands beside it may add to a presence.
	largestBadge = 4 << 10

	asHost     = "host"
	asFollower = "follower"
)

func (r *Room) rights(jid string) Rights {
	if r.cfg.Rights == nil {
		return Rights{Open: true, Enter: true}
	}
	rights, _ := r.cfg.Rights(jid)
	return rights
}

// login reports whether people log in.
func (r *Room) login() bool {
	if r.cfg.Rights == nil {
		return false
	}
	_, login := r.cfg.Rights("")
	return login
}

// wear gives o the badge that fits its rights, and reports whether it is another than before.
func (o *occupant) wear(rights Rights) bool {
	b := badge{host: rights.Host, follower: rights.Follower && !rights.Host, seat: o.seat}
	if rights.Identity != nil {
		if b.shows = rights.Identity.Bytes(); len(b.shows) > largestBadge/2 {
			b.shows = nil
		}
	}
	switch {
	case b.host:
		b.shows = stanza.New(nsLogin, "login", "as", asHost).Append(b.shows)
	case b.follower:
		b.shows = stanza.New(nsLogin, "login", "as", asFollower).Append(b.shows)
	}
	b.shows = appendSeat(b.shows, b.seat)
	if slices.Equal(b.shows, o.shows) {
		return false
	}
	o.presence = append(slices.Clone(o.presence[:len(o.presence)-len(o.shows)]), b.shows...)
	o.badge = b
	return true
}

// badgeOf returns what another node says of its client's log-in. Where nobody logs in there is none: an older node would let clients say it themselves.
func (r *Room) badgeOf(st *stanza.Element) (b badge) {
	if !r.login() {
		return b
	}
	if id := st.Child("*", "identity"); id != nil {
		b.shows = id.Bytes()
	}
	if l := st.Child(nsLogin, "login"); l != nil {
		b.host, b.follower = l.Attr("as") == asHost, l.Attr("as") == asFollower
		b.shows = l.Append(b.shows)
	}
	return b
}

// RefreshRights asks anew what an occupant of this node may do. Who may no longer be here is removed.
func (r *Room) RefreshRights(now time.Time, jid string) []Effect {
	o := r.roster.jids[jid]
	if o == nil || !o.local {
		return nil
	}
	rights := r.rights(jid)
	if !rights.Enter {
		return r.finish(r.remove(now, o, departure{cause: Kicked, reason: rights.Why}))
	}
	if !o.wear(rights) {
		return nil
	}
	effects := r.announce(r.settle(now, nil), o, "")
	return r.finish(append(effects, Updated{Occupant: r.public(o), Presence: r.stored(o.jid, o.nick, o.presence)}))
}
