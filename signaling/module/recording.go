package module

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// RecordingMode says where a recording goes. A room has at most one recording of each mode at a time.
type RecordingMode string

// The modes, by their names in Jibri's protocol.
const (
	File   RecordingMode = "file"
	Stream RecordingMode = "stream"
)

// RecordingModes lists all modes.
var RecordingModes = [...]RecordingMode{File, Stream}

// The statuses of a [Recording], by their names in Jibri's protocol.
const (
	RecordingPending = "pending"
	RecordingOn      = "on"
	RecordingOff     = "off"
)

// The causes of a stream's failure.
const (
	CauseRefused     = "refused"
	CauseUnreachable = "unreachable"
)

// Recording is the running recording of one mode, or the last one. The module starts and stops it; the sequencer's
// conference finds its nodes, and turns it on or fails it.
type Recording struct {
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
func (r Recording) IsActive() bool { return r.Status == RecordingPending || r.Status == RecordingOn }

// Ended returns the recording after its end.
func (r Recording) Ended(now time.Time, by, failure string) Recording {
	return Recording{ID: r.ID, Status: RecordingOff, By: by, Since: now.UnixMilli(), Failure: failure, Began: r.Began, StandIn: r.StandIn}
}

// FieldRecording holds the recording of each mode.
var FieldRecording = room.Field[Recording]{Key: "recording/", Codec: jsonCodec[Recording](), Combine: mergeRecordings}

// fieldRecordRule is when the operator's rule started a recording, in Unix milliseconds. Once stopped, that stays stopped.
var fieldRecordRule = room.Field[int64]{Key: "recordrule", Codec: jsonCodec[int64]()}

// mergeRecordings lets a stop win over the recording that it stopped, and any active recording over a failure: a node
// that was cut off fails because it finds no recorder.
func mergeRecordings(earlier, later Recording) Recording {
	rank := func(r, other Recording) int {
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

// CurrentRecording returns the recording of a mode. One from before the meeting was ended for all does not count.
func CurrentRecording(state room.Reader, mode RecordingMode) Recording {
	r := FieldRecording.Of(string(mode)).Get(state)
	if r.ID != "" && endedSince(state, time.UnixMilli(r.Since)) {
		return Recording{}
	}
	return r
}

const (
	// InputRecorder is what this node offers.
	InputRecorder Input[Recorder] = "recorder"
	// InputRight returns what the login of a local client says about recording, nil if nothing.
	InputRight Input[func(jid string, mode RecordingMode) *bool] = "record-right"
	// InputLinkGiven is told that an occupant gets the link to a file.
	InputLinkGiven Input[func(id, holder, nick string)] = "link-given"
)

// Recorder is what a node offers its clients. The zero value offers nothing.
type Recorder struct {
	// Link returns a holder's link to a file. It is nil if the node has no store.
	Link func(now time.Time, id, holder string) RecordingLink
	// CheckStream returns why a destination is not allowed. It is nil if the node does not stream.
	CheckStream func(streamID string) error
}

// Offers reports whether the node is set up for a mode.
func (r Recorder) Offers(mode RecordingMode) bool {
	return mode == File && r.Link != nil || mode == Stream && r.CheckStream != nil
}

// RecordingLink gives access to one file until it expires.
type RecordingLink struct {
	Token, URL string
	Expires    time.Time
}

// recordRuleDelay lets the nodes that have opened a room at the same moment find each other. Each would start a
// recording of its own.
const recordRuleDelay = time.Second

// SettingRecord is the operator's rule.
var SettingRecord = roomsSetting("record", "rooms whose recording starts by itself")

// recording is Jitsi's recording and live streaming, as Jicofo and Jibri show them to clients (jibri.go).
var recording = Module{
	Meeting:        true, // a breakout room does not have it
	Fields:         []room.Rule{FieldRecording.Rule(), fieldRecordRule.Rule()},
	UpdatesTickets: true, // an outdated ticket would resume a recording that was stopped
	Settings:       []Setting{SettingRecord},

	FocusRequest: nsJibri,
	Check:        checkJibri,
	Handle:       handleJibri,

	Presences: recordingPresences,
	Changed:   recordingChanged,
	Greet: func(r Room, to Occupant, g Greeting) []*stanza.Element {
		if file := CurrentRecording(r.State, File); file.Began && InputRecorder.Get(r).Link != nil && getsLink(r, to, file) && to.Place == "" {
			return []*stanza.Element{linkMessage(g.Now, r, file.ID, to)}
		}
		return nil
	},

	Admit: askConsent,

	Next: func(r Room) time.Time {
		if r.IsEncrypted() && isRecorded(r.State) { // it has merged with a meeting in clear
			return Immediately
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

	Tick: func(now time.Time, r Room) ([]room.Write, []Expulsion) {
		if r.IsEncrypted() {
			writes, _ := stopRecordings(now, r, Occupant{}, "")
			return writes, nil
		}
		writes := []room.Write{fieldRecordRule.Set(now.UnixMilli())}
		if !CurrentRecording(r.State, File).IsActive() {
			writes = append(writes, beginRecording(now, r, File, Occupant{}, ""))
		}
		return writes, nil
	},
}

func isRecorded(state room.Reader) bool {
	return CurrentRecording(state, File).IsActive() || CurrentRecording(state, Stream).IsActive()
}

func isRecordRuleDue(r Room) bool {
	if !r.IsListed(SettingRecord) && !r.MustRecord() || r.IsEncrypted() {
		return false
	}
	applied := fieldRecordRule.Get(r.State)
	return applied == 0 || endedSince(r.State, time.UnixMilli(applied))
}

// beginRecording returns the write of a new recording. Its ID sorts by time and does not reveal the room.
func beginRecording(now time.Time, r Room, mode RecordingMode, by Occupant, streamID string) room.Write {
	field := FieldRecording.Of(string(mode))
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %s %s %d", r.JID, room.FieldMeeting.Get(r.State), mode, field.Get(r.State).ID, now.UnixNano()))
	id := fmt.Sprintf("%s-%x", now.UTC().Format("20060102T150405Z"), sum[:6])
	return field.Set(Recording{
		ID: id, Status: RecordingPending, By: by.Nick, Since: now.UnixMilli(), StreamID: streamID, ByRight: by.Nick != "" && !by.Moderator, StandIn: by.StandingIn(),
	})
}

// forgetRecordings returns the writes for a state that may be outdated: no recording goes on or is offered as a link, and
// the operator's rule applies anew.
func forgetRecordings(now time.Time, state room.Reader) (writes []room.Write) {
	for _, mode := range RecordingModes {
		if r := CurrentRecording(state, mode); r.ID != "" {
			r.Began = false
			writes = append(writes, FieldRecording.Of(string(mode)).Set(r.Ended(now, "", "error")))
		}
	}
	if fieldRecordRule.Get(state) != 0 {
		writes = append(writes, fieldRecordRule.Set(0))
	}
	return writes
}

// MayRecord reports whether an occupant of this node may start a recording, and get its link.
func MayRecord(r Room, o Occupant, mode RecordingMode) bool {
	if rightOf := InputRight.Get(r); rightOf != nil {
		if right := rightOf(o.JID, mode); right != nil {
			return *right
		}
	}
	return o.Moderator
}

// getsLink leaves out a stand-in who has not started the file, unless its login lets it record without the role.
func getsLink(r Room, o Occupant, file Recording) bool {
	o.Moderator = o.Moderator && (!o.StandIn || file.StandIn == o.Person)
	return MayRecord(r, o, File)
}

// askConsent refuses a join that wants to be asked first, if the room is recorded.
func askConsent(r Room, a Applicant) *Refusal {
	if a.Asks == nil || !a.Asks(nsRecording) || a.Check != "" {
		return nil
	}
	file, stream := CurrentRecording(r.State, File).IsActive() || isRecordRuleDue(r), CurrentRecording(r.State, Stream).IsActive()
	broadcast := CurrentBroadcast(r.State).On
	if !file && !stream && !broadcast {
		return nil
	}
	detail := stanza.New(nsRecording, "recorded", "file", strconv.FormatBool(file), "stream", strconv.FormatBool(stream))
	if broadcast {
		detail.Set("broadcast", "true")
	}
	return &Refusal{Type: "cancel", Condition: "not-acceptable", Text: "the meeting is being recorded", Detail: detail}
}

// RecordingPermissions returns the names for [Room.Permissions] that say what an occupant may start.
func RecordingPermissions(r Room, o Occupant) (names []string) {
	if o.Check != "" {
		return nil
	}
	recorder := InputRecorder.Get(r)
	if recorder.Offers(File) && MayRecord(r, o, File) {
		names = append(names, "recording")
	}
	if recorder.Offers(Stream) && MayRecord(r, o, Stream) {
		names = append(names, "livestreaming")
	}
	return names
}

// nextFile returns the writes by which another meeting continues the recording in a new file.
func nextFile(now time.Time, r Room) []room.Write {
	begin := beginRecording(now, r, File, Occupant{}, "")
	if !IsPaused(r.State) {
		return []room.Write{begin}
	}
	return []room.Write{begin, fieldPause.Set(pause{ID: FieldRecording.Decode(begin.Value).ID, Paused: true})}
}
