package muc

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// Deed is the kind of an [Act].
type Deed int

// The deeds. The comments say what the Detail of each is, if it has one.
const (
	Promote Deed = iota // the new rank and the old
	Demote              // likewise
	Kick                // the reason
	Ban                 // the reason
	Unban
	Admit // Target has only a JID, which is bare
	End   // the reason
	StartRecording
	PauseRecording
	ResumeRecording
	StopRecording // the failure
	StartStream
	StopStream // the failure
	GiveLink   // its holder
	StartBroadcast
	StopBroadcast
	StartCaptions
	StopCaptions
	ReplaceKey // of a stored room: stream or viewer
)

// Act reports a decision that an audit trail records. One node emits it: the sequencer, or the node of an occupant
// whom it alone has judged.
type Act struct {
	Deed Deed
	// By is the zero value if nobody in the room has asked for it. Target has only a JID if it is not in the room.
	By, Target Occupant
	Subject    string // the ID of a recording or a stored room
	Detail     string
}

func (Act) effect() {}

// ranks orders what an occupant can be. Membership only passes the lobby, and is no rank.
var ranks = []string{roleVisitor, roleParticipant, roleModerator, affAdmin, affOwner}

func (p privileges) rank() string {
	if p.affiliation == affOwner || p.affiliation == affAdmin {
		return p.affiliation
	}
	if p.role == "" {
		return roleParticipant
	}
	return p.role
}

// acts emits [Act] while [Config].Audited says so.
type acts struct {
	cfg   *Config
	state *state
	out   *outbox
	roles *roles

	// requester is whose request is being applied, and named the bare JIDs whose roles it sets.
	requester *occupant
	named     []string
}

func (a *acts) isOn() bool { return a.cfg.Audited != nil && a.cfg.Audited() }

// onBehalfOf attributes the acts to o until the result is called.
func (a *acts) onBehalfOf(o *occupant) (done func()) {
	a.requester = o
	return func() {
		a.requester = nil
		a.named = nil
	}
}

// emit takes nil for by and target.
func (a *acts) emit(act Act, by, target *occupant) {
	if !a.isOn() {
		return
	}
	if by != nil {
		act.By = a.roles.snapshot(by)
	}
	if target != nil {
		act.Target = a.roles.snapshot(target)
	}
	a.out.emit(act)
}

// rankChanged takes the privileges that o had.
func (a *acts) rankChanged(o *occupant, before privileges) {
	if before == (privileges{}) || !a.isOn() || !a.roles.mayAssign() { // the zero value only forces an announcement
		return
	}
	by := a.requester
	if !slices.Contains(a.named, o.bare) {
		by = nil
	}
	if act, changed := rankChange(before, a.roles.privileges(o)); changed {
		a.emit(act, by, o)
	}
}

func rankChange(before, after privileges) (act Act, changed bool) {
	from, to := before.rank(), after.rank()
	act.Detail = to + ", was " + from
	if slices.Index(ranks, to) < slices.Index(ranks, from) {
		act.Deed = Demote
	}
	return act, from != to
}

// joined reports a local occupant who moderates from the start.
func (a *acts) joined(o *occupant) {
	if o.announced.role == roleModerator {
		a.emit(Act{Deed: Promote, Detail: o.announced.rank() + ", on joining"}, nil, o)
	}
}

// applying reports an item of a muc#admin request, before it is applied. The roles of occupants are left to rankChanged.
func (a *acts) applying(c adminItem) {
	a.named = append(a.named, c.bare)
	act, before := Act{Target: Occupant{JID: c.bare}, Detail: c.reason}, a.state.shownAffiliation(c.bare)
	switch {
	case c.role == roleNone:
		act.Deed = Kick
	case c.role != "", c.affiliation == before:
		return
	case c.affiliation == affOutcast:
		act.Deed = Ban
	case before == affOutcast:
		act.Deed = Unban
	case c.target != nil:
		return
	case c.affiliation == affMember && before == affNone:
		act.Deed = Admit
	default:
		change, changed := rankChange(privileges{affiliation: before}, privileges{affiliation: c.affiliation})
		if !changed {
			return
		}
		act.Deed = change.Deed
		act.Detail = change.Detail
	}
	a.emit(act, a.requester, c.target)
}

// committed reports what the writes of modules have changed.
func (a *acts) committed(before room.Values, stored *module.StoredRoom) {
	if !a.isOn() {
		return
	}
	after := a.state.values
	report := func(deed Deed, subject, detail string) {
		a.emit(Act{Deed: deed, Subject: subject, Detail: detail}, a.requester, nil)
	}
	if d := room.FieldDestroyed.Get(after); d.At > room.FieldDestroyed.Get(before).At {
		report(End, "", "")
		return
	}
	for _, mode := range recording.Modes {
		start, stop := StartRecording, StopRecording
		if mode == recording.Stream {
			start, stop = StartStream, StopStream
		}
		switch was, is := recording.Current(before, mode), recording.Current(after, mode); {
		case is.IsActive() && (!was.IsActive() || was.ID != is.ID):
			report(start, is.ID, "")
		case was.IsActive() && !is.IsActive():
			report(stop, was.ID, is.Failure)
		case mode == recording.Stream, recording.IsPaused(before) == recording.IsPaused(after):
		case recording.IsPaused(after):
			report(PauseRecording, is.ID, "")
		default:
			report(ResumeRecording, is.ID, "")
		}
	}
	switch was, is := webcast.Current(before).On, webcast.Current(after).On; {
	case is && !was:
		report(StartBroadcast, "", "")
	case was && !is:
		report(StopBroadcast, "", "")
	}
	switch was, is := captions.Current(before).On, captions.Current(after).On; {
	case is && !was:
		report(StartCaptions, "", "")
	case was && !is:
		report(StopCaptions, "", "")
	}
	if stored != nil { // a meeting that only follows its room has no later generation than that
		streamWas, viewerWas := webcast.KeyGenerations(before, stored.ID)
		stream, viewer := webcast.KeyGenerations(after, stored.ID)
		if stream > max(streamWas, stored.StreamKey.Generation) {
			report(ReplaceKey, stored.ID, "stream")
		}
		if viewer > max(viewerWas, stored.ViewerKey.Generation) {
			report(ReplaceKey, stored.ID, "viewer")
		}
	}
}
