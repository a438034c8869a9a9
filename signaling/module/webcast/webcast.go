package webcast

import (
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Namespace is the namespace of a moderator's requests about the broadcast and the keys.
const Namespace = "urn:atoll:broadcast"

const identity = "broadcast"

// Broadcast is the running broadcast of a meeting, or the last one.
type Broadcast struct {
	On bool `json:"on,omitempty"`
	// Since is when it began, in Unix milliseconds, which also identifies it.
	Since int64 `json:"since"`
	// By is the nick of who switched it last.
	By string `json:"by,omitempty"`
}

// Field says whether viewers may watch. Of concurrent writes, switching off wins.
var Field = room.Field[Broadcast]{
	Key: "audience", Codec: module.JSONCodec[Broadcast](),
	Rank: func(b Broadcast) int {
		if b.On {
			return 0
		}
		return 1
	},
}

// Current returns the broadcast. One from before the meeting was ended for all does not count.
func Current(state room.Reader) Broadcast {
	b := Field.Get(state)
	if b.Since != 0 && module.EndedSince(state, time.UnixMilli(b.Since)) {
		return Broadcast{}
	}
	return b
}

// The reasons why a viewer is refused.
var (
	ErrOff       = errors.New("the meeting is not being broadcast")
	ErrViewerKey = errors.New("the broadcast needs the viewer key or the room's password")
)

// VetoViewer asks the locks about a viewer who presents a secret, which may be empty. The viewer key is a moderator's
// invitation; any other secret is a stranger's guess of the password.
func VetoViewer(l *module.List, r module.Room, secret string, throttle func(right bool) time.Duration) *module.Refusal {
	if module.MatchesSecret(ViewerKey(r.State), secret) {
		return nil
	}
	a := module.Applicant{
		Occupant: module.Occupant{Affiliation: "none", Follower: true},
		Ahead:    1,
		Knows:    func(password string) bool { return module.MatchesSecret(password, secret) },
	}
	if secret != "" {
		a.Throttle = throttle
	}
	return l.VetoByLocks(r, a)
}

// LiveStream is the live stream that a broadcast counts as, for logins and for Jitsi's clients.
type LiveStream struct {
	MayStart  func(module.Room, module.Occupant) bool
	Presences func(module.Room, Broadcast) []module.Presence
}

// Module lets moderators open the meeting to viewers, and gives them the keys for viewers and encoders.
func Module(stream LiveStream) module.Module {
	m := component
	m.Check = stream.check
	m.Changed = stream.changed
	m.Presences = stream.greet
	return m
}

// component is the module without the hooks that need a [LiveStream].
var component = module.Module{
	Meeting:        true, // only the main room is broadcast
	Fields:         []room.Rule{Field.Rule(), FieldStreamKey.Rule(), FieldViewerKey.Rule()},
	UpdatesTickets: true, // an outdated ticket would bring back a broadcast or a replaced key
	Address:        "broadcast", Identity: identity,

	Handle: handle,
	Greet: func(r module.Room, to module.Occupant, g module.Greeting) []*stanza.Element {
		b := Current(r.State)
		if b.isShownIn(g) || to.Moderator && StreamKey(r.State) != "" {
			return []*stanza.Element{broadcastStatus(r, to)}
		}
		return nil
	},

	// A merge of room states may leave it on in an encrypted meeting.
	Next: func(r module.Room) time.Time { return module.DueIf(Current(r.State).On && r.IsEncrypted()) },
	Tick: func(_ time.Time, r module.Room) ([]room.Write, []module.Expulsion) { return Stop(r.State, ""), nil },
}

func (s LiveStream) check(r module.Room, req *module.Request) *module.Refusal {
	if req.From.Moderator && broadcastAction(req.Stanza) == "start" && !s.MayStart(r, req.From) {
		return module.NotAllowed("your login does not allow live streaming").Because(errcode.RecordingNotAllowed)
	}
	return nil
}

func (s LiveStream) greet(r module.Room, g module.Greeting) []module.Presence {
	if b := Current(r.State); b.isShownIn(g) {
		return s.Presences(r, b)
	}
	return nil
}

// isShownIn is true of a running broadcast, and of one whose end a resumed client may have missed.
func (b Broadcast) isShownIn(g module.Greeting) bool {
	return b.On || b.Since != 0 && g.Occasion == module.Resumed
}

func broadcastAction(st *stanza.Element) string {
	if e := st.Child(Namespace, "broadcast"); e != nil {
		return e.Attr("action")
	}
	return ""
}

func handle(r module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
	action := broadcastAction(req.Stanza)
	switch {
	case !req.From.Moderator:
		return nil, module.ModeratorsOnly()
	case action == "stop":
		return Stop(r.State, req.From.Nick), nil
	}
	if refusal := module.RefuseEncrypted(r); refusal != nil {
		return nil, refusal
	}
	switch action {
	case "start":
		writes := EnsureKeys(req.Now, r, req.From)
		if last := Current(r.State); !last.On {
			since := max(module.AfterLastEnd(req.Now, r.State), last.Since+1)
			writes = append(writes, Field.Set(Broadcast{On: true, Since: since, By: req.From.Nick}))
		}
		return writes, nil
	case "create-keys":
		return EnsureKeys(req.Now, r, req.From), nil
	case "replace-stream-key":
		return EnsureKeys(req.Now, r, req.From, FieldStreamKey.Key), nil
	case "replace-viewer-key":
		return EnsureKeys(req.Now, r, req.From, FieldViewerKey.Key), nil
	}
	return nil, module.BadRequest("want the action start, stop, create-keys, replace-stream-key or replace-viewer-key")
}

// Stop returns the writes that end the broadcast. by is "" for the node.
func Stop(state room.Reader, by string) []room.Write {
	b := Current(state)
	if !b.On {
		return nil
	}
	return []room.Write{Field.Set(Broadcast{Since: b.Since, By: by})}
}

// Forget returns the writes for a state that may be outdated: the broadcast is off and no key is valid.
func Forget(state room.Reader) []room.Write {
	writes := Stop(state, "")
	for _, field := range keyFields {
		if field.Get(state).Secret != "" {
			writes = append(writes, field.Set(module.Key{}))
		}
	}
	return writes
}

func (s LiveStream) changed(r module.Room, before room.Values, keys []string) (notices []module.Notice) {
	old, current := Current(before), Current(r.State)
	var presences []module.Presence
	if old.On && old.Since != current.Since { // a partition has healed
		presences = s.Presences(r, Broadcast{Since: old.Since})
	}
	hasBegun := current.On && old != current
	hasEnded := old.On && !current.On && old.Since == current.Since
	if hasBegun || hasEnded {
		presences = append(presences, s.Presences(r, current)...)
	}
	for i := range presences {
		notices = append(notices, module.Notice{Presence: &presences[i]})
	}
	if slices.Contains(keys, Field.Key) {
		others := func(o module.Occupant) bool { return !o.Moderator }
		notices = append(notices, module.NewNotice(others, broadcastStatus(r, module.Occupant{})))
	} else if FieldStreamKey.Get(r.State).Withheld || FieldViewerKey.Get(r.State).Withheld {
		return notices // the status follows with the key
	}
	return append(notices, module.Notice{
		To:       func(o module.Occupant) bool { return o.Moderator },
		Personal: func(o module.Occupant) *stanza.Element { return broadcastStatus(r, o) },
	})
}

func broadcastStatus(r module.Room, to module.Occupant) *stanza.Element {
	status := module.Object{"on": false}
	if Current(r.State).On {
		status["on"], status["viewers"] = true, inputViewers.Get(r)
	}
	if to.Moderator {
		stream, viewer := module.KeyFor(r.State, FieldStreamKey, to), module.KeyFor(r.State, FieldViewerKey, to)
		status["streamKey"], status["viewerKey"] = stream, viewer
		if stream != StreamKey(r.State) || viewer != ViewerKey(r.State) {
			status["withheld"] = true
		}
		var lasting []string
		if stream != "" && isRoomsKey(r, FieldStreamKey) {
			lasting = append(lasting, "streamKey")
		}
		if viewer != "" && isRoomsKey(r, FieldViewerKey) {
			lasting = append(lasting, "viewerKey")
		}
		if lasting != nil {
			status["lasting"] = lasting
		}
	}
	return module.JSONMessage(identity, status)
}

// inputViewers is the size of the audience at all nodes, as last counted.
const inputViewers module.Input[int] = "viewers"

// SetViewers sets the size of the audience at all nodes, which joiners are told.
func SetViewers(n int) module.Update {
	return func(r module.Room) []module.Announcement {
		inputViewers.Set(r, n)
		return nil
	}
}

// AnnounceViewers is the [module.Update] that tells the size of the audience, if the room is being broadcast.
func AnnounceViewers(r module.Room) []module.Announcement {
	if !Current(r.State).On {
		return nil
	}
	return []module.Announcement{component.Announce(module.NewNotice(nil, broadcastStatus(r, module.Occupant{})))}
}
