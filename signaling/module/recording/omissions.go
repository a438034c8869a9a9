package recording

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// The reasons besides [module.OmittedEncryption]. OmittedCodec applies only to files, the others to live streams too.
const (
	OmittedCodec    module.OmissionReason = "codec"
	OmittedBreakout module.OmissionReason = "breakout" // names nobody
)

var omissionTexts = map[module.OmissionReason]string{
	OmittedCodec:             "The video of %s is kept, but stays dark in the recording until the operator sets up ffmpeg.",
	module.OmittedEncryption: "Left out because of end-to-end encryption: %s.",
	OmittedBreakout:          "People in breakout rooms are left out.%s",
}

// covers reports whether whoever knows o learns of nobody else from other.
func covers(o module.Omission, other module.Omission) bool {
	isNew := func(who module.Omitted) bool {
		return !slices.ContainsFunc(o.Who, func(known module.Omitted) bool { return known.Nick == who.Nick })
	}
	return o.Reason == other.Reason && !slices.ContainsFunc(other.Who, isNew)
}

func describeOmission(o module.Omission) string {
	var names []string
	for _, who := range o.Who {
		names = append(names, cmp.Or(who.Name, who.Nick))
	}
	if o.More > 0 {
		names = append(names, fmt.Sprintf("%d more", o.More))
	}
	return fmt.Sprintf(omissionTexts[o.Reason], strings.Join(names, ", "))
}

// Omissions tells those who may record what recordings and live streams leave out. The web client gets the list whenever
// it changes. Jitsi's clients get a line in the chat when one starts, and when somebody is added while it runs.
var Omissions = module.Module{
	Meeting: true,
	Reads:   []room.Rule{Field.Rule()},

	Changed: func(r module.Room, before room.Values, _ []string) []module.Notice {
		for _, mode := range Modes {
			if current := Current(r.State, mode); current.IsActive() && current.ID != Current(before, mode).ID {
				return omissionChat(r, inputOmissions.Get(r))
			}
		}
		return nil
	},

	Greet: func(r module.Room, to module.Occupant, g module.Greeting) (messages []*stanza.Element) {
		isOffered := InputRecorder.Get(r).Offers(File) || InputRecorder.Get(r).Offers(Stream)
		mayBeOutdated := g.Occasion == module.Resumed && (isOffered || IsActive(r.State))
		if !learnsOmissions(r, to) || len(inputOmissions.Get(r)) == 0 && !mayBeOutdated {
			return nil
		}
		if g.Occasion != module.Resumed {
			for _, n := range omissionChat(r, inputOmissions.Get(r)) {
				messages = append(messages, n.Children...)
			}
		}
		return append(messages, omissionList(r))
	},
}

func learnsOmissions(r module.Room, o module.Occupant) bool {
	if o.ChatOnly {
		return false
	}
	return o.Moderator || MayStart(r, o, File) || MayStart(r, o, Stream)
}

// inputOmissions is what recordings leave out, as this node has last found.
const inputOmissions module.Input[[]module.Omission] = "recording-omissions"

// SetOmissions sets what recordings leave out, and tells those who may record if that has changed.
func SetOmissions(all []module.Omission) module.Update {
	return func(r module.Room) []module.Announcement {
		before := inputOmissions.Get(r)
		if slices.EqualFunc(before, all, module.Omission.Equal) {
			return nil
		}
		inputOmissions.Set(r, all)
		added := slices.DeleteFunc(slices.Clone(all), func(o module.Omission) bool {
			return slices.ContainsFunc(before, func(known module.Omission) bool { return covers(known, o) })
		})
		notices := append(omissionChat(r, added), omissionNotice(r, omissionList(r)))
		return []module.Announcement{Omissions.Announce(notices...)}
	}
}

func omissionList(r module.Room) *stanza.Element {
	all := append([]module.Omission{}, inputOmissions.Get(r)...)
	return module.JSONMessage("recording_omissions", module.Object{"omissions": all})
}

// omissionChat returns the message about those omissions that affect what runs, in the form that Jitsi Meet shows in its chat.
func omissionChat(r module.Room, all []module.Omission) []module.Notice {
	var texts []string
	for _, o := range all {
		if Current(r.State, File).IsActive() || o.Reason != OmittedCodec && IsActive(r.State) {
			texts = append(texts, describeOmission(o))
		}
	}
	if len(texts) == 0 {
		return nil
	}
	content := module.Object{"displayName": "Recording", "message": strings.Join(texts, " ")}
	return []module.Notice{omissionNotice(r, module.JSONMessage("system_chat_message", content))}
}

func omissionNotice(r module.Room, message *stanza.Element) module.Notice {
	return module.NewNotice(func(o module.Occupant) bool { return learnsOmissions(r, o) }, message)
}
