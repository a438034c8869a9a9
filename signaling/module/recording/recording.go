package recording

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Mode says where a recording goes. A room has at most one recording of each mode at a time.
type Mode string

// The modes, by their names in Jibri's protocol.
const (
	File   Mode = "file"
	Stream Mode = "stream"
)

// Modes lists all modes.
var Modes = [...]Mode{File, Stream}

// The statuses of a [Session], by their names in Jibri's protocol.
const (
	Pending = "pending"
	On      = "on"
	Off     = "off"
)

// The causes of a stream's failure.
const (
	CauseRefused     = "refused"
	CauseUnreachable = "unreachable"
)

// Session is the running recording of one mode, or the last one. The module starts and stops it; the sequencer's
// conference finds its nodes, and turns it on or fails it.
type Session struct {
	ID     string `json:"id"`
	Status string `json:"status"`
	// Nodes are the names of the nodes that record, separated by spaces.
	Nodes string `json:"nodes,omitempty"`
	// By is the nick of who started or stopped it, and Since when, in Unix milliseconds.
	By    string `json:"by,omitempty"`
	Since int64  `json:"since"`
	// Failure is Jibri's failure_reason, and Began says that there is something to play.
	Failure string `json:"failure,omitempty"`
	Began   bool   `json:"began,omitempty"`
	// StreamID is the destination of a stream. It is a secret that no client is told.
	StreamID string `json:"streamId,omitempty"`
	// Proven says that the stream's server has taken it. Interrupted is since when it does not, in Unix milliseconds.
	Proven      bool  `json:"proven,omitempty"`
	Interrupted int64 `json:"interrupted,omitempty"`
	// Cause is set if a stream has failed because of its server.
	Cause string `json:"cause,omitempty"`
	// ByRight says that it was started by the right of a login, without the moderator's role.
	ByRight bool `json:"byRight,omitempty"`
	// StandIn is the Person of the stand-in who started it.
	StandIn string `json:"standIn,omitempty"`
}

// IsActive reports whether the recording is pending or on.
func (r Session) IsActive() bool { return r.Status == Pending || r.Status == On }

// Ended returns the recording after its end.
func (r Session) Ended(now time.Time, by, failure string) Session {
	return Session{
		ID: r.ID, Status: Off, By: by, Since: now.UnixMilli(), Failure: failure, Began: r.Began, StandIn: r.StandIn,
	}
}

// Field holds the recording of each mode.
var Field = room.Field[Session]{Key: "recording/", Codec: module.JSONCodec[Session](), Combine: mergeRecordings}

// fieldRecordRule is when the operator's rule started a recording, in Unix milliseconds. Once stopped, that stays stopped.
var fieldRecordRule = room.Field[int64]{Key: "recordrule", Codec: module.JSONCodec[int64]()}

// mergeRecordings lets a stop win over the recording that it stopped, and any active recording over a failure: a node
// that was cut off fails because it finds no recorder.
func mergeRecordings(earlier, later Session) Session {
	rank := func(r, other Session) int {
		switch {
		case r.IsActive():
			return 1
		case r.ID == other.ID && r.Failure == "":
			return 2
		}
		return 0
	}
	if rank(earlier, later) > rank(later, earlier) {
		return earlier
	}
	return later
}

// Current returns the recording of a mode. One from before the meeting was ended for all does not count.
func Current(state room.Reader, mode Mode) Session {
	r := Field.Of(string(mode)).Get(state)
	if r.ID != "" && module.EndedSince(state, time.UnixMilli(r.Since)) {
		return Session{}
	}
	return r
}

const (
	// InputRecorder is what this node offers.
	InputRecorder module.Input[Recorder] = "recorder"
	// InputRight returns what the login of a local client says about recording, nil if nothing.
	InputRight module.Input[func(jid string, mode Mode) *bool] = "record-right"
	// InputLinkGiven is told that an occupant gets the link to a file.
	InputLinkGiven module.Input[func(id, holder string, to module.Occupant, expires time.Time)] = "link-given"
)

// Recorder is what a node offers its clients. The zero value offers nothing.
type Recorder struct {
	// Link returns a holder's link to a file. It is nil if the node has no store.
	Link func(now time.Time, id, holder string) Link
	// CheckStream returns why a destination is not allowed. It is nil if the node does not stream.
	CheckStream func(streamID string) error
}

// Offers reports whether the node is set up for a mode.
func (r Recorder) Offers(mode Mode) bool {
	switch mode {
	case File:
		return r.Link != nil
	case Stream:
		return r.CheckStream != nil
	}
	return false
}

// Link gives access to one file until it expires.
type Link struct {
	Token, URL string
	Expires    time.Time
}

// recordRuleDelay lets the nodes that have opened a room at the same moment find each other. Each would start a
// recording of its own.
const recordRuleDelay = time.Second

// Setting is the operator's rule.
var Setting = module.RoomsSetting("record", "rooms whose recording starts by itself")

