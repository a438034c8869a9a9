package recording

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
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	NSJibri     = "http://jitsi.org/protocol/jibri"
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
	mode          Mode
	streamID      string
}

func (q jibriRequest) isStop() bool { return !q.start && !q.pause && !q.resume }

func parseJibri(st *stanza.Element) (jibriRequest, *module.Refusal) {
	e := st.Child(NSJibri, "*")
	action := e.Attr("action")
	q := jibriRequest{
		start: action == "start", pause: action == "pause", resume: action == "resume",
		mode: Mode(e.Attr("recording_mode")), streamID: e.Attr("streamid"),
	}
	needsMode := q.start || q.mode != ""
	switch {
	case e.Local != "jibri" || q.isStop() && action != "stop":
		return q, module.BadRequest("want the action start, pause, resume or stop")
	case (q.pause || q.resume) && q.mode != File:
		return q, module.BadRequest("only the recording_mode file can be paused")
	case q.mode != File && q.mode != Stream && needsMode:
		return q, module.BadRequest("want the recording_mode file or stream")
	case q.start && (q.mode == Stream) != (q.streamID != ""):
		return q, module.BadRequest("a stream needs a streamid, and a file has none")
	case len(q.streamID) > maxStreamID:
		return q, module.OverLimit("a streamid has at most %d bytes", maxStreamID).Because(errcode.StreamAddressInvalid)
	}
	return q, nil
}

// CheckJibri applies what only the sender's node knows: its login, and the operator's settings.
func CheckJibri(r module.Room, req *module.Request) *module.Refusal {
	q, refusal := parseJibri(req.Stanza)
	switch {
	case refusal != nil:
		return refusal
	case !q.isStop() && !MayStart(r, req.From, q.mode), !q.start && !mayStop(r, req.From, q.mode):
		return module.NotAllowed("you may not record this meeting").Because(errcode.RecordingNotAllowed)
	case !q.start:
		return nil
	case !InputRecorder.Get(r).Offers(q.mode):
		return &module.Refusal{
			Type: "cancel", Condition: "service-unavailable",
			Text: "the server is not set up for that", Code: errcode.RecordingNotOffered,
		}
	case q.mode == Stream:
		if err := InputRecorder.Get(r).CheckStream(q.streamID); err != nil {
			return module.NotAllowed(err.Error()).Because(errcode.Of(err))
		}
	}
	return nil
}

// mayStop wants the right to everything that the stop would end.
func mayStop(r module.Room, from module.Occupant, only Mode) bool {
	may := func(mode Mode) bool { return from.Moderator || MayStart(r, from, mode) }
	if only != "" {
		return may(only)
	}
	forbidden := func(mode Mode) bool { return Current(r.State, mode).IsActive() && !may(mode) }
	return slices.ContainsFunc(Modes[:], may) && !slices.ContainsFunc(Modes[:], forbidden)
}

// HandleJibri applies a request that has passed [CheckJibri].
func HandleJibri(r module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
	q, refusal := parseJibri(req.Stanza)
	switch {
	case refusal != nil:
		return nil, refusal
	case q.pause, q.resume:
		return handlePause(req.Now, r, req.From, q.pause)
	case !q.start:
		return handleStop(req.Now, r, req.From, q.mode)
	case Current(r.State, q.mode).IsActive():
		return nil, &module.Refusal{
			Type: "cancel", Condition: "unexpected-request",
			Text: "it is running already", Code: errcode.RecordingRunning,
		}
	}
	if refusal := module.RefuseEncrypted(r); refusal != nil {
		return nil, refusal
	}
	w := Begin(req.Now, r, q.mode, req.From, q.streamID)
	req.Result = stanza.New(NSJibri, "jibri", "session_id", Field.Decode(w.Value).ID)
	return []room.Write{w}, nil
}

func handleStop(now time.Time, r module.Room, from module.Occupant, mode Mode) ([]room.Write, *module.Refusal) {
	if mode != Stream && r.MustRecord() {
		if mode == File || !Current(r.State, Stream).IsActive() && !webcast.Current(r.State).On {
			return nil, module.NotAllowed("this meeting must be recorded").Because(errcode.MustBeRecorded)
		}
		mode = Stream
	}
	writes, refusal := stopRecordings(now, r, from, mode)
	meansBroadcast := mode != File && webcast.Current(r.State).On // the live stream that it was shown
	if refusal != nil && meansBroadcast && from.Moderator {
		return webcast.Stop(r.State, from.Nick), nil
	}
	return writes, refusal
}

func stopRecordings(now time.Time, r module.Room, from module.Occupant, only Mode) (writes []room.Write, _ *module.Refusal) {
	for _, mode := range Modes {
		if current := Current(r.State, mode); current.IsActive() && (only == "" || only == mode) {
			writes = append(writes, Field.Of(string(mode)).Set(current.Ended(now, from.Nick, "")))
		}
	}
	if len(writes) == 0 {
		return nil, module.NotFound("nothing is being recorded").Because(errcode.RecordingNotRunning)
	}
	return writes, nil
}

