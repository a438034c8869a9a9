package module

import (
	"encoding/json"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// captionMetadata is the switch as Jitsi's clients know it.
var captionMetadata = MetadataExtension{
	Key:    recordingMetadata,
	Check:  checkCaptionMetadata,
	Handle: switchCaptionsByMetadata,
	Show:   addCaptionMetadata,
	Reads:  FieldCaptions.Rule(),
}

// wantsTranscribing returns what the data of [recordingMetadata] asks for, nil if nothing.
func wantsTranscribing(data json.RawMessage) *bool {
	var members struct{ IsTranscribingEnabled *bool }
	_ = json.Unmarshal(data, &members) // anything else asks for nothing
	return members.IsTranscribingEnabled
}

func checkCaptionMetadata(r Room, req *Request, data json.RawMessage) *Refusal {
	if wanted := wantsTranscribing(data); wanted != nil && *wanted {
		return refuseUnavailableCaptions(r, req.From)
	}
	return nil
}

func switchCaptionsByMetadata(r Room, req *Request, data json.RawMessage) ([]room.Write, *Refusal) {
	switch wanted := wantsTranscribing(data); {
	case wanted == nil:
		return nil, nil
	case *wanted:
		return startCaptions(r, req, "")
	}
	return StopCaptions(r.State, req.From.Nick), nil
}

// addCaptionMetadata shows Jitsi's clients the switch, whatever a moderator has last written into the metadata.
func addCaptionMetadata(r Room, all object) {
	c := CurrentCaptions(r.State)
	if c.On || inputCaptioning.Get(r).Available {
		all["asyncTranscription"] = true
	}
	members := readMetadata[object](r.State, recordingMetadata)
	if members[transcribingFlag] == nil && c.Since == 0 {
		return
	}
	if members == nil {
		members = make(object)
	}
	members[transcribingFlag], all[recordingMetadata] = c.On, members
}
