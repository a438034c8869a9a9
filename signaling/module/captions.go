package module

import (
	"regexp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// NSCaptions is the namespace of a moderator's requests about captions.
const NSCaptions = "urn:atoll:captions"

const (
	captionsIdentity = "captions"
	// recordingMetadata is the member of the metadata in which Jitsi's clients set transcribingFlag.
	recordingMetadata = "recording"
	transcribingFlag  = "isTranscribingEnabled"
)

// Captions says whether the nodes send their speakers' audio to speech servers.
type Captions struct {
	On bool `json:"on,omitempty"`
	// Since is when they last began, in Unix milliseconds.
	Since int64 `json:"since"`
	// By is the nick of who switched them last.
	By string `json:"by,omitempty"`
	// Language is that of encoders and callers, who cannot choose one.
	Language string `json:"language,omitempty"`
}

// FieldCaptions switches automatic captions. Of concurrent writes, switching off wins.
var FieldCaptions = room.Field[Captions]{
	Key: "captions", Codec: jsonCodec[Captions](),
	Rank: func(c Captions) int {
		if c.On {
			return 0
		}
		return 1
	},
}

// CurrentCaptions returns the switch. One from before the meeting was ended for all does not count.
func CurrentCaptions(state room.Reader) Captions {
	c := FieldCaptions.Get(state)
	if c.Since != 0 && endedSince(state, time.UnixMilli(c.Since)) {
		return Captions{}
	}
	return c
}

// The reasons why speech is not captioned, besides [OmittedEncryption].
const (
	OmittedNoServer      OmissionReason = "no-server"
	OmittedServerFailing OmissionReason = "server-failing"
	OmittedOldPage       OmissionReason = "old-page"
)

// Captioning is what the nodes of a room can caption.
type Captioning struct {
	// Available says that at least one of them has a speech server.
	Available bool
	// Omissions is empty while automatic captions are off.
	Omissions []Omission
}

// Equal reports whether two values are the same.
func (c Captioning) Equal(other Captioning) bool {
	return c.Available == other.Available && slices.EqualFunc(c.Omissions, other.Omissions, Omission.Equal)
}

var languageTag = regexp.MustCompile(`^[A-Za-z]{2,3}(-[A-Za-z0-9]{1,8}){0,3}$`)

// IsLanguageTag reports whether a text has the form of a short tag of BCP 47, such as de or en-US.
func IsLanguageTag(s string) bool { return languageTag.MatchString(s) }

// captions lets moderators switch automatic captions and appoint typists, and tells everybody.
var captions = Module{
	Fields:         []room.Rule{FieldCaptions.Rule(), fieldTypist.Rule(), fieldCaptionKey.Rule()},
	UpdatesTickets: true, // an outdated ticket would resume captions that were stopped
	Address:        "captions", Identity: captionsIdentity,

	Inherited: []string{FieldCaptions.Key},

	Check: func(r Room, req *Request) *Refusal {
		if e := req.Stanza.Child(NSCaptions, "captions"); e != nil && e.Attr("action") == "start" {
			return refuseUnavailableCaptions(r, req.From)
		}
		return nil
	},
	Handle:  handleCaptions,
	Changed: func(r Room, _ room.Values, _ []string) []Notice { return []Notice{captionsNotice(r)} },

	GreetsEarly: true, // the notice precedes the media session
	Greet: func(r Room, to Occupant, g Greeting) []*stanza.Element {
		if inputCaptioning.Get(r).Available || FieldCaptions.Get(r.State).Since != 0 || hadTypedCaptions(r.State) {
			return []*stanza.Element{captionsStatus(r, to)}
		}
		return nil
	},

	// A node of an older release may merge the meeting with an encrypted one.
	Next: func(r Room) time.Time { return dueIf(CurrentCaptions(r.State).On && r.IsEncrypted()) },
	Tick: func(_ time.Time, r Room) ([]room.Write, []Expulsion) { return StopCaptions(r.State, ""), nil },
}

// refuseUnavailableCaptions leaves the more telling refusals to the sequencer.
func refuseUnavailableCaptions(r Room, by Occupant) *Refusal {
	if inputCaptioning.Get(r).Available || !by.Moderator || CurrentCaptions(r.State).On || refuseEncrypted(r) != nil {
		return nil
	}
	return notAllowed("the operator has named no speech server for this meeting").Because(errcode.CaptionsNotOffered)
}

func handleCaptions(r Room, req *Request) ([]room.Write, *Refusal) {
	e := req.Stanza.Child(NSCaptions, "captions")
	switch {
	case !req.From.Moderator:
		return nil, moderatorsOnly()
	case e == nil:
		return nil, badRequest("want the element captions")
	}
	switch e.Attr("action") {
	case "start":
		return startCaptions(r, req, e.Attr("language"))
	case "stop":
		return StopCaptions(r.State, req.From.Nick), nil
	case "appoint", "dismiss":
		return appointTypist(r, e.Attr("id"), e.Attr("action") == "appoint")
	case "create-key", "replace-key", "revoke-key":
		return writeCaptionKey(r, req, e.Attr("action"))
	}
	return nil, badRequest("want the action start, stop, appoint, dismiss, create-key, replace-key or revoke-key")
}

func startCaptions(r Room, req *Request, language string) ([]room.Write, *Refusal) {
	if refusal := refuseEncrypted(r); refusal != nil {
		return nil, refusal.Because(errcode.CaptionsEncrypted)
	}
	if language != "" && !IsLanguageTag(language) {
		return nil, badRequest("want a language such as de or en-US")
	}
	c := CurrentCaptions(r.State)
	if !c.On {
		c = Captions{On: true, Since: max(afterLastEnd(req.Now, r.State), c.Since+1), By: req.From.Nick}
	}
	if language != "" {
		c.Language = language
	}
	return []room.Write{FieldCaptions.Set(c)}, nil
}

// StopCaptions returns the writes that switch automatic captions off. by is "" for the node.
func StopCaptions(state room.Reader, by string) []room.Write {
	c := CurrentCaptions(state)
	if !c.On {
		return nil
	}
	return []room.Write{FieldCaptions.Set(Captions{Since: c.Since, By: by})}
}

// inputCaptioning is what the nodes can caption, as this node has last found.
const inputCaptioning Input[Captioning] = "caption-coverage"

// SetCaptioning sets what the nodes can caption, and tells everybody if that has changed.
func SetCaptioning(c Captioning) Update {
	return func(r Room) []Announcement {
		before := inputCaptioning.Get(r)
		if before.Equal(c) {
			return nil
		}
		inputCaptioning.Set(r, c)
		all := []Announcement{captions.Announce(captionsNotice(r))}
		if before.Available != c.Available {
			all = append(all, captionMetadata.Announce(r))
		}
		return all
	}
}

func captionsNotice(r Room) Notice {
	forOthers := captionsStatus(r, Occupant{})
	return Notice{Personal: func(o Occupant) *stanza.Element {
		if o.Moderator {
			return captionsStatus(r, o)
		}
		return forOthers
	}}
}

func captionsStatus(r Room, to Occupant) *stanza.Element {
	c := CurrentCaptions(r.State)
	status := object{"on": c.On, "available": inputCaptioning.Get(r).Available, "omissions": []Omission{}}
	if c.On {
		status["omissions"] = append([]Omission{}, inputCaptioning.Get(r).Omissions...)
	}
	if c.By != "" {
		status["by"] = c.By
	}
	if c.Language != "" {
		status["language"] = c.Language
	}
	addTypedStatus(r, to, status)
	return jsonMessage(captionsIdentity, status)
}

// forgetCaptions returns the writes for a state that may be outdated: captions are off, and the key is not valid.
func forgetCaptions(state room.Reader) (writes []room.Write) {
	if fieldCaptionKey.Get(state).Secret != "" {
		writes = append(writes, fieldCaptionKey.Set(key{}))
	}
	return append(writes, StopCaptions(state, "")...)
}
