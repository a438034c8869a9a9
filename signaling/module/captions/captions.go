// Package captions is the room module for automatic and typed captions.
//
// captions.go holds the switch for automatic captions, and typed.go the typists and the captioner's key. Package
// node/caption specifies what clients send and get.
package captions

import (
	"regexp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Namespace is the namespace of a moderator's requests about captions.
const Namespace = "urn:atoll:captions"

const (
	identity = "captions"
	// recordingMetadata is the member of the metadata in which Jitsi's clients set transcribingFlag.
	recordingMetadata = "recording"
	transcribingFlag  = "isTranscribingEnabled"
)

// Switch says whether the nodes send their speakers' audio to speech servers.
type Switch struct {
	On bool `json:"on,omitempty"`
	// Since is when they last began, in Unix milliseconds.
	Since int64 `json:"since"`
	// By is the nick of who switched them last.
	By string `json:"by,omitempty"`
	// Language is that of encoders and callers, who cannot choose one.
	Language string `json:"language,omitempty"`
}

// Field switches automatic captions. Of concurrent writes, switching off wins.
var Field = room.Field[Switch]{
	Key: "captions", Codec: module.JSONCodec[Switch](),
	Rank: func(c Switch) int {
		if c.On {
			return 0
		}
		return 1
	},
}

// Current returns the switch. One from before the meeting was ended for all does not count.
func Current(state room.Reader) Switch {
	c := Field.Get(state)
	if c.Since != 0 && module.EndedSince(state, time.UnixMilli(c.Since)) {
		return Switch{}
	}
	return c
}

// The reasons why speech is not captioned, besides [module.OmittedEncryption].
const (
	OmittedNoServer      module.OmissionReason = "no-server"
	OmittedServerFailing module.OmissionReason = "server-failing"
	OmittedOldPage       module.OmissionReason = "old-page"
)

// Coverage is what the nodes of a room can caption.
type Coverage struct {
	// Available says that at least one of them has a speech server.
	Available bool
	// Omissions is empty while automatic captions are off.
	Omissions []module.Omission
}

// Equal reports whether two values are the same.
func (c Coverage) Equal(other Coverage) bool {
	return c.Available == other.Available && slices.EqualFunc(c.Omissions, other.Omissions, module.Omission.Equal)
}

var languageTag = regexp.MustCompile(`^[A-Za-z]{2,3}(-[A-Za-z0-9]{1,8}){0,3}$`)

// IsLanguageTag reports whether a text has the form of a short tag of BCP 47, such as de or en-US.
func IsLanguageTag(s string) bool { return languageTag.MatchString(s) }

// Module lets moderators switch automatic captions and appoint typists, and tells everybody.
var Module = module.Module{
	Fields:         []room.Rule{Field.Rule(), fieldTypist.Rule(), FieldKey.Rule()},
	UpdatesTickets: true, // an outdated ticket would resume captions that were stopped
	Address:        "captions", Identity: identity,

	Inherited: []string{Field.Key},

	Check: func(r module.Room, req *module.Request) *module.Refusal {
		if e := req.Stanza.Child(Namespace, "captions"); e != nil && e.Attr("action") == "start" {
			return refuseUnavailable(r, req.From)
		}
		return nil
	},
	Handle: handle,
	Changed: func(r module.Room, before room.Values, _ []string) []module.Notice {
		if FieldKey.Get(r.State).Withheld && Current(before) == Current(r.State) {
			return nil // the status follows with the key
		}
		return []module.Notice{statusNotice(r)}
	},

	GreetsEarly: true, // the notice precedes the media session
	Greet: func(r module.Room, to module.Occupant, g module.Greeting) []*stanza.Element {
		if inputCoverage.Get(r).Available || Field.Get(r.State).Since != 0 || hadTypedCaptions(r.State) {
			return []*stanza.Element{statusMessage(r, to)}
		}
		return nil
	},

	// A merge of room states may leave them on in an encrypted meeting.
	Next: func(r module.Room) time.Time { return module.DueIf(Current(r.State).On && r.IsEncrypted()) },
	Tick: func(_ time.Time, r module.Room) ([]room.Write, []module.Expulsion) { return Stop(r.State, ""), nil },
}

// refuseUnavailable leaves the more telling refusals to the sequencer.
func refuseUnavailable(r module.Room, by module.Occupant) *module.Refusal {
	isLeftToSequencer := !by.Moderator || Current(r.State).On || module.RefuseEncrypted(r) != nil
	if inputCoverage.Get(r).Available || isLeftToSequencer {
		return nil
	}
	refusal := module.NotAllowed("the operator has named no speech server for this meeting")
	return refusal.Because(errcode.CaptionsNotOffered)
}

func handle(r module.Room, req *module.Request) ([]room.Write, *module.Refusal) {
	e := req.Stanza.Child(Namespace, "captions")
	switch {
	case !req.From.Moderator:
		return nil, module.ModeratorsOnly()
	case e == nil:
		return nil, module.BadRequest("want the element captions")
	}
	switch e.Attr("action") {
	case "start":
		return start(r, req, e.Attr("language"))
	case "stop":
		return Stop(r.State, req.From.Nick), nil
	case "appoint", "dismiss":
		return appointTypist(r, e.Attr("id"), e.Attr("action") == "appoint")
	case "create-key", "replace-key", "revoke-key":
		return writeKey(r, req, e.Attr("action"))
	}
	return nil, module.BadRequest("want the action start, stop, appoint, dismiss, create-key, replace-key or revoke-key")
}

func start(r module.Room, req *module.Request, language string) ([]room.Write, *module.Refusal) {
	if refusal := module.RefuseEncrypted(r); refusal != nil {
		return nil, refusal.Because(errcode.CaptionsEncrypted)
	}
	if language != "" && !IsLanguageTag(language) {
		return nil, module.BadRequest("want a language such as de or en-US")
	}
	c := Current(r.State)
	if !c.On {
		c = Switch{On: true, Since: max(module.AfterLastEnd(req.Now, r.State), c.Since+1), By: req.From.Nick}
	}
	if language != "" {
		c.Language = language
	}
	return []room.Write{Field.Set(c)}, nil
}

// Stop returns the writes that switch automatic captions off. by is "" for the node.
func Stop(state room.Reader, by string) []room.Write {
	c := Current(state)
	if !c.On {
		return nil
	}
	return []room.Write{Field.Set(Switch{Since: c.Since, By: by})}
}

// inputCoverage is what the nodes can caption, as this node has last found.
const inputCoverage module.Input[Coverage] = "caption-coverage"

// SetCoverage sets what the nodes can caption, and tells everybody if that has changed.
func SetCoverage(c Coverage) module.Update {
	return func(r module.Room) []module.Announcement {
		before := inputCoverage.Get(r)
		if before.Equal(c) {
			return nil
		}
		inputCoverage.Set(r, c)
		all := []module.Announcement{Module.Announce(statusNotice(r))}
		if before.Available != c.Available {
			all = append(all, Metadata.Announce(r))
		}
		return all
	}
}

func statusNotice(r module.Room) module.Notice {
	forOthers := statusMessage(r, module.Occupant{})
	return module.Notice{Personal: func(o module.Occupant) *stanza.Element {
		if o.Moderator {
			return statusMessage(r, o)
		}
		return forOthers
	}}
}

func statusMessage(r module.Room, to module.Occupant) *stanza.Element {
	c := Current(r.State)
	status := module.Object{"on": c.On, "available": inputCoverage.Get(r).Available, "omissions": []module.Omission{}}
	if c.On {
		status["omissions"] = append([]module.Omission{}, inputCoverage.Get(r).Omissions...)
	}
	if c.By != "" {
		status["by"] = c.By
	}
	if c.Language != "" {
		status["language"] = c.Language
	}
	addTypedStatus(r, to, status)
	return module.JSONMessage(identity, status)
}

// Forget returns the writes for a state that may be outdated: captions are off, and the key is not valid.
func Forget(state room.Reader) (writes []room.Write) {
	if FieldKey.Get(state).Secret != "" {
		writes = append(writes, FieldKey.Set(module.Key{}))
	}
	return append(writes, Stop(state, "")...)
}
