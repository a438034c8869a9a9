package muc

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/questions"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Meeting is what an entrance knows of a meeting with regard to one applicant.
type Meeting struct {
	// Open says that the applicant would not be the one who opens it.
	Open   bool
	Banned bool
	// Veto asks the modules, such as the lobby and the password. It is nil where the answer grants nothing of the
	// meeting: in the conference request and at the lobby's door.
	Veto func() *module.Refusal
}

// Decide returns why an applicant may not enter a meeting, or nil. Every entrance asks it: the conference request, joins
// over all transports with or without a ticket, the lobby, encoders, callers and viewers.
func Decide(rights Rights, m Meeting) *module.Refusal {
	switch {
	case m.Banned:
		return &module.Refusal{Type: "auth", Condition: "forbidden"}
	case !rights.Enter:
		return &module.Refusal{Type: "cancel", Condition: "not-allowed", Text: rights.Why, Code: rights.Code, Detail: stanza.New(nsJitmeet, "authentication-required")}
	case !rights.Open && !m.Open:
		return module.NoHost()
	case m.Veto != nil:
		return m.Veto()
	}
	return nil
}

// Throttle limits the guesses of a password; see [module.Applicant].
type Throttle = func(right bool) (wait time.Duration)

// Admission gathers what [Decide] needs to know of a room, and answers for every entrance who may enter or stay. It
// admits and removes nobody.
type Admission struct {
	cfg     *Config
	state   *state
	roster  *roster
	roles   *roles
	logins  *logins
	modules *modules
}

// consider returns the occupant that a join would add, or why the join is refused. presence is sanitized.
func (a *Admission) consider(join request, presence []byte) (*occupant, *module.Refusal) {
	rights, x := a.logins.rights(join.from), join.Child(nsMUC, "x")
	o := &occupant{jid: strings.Clone(join.from), nick: strings.Clone(join.nick), toAttr: toAttribute(join.from), presence: presence, local: true}
	o.setPassword(childText(x, nsMUC, "password"))
	o.seat = rights.Seat
	o.check = checkOf(presence)
	o.applyClaim(join.claim, module.FieldPassword.Get(a.state.values))
	o.applyRights(rights)
	switch {
	case o.nick == FocusNick || !nickAllowed(o.jid, o.nick):
		return nil, refuse("modify", "not-acceptable", "the nick is the endpoint id")
	case a.cfg.isFocusJID(o.jid):
		return nil, refuse("cancel", "not-allowed", "the focus is here already")
	}
	refusal := Decide(rights, Meeting{
		// The holder of a ticket and an encoder that reconnects may enter a meeting that has no participant.
		Open:   a.IsOpen() || o.joined != 0 || a.cfg.isEncoder(o.jid) && a.roster.hasMedia(),
		Banned: a.state.isBanned(o) || a.isClaimRevoked(o, join.claim),
		Veto:   func() *module.Refusal { return a.vetoJoin(o, join) },
	})
	switch {
	case refusal != nil:
		return nil, refusal
	case a.roster.nicks[o.nick] != nil || a.roster.jids[o.jid] != nil || a.roster.isNameTaken(o, o.presence):
		return nil, refuse("cancel", "conflict", "")
	case a.isFullFor(o):
		return nil, a.overflow(o)
	}
	return o, nil
}

// isClaimRevoked reports whether o joins with the ticket of an occupant who was kicked.
func (a *Admission) isClaimRevoked(o *occupant, claim *Claim) bool {
	if o.joined == 0 {
		return false
	}
	_, out := a.state.expulsion(o)
	return out || a.state.kicks[claim.Nick].At >= o.joined
}

