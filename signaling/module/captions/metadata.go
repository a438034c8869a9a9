package captions

import (
	"encoding/json"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Metadata is the switch as Jitsi's clients know it.
var Metadata = module.MetadataExtension{
	Key:    recordingMetadata,
	Check:  checkMetadata,
	Handle: switchByMetadata,
	Show:   addMetadata,
	Reads:  Field.Rule(),
}

// wantsTranscribing returns what the data of [recordingMetadata] asks for, nil if nothing.
func wantsTranscribing(data json.RawMessage) *bool {
	var members struct{ IsTranscribingEnabled *bool }
	_ = json.Unmarshal(data, &members) // anything else asks for nothing
	return members.IsTranscribingEnabled
}

func checkMetadata(r module.Room, req *module.Request, data json.RawMessage) *module.Refusal {
	if wanted := wantsTranscribing(data); wanted != nil && *wanted {
		return refuseUnavailable(r, req.From)
	}
	return nil
}

func switchByMetadata(r module.Room, req *module.Request, data json.RawMessage) ([]room.Write, *module.Refusal) {
	switch wanted := wantsTranscribing(data); {
	case wanted == nil:
		return nil, nil
	case *wanted:
		return start(r, req, "")
	}
	return Stop(r.State, req.From.Nick), nil
}

// addMetadata shows Jitsi's clients the switch, whatever a moderator has last written into the metadata.
func addMetadata(r module.Room, all module.Object) {
	c := Current(r.State)
	if c.On || inputCoverage.Get(r).Available {
		all["asyncTranscription"] = true
	}
	members := module.ReadMetadata[module.Object](r.State, recordingMetadata)
	if members[transcribingFlag] == nil && c.Since == 0 {
		return
	}
	if members == nil {
		members = make(module.Object)
	}
	members[transcribingFlag], all[recordingMetadata] = c.On, members
}