// Module is Jitsi's recording and live streaming, as Jicofo and Jibri show them to clients (jibri.go).
var Module = module.Module{
	Meeting:        true, // a breakout room does not have it
	Fields:         []room.Rule{Field.Rule(), fieldRecordRule.Rule()},
	UpdatesTickets: true, // an outdated ticket would resume a recording that was stopped
	Settings:       []module.Setting{Setting},

	FocusRequest: NSJibri,
	Check:        CheckJibri,
	Handle:       HandleJibri,

	Presences: recordingPresences,
	Changed:   recordingChanged,
	Greet: func(r module.Room, to module.Occupant, g module.Greeting) []*stanza.Element {
		file := Current(r.State, File)
		hasLink := file.Began && InputRecorder.Get(r).Link != nil
		if hasLink && getsLink(r, to, file) && to.Place == "" {
			return []*stanza.Element{linkMessage(g.Now, r, file.ID, to)}
		}
		return nil
	},

	Admit: AskConsent,

	Next: func(r module.Room) time.Time {
		if r.IsEncrypted() && IsActive(r.State) { // it has merged with a meeting in clear
			return module.Immediately
		}
		if isRecordRuleDue(r) {
			for _, o := range r.Occupants() {
				if !o.ChatOnly {
					return o.Joined.Clock().Add(recordRuleDelay)
				}
			}
		}
		return time.Time{}
	},

	Tick: func(now time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		if r.IsEncrypted() {
			writes, _ := stopRecordings(now, r, module.Occupant{}, "")
			return writes, nil
		}
		writes := []room.Write{fieldRecordRule.Set(now.UnixMilli())}
		if !Current(r.State, File).IsActive() {
			writes = append(writes, Begin(now, r, File, module.Occupant{}, ""))
		}
		return writes, nil
	},
}

// IsActive reports whether a recording or a live stream is pending or on.
func IsActive(state room.Reader) bool {
	return Current(state, File).IsActive() || Current(state, Stream).IsActive()
}

func isRecordRuleDue(r module.Room) bool {
	if !r.IsListed(Setting) && !r.MustRecord() || r.IsEncrypted() {
		return false
	}
	applied := fieldRecordRule.Get(r.State)
	return applied == 0 || module.EndedSince(r.State, time.UnixMilli(applied))
}

// Begin returns the write of a new recording. Its ID sorts by time and does not reveal the room.
func Begin(now time.Time, r module.Room, mode Mode, by module.Occupant, streamID string) room.Write {
	field := Field.Of(string(mode))
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %s %s %d", r.JID, room.FieldMeeting.Get(r.State), mode, field.Get(r.State).ID, now.UnixNano()))
	id := fmt.Sprintf("%s-%x", now.UTC().Format("20060102T150405Z"), sum[:6])
	return field.Set(Session{
		ID: id, Status: Pending, By: by.Nick, Since: now.UnixMilli(), StreamID: streamID,
		ByRight: by.Nick != "" && !by.Moderator, StandIn: by.StandingIn(),
	})
}

// Forget returns the writes for a state that may be outdated: no recording goes on or is offered as a link, and
// the operator's rule applies anew.
func Forget(now time.Time, state room.Reader) (writes []room.Write) {
	for _, mode := range Modes {
		if r := Current(state, mode); r.ID != "" {
			r.Began = false
			writes = append(writes, Field.Of(string(mode)).Set(r.Ended(now, "", "error")))
		}
	}
	if fieldRecordRule.Get(state) != 0 {
		writes = append(writes, fieldRecordRule.Set(0))
	}
	return writes
}

// MayStart reports whether an occupant of this node may start a recording, and get its link.
func MayStart(r module.Room, o module.Occupant, mode Mode) bool {
	if rightOf := InputRight.Get(r); rightOf != nil {
		if right := rightOf(o.JID, mode); right != nil {
			return *right
		}
	}
	return o.Moderator
}

// getsLink leaves out a stand-in who has not started the file, unless its login lets it record without the role.
func getsLink(r module.Room, o module.Occupant, file Session) bool {
	o.Moderator = o.Moderator && (!o.StandIn || file.StandIn == o.Person)
	return MayStart(r, o, File)
}

// AskConsent refuses a join that wants to be asked first, if the room is recorded.
func AskConsent(r module.Room, a module.Applicant) *module.Refusal {
	if a.Asks == nil || !a.Asks(nsRecording) || a.Check != "" {
		return nil
	}
	file, stream := Current(r.State, File).IsActive() || isRecordRuleDue(r), Current(r.State, Stream).IsActive()
	broadcast := webcast.Current(r.State).On
	if !file && !stream && !broadcast {
		return nil
	}
	detail := stanza.New(nsRecording, "recorded", "file", strconv.FormatBool(file), "stream", strconv.FormatBool(stream))
	if broadcast {
		detail.Set("broadcast", "true")
	}
	return &module.Refusal{
		Type: "cancel", Condition: "not-acceptable", Text: "the meeting is being recorded", Detail: detail,
	}
}

// Permissions returns the names for [module.Room.Permissions] that say what an occupant may start.
func Permissions(r module.Room, o module.Occupant) (names []string) {
	if o.Check != "" {
		return nil
	}
	recorder := InputRecorder.Get(r)
	if recorder.Offers(File) && MayStart(r, o, File) {
		names = append(names, "recording")
	}
	if recorder.Offers(Stream) && MayStart(r, o, Stream) {
		names = append(names, "livestreaming")
	}
	return names
}

// NextFile returns the writes by which another meeting continues the recording in a new file.
func NextFile(now time.Time, r module.Room) []room.Write {
	begin := Begin(now, r, File, module.Occupant{}, "")
	if !IsPaused(r.State) {
		return []room.Write{begin}
	}
	return []room.Write{begin, FieldPause.Set(pause{ID: Field.Decode(begin.Value).ID, Paused: true})}
}
