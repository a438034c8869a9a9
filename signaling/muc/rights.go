package muc

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Rights are what a client's login allows it to do in the room.
type Rights struct {
	Open  bool // may join an empty room
	Enter bool // may join a room that has occupants
	Host  bool // is an owner
	// ByToken says that a token makes it a host of a stored room, so that it needs no host link.
	ByToken bool
	// Follower says that the client never becomes the founder or a stand-in.
	Follower bool
	// ChatOnly says that the client has no media. It is a follower too, so that a bot does not keep the role from people.
	ChatOnly bool
	// Record and Stream say whether the client may start a recording, and a live stream. Nil leaves it to the role:
	// moderators may. They differ only for a token, which has a feature for each.
	Record, Stream *bool
	// NoTelephone says that the room takes no callers, whom a moderator could otherwise admit.
	NoTelephone bool
	// Why is the human-readable reason when the client may not join.
	Why  string
	Code errcode.Code
	// Identity is the identity that others see, in the format of Jitsi's mod_presence_identity, or nil.
	Identity *stanza.Element
	// User stands for the login in this room, and reveals nothing of it. It is "" for a guest.
	User string
	// Tag says who the user is, to nodes alone. It may be "".
	Tag string
	// Aliases are what User is under the cluster's other secrets. A meeting that began before a rotation may know the login by one of them.
	Aliases []string
	// FormerUser is what User is in an earlier release, if that differs. Only a ban of it counts.
	FormerUser string
	// Seat is the client's seat in the main room, which identifies its person in a breakout room too.
	Seat string
}

// credentials are what an occupant's login and ticket give it. They travel in its presence, in elements that only nodes
// may add.
type credentials struct {
	host, follower bool
	byToken        bool
	chatOnly       bool
	loggedIn       bool   // its presence has an identity
	seat           string // bare JID of its first occupancy, "" when it holds no ticket
	place          string // see [Occupant].Place
	user           string // see [Rights].User
	tag            string // see [Rights].Tag
	elements       []byte
}

const (
	// maxCredentialsBytes is how much the identity and login elements may add to a presence.
	maxCredentialsBytes = 4 << 10

	asHost     = "host"
	asFollower = "follower"
	byToken    = "token"

	// chatOnlyElement marks the presence of an occupant without media.
	chatOnlyElement = "chat-only"
)

// logins looks up the rights of local clients.
type logins struct {
	cfg    *Config
	state  *state
	roster *roster
}

func (l *logins) rights(jid string) Rights {
	if l.cfg.isEncoder(jid) {
		return Rights{Enter: true, Follower: true}
	}
	rights := Rights{Open: true, Enter: true}
	if l.cfg.Rights != nil {
		rights, _ = l.cfg.Rights(jid)
	}
	if l.cfg.isCaller(jid) {
		return l.callerRights(jid, rights)
	}
	if l.cfg.isService(jid) {
		return Rights{Enter: rights.Enter, Follower: true, Why: rights.Why, Code: rights.Code}
	}
	rights.User = l.userOf(rights)
	return rights
}

func (l *logins) userOf(rights Rights) string {
	if rights.FormerUser != "" && module.IsBanned(l.state.values, rights.FormerUser) {
		return rights.FormerUser
	}
	if len(rights.Aliases) == 0 {
		return rights.User
	}
	names := append([]string{rights.User}, rights.Aliases...)
	isBanned := func(user string) bool { return module.IsBanned(l.state.values, user) }
	wasRemoved := func(user string) bool { return module.WasRemoved(l.state.values, user) }
	isPresent := func(user string) bool { return l.roster.first(func(o *occupant) bool { return o.user == user }) != nil }
	for _, known := range []func(string) bool{isBanned, wasRemoved, isPresent} {
		if i := slices.IndexFunc(names, known); i >= 0 {
			return names[i]
		}
	}
	return rights.User
}

func (l *logins) recordRight(jid string, mode recording.Mode) *bool {
	if mode == recording.Stream {
		return l.rights(jid).Stream
	}
	return l.rights(jid).Record
}

func (c *credentials) setChatOnly(chatOnly bool) {
	if chatOnly {
		c.chatOnly = true
		c.follower = !c.host
		c.elements = stanza.New(nsLogin, chatOnlyElement).Append(c.elements)
	}
}

