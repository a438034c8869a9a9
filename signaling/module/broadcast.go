package module

import (
	"errors"
	"slices"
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
func VetoViewer(l *List, r Room, secret string, throttle func(right bool) time.Duration) *Refusal {
	if matches(ViewerKey(r.State), secret) {
		return nil
	}
	a := Applicant{Occupant: Occupant{Affiliation: "none", Follower: true}, Ahead: 1, Knows: func(password string) bool { return matches(password, secret) }}
	if secret != "" {
		a.Throttle = throttle
	}
	return l.VetoByLocks(r, a)
}

// LiveStream is the live stream that a broadcast counts as, for logins and for Jitsi's clients.
type LiveStream struct {
	MayStart  func(Room, Occupant) bool
	Presences func(Room, Broadcast) []Presence
}

// newBroadcasts lets moderators open the meeting to viewers, and gives them the keys for viewers and encoders.
func newBroadcasts(stream LiveStream) Module {
	m := broadcasts
	m.Check = stream.check
	m.Changed = stream.changed
	m.Presences = stream.greet
	return m
}

// broadcasts is the module without the hooks that need a [LiveStream].
var broadcasts = Module{
	Meeting:        true, // only the main room is broadcast
	Fields:         []room.Rule{FieldBroadcast.Rule(), fieldStreamKey.Rule(), fieldViewerKey.Rule()},
	UpdatesTickets: true, // an outdated ticket would bring back a broadcast or a replaced key
	Address:        "broadcast", Identity: broadcastIdentity,

	Handle: handleBroadcast,
	Greet: func(r Room, to Occupant, g Greeting) []*stanza.Element {
		b := CurrentBroadcast(r.State)
		if b.isShownIn(g) || to.Moderator && StreamKey(r.State) != "" {
			return []*stanza.Element{broadcastStatus(r, to)}
		}
		return nil
	},

	// A node of an older release may merge it with an encrypted meeting.
	Next: func(r Room) time.Time { return dueIf(CurrentBroadcast(r.State).On && r.IsEncrypted()) },
	Tick: func(_ time.Time, r Room) ([]room.Write, []Expulsion) { return stopBroadcast(r.State, ""), nil },
}

func (s LiveStream) check(r Room, req *Request) *Refusal {
	if req.From.Moderator && broadcastAction(req.Stanza) == "start" && !s.MayStart(r, req.From) {
		return notAllowed("your login does not allow live streaming").Because(errcode.RecordingNotAllowed)
	}
	return nil
}

func (s LiveStream) greet(r Room, g Greeting) []Presence {
	if b := CurrentBroadcast(r.State); b.isShownIn(g) {
		return s.Presences(r, b)
	}
	return nil
}

// isShownIn is true of a running broadcast, and of one whose end a resumed client may have missed.
func (b Broadcast) isShownIn(g Greeting) bool { return b.On || b.Since != 0 && g.Occasion == Resumed }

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
	switch standIn := req.From.StandingIn(); action {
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
	for _, field := range keyFields {
		if field.Get(state).Secret != "" {
			writes = append(writes, field.Set(key{}))
		}
	}
	return writes
}

func (s LiveStream) changed(r Room, before room.Values, keys []string) (notices []Notice) {
	old, current := CurrentBroadcast(before), CurrentBroadcast(r.State)
	var presences []Presence
	if old.On && old.Since != current.Since { // a partition has healed
		presences = s.Presences(r, Broadcast{Since: old.Since})
	}
	if current.On && old != current || old.On && !current.On && old.Since == current.Since {
		presences = append(presences, s.Presences(r, current)...)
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
		status["on"], status["viewers"] = true, inputViewers.Get(r)
	}
	if to.Moderator {
		stream, viewer := keyFor(r.State, fieldStreamKey, to), keyFor(r.State, fieldViewerKey, to)
		status["streamKey"], status["viewerKey"] = stream, viewer
		if stream != StreamKey(r.State) || viewer != ViewerKey(r.State) {
			status["withheld"] = true
		}
		var lasting []string
		if stream != "" && isRoomsKey(r, fieldStreamKey) {
			lasting = append(lasting, "streamKey")
		}
		if viewer != "" && isRoomsKey(r, fieldViewerKey) {
			lasting = append(lasting, "viewerKey")
		}
		if lasting != nil {
			status["lasting"] = lasting
		}
	}
	return jsonMessage(broadcastIdentity, status)
}

// inputViewers is the size of the audience at all nodes, as last counted.
const inputViewers Input[int] = "viewers"

// SetViewers sets the size of the audience at all nodes, which joiners are told.
func SetViewers(n int) Update {
	return func(r Room) []Announcement {
		inputViewers.Set(r, n)
		return nil
	}
}

// AnnounceViewers is the [Update] that tells the size of the audience, if the room is being broadcast.
func AnnounceViewers(r Room) []Announcement {
	if !CurrentBroadcast(r.State).On {
		return nil
	}
	return []Announcement{broadcasts.Announce(notice(nil, broadcastStatus(r, Occupant{})))}
}
