package module

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// The reasons besides [OmittedEncryption]. OmittedCodec applies only to files, the others to live streams too.
const (
	OmittedCodec    OmissionReason = "codec"
	OmittedBreakout OmissionReason = "breakout" // names nobody
)

var omissionTexts = map[OmissionReason]string{
	OmittedCodec:      "The video of %s is kept, but stays dark in the recording until the operator sets up ffmpeg.",
	OmittedEncryption: "Left out because of end-to-end encryption: %s.",
	OmittedBreakout:   "People in breakout rooms are left out.%s",
}

// covers reports whether whoever knows o learns of nobody else from other.
func covers(o Omission, other Omission) bool {
	isNew := func(who Omitted) bool {
		return !slices.ContainsFunc(o.Who, func(known Omitted) bool { return known.Nick == who.Nick })
	}
	return o.Reason == other.Reason && !slices.ContainsFunc(other.Who, isNew)
}

func describeOmission(o Omission) string {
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
				return omissionChat(r, inputOmissions.Get(r))
			}
		}
		return nil
	},

	Greet: func(r Room, to Occupant, g Greeting) (messages []*stanza.Element) {
		mayBeOutdated := g.Occasion == Resumed && (InputRecorder.Get(r).Offers(File) || InputRecorder.Get(r).Offers(Stream) || isRecorded(r.State))
		if !learnsOmissions(r, to) || len(inputOmissions.Get(r)) == 0 && !mayBeOutdated {
			return nil
		}
		if g.Occasion != Resumed {
			for _, n := range omissionChat(r, inputOmissions.Get(r)) {
				messages = append(messages, n.Children...)
			}
		}
		return append(messages, omissionList(r))
	},
}

func learnsOmissions(r Room, o Occupant) bool {
	return !o.ChatOnly && (o.Moderator || MayRecord(r, o, File) || MayRecord(r, o, Stream))
}

// inputOmissions is what recordings leave out, as this node has last found.
const inputOmissions Input[[]Omission] = "recording-omissions"

// SetOmissions sets what recordings leave out, and tells those who may record if that has changed.
func SetOmissions(all []Omission) Update {
	return func(r Room) []Announcement {
		before := inputOmissions.Get(r)
		if slices.EqualFunc(before, all, Omission.Equal) {
			return nil
		}
		inputOmissions.Set(r, all)
		added := slices.DeleteFunc(slices.Clone(all), func(o Omission) bool {
			return slices.ContainsFunc(before, func(known Omission) bool { return covers(known, o) })
		})
		notices := append(omissionChat(r, added), omissionNotice(r, omissionList(r)))
		return []Announcement{omissions.Announce(notices...)}
	}
}

func omissionList(r Room) *stanza.Element {
	return jsonMessage("recording_omissions", object{"omissions": append([]Omission{}, inputOmissions.Get(r)...)})
}

// omissionChat returns the message about those omissions that affect what runs, in the form that Jitsi Meet shows in its chat.
func omissionChat(r Room, all []Omission) []Notice {
	var texts []string
	for _, o := range all {
		if CurrentRecording(r.State, File).IsActive() || o.Reason != OmittedCodec && isRecorded(r.State) {
			texts = append(texts, describeOmission(o))
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return []Notice{omissionNotice(r, jsonMessage("system_chat_message", object{"displayName": "Recording", "message": strings.Join(texts, " ")}))}
}

func omissionNotice(r Room, message *stanza.Element) Notice {
	return notice(func(o Occupant) bool { return learnsOmissions(r, o) }, message)
}