// vetoJoin asks all modules about a join.
func (a *Admission) vetoJoin(o *occupant, join request) *module.Refusal {
	applicant, x := a.applicant(o, join.claim != nil), join.Child(nsMUC, "x")
	// Only a guess is throttled, so that a neighbour's guesses do not keep a ticket's holder out.
	hasTicket := join.claim != nil && join.claim.Password == module.FieldPassword.Get(a.state.values)
	if a.cfg.Throttle != nil && !hasTicket && childText(x, nsMUC, "password") != "" {
		applicant.Throttle = a.cfg.Throttle(join.now, o.jid)
	}
	o.invited = questions.IsGranted(join.now, a.state.values, questions.GrantOf(x), o.user)
	if o.invited {
		o.setPassword(module.FieldPassword.Get(a.state.values))
		applicant.Affiliation = affMember
		applicant.Throttle = nil
	}
	if !a.isFullFor(o) { // a viewer has nothing to consent to
		applicant.Asks = func(namespace string) bool { return x.Child(namespace, "ask") != nil }
	}
	applicant.Ahead = a.countPlaces(a.roster.order)
	applicant.HasPlace = o.isReturning() && len(a.roster.bares[o.bare]) == 1
	return a.cfg.Modules.Veto(a.modules.room(), applicant)
}

// vetoStay asks the module that owns a field about an occupant who is in the room already.
func (a *Admission) vetoStay(o *occupant, key string) *module.Refusal {
	m := a.cfg.Modules.Owner(key)
	if m == nil || m.Admit == nil {
		return nil
	}
	position, _ := slices.BinarySearchFunc(a.roster.order, o, compareByJoin)
	applicant := a.applicant(o, false)
	if o.invited {
		applicant.Affiliation = affMember
	}
	applicant.Ahead = a.countPlaces(a.roster.order[:position])
	applicant.HasPlace = true
	return m.Admit(a.modules.room(), applicant)
}

func (a *Admission) applicant(o *occupant, showsTicket bool) module.Applicant {
	applicant := module.Applicant{Occupant: a.modules.occupant(o), Knows: o.knowsPassword, Asks: func(string) bool { return false }}
	// No password that was set in its absence locks an owner out. A host shows by its ticket that it was in this meeting.
	if applicant.Affiliation == affOwner && (o.joined != 0 || o.isReturning()) || o.host && showsTicket && o.joined != 0 {
		applicant.Knows = func(string) bool { return true }
	}
	// A guest who has left asks again: the next patient may be in the room by now.
	if applicant.Affiliation == affMember && o.joined == 0 && a.state.affiliation(bareJID(o.jid)) == affNone && !a.state.appointed(o) && len(a.roster.bares[o.bare]) == 0 {
		applicant.Affiliation = affNone
	}
	// A stream key is a moderator's invitation, and a caller has no way to give a password.
	if a.cfg.isEncoder(o.jid) || a.cfg.isCaller(o.jid) && applicant.Affiliation == affMember {
		applicant.Affiliation = affMember
		applicant.Knows = func(string) bool { return true }
	}
	return applicant
}

// countPlaces counts occupants, but not the second one on a seat: a client that returned with its ticket is shown twice
// until its previous session expires. Further ones count, so that a shared ticket does not lift the limit.
func (a *Admission) countPlaces(occupants []*occupant) int {
	n := len(occupants)
	for _, o := range occupants {
		if sharing := a.roster.bares[o.bare]; o.seat != "" && len(sharing) > 1 && sharing[1] == o {
			n--
		}
	}
	return n
}

// checkRights returns why an occupant whose login has changed may not stay, or nil.
func (a *Admission) checkRights(rights Rights) *module.Refusal {
	return Decide(rights, Meeting{Open: true, Banned: a.IsBanned(rights.User)})
}

// checkField returns the departure of an occupant who is banned, or whom the restriction in a field excludes.
func (a *Admission) checkField(o *occupant, key string) (departure, bool) {
	if a.state.isBanned(o) {
		return departure{cause: Banned}, true
	}
	return kickFor(a.vetoStay(o, key))
}

