// Package auditor is the part of a conference that turns the decisions of the main room and its lobby into entries of the
// audit trail. Of a breakout room it takes only the switching of captions, which sends audio elsewhere. It is an engine.
package auditor

import (
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/part"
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

// Config is shared by the rooms of a node.
type Config struct {
	Trail Trail
	// ReadTag returns the user of a [muc.Rights].Tag in a room, which is given by the local part of its JID.
	ReadTag func(tag, room string) audit.Party
}

// Parts is a [part.Factory].
func (cfg Config) Parts(r *part.Room) []part.Part { return []part.Part{&Auditor{Room: r, cfg: cfg}} }

// Auditor follows one room.
type Auditor struct {
	*part.Room
	part.Base
	cfg      Config
	operator audit.Party // whose intervention is being applied
}

var _ interface {
	part.LobbyObserver
	part.MUCExtension
} = (*Auditor)(nil)

func (a *Auditor) ConfigureMUC(config *muc.Config) { config.Audited = a.cfg.Trail.IsOn }

func (a *Auditor) HandleEffect(e muc.Effect) {
	if act, ok := e.(muc.Act); ok {
		a.record(act)
	}
}

// SetOperator attributes the following kicks and ends to an operator. The zero value ends that.
func (a *Auditor) SetOperator(operator audit.Party) { a.operator = operator }

func (a *Auditor) isOn() bool { return !a.IsBreakout && a.cfg.Trail.IsOn() }

func (a *Auditor) record(act muc.Act) {
	e := audit.Entry{Actor: audit.BySystem, Action: auditActions[act.Deed], Room: a.Main.JID, Detail: act.Detail}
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
		e.Actor = a.partyOf(act.Target)
		e.Detail = "link:" + act.Detail + ", given in the meeting"
		e.Target = audit.Party{Kind: audit.Recording, ID: act.Subject}
		e.Once = act.Subject + act.Detail
	case act.Deed == muc.ReplaceKey:
		e.Target = audit.Party{Kind: audit.StoredRoom, ID: act.Subject}
	case act.Subject != "":
		e.Target = audit.Party{Kind: audit.Recording, ID: act.Subject}
	case act.Target.Nick != "":
		e.Target = a.partyOf(act.Target)
	case act.Target.JID != "":
		e.Target = audit.Party{Kind: audit.JID, ID: act.Target.JID}
		if g, waits := a.Meeting.FindWaiting(act.Target.JID); waits {
			e.Target = a.partyOfGuest(g)
		}
	}
	if (act.Deed == muc.StopRecording || act.Deed == muc.StopStream) && act.Detail != "" {
		e.Outcome = audit.Failed
	}
	a.cfg.Trail.Post(e)
}

func (a *Auditor) Denied(e lobby.Denied) {
	if by, ok := a.MUC.OccupantByJID(e.By); ok && a.isOn() {
		a.cfg.Trail.Post(audit.Entry{Actor: a.partyOf(by), Action: audit.Deny, Target: a.partyOfGuest(e.Guest), Room: a.JID})
	}
}

func (a *Auditor) partyOf(o muc.Occupant) audit.Party {
	p := audit.Party{Kind: audit.Guest}
	if o.LoggedIn {
		p = audit.Party{Kind: audit.User}
	}
	if o.Tag != "" {
		name, _, _ := strings.Cut(a.Main.JID, "@")
		p = a.cfg.ReadTag(o.Tag, name)
	}
	p.Session = a.SessionID(o.JID, o.Joined)
	p.DisplayName = o.Name()
	return p
}

// partyOfGuest has no session to name, because that begins with the join.
func (a *Auditor) partyOfGuest(g room.Guest) audit.Party {
	bare, _, _ := strings.Cut(g.JID, "/")
	return audit.Party{Kind: audit.JID, ID: bare, DisplayName: g.Name}
}

// Identify returns who an occupant is, or the zero value while the trail is off.
func (a *Auditor) Identify(o muc.Occupant) audit.Party {
	if !a.isOn() {
		return audit.Party{}
	}
	return a.partyOf(o)
}
