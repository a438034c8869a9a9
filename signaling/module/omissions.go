package module

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// OmissionReason is why something is missing from recordings.
type OmissionReason string

// The reasons. OmittedCodec applies only to files, and the others to live streams too.
const (
	OmittedCodec      OmissionReason = "codec"
	OmittedEncryption OmissionReason = "encryption"
	OmittedBreakout   OmissionReason = "breakout" // names nobody
)

var omissionTexts = map[OmissionReason]string{
	OmittedCodec:      "The video of %s is kept, but stays dark in the recording until the operator sets up ffmpeg.",
	OmittedEncryption: "Left out because of end-to-end encryption: %s.",
	OmittedBreakout:   "People in breakout rooms are left out.%s",
}

// maxOmitted is how many occupants are named for one reason.
const maxOmitted = 10

// Omission is who is missing from recordings for one reason.
type Omission struct {
	Reason OmissionReason `json:"reason"`
	Who    []Omitted      `json:"who,omitempty"`
	More   int            `json:"more,omitempty"` // who are not named
}

// Omitted is an occupant in an [Omission].
type Omitted struct {
	Nick string `json:"id"`
	Name string `json:"name"`
}

// Add adds an occupant.
func (o *Omission) Add(who Omitted) {
	if len(o.Who) < maxOmitted {
		o.Who = append(o.Who, who)
	} else {
		o.More++
	}
}

// Equal reports whether two omissions are the same.
func (o Omission) Equal(other Omission) bool {
	return o.Reason == other.Reason && o.More == other.More && slices.Equal(o.Who, other.Who)
}

// covers reports whether whoever knows o learns of nobody else from other.
func (o Omission) covers(other Omission) bool {
	isNew := func(who Omitted) bool {
		return !slices.ContainsFunc(o.Who, func(known Omitted) bool { return known.Nick == who.Nick })
	}
	return o.Reason == other.Reason && !slices.ContainsFunc(other.Who, isNew)
}

func (o Omission) text() string {
	var names []string
	for _, who := range o.Who {
		names = append(names, cmp.Or(who.Name, who.Nick))
	}
	if o.More > 0 {
		names = append(names, fmt.Sprintf("%d more", o.More))
	}
	return fmt.Sprintf(omissionTexts[o.Reason], strings.Join(names, ", "))
}

// omissions tells those who may record what recordings and live streams leave out. The web client gets the list whenever
// it changes. Jitsi's clients get a line in the chat when one starts, and when somebody is added while it runs.
var omissions = Module{
	Meeting: true,
	Reads:   []room.Rule{FieldRecording.Rule()},

	Changed: func(r Room, before room.Values, _ []string) []Notice {
		for _, mode := range RecordingModes {
			if current := CurrentRecording(r.State, mode); current.IsActive() && current.ID != CurrentRecording(before, mode).ID {
				return omissionChat(r, r.Omissions)
			}
		}
		return nil
	},

	Greet: func(r Room, to Occupant, g Greeting) (messages []*stanza.Element) {
		mayBeOutdated := g.Occasion == Resumed && (r.Recorder.Offers(File) || r.Recorder.Offers(Stream) || isRecorded(r.State))
		if !r.learnsOmissions(to) || len(r.Omissions) == 0 && !mayBeOutdated {
			return nil
		}
		if g.Occasion != Resumed {
			for _, n := range omissionChat(r, r.Omissions) {
				messages = append(messages, n.Children...)
			}
		}
		return append(messages, omissionList(r))
	},
}

func (r Room) learnsOmissions(o Occupant) bool {
	return !o.ChatOnly && (o.Moderator || r.MayRecord(o, File) || r.MayRecord(o, Stream))
}

// OmissionNotices returns the module that tells of [Room].Omissions, and its messages after they have changed.
func OmissionNotices(r Room, before []Omission) (*Module, []Notice) {
	added := slices.DeleteFunc(slices.Clone(r.Omissions), func(o Omission) bool {
		return slices.ContainsFunc(before, func(known Omission) bool { return known.covers(o) })
	})
	return &omissions, append(omissionChat(r, added), notice(r.learnsOmissions, omissionList(r)))
}

func omissionList(r Room) *stanza.Element {
	return jsonMessage("recording_omissions", object{"omissions": append([]Omission{}, r.Omissions...)})
}

// omissionChat returns the message about those omissions that affect what runs, in the form that Jitsi Meet shows in its chat.
func omissionChat(r Room, all []Omission) []Notice {
	var texts []string
	for _, o := range all {
		if CurrentRecording(r.State, File).IsActive() || o.Reason != OmittedCodec && isRecorded(r.State) {
			texts = append(texts, o.text())
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return []Notice{notice(r.learnsOmissions, jsonMessage("system_chat_message", object{"displayName": "Recording", "message": strings.Join(texts, " ")}))}
}
