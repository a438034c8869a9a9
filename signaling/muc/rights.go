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

// credentials is what the log-in of an occupant gives it. It travels in its presence, by elements that only nodes may say.
type credentials struct {
	host, follower bool
	seat           string // bare JID of its first occupancy, "" when it holds no ticket
	elements       []byte
}

const (
	// maxCredentialsBytes is how many bytes an identity and what stands beside it may add to a presence.
	maxCredentialsBytes = 4 << 10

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

// loginEnabled reports whether people log in.
func (r *Room) loginEnabled() bool {
	if r.cfg.Rights == nil {
		return false
	}
	_, login := r.cfg.Rights("")
	return login
}

// applyRights gives o the badge that fits its rights, and reports whether it is another than before.
func (o *occupant) applyRights(rights Rights) bool {
	b := credentials{host: rights.Host, follower: rights.Follower && !rights.Host, seat: o.seat}
	if rights.Identity != nil {
		if b.elements = rights.Identity.Bytes(); len(b.elements) > maxCredentialsBytes/2 {
			b.elements = nil
		}
	}
	switch {
	case b.host:
		b.elements = stanza.New(nsLogin, "login", "as", asHost).Append(b.elements)
	case b.follower:
		b.elements = stanza.New(nsLogin, "login", "as", asFollower).Append(b.elements)
	}
	b.elements = appendSeat(b.elements, b.seat)
	if slices.Equal(b.elements, o.elements) {
		return false
	}
	o.presence = append(slices.Clone(o.presence[:len(o.presence)-len(o.elements)]), b.elements...)
	o.credentials = b
	return true
}

// parseCredentials returns what another node says of its client's log-in. Where nobody logs in there is none: an older node would let clients say it themselves.
func (r *Room) parseCredentials(st *stanza.Element) (b credentials) {
	if !r.loginEnabled() {
		return b
	}
	if id := st.Child("*", "identity"); id != nil {
		b.elements = id.Bytes()
	}
	if l := st.Child(nsLogin, "login"); l != nil {
		b.host, b.follower = l.Attr("as") == asHost, l.Attr("as") == asFollower
		b.elements = l.Append(b.elements)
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
	if !o.applyRights(rights) {
		return nil
	}
	effects := r.announce(r.updateRoles(now, nil), o, "")
	return r.finish(append(effects, Updated{Occupant: r.export(o), Presence: r.parsePresence(o.jid, o.nick, o.presence)}))
}
