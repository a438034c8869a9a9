package muc

import (
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// callerHost is the label below the domain at which telephone callers have their JIDs. No client can bind a JID there.
const callerHost = "caller."

// CallerJID returns the full JID of one call. user stands for the caller's number in the room, and is "" if that is withheld. A number can be
// forged, so an admission holds for the call alone, and only a ban holds for the user.
func CallerJID(domain, nick, user string) string {
	return nick + "-" + user + "@" + callerHost + domain + "/" + nick
}

// IsCaller reports whether a JID is that of a caller.
func IsCaller(domain, jid string) bool { return isAt(jid, callerHost, domain) }

func (c *Config) isCaller(jid string) bool { return IsCaller(c.Domain, jid) }

func callerUser(jid string) string {
	local, _, _ := strings.Cut(jid, "@")
	_, user, _ := strings.Cut(local, "-")
	return user
}

// callerRights returns what is left for a caller of a guest's rights. A moderator's admission replaces a login.
func (l *logins) callerRights(jid string, guest Rights) Rights {
	isAdmitted := l.state.affiliation(bareJID(jid)) == affMember
	return Rights{Enter: guest.Enter || isAdmitted, Follower: true, User: callerUser(jid), Why: guest.Why, Code: guest.Code}
}

// CallerVerdict is what a room makes of a caller.
type CallerVerdict int

// The verdicts.
const (
	CallerMayEnter  CallerVerdict = iota
	CallerMustKnock               // the room has a lobby or a password, or wants a login
	CallerIsEarly                 // the meeting has no participant
	CallerIsBanned
	CallerLacksKey // the meeting is encrypted end to end
	CallerFindsNoPlace
)

// JudgeCallers says whether any caller may be in the meeting.
func (a *Admission) JudgeCallers() CallerVerdict {
	switch {
	case a.roles.isVacant():
		return CallerIsEarly
	case a.modules.room().NeedsKey():
		return CallerLacksKey
	}
	return CallerMayEnter
}

// JudgeCaller says what would become of one caller's join, if [Admission.JudgeCallers] allows it.
func (a *Admission) JudgeCaller(now time.Time, jid string, join *stanza.Element) CallerVerdict {
	_, refusal := a.consider(request{Element: join, now: now, from: jid, nick: resource(join.Attr("to"))}, serialize(sanitize(join)))
	switch {
	case refusal == nil:
		return CallerMayEnter
	case refusal.Condition == "forbidden":
		return CallerIsBanned
	case module.YieldsToAdmission(refusal):
		return CallerMustKnock
	}
	return CallerFindsNoPlace
}

// SetCallersWait says whether callers wait in the lobby at any node. Moderators are led to the lobby meanwhile, even if it is off.
func (a *Admission) SetCallersWait(wait bool) []Effect {
	if wait == module.CallersWait.Get(a.modules.base) {
		return nil
	}
	module.CallersWait.Set(a.modules.base, wait)
	if !a.HasLobby() {
		a.modules.announceConfigChange()
	}
	return a.modules.out.take()
}
