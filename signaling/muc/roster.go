package muc

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// The roles and affiliations of XEP-0045 that this package uses.
const (
	roleNone        = "none"
	roleVisitor     = "visitor"
	roleParticipant = "participant"
	roleModerator   = "moderator"

	affNone    = "none"
	affOwner   = "owner"
	affAdmin   = "admin"
	affMember  = "member"
	affOutcast = "outcast"
)

// FocusNick is the nick of the focus in every room.
const FocusNick = "focus"

// Occupant is a snapshot of one occupant.
type Occupant struct {
	Nick              string
	ID                string // see [module.Occupant].ID
	JID               string // real full JID
	Role, Affiliation string
	Joined            room.Time
	// Local says that this node serves the occupant.
	Local bool
	// ChatOnly says that it has no media.
	ChatOnly bool
	// LoggedIn says that it has a login, of which Tag is the [Rights].Tag.
	LoggedIn bool
	Tag      string
	// Place is the id of the breakout room that it is in, [module.InTransit], or "" if it is in this room.
	Place string
	// Presence holds the children that others see. It must not be changed.
	Presence []byte
}

// Moderator reports whether the occupant has the moderator role.
func (o Occupant) Moderator() bool { return o.Role == roleModerator }

// Name returns the occupant's display name.
func (o Occupant) Name() string { return displayName(o.Presence) }

// RaisedHand reports whether the occupant's hand is up.
func (o Occupant) RaisedHand() bool { return hasRaisedHand(o.Presence) }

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
	doubts    doubts

	// Local occupants only.
	toAttr       []byte             // ` to="<jid>"`, ready to be spliced in
	password     *[sha256.Size]byte // hash of the password that it joined with
	wantsHistory bool               // it joined here and asked for history, so it also gets entries that arrive later
	hasPages     bool               // it has asked for pages of the history
	invited      bool               // it joined by an invitation on stage, which the sequencer may not have redeemed yet
	transitSince time.Time          // when it left its last room, while it is in transit
	listed       listed

	// Remote occupants only. moveDeadline is when one that moved away must have appeared at its new node.
	moveDeadline time.Time
}

// isAway reports whether o is in a breakout room or in transit. The occupants of this room do not see it then.
func (o *occupant) isAway() bool { return o.place != "" }

// isLocal and isRemote say which node serves o. Both are false for nil.
func (o *occupant) isLocal() bool  { return o != nil && o.local }
func (o *occupant) isRemote() bool { return o != nil && !o.local }

// knowsPassword reports whether o gave the password when it joined. That is unknown, and so false, for an occupant who
// moved in from another node.
func (o *occupant) knowsPassword(password string) bool {
	sum := sha256.Sum256([]byte(password))
	return o.password != nil && subtle.ConstantTimeCompare(sum[:], o.password[:]) == 1
}

// setPassword records the hash of a password that o knows.
func (o *occupant) setPassword(password string) {
	if password != "" {
		sum := sha256.Sum256([]byte(password))
		o.password = &sum
	}
}

// maxDeparted is how many former occupants a node remembers, for a ban that comes after they have left.
const maxDeparted = 256

// roster indexes the occupants by nick, by JID and in join order, which is the same at every node.
type roster struct {
	nicks map[string]*occupant
	jids  map[string]*occupant
	bares map[string][]*occupant
	order []*occupant
	local []*occupant // in join order

	// hidden holds the remote occupants that local clients must not see: those kicked or banned but not yet gone, and
	// those with the nick or JID of a local occupant.
	hidden   map[string]*occupant
	movers   []*occupant // see pendingMoves
	departed []module.Occupant
	created  time.Time
	version  uint64 // counts the changes of occupants, names, hands, roles and places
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
	r.order = without(r.order, o)
	r.local = without(r.local, o)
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

// visible returns the occupant with the nick, or nil if there is none or it is away.
func (r *roster) visible(nick string) *occupant {
	if o := r.nicks[nick]; o != nil && !o.isAway() {
		return o
	}
	return nil
}

func (r *roster) visibleNicks() []string {
	all := make([]string, 0, len(r.order))
	for _, o := range r.order {
		if !o.isAway() {
			all = append(all, o.nick)
		}
	}
	return all
}

// find returns the first occupant with the full or bare JID, or nil.
func (r *roster) find(jid string) *occupant {
	if o := r.jids[jid]; o != nil || jid == "" {
		return o
	}
	return r.first(func(o *occupant) bool { return o.bare == bareJID(jid) || bareJID(o.jid) == bareJID(jid) })
}

func (r *roster) hasLocal() bool { return len(r.local) > 0 }

func (r *roster) hasMedia() bool {
	return r.first(func(o *occupant) bool { return !o.chatOnly }) != nil
}

// isNameTaken reports whether o takes part only in the chat and the presence names it like another occupant. Its client
// uses names as nicks, which are unique (XEP-0045 7.2.8). Other occupants may share a name.
func (r *roster) isNameTaken(o *occupant, presence []byte) bool {
	if !o.chatOnly {
		return false
	}
	name := displayName(presence)
	return r.first(func(other *occupant) bool {
		return other != o && other.place != module.InTransit && strings.EqualFold(strings.TrimSpace(displayName(other.presence)), name)
	}) != nil
}

func (r *roster) noteDeparture(o *occupant) {
	if o.user != "" || o.host || o.isReturning() {
		r.departed = append(r.departed[max(0, len(r.departed)-maxDeparted+1):], module.Occupant{JID: o.jid, Person: o.bare, User: o.user, Host: o.host})
	}
}

// markMoved turns o into a remote occupant. Its pending IQs stay, because it answers them from its new node.
func (r *roster) markMoved(o *occupant, deadline time.Time) {
	r.remove(o)
	o.local = false
	o.toAttr = nil
	o.password = nil
	o.moveDeadline = deadline
	r.add(o)
	r.movers = append(r.movers, o)
}

// pendingMoves returns the occupants who moved to another node and have not appeared there yet.
func (r *roster) pendingMoves() []*occupant {
	r.movers = slices.DeleteFunc(r.movers, func(o *occupant) bool { return r.nicks[o.nick] != o || o.moveDeadline.IsZero() })
	return r.movers
}

func (r *roster) nextMoveDeadline() (next time.Time) {
	for _, o := range r.pendingMoves() {
		next = earlier(next, o.moveDeadline)
	}
	return next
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

func isFullJID(jid string) bool {
	return len(jid) <= maxJID && bareJID(jid) != "" && resource(jid) != ""
}

func bareJID(jid string) string {
	bare, _, _ := strings.Cut(jid, "/")
	return bare
}

func resource(jid string) string {
	_, res, _ := strings.Cut(jid, "/")
	return res
}
