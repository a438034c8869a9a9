package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func (cfg *Config) isRetired(now time.Time, jid string) bool {
	return cfg.IsRetired != nil && cfg.IsRetired(now, localPart(jid))
}

// refuseRetired refuses a newcomer's join of the room or its lobby if the name is retired, and reports whether it has.
// A meeting that still runs under the name admits its hosts, and those whom a moderator has admitted or invited.
func (a *access) refuseRetired(now time.Time, jid string, join *stanza.Element) bool {
	_, isPresent := a.MUC.OccupantByJID(jid)
	if isPresent || a.IsBreakout || !a.cfg.isRetired(now, a.JID) {
		return false
	}
	if granted, _ := a.loginRights(jid); !granted.Enter { // the rules refuse it, and tell nothing about the name
		return false
	}
	rights, _ := a.rights(jid)
	isHost := rights.Host && a.stored.exists()
	if a.MUC.HasMedia() && (isHost || a.MUC.Admission().IsInvited(now, jid, join)) {
		return false
	}
	refusal := module.Refusal{
		Type: "cancel", Condition: "not-allowed", Text: "this link is no longer valid", Code: errcode.LinkRetired,
	}
	a.roster.session(jid).Send(refusal.Reply(join).Bytes())
	return true
}