// checkAsLatecomer returns the departure of an occupant whom the room state would not admit now.
func (a *Admission) checkAsLatecomer(o *occupant) (departure, bool) {
	if d, out := a.state.expulsion(o); out {
		return d, true
	}
	if a.cfg.isEncoder(o.jid) && o.jid != EncoderJID(a.cfg.Domain, webcast.StreamKey(a.state.values), o.nick) {
		return departure{cause: Kicked}, true
	}
	applicant := a.applicant(o, false)
	applicant.Ahead = 1
	applicant.HasPlace = true
	return kickFor(a.cfg.Modules.Veto(a.modules.room(), applicant))
}

func kickFor(refusal *module.Refusal) (departure, bool) {
	if refusal == nil {
		return departure{}, false
	}
	return departure{cause: Kicked, reason: cmp.Or(refusal.Text, reasonLocked), code: refusal.Code}, true
}

func (a *Admission) checkEncryption(join *stanza.Element) *module.Refusal {
	return a.modules.room().CompareCheck(module.CheckOf(join), 0)
}

// RefuseStranger returns the error reply for a presence whose check value is not the meeting's, or nil. It is for the
// joins that need no new admission: to the room's lobby and its breakout rooms, and back from them.
func (a *Admission) RefuseStranger(join *stanza.Element) *stanza.Element {
	refusal := a.checkEncryption(join)
	if refusal == nil {
		return nil
	}
	return refusal.Reply(join)
}

// CheckJoin returns the error reply that a join without a ticket would get, or nil.
func (a *Admission) CheckJoin(now time.Time, from string, join *stanza.Element) []Effect {
	_, refusal := a.consider(request{Element: join, now: now, from: from, nick: resource(join.Attr("to"))}, serialize(sanitize(join)))
	return errorReply(from, join, refusal)
}

// AdmitViewer returns why a viewer with a secret may not watch the room's broadcast, or nil. throttle may be nil.
func (a *Admission) AdmitViewer(rights Rights, secret string, throttle Throttle) *module.Refusal {
	return Decide(rights, Meeting{
		Open: true, Banned: a.IsBanned(a.UserOf(rights)),
		Veto: func() *module.Refusal { return a.vetoViewer(rights, secret, throttle) },
	})
}

// MayOpen reports whether a client's login lets it begin a meeting, and whether it would own that meeting.
func (a *Admission) MayOpen(jid string) (open, own bool) {
	rights := a.logins.rights(jid)
	open = Decide(rights, Meeting{}) == nil
	return open, open && (rights.Host || !rights.Follower)
}

// IsOpen reports whether those may enter who may not open the room.
func (a *Admission) IsOpen() bool {
	return !a.roles.isVacant() || room.FieldIdle.Get(a.state.values) && a.roster.first(a.roles.isOwner) != nil
}

// HasLobby reports whether guests must wait to be admitted.
func (a *Admission) HasLobby() bool { return module.HasLobby(a.modules.room()) }

// Standing says what the room would do with a join of the full JID, as far as its affiliation decides.
func (a *Admission) Standing(jid string) (member, banned bool) {
	affiliation := a.state.affiliation(bareJID(jid))
	return affiliation == affMember || affiliation == affOwner, affiliation == affOutcast
}

// IsKnown reports whether the meeting knows a full JID as that of a member, an owner or an encoder.
func (a *Admission) IsKnown(jid string) bool {
	member, _ := a.Standing(jid)
	return member || a.cfg.isEncoder(jid)
}

// IsInvited reports whether a join is that of a known client, a service, or a viewer who is invited on stage.
func (a *Admission) IsInvited(now time.Time, jid string, join *stanza.Element) bool {
	grant := questions.GrantOf(join.Child(nsMUC, "x"))
	isOnStage := questions.IsGranted(now, a.state.values, grant, a.logins.rights(jid).User)
	return isOnStage || a.IsKnown(jid) || a.cfg.isService(jid)
}

// UserOf returns the name by which the meeting knows a login: [Rights].User, or one of its aliases.
func (a *Admission) UserOf(rights Rights) string { return a.logins.userOf(rights) }

// IsBanned reports whether a [Rights].User is banned from the meeting.
func (a *Admission) IsBanned(user string) bool { return module.IsBanned(a.state.values, user) }
