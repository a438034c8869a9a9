package module

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsJibri     = "http://jitsi.org/protocol/jibri"
	nsRecording = "urn:atoll:recording"
	nsClient    = "jabber:client"

	maxStreamID = 1024 // bytes
)

// HiddenDomain returns the domain of the occupants that Jitsi's clients take for recorders and do not show.
func HiddenDomain(domain string) string { return "recorder." + domain }

// jibriRequest is the IQ by which a client starts, pauses, resumes or stops a recording. A stop without a mode ends all.
type jibriRequest struct {
	start         bool
	pause, resume bool
	mode          RecordingMode
	streamID      string
}

func parseJibri(st *stanza.Element) (jibriRequest, *Refusal) {
	e := st.Child(nsJibri, "*")
	q := jibriRequest{start: e.Attr("action") == "start", mode: RecordingMode(e.Attr("recording_mode")), streamID: e.Attr("streamid")}
	q.pause, q.resume = e.Attr("action") == "pause", e.Attr("action") == "resume"
	switch {
	case e.Local != "jibri" || !q.start && !q.pause && !q.resume && e.Attr("action") != "stop":
		return q, badRequest("want the action start, pause, resume or stop")
	case (q.pause || q.resume) && q.mode != File:
		return q, badRequest("only the recording_mode file can be paused")
	case q.mode != File && q.mode != Stream && (q.start || q.mode != ""):
		return q, badRequest("want the recording_mode file or stream")
	case q.start && (q.mode == Stream) != (q.streamID != ""):
		return q, badRequest("a stream needs a streamid, and a file has none")
	case len(q.streamID) > maxStreamID:
		return q, OverLimit("a streamid has at most %d bytes", maxStreamID).Because(errcode.StreamAddressInvalid)
	}
	return q, nil
}

// checkJibri applies what only the sender's node knows: its login, and the operator's settings.
func checkJibri(r Room, req *Request) *Refusal {
	q, refusal := parseJibri(req.Stanza)
	switch {
	case refusal != nil:
		return refusal
	case (q.start || q.pause || q.resume) && !MayRecord(r, req.From, q.mode), !q.start && !mayStop(r, req.From, q.mode):
		return notAllowed("you may not record this meeting").Because(errcode.RecordingNotAllowed)
	case !q.start:
		return nil
	case !InputRecorder.Get(r).Offers(q.mode):
		return &Refusal{Type: "cancel", Condition: "service-unavailable", Text: "the server is not set up for that", Code: errcode.RecordingNotOffered}
	case q.mode == Stream:
		if err := InputRecorder.Get(r).CheckStream(q.streamID); err != nil {
			return notAllowed(err.Error()).Because(errcode.Of(err))
		}
	}
	return nil
}

// mayStop wants the right to everything that the stop would end.
func mayStop(r Room, from Occupant, only RecordingMode) bool {
	may := func(mode RecordingMode) bool { return from.Moderator || MayRecord(r, from, mode) }
	if only != "" {
		return may(only)
	}
	forbidden := func(mode RecordingMode) bool { return CurrentRecording(r.State, mode).IsActive() && !may(mode) }
	return slices.ContainsFunc(RecordingModes[:], may) && !slices.ContainsFunc(RecordingModes[:], forbidden)
}

func handleJibri(r Room, req *Request) ([]room.Write, *Refusal) {
	q, refusal := parseJibri(req.Stanza)
	switch {
	case refusal != nil:
		return nil, refusal
	case q.pause, q.resume:
		return handlePause(req.Now, r, req.From, q.pause)
	case !q.start:
		return handleStop(req.Now, r, req.From, q.mode)
	case CurrentRecording(r.State, q.mode).IsActive():
		return nil, &Refusal{Type: "cancel", Condition: "unexpected-request", Text: "it is running already", Code: errcode.RecordingRunning}
	}
	if refusal := refuseEncrypted(r); refusal != nil {
		return nil, refusal
	}
	w := beginRecording(req.Now, r, q.mode, req.From, q.streamID)
	req.Result = stanza.New(nsJibri, "jibri", "session_id", FieldRecording.Decode(w.Value).ID)
	return []room.Write{w}, nil
}

func handleStop(now time.Time, r Room, from Occupant, mode RecordingMode) ([]room.Write, *Refusal) {
	if mode != Stream && r.MustRecord() {
		if mode == File || !CurrentRecording(r.State, Stream).IsActive() && !CurrentBroadcast(r.State).On {
			return nil, notAllowed("this meeting must be recorded").Because(errcode.MustBeRecorded)
		}
		mode = Stream
	}
	writes, refusal := stopRecordings(now, r, from, mode)
	if refusal != nil && mode != File && from.Moderator && CurrentBroadcast(r.State).On { // the live stream that it was shown
		return stopBroadcast(r.State, from.Nick), nil
	}
	return writes, refusal
}