// recordingPresences shows a joiner the active recordings. A client that has moved may also have missed an end.
func recordingPresences(r module.Room, g module.Greeting) (all []module.Presence) {
	for _, mode := range Modes {
		if current := Current(r.State, mode); current.IsActive() || current.ID != "" && g.Occasion == module.Resumed {
			all = append(all, statusPresences(r, mode, current)...)
			if mode == File && current.Status == On {
				status := all[len(all)-1].Children[0] // the focus's
				status.Set("elapsed", strconv.Itoa(int(elapsed(g.Now, r.State, current).Seconds())))
			}
		}
	}
	return all
}

func recordingChanged(r module.Room, before room.Values, _ []string) (notices []module.Notice) {
	for _, mode := range Modes {
		old, current := Current(before, mode), Current(r.State, mode)
		if old.ID == current.ID && old.Status == current.Status {
			if (old.Interrupted == 0) != (current.Interrupted == 0) {
				all := statusPresences(r, mode, current)
				notices = append(notices, module.Notice{Presence: &all[len(all)-1]}) // the focus's
			}
			continue
		}
		var presences []module.Presence
		if old.IsActive() && old.ID != current.ID { // a partition has healed
			presences = statusPresences(r, mode, old.Ended(time.Time{}, "", ""))
		}
		if current.ID != "" {
			presences = append(presences, statusPresences(r, mode, current)...)
		}
		for i := range presences {
			notices = append(notices, module.Notice{Presence: &presences[i]})
		}
		if mode == File && current.Began && InputRecorder.Get(r).Link != nil {
			notices = append(notices, module.Notice{
				To: func(o module.Occupant) bool { return getsLink(r, o, current) },
				Personal: func(o module.Occupant) *stanza.Element {
					return linkMessage(time.UnixMilli(current.Since), r, current.ID, o)
				},
			})
		}
	}
	return notices
}

func statusPresences(r module.Room, mode Mode, rec Session) []module.Presence {
	return showPause(r, rec, jibriPresences(r, "recorder-"+string(mode), mode, rec))
}

// jibriPresences returns the hidden occupant and the focus's status. lib-jitsi-meet needs both: it leaves the status
// pending only when that occupant joins, and on only when it leaves. Its codec list makes clients send VP8.
func jibriPresences(r module.Room, nick string, mode Mode, rec Session) []module.Presence {
	status := stanza.New(NSJibri, "jibri-recording-status",
		"status", rec.Status, "session_id", rec.ID, "recording_mode", string(mode), "failure_reason", rec.Failure, "cause", rec.Cause)
	if rec.Interrupted != 0 {
		status.Set("interrupted", "true")
	}
	if rec.By != "" {
		status.Set("initiator", r.OccupantJID(rec.By))
	}
	focus := module.Presence{Children: []*stanza.Element{status}}
	jid := "recorder@" + HiddenDomain(r.Names.Domain) + "/" + nick
	hidden := module.Presence{Nick: nick, JID: jid, Children: []*stanza.Element{
		stanza.New(nsClient, "session_id").WithText(rec.ID),
		stanza.New(nsClient, "mode").WithText(string(mode)),
		stanza.New(nsClient, "jitsi_participant_codecList").WithText("vp8"),
		stanza.New(nsClient, "jitsi_participant_codecType").WithText("vp8"), // lib-jitsi-meet reads no list of an occupant without sources
	}}
	switch {
	case rec.Status == On:
		return []module.Presence{hidden, focus}
	case rec.Began:
		return []module.Presence{{Nick: hidden.Nick, JID: hidden.JID, Gone: true}, focus}
	}
	return []module.Presence{focus}
}

// linkMessage returns an occupant's link in the form that Jitsi Meet shows in its chat.
func linkMessage(now time.Time, r module.Room, id string, to module.Occupant) *stanza.Element {
	holder := LinkHolder(r, cmp.Or(to.StandingIn(), to.User, to.Person))
	link := InputRecorder.Get(r).Link(now, id, holder)
	if report := InputLinkGiven.Get(r); report != nil {
		report(id, holder, to, link.Expires)
	}
	return module.JSONMessage("system_chat_message", module.Object{
		"displayName": "Recording", "message": link.URL,
		"recording": module.Object{"id": id, "token": link.Token, "expires": link.Expires.Unix()},
	})
}

// LinkHolder names the links that somebody gets in this meeting until their next removal.
func LinkHolder(r module.Room, name string) string {
	meeting, ended := room.FieldMeeting.Get(r.State), room.FieldDestroyed.Get(r.State).At
	removed := module.LastRemoval(r.State, name).At
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d %s %d", r.JID, meeting, ended, name, removed))
	return hex.EncodeToString(sum[:8])
}
