package muc

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// The roles and affiliations of XEP-0045 that this package uses.
const (
	roleNone        = "none"
	roleParticipant = "participant"
	roleModerator   = "moderator"

	affNone    = "none"
	affOwner   = "owner"
	affMember  = "member"
	affOutcast = "outcast"
)

// FocusNick is the nick of the focus in every room.
const FocusNick = "focus"

// Occupant is a snapshot of one occupant.
type Occupant struct {
	Nick              string
	JID               string // real full JID
	Role, Affiliation string
	Joined            room.Time
	// Local says that this node serves the occupant.
	Local bool
	// ChatOnly says that it has no media.
	ChatOnly bool
	// Place is the id of the breakout room that it is in, [module.InTransit], or "" if it is in this room.
	Place string
	// Presence holds the children that others see. It must not be changed.
	Presence []byte
}

// Moderator reports whether the occupant has the moderator role.
func (o Occupant) Moderator() bool { return o.Role == roleModerator }

// Name returns the occupant's display name.
func (o Occupant) Name() string { return displayName(o.Presence) }

// occupant is one entry of the roster.
type occupant struct {
	nick     string
	jid      string
	bare     string // its key in the room state; see person
	joined   room.Time
	presence []byte // children that others see, without the muc#user element
	check    string // the check value in presence
	credentials
	announced privileges
	local     bool
	cached    cachedPresence

	// Local occupants only.
	toAttr       []byte             // ` to="<jid>"`, ready to be spliced in
	password     *[sha256.Size]byte // hash of the password that it joined with
	wantsHistory bool               // it joined here and asked for history, so it also gets entries that arrive later
	transitSince time.Time          // when it left its last room, while it is in transit
	summary      summaryState

	// Remote occupants only. moveDeadline is when one that moved away must have appeared at its new node.
	moveDeadline time.Time
	// passed are the restrictions that this node checked for an older one; see [Room.Enforce].
	passed []string
}

// roster indexes the occupants by nick, by JID and in join order, which is the same at every node.
type roster struct {
	nicks map[string]*occupant
	jids  map[string]*occupant
	bares map[string][]*occupant
	order []*occupant
	local []*occupant // in join order
}

func newRoster() roster {
	return roster{nicks: make(map[string]*occupant), jids: make(map[string]*occupant), bares: make(map[string][]*occupant)}
}

func (r *roster) add(o *occupant) {
	r.order = insert(r.order, o)
	if o.local {
		r.local = insert(r.local, o)
	}
	r.nicks[o.nick], r.jids[o.jid] = o, o
	r.bares[o.bare] = insert(r.bares[o.bare], o)
}

func (r *roster) remove(o *occupant) {
	delete(r.nicks, o.nick)
	delete(r.jids, o.jid)
	r.order, r.local = without(r.order, o), without(r.local, o)
	if rest := without(r.bares[o.bare], o); len(rest) > 0 {
		r.bares[o.bare] = rest
	} else {
		delete(r.bares, o.bare)
	}
}

// first returns the earliest occupant who matches, or nil.
func (r *roster) first(matches func(*occupant) bool) *occupant {
	if i := slices.IndexFunc(r.order, matches); i >= 0 {
		return r.order[i]
	}
	return nil
}

func insert(all []*occupant, o *occupant) []*occupant {
	at, _ := slices.BinarySearchFunc(all, o, compareByJoin)
	return slices.Insert(all, at, o)
}

func without(all []*occupant, o *occupant) []*occupant {
	if at, found := slices.BinarySearchFunc(all, o, compareByJoin); found {
		return slices.Delete(all, at, at+1)
	}
	return all
}

func compareByJoin(a, b *occupant) int {
	return cmp.Or(cmp.Compare(a.joined, b.joined), cmp.Compare(a.nick, b.nick))
}

// nickAllowed reports whether a client with the JID may use the nick.
func nickAllowed(jid, nick string) bool {
	if _, err := room.ParseEndpointID(nick); err != nil {
		return false
	}
	node, _, _ := strings.Cut(bareJID(jid), "@")
	if len(node) > 8 && node[8] == '-' {
		if _, err := room.ParseEndpointID(node[:8]); err == nil {
			return nick == node[:8]
		}
	}
	return true
}

func bareJID(jid string) string {
	bare, _, _ := strings.Cut(jid, "/")
	return bare
}

func resource(jid string) string {
	_, res, _ := strings.Cut(jid, "/")
	return res
}