func stopRecordings(now time.Time, r Room, from Occupant, only RecordingMode) (writes []room.Write, _ *Refusal) {
	for _, mode := range RecordingModes {
		if current := CurrentRecording(r.State, mode); current.IsActive() && (only == "" || only == mode) {
			writes = append(writes, FieldRecording.Of(string(mode)).Set(current.Ended(now, from.Nick, "")))
		}
	}
	if len(writes) == 0 {
		return nil, notFound("nothing is being recorded").Because(errcode.RecordingNotRunning)
	}
	return writes, nil
}

// recordingPresences shows a joiner the active recordings. A client that has moved may also have missed an end.
func recordingPresences(r Room, g Greeting) (all []Presence) {
	for _, mode := range RecordingModes {
		if current := CurrentRecording(r.State, mode); current.IsActive() || current.ID != "" && g.Occasion == Resumed {
			all = append(all, statusPresences(r, mode, current)...)
			if mode == File && current.Status == RecordingOn {
				status := all[len(all)-1].Children[0] // the focus's
				status.Set("elapsed", strconv.Itoa(int(elapsed(g.Now, r.State, current).Seconds())))
			}
		}
	}
	return all
}

func recordingChanged(r Room, before room.Values, _ []string) (notices []Notice) {
	for _, mode := range RecordingModes {
		old, current := CurrentRecording(before, mode), CurrentRecording(r.State, mode)
		if old.ID == current.ID && old.Status == current.Status {
			if (old.Interrupted == 0) != (current.Interrupted == 0) {
				all := statusPresences(r, mode, current)
				notices = append(notices, Notice{Presence: &all[len(all)-1]}) // the focus's
			}
			continue
		}
		var presences []Presence
		if old.IsActive() && old.ID != current.ID { // a partition has healed
			presences = statusPresences(r, mode, old.Ended(time.Time{}, "", ""))
		}
		if current.ID != "" {
			presences = append(presences, statusPresences(r, mode, current)...)
		}
		for i := range presences {
			notices = append(notices, Notice{Presence: &presences[i]})
		}
		if mode == File && current.Began && InputRecorder.Get(r).Link != nil {
			notices = append(notices, Notice{
				To:       func(o Occupant) bool { return getsLink(r, o, current) },
				Personal: func(o Occupant) *stanza.Element { return linkMessage(time.UnixMilli(current.Since), r, current.ID, o) },
			})
		}
	}
	return notices
}

func statusPresences(r Room, mode RecordingMode, rec Recording) []Presence {
	return showPause(r, rec, jibriPresences(r, "recorder-"+string(mode), mode, rec))
}

// jibriPresences returns the hidden occupant and the focus's status. lib-jitsi-meet needs both: it leaves the status
// pending only when that occupant joins, and on only when it leaves. Its codec list makes clients send VP8.
func jibriPresences(r Room, nick string, mode RecordingMode, rec Recording) []Presence {
	status := stanza.New(nsJibri, "jibri-recording-status",
		"status", rec.Status, "session_id", rec.ID, "recording_mode", string(mode), "failure_reason", rec.Failure, "cause", rec.Cause)
	if rec.Interrupted != 0 {
		status.Set("interrupted", "true")
	}
	if rec.By != "" {
		status.Set("initiator", r.OccupantJID(rec.By))
	}
	focus := Presence{Children: []*stanza.Element{status}}
	hidden := Presence{Nick: nick, JID: "recorder@" + HiddenDomain(r.Names.Domain) + "/" + nick, Children: []*stanza.Element{
		stanza.New(nsClient, "session_id").WithText(rec.ID),
		stanza.New(nsClient, "mode").WithText(string(mode)),
		stanza.New(nsClient, "jitsi_participant_codecList").WithText("vp8"),
		stanza.New(nsClient, "jitsi_participant_codecType").WithText("vp8"), // lib-jitsi-meet reads no list of an occupant without sources
	}}
	switch {
	case rec.Status == RecordingOn:
		return []Presence{hidden, focus}
	case rec.Began:
		return []Presence{{Nick: hidden.Nick, JID: hidden.JID, Gone: true}, focus}
	}
	return []Presence{focus}
}

// linkMessage returns an occupant's link in the form that Jitsi Meet shows in its chat.
func linkMessage(now time.Time, r Room, id string, to Occupant) *stanza.Element {
	holder := linkHolder(r, cmp.Or(to.StandingIn(), to.User, to.Person))
	link := InputRecorder.Get(r).Link(now, id, holder)
	if report := InputLinkGiven.Get(r); report != nil {
		report(id, holder, to.Nick)
	}
	return jsonMessage("system_chat_message", object{
		"displayName": "Recording", "message": link.URL,
		"recording": object{"id": id, "token": link.Token, "expires": link.Expires.Unix()},
	})
}

// linkHolder names the links that somebody gets in this meeting until their next removal.
func linkHolder(r Room, name string) string {
	meeting, ended := room.FieldMeeting.Get(r.State), room.FieldDestroyed.Get(r.State).At
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d %s %d", r.JID, meeting, ended, name, lastRemoval(r.State, name).At))
	return hex.EncodeToString(sum[:8])
}
