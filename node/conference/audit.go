package conference

import (
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/signaling/lobby"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// Trail is the node's audit trail. It must be safe for concurrent use, and never block.
type Trail interface {
	IsOn() bool
	Post(...audit.Entry)
}

var auditActions = map[muc.Deed]audit.Action{
	muc.Promote: audit.GrantRole, muc.Demote: audit.RevokeRole, muc.Kick: audit.Kick, muc.Ban: audit.Ban, muc.Unban: audit.Unban,
	muc.Admit: audit.Admit, muc.End: audit.EndMeeting, muc.ReplaceKey: audit.ReplaceKeys,
	muc.StartRecording: audit.StartRecording, muc.PauseRecording: audit.PauseRecording, muc.ResumeRecording: audit.ResumeRecording,
	muc.StopRecording: audit.StopRecording, muc.GiveLink: audit.LinkRecording,
	muc.StartStream: audit.StartStream, muc.StopStream: audit.StopStream, muc.StartBroadcast: audit.StartBroadcast, muc.StopBroadcast: audit.StopBroadcast,
	muc.StartCaptions: audit.StartCaptions, muc.StopCaptions: audit.StopCaptions,
}

// auditor turns the decisions of the main room and its lobby into entries of the audit trail. Of a breakout room it takes
// only the switching of captions, which sends audio elsewhere.
type auditor struct {
	*core
	// operator is whose intervention is being applied.
	operator audit.Party
	session  func(muc.Occupant) string
}

func (a *auditor) hasTrail() bool { return a.cfg.Trail != nil && a.cfg.Trail.IsOn() }

func (a *auditor) isOn() bool { return !a.IsBreakout && a.hasTrail() }

// record takes the lobby for those whom an act names by their JIDs.
func (a *auditor) record(act muc.Act, waiting *lobby.Lobby) {
	e := audit.Entry{Actor: audit.BySystem, Action: auditActions[act.Deed], Room: a.main.JID, Detail: act.Detail}
	if a.IsBreakout {
		if act.By.Nick == "" || act.Deed != muc.StartCaptions && act.Deed != muc.StopCaptions {
			return
		}
		e.Detail = "in a breakout room"
	}
	switch {
	case act.By.Nick != "":
		e.Actor = a.partyOf(act.By)
	case a.operator.Kind != "" && (act.Deed == muc.Kick || act.Deed == muc.End):
		e.Actor = a.operator
	}
	switch {
	case act.Deed == muc.GiveLink:
		e.Actor, e.Detail = a.partyOf(act.Target), "link:"+act.Detail+", given in the meeting"
		e.Target, e.Once = audit.Party{Kind: audit.Recording, ID: act.Subject}, act.Subject+act.Detail
	case act.Deed == muc.ReplaceKey:
		e.Target = audit.Party{Kind: audit.StoredRoom, ID: act.Subject}
	case act.Subject != "":
		e.Target = audit.Party{Kind: audit.Recording, ID: act.Subject}
	case act.Target.Nick != "":
		e.Target = a.partyOf(act.Target)
	case act.Target.JID != "":
		e.Target = audit.Party{Kind: audit.JID, ID: act.Target.JID}
		if g, waits := waiting.Find(act.Target.JID); waits {
			e.Target = a.partyOfGuest(g)
		}
	}
	if (act.Deed == muc.StopRecording || act.Deed == muc.StopStream) && act.Detail != "" {
		e.Outcome = audit.Failed
	}
	a.cfg.Trail.Post(e)
}

func (a *auditor) denied(e lobby.Denied) {
	if by, ok := a.MUC.OccupantByJID(e.By); ok && a.isOn() {
		a.cfg.Trail.Post(audit.Entry{Actor: a.partyOf(by), Action: audit.Deny, Target: a.partyOfGuest(e.Guest), Room: a.JID})
	}
}

func (a *auditor) partyOf(o muc.Occupant) audit.Party {
	p := audit.Party{Kind: audit.Guest}
	if o.LoggedIn {
		p = audit.Party{Kind: audit.User}
	}
	if o.Tag != "" && a.cfg.ReadTag != nil {
		p = a.cfg.ReadTag(o.Tag, localPart(a.main.JID))
	}
	p.Session, p.DisplayName = a.session(o), o.Name()
	return p
}

// partyOfGuest has no session to name, because that begins with the join.
func (a *auditor) partyOfGuest(g room.Guest) audit.Party {
	bare, _, _ := strings.Cut(g.JID, "/")
	return audit.Party{Kind: audit.JID, ID: bare, DisplayName: g.Name}
}

// identify returns the zero value while the trail is off.
func (a *auditor) identify(o muc.Occupant) audit.Party {
	if !a.isOn() {
		return audit.Party{}
	}
	return a.partyOf(o)
}