// applyRights sets the credentials of o from its rights, and reports whether they changed.
func (o *occupant) applyRights(rights Rights) bool {
	b := credentials{host: rights.Host, follower: (rights.Follower || rights.ChatOnly) && !rights.Host, seat: o.seat, place: o.place}
	if rights.Identity != nil {
		b.elements = rights.Identity.Bytes()
		b.loggedIn = true
		if len(b.elements) > maxCredentialsBytes/2 {
			b.elements = stanza.New(nsClient, "identity").Bytes()
		}
	}
	b.user = cmp.Or(rights.User, o.user) // logging out does not dodge a ban
	b.tag = rights.Tag
	switch {
	case b.host && rights.ByToken:
		b.byToken = true
		login := stanza.New(nsLogin, "login", "as", asHost, "by", byToken, "user", b.user, "tag", b.tag)
		b.elements = login.Append(b.elements)
	case b.host:
		b.elements = stanza.New(nsLogin, "login", "as", asHost, "user", b.user, "tag", b.tag).Append(b.elements)
	case b.follower:
		b.elements = stanza.New(nsLogin, "login", "as", asFollower, "user", b.user, "tag", b.tag).Append(b.elements)
	case b.user != "", b.tag != "":
		b.elements = stanza.New(nsLogin, "login", "user", b.user, "tag", b.tag).Append(b.elements)
	}
	b.setChatOnly(rights.ChatOnly)
	b.elements = appendSeat(b.elements, b.seat)
	if slices.Equal(b.elements, o.elements) {
		return false
	}
	o.presence = append(slices.Clone(o.presence[:len(o.presence)-len(o.elements)]), b.elements...)
	o.credentials = b
	return true
}

// parseCredentials returns the login credentials that another node added to a presence. It returns none when login is
// disabled.
func parseCredentials(cfg *Config, st *stanza.Element) (b credentials) {
	if cfg.Rights == nil {
		return b
	}
	if _, login := cfg.Rights(""); !login {
		return b
	}
	if id := st.Child("*", "identity"); id != nil {
		b.elements = id.Bytes()
		b.loggedIn = true
	}
	if l := st.Child(nsLogin, "login"); l != nil {
		b.host = l.Attr("as") == asHost
		b.byToken = l.Attr("by") == byToken
		b.follower = l.Attr("as") == asFollower
		b.user = strings.Clone(l.Attr("user"))
		b.tag = strings.Clone(l.Attr("tag"))
		b.elements = l.Append(b.elements)
	}
	return b
}

// RefreshRights queries a local occupant's rights again, and removes the occupant if it may no longer be in the room.
func (r *Room) RefreshRights(now time.Time, jid string) []Effect {
	o := r.roster.jids[jid]
	if !o.isLocal() {
		return nil
	}
	rights := r.logins.rights(jid)
	if refusal := r.admission.checkRights(rights); refusal != nil {
		r.occupancy.remove(now, o, r.occupancy.turnOut(o, departure{cause: Kicked, reason: refusal.Text, code: refusal.Code}))
		return r.finish()
	}
	if !o.applyRights(rights) {
		return nil
	}
	r.attendance.enter(now, o)
	r.announcer.updateRoles(now)
	r.announceRights(o)
	return r.finish()
}

func (r *Room) announceRights(o *occupant) {
	r.announcer.announce(o, "")
	r.out.emit(Updated{Occupant: r.roles.snapshot(o), Presence: parsePresence(&r.cfg, o.jid, o.nick, o.presence)})
}

// encoderHost is the label below the domain at which encoders have their JIDs. No client can bind a JID there.
const encoderHost = "encoder."

// EncoderJID returns the full JID of an encoder. Those with one stream key share a bare JID, so a ban holds for the key.
func EncoderJID(domain, streamKey, nick string) string {
	sum := sha256.Sum256([]byte("encoder " + streamKey))
	return hex.EncodeToString(sum[:8]) + "@" + encoderHost + domain + "/" + nick
}

// IsEncoder reports whether a JID is that of an encoder.
func (r *Room) IsEncoder(jid string) bool { return r.cfg.isEncoder(jid) }

func (c *Config) isEncoder(jid string) bool { return isAt(jid, encoderHost, c.Domain) }

func isAt(jid, label, domain string) bool {
	_, host, _ := strings.Cut(bareJID(jid), "@")
	rest, ok := strings.CutPrefix(host, label)
	return ok && rest == domain
}
