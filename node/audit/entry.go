// Package audit is an entry of the audit trail: who did what to whom, and when. It is an engine; package trail keeps the entries.
//
// A part that acts takes a [Func] and calls it where the action takes effect, so that one node of the cluster records it. Where the actor is
// known only at an HTTP handler, it travels in the request's context ([WithActor]).
//
// The JSON of an [Entry] is a kept format. deploy/docs/operate/audit.md lists the actions.
package audit

import (
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Action says what was done, as subject.verb.
type Action string

// The actions.
const (
	Login       Action = "user.login"
	Logout      Action = "user.logout"
	RemoveUser  Action = "user.remove"
	ReadmitUser Action = "user.readmit"
	EnterRoom   Action = "meeting.enter" // recorded only if it is refused

	GrantRole  Action = "role.grant"
	RevokeRole Action = "role.revoke"
	Kick       Action = "participant.kick"
	Ban        Action = "participant.ban"
	Unban      Action = "participant.unban"
	Admit      Action = "lobby.admit"
	Deny       Action = "lobby.deny"
	EndMeeting Action = "meeting.end"

	AddAccount    Action = "account.add"
	RemoveAccount Action = "account.remove"
	SetPassword   Action = "account.password"
	SetGroups     Action = "account.groups"
	SetName       Action = "account.name"

	ApplySettings    Action = "settings.apply"
	RollBackSettings Action = "settings.rollback"
	ReloadSettings   Action = "settings.reload"

	CreateRoom  Action = "room.create"
	ChangeRoom  Action = "room.change"
	DeleteRoom  Action = "room.delete"
	ExpireRoom  Action = "room.expire"
	ReplaceKeys Action = "room.revoke"

	StartRecording    Action = "recording.start"
	PauseRecording    Action = "recording.pause"
	ResumeRecording   Action = "recording.resume"
	StopRecording     Action = "recording.stop"
	StoreRecording    Action = "recording.store"
	LinkRecording     Action = "recording.link"
	ChangeRecording   Action = "recording.change"
	PlayRecording     Action = "recording.play"
	DownloadRecording Action = "recording.download"
	DeleteRecording   Action = "recording.delete"
	ExpireRecording   Action = "recording.expire"

	StartStream    Action = "stream.start"
	StopStream     Action = "stream.stop"
	StartBroadcast Action = "broadcast.start"
	StopBroadcast  Action = "broadcast.stop"
	StartCaptions  Action = "captions.start"
	StopCaptions   Action = "captions.stop"

	Backup        Action = "node.backup"
	Drain         Action = "node.drain"
	ChangeSecrets Action = "node.secrets"
	ChangeCluster Action = "node.cluster"
	AcceptLoss    Action = "node.data-loss"
	AcceptClock   Action = "node.clock"

	TurnOn  Action = "audit.on"
	TurnOff Action = "audit.off"
	Gap     Action = "audit.gap"
)

// Actions returns all actions.
func Actions() []Action {
	return []Action{
		Login, Logout, RemoveUser, ReadmitUser, EnterRoom, GrantRole, RevokeRole, Kick, Ban, Unban, Admit, Deny, EndMeeting,
		AddAccount, RemoveAccount, SetPassword, SetGroups, SetName, ApplySettings, RollBackSettings, ReloadSettings,
		CreateRoom, ChangeRoom, DeleteRoom, ExpireRoom, ReplaceKeys,
		StartRecording, PauseRecording, ResumeRecording, StopRecording, StoreRecording, LinkRecording, ChangeRecording, PlayRecording,
		DownloadRecording, DeleteRecording, ExpireRecording, StartStream, StopStream, StartBroadcast, StopBroadcast, StartCaptions, StopCaptions,
		Backup, Drain, ChangeSecrets, ChangeCluster, AcceptLoss, AcceptClock, TurnOn, TurnOff, Gap,
	}
}

// Outcome says whether an action took effect.
type Outcome string

// The outcomes.
const (
	OK      Outcome = "ok"
	Refused Outcome = "refused"
	Failed  Outcome = "failed"
)

// Entry is one action. The trail fills in the time and the node, and takes an empty outcome for [OK].
type Entry struct {
	Time    time.Time `json:"time"`
	Node    string    `json:"node"`
	Actor   Party     `json:"actor"`
	Action  Action    `json:"action"`
	Target  Party     `json:"target,omitzero"`
	Room    string    `json:"room,omitempty"` // bare JID; an emitter may give only its local part
	Outcome Outcome   `json:"outcome"`
	Detail  string    `json:"detail,omitempty"` // for people; never a secret

	// Once names what many requests do together, such as playing a file. An entry is left out if the node has lately recorded one with this name.
	Once string `json:"-"`
	// Withdraws marks a change that takes a right away, where the action does not tell. It raises the entry's [Rank].
	Withdraws bool `json:"-"`
	// TurnsOn marks the change of settings that turns the trail on, which precedes that.
	TurnsOn bool `json:"-"`
}

// Func takes the entries of one action. Whether it waits for the disk is the choice of whoever supplies it.
type Func func(...Entry)

// Record calls f, which may be nil.
func (f Func) Record(entries ...Entry) {
	if f != nil && len(entries) > 0 {
		f(entries...)
	}
}

// The limits of texts, in bytes.
const (
	maxID     = 512
	maxName   = 128
	maxDetail = 1024
)

// Clean returns the entry with texts that are bounded, and safe to print on one line.
func (e Entry) Clean() Entry {
	e.Actor = e.Actor.clean()
	e.Target = e.Target.clean()
	e.Room = clean(e.Room, maxID)
	e.Detail = clean(e.Detail, maxDetail)
	return e
}

// clean spells what is not printable as Go does: control characters, bidi controls and other invisible ones.
func clean(text string, limit int) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case b.Len() >= limit:
			return b.String() + "…"
		case strconv.IsPrint(r) || r == utf8.RuneError:
			b.WriteRune(r)
		default:
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}
