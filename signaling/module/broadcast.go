package module

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// NSBroadcast is the namespace of a moderator's requests about the broadcast and the keys.
const NSBroadcast = "urn:atoll:broadcast"

const broadcastIdentity = "broadcast"

// Broadcast is the running broadcast of a meeting, or the last one.
type Broadcast struct {
	On bool `json:"on,omitempty"`
	// Since is when it began, in Unix milliseconds, which also identifies it.
	Since int64 `json:"since"`
	// By is the nick of who switched it last.
	By string `json:"by,omitempty"`
}

// FieldBroadcast says whether viewers may watch. Of concurrent writes, switching off wins.
var FieldBroadcast = room.Field[Broadcast]{
	Key: "audience", Codec: jsonCodec[Broadcast](),
	Rank: func(b Broadcast) int {
		if b.On {
			return 0
		}
		return 1
	},
}

// CurrentBroadcast returns the broadcast. One from before the meeting was ended for all does not count.
func CurrentBroadcast(state room.Reader) Broadcast {
	b := FieldBroadcast.Get(state)
	if b.Since != 0 && endedSince(state, time.UnixMilli(b.Since)) {
		return Broadcast{}
	}
	return b
}

// The reasons why a viewer is refused.
var (
	ErrNoBroadcast = errors.New("the meeting is not being broadcast")
	ErrViewerKey   = errors.New("the broadcast needs the viewer key or the room's password")
)

// VetoViewer asks the locks about a viewer who presents a secret, which may be empty. The viewer key is a moderator's
// invitation; any other secret is a stranger's guess of the password.
func (l *List) VetoViewer(r Room, secret string, throttle func(right bool) time.Duration) *Refusal {
	if matches(ViewerKey(r.State), secret) {
		return nil
	}
	a := Applicant{Occupant: Occupant{Affiliation: "none", Follower: true}, Ahead: 1, Knows: func(password string) bool { return matches(password, secret) }}
	if secret != "" {
		a.Throttle = throttle
	}
	return l.veto(r, a, true)
}

// broadcasts lets moderators open the meeting to viewers (WHEP), and gives them the keys for viewers and encoders (WHIP).
var broadcasts = Module{
	Meeting:        true, // only the main room is broadcast
	Fields:         []room.Rule{FieldBroadcast.Rule(), fieldStreamKey.Rule(), fieldViewerKey.Rule()},
	UpdatesTickets: true, // an outdated ticket would bring back a broadcast or a replaced key
	Address:        "broadcast", Identity: broadcastIdentity,

	Check: func(r Room, req *Request) *Refusal {
		if req.From.Moderator && broadcastAction(req.Stanza) == "start" && !r.MayRecord(req.From, Stream) {
			return notAllowed("your login does not allow live streaming").because(errcode.RecordingNotAllowed)
		}
		return nil
	},
	Handle:  handleBroadcast,
	Changed: broadcastChanged,

	Presences: func(r Room, g Greeting) []Presence {
		if b := CurrentBroadcast(r.State); b.On || b.Since != 0 && g.Occasion == Resumed {
			return broadcastPresences(r, b)
		}
		return nil
	},
	Greet: func(r Room, to Occupant, g Greeting) []*stanza.Element {
		b := CurrentBroadcast(r.State)
		if b.On || b.Since != 0 && g.Occasion == Resumed || to.Moderator && StreamKey(r.State) != "" {
			return []*stanza.Element{broadcastStatus(r, to)}
		}
		return nil
	},

	// A node of an older release may merge it with an encrypted meeting.
	Next: func(r Room) time.Time { return dueIf(CurrentBroadcast(r.State).On && r.IsEncrypted()) },
	Tick: func(_ time.Time, r Room) ([]room.Write, []Expulsion) { return stopBroadcast(r.State, ""), nil },
}

func broadcastAction(st *stanza.Element) string {
	if e := st.Child(NSBroadcast, "broadcast"); e != nil {
		return e.Attr("action")
	}
	return ""
}

func handleBroadcast(r Room, req *Request) ([]room.Write, *Refusal) {
	action := broadcastAction(req.Stanza)
	switch {
	case !req.From.Moderator:
		return nil, moderatorsOnly()
	case action == "stop":
		return stopBroadcast(r.State, req.From.Nick), nil
	}
	if refusal := refuseEncrypted(r); refusal != nil {
		return nil, refusal
	}
	switch standIn := req.From.standingIn(); action {
	case "start":
		writes := ensureKeys(req.Now, r, standIn)
		if last := CurrentBroadcast(r.State); !last.On {
			since := max(afterLastEnd(req.Now, r.State), last.Since+1)
			writes = append(writes, FieldBroadcast.Set(Broadcast{On: true, Since: since, By: req.From.Nick}))
		}
		return writes, nil
	case "create-keys":
		return ensureKeys(req.Now, r, standIn), nil
	case "replace-stream-key":
		return ensureKeys(req.Now, r, standIn, fieldStreamKey.Key), nil
	case "replace-viewer-key":
		return ensureKeys(req.Now, r, standIn, fieldViewerKey.Key), nil
	}
	return nil, badRequest("want the action start, stop, create-keys, replace-stream-key or replace-viewer-key")
}

// afterLastEnd returns now in Unix milliseconds, or a later time if a node whose clock is ahead has ended the previous
// meeting.
func afterLastEnd(now time.Time, state room.Reader) int64 {
	return max(now.UnixMilli(), room.FieldDestroyed.Get(state).At.Clock().UnixMilli()+1)
}

func stopBroadcast(state room.Reader, by string) []room.Write {
	b := CurrentBroadcast(state)
	if !b.On {
		return nil
	}
	return []room.Write{FieldBroadcast.Set(Broadcast{Since: b.Since, By: by})}
}

// forgetBroadcast returns the writes for a state that may be outdated: the broadcast is off and no key is valid.
func forgetBroadcast(state room.Reader) []room.Write {
	writes := stopBroadcast(state, "")
	for _, field := range allKeyFields {
		if field.Get(state).Secret != "" {
			writes = append(writes, field.Set(key{}))
		}
	}
	return writes
}

func broadcastChanged(r Room, before room.Values, keys []string) (notices []Notice) {
	old, current := CurrentBroadcast(before), CurrentBroadcast(r.State)
	var presences []Presence
	if old.On && old.Since != current.Since { // a partition has healed
		presences = broadcastPresences(r, Broadcast{Since: old.Since})
	}
	if current.On && old != current || old.On && !current.On && old.Since == current.Since {
		presences = append(presences, broadcastPresences(r, current)...)
	}
	for i := range presences {
		notices = append(notices, Notice{Presence: &presences[i]})
	}
	if slices.Contains(keys, FieldBroadcast.Key) {
		notices = append(notices, notice(func(o Occupant) bool { return !o.Moderator }, broadcastStatus(r, Occupant{})))
	}
	return append(notices, Notice{
		To: func(o Occupant) bool { return o.Moderator }, Personal: func(o Occupant) *stanza.Element { return broadcastStatus(r, o) },
	})
}

func broadcastStatus(r Room, to Occupant) *stanza.Element {
	status := object{"on": false}
	if CurrentBroadcast(r.State).On {
		status["on"], status["viewers"] = true, r.Viewers
	}
	if to.Moderator {
		stream, viewer := keyFor(r.State, fieldStreamKey, to), keyFor(r.State, fieldViewerKey, to)
		status["streamKey"], status["viewerKey"] = stream, viewer
		if stream != StreamKey(r.State) || viewer != ViewerKey(r.State) {
			status["withheld"] = true
		}
		var lasting []string
		if stream != "" && r.isRoomsKey(fieldStreamKey) {
			lasting = append(lasting, "streamKey")
		}
		if viewer != "" && r.isRoomsKey(fieldViewerKey) {
			lasting = append(lasting, "viewerKey")
		}
		if lasting != nil {
			status["lasting"] = lasting
		}
	}
	return jsonMessage(broadcastIdentity, status)
}

// ViewersNotice returns the module that tells of broadcasts, and its message with the size of the audience.
func ViewersNotice(viewers int) (*Module, Notice) {
	return &broadcasts, notice(nil, jsonMessage(broadcastIdentity, object{"on": true, "viewers": viewers}))
}

// broadcastPresences shows a broadcast to Jitsi's clients as a live stream, which also makes them send VP8.
func broadcastPresences(r Room, b Broadcast) []Presence {
	stream := Recording{ID: "broadcast-" + strconv.FormatInt(b.Since, 10), Status: RecordingOff, By: b.By, Began: true}
	if b.On {
		stream.Status = RecordingOn
	}
	presences := jibriPresences(r, "recorder-broadcast", Stream, stream)
	presences[len(presences)-1].Children[0].Set("broadcast", "true")
	return presences
}
